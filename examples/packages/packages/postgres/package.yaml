apiVersion: kix.run/v1alpha1
kind: Package
metadata:
  name: postgres
spec:
  version: 17.2.0
  config:
    properties:
      storage: {type: string, default: 1Gi}
  needs:
    postgresOperator: {}
    credentials: {}
  resources:
    - id: cluster
      requires: [postgresOperator]
      network:
        selector:
          cnpg.io/cluster: ${instance.name}
        egress: [apiServer]
      template:
        apiVersion: postgresql.cnpg.io/v1
        kind: Cluster
        spec:
          instances: 1
          imageName: ghcr.io/cloudnative-pg/postgresql:17.2
          storage:
            size: ${config.storage}
          bootstrap:
            initdb:
              database: app
              owner: app
              secret:
                name: ${credentials.out.name}
    - id: primary
      template:
        apiVersion: v1
        kind: Service
        spec:
          selector:
            cnpg.io/cluster: ${self.cluster.out.name}
          ports: [{name: postgresql, port: 5432}]
  root: cluster
  out:
    url: postgresql://app@${self.primary.out.fqdn}/app
