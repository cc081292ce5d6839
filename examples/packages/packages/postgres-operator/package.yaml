# An abridged CloudNativePG: one CRD without its schema, and no webhooks.
apiVersion: kix.run/v1alpha1
kind: Package
metadata:
  name: postgres-operator
spec:
  version: 1.25.1
  roles: [postgresOperator]
  resources:
    - id: crd
      readiness: object.status.phase == 'Cluster in healthy state'
      template:
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata:
          name: clusters.postgresql.cnpg.io
        spec:
          group: postgresql.cnpg.io
          scope: Namespaced
          names: {kind: Cluster, plural: clusters}
          versions:
            - name: v1
              served: true
              storage: true
              subresources: {status: {}}
              schema:
                openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
    - id: account
      template: {apiVersion: v1, kind: ServiceAccount}
    - id: role
      template:
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        rules:
          - apiGroups: [postgresql.cnpg.io]
            resources: [clusters, clusters/status]
            verbs: [get, list, watch, update, patch]
    - id: binding
      template:
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: ClusterRole
          name: ${self.role.out.name}
        subjects:
          - kind: ServiceAccount
            name: ${self.account.out.name}
            namespace: ${self.account.out.namespace}
    - id: manager
      requires: [self.crd, self.binding]
      network:
        egress: [apiServer]
      template:
        apiVersion: apps/v1
        kind: Deployment
        spec:
          template:
            spec:
              serviceAccountName: ${self.account.out.name}
              containers:
                - name: manager
                  image: ghcr.io/cloudnative-pg/cloudnative-pg:1.25.1
                  command: [/manager, controller]
