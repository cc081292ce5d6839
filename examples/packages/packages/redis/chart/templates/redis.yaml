apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  selector:
    matchLabels:
      app: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}
    spec:
      containers:
        - name: redis
          image: docker.io/library/redis:{{ .Chart.AppVersion }}-alpine
          args: [--maxmemory, {{ quote .Values.maxMemory }}]
          ports: [{containerPort: 6379}]
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector:
    app: {{ .Release.Name }}
  ports: [{name: redis, port: 6379}]
