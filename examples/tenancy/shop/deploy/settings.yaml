apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
data:
  endpoint: https://${region}.example.org
