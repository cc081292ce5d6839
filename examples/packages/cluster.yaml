apiVersion: kix.run/v1alpha1
kind: Cluster
metadata:
  name: production
spec:
  packages: [packages]
  availablePackages: [postgres-operator]
  autoNamespace: operators
  networkPolicies: true
  instances:
    edge:
      gateway:
        package: gateway
        deps: {backend: ref.shop.web}
    shop:
      web:
        package: web
        config: {replicas: 3}
      orders:
        package: postgres
        aliases: [database]
        config: {storage: 20Gi}
      cache:
        package: redis
  imports:
    shop:
      credentials: {secret: database-credentials, keys: [username, password]}
