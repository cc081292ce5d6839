# Used by `substituteFrom`. The label makes Flux reconcile the consumers as
# soon as a value changes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-vars
  namespace: flux-system
  labels:
    reconcile.fluxcd.io/watch: Enabled
data:
  cluster_name: production
  cluster_domain: shop.example.org
  contact: platform@example.org
