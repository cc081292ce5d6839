apiVersion: kix.run/v1alpha1
kind: Package
metadata:
  name: gateway
spec:
  version: 1.27.0
  needs:
    backend: {}
  resources:
    - id: routes
      template:
        apiVersion: v1
        kind: ConfigMap
        data:
          default.conf: |
            server {
              listen 8080;
              location / { proxy_pass ${backend.out.url}; }
            }
    - id: proxy
      network:
        ingress: [{cidr: 0.0.0.0/0, ports: [8080]}]
      template:
        apiVersion: apps/v1
        kind: Deployment
        spec:
          template:
            spec:
              containers:
                - name: nginx
                  image: docker.io/nginxinc/nginx-unprivileged:1.27-alpine
                  ports: [{containerPort: 8080}]
                  volumeMounts: [{name: routes, mountPath: /etc/nginx/conf.d}]
              volumes:
                - name: routes
                  configMap:
                    name: ${self.routes.out.name}
    - id: http
      template:
        apiVersion: v1
        kind: Service
        spec:
          type: LoadBalancer
          selector: ${self.proxy.out.selector}
          ports: [{name: http, port: 80, targetPort: 8080}]
