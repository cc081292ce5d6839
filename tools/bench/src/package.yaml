# The package of `cargo xtask bench packages`: ten objects.
apiVersion: kix.run/v1alpha1
kind: Package
metadata: {name: service}
spec:
  version: 1.0.0
  config:
    properties: {replicas: {type: integer, default: 2}}
  needs:
    upstream: {default: null}
  resources:
    - id: settings
      template: {apiVersion: v1, kind: ConfigMap, data: {UPSTREAM: '${upstream == null ? "" : upstream.out.url}'}}
    - id: token
      template: {apiVersion: v1, kind: Secret, stringData: {TOKEN: placeholder}}
    - id: account
      template: {apiVersion: v1, kind: ServiceAccount}
    - id: role
      template:
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        rules: [{apiGroups: [""], resources: [configmaps], resourceNames: ["${self.settings.out.name}"], verbs: [get]}]
    - id: binding
      template:
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "${self.role.out.name}"}
        subjects: [{kind: ServiceAccount, name: "${self.account.out.name}"}]
    - id: app
      template:
        apiVersion: apps/v1
        kind: Deployment
        spec:
          template:
            spec:
              serviceAccountName: ${self.account.out.name}
              containers:
                - name: app
                  image: ghcr.io/stefanprodan/podinfo:6.7.1
                  envFrom: [{configMapRef: {name: "${self.settings.out.name}"}}, {secretRef: {name: "${self.token.out.name}"}}]
    - id: http
      template: {apiVersion: v1, kind: Service, spec: {selector: "${self.app.out.selector}", ports: [{name: http, port: 9898}]}}
    - id: budget
      template: {apiVersion: policy/v1, kind: PodDisruptionBudget, spec: {maxUnavailable: 1, selector: {matchLabels: "${self.app.out.selector}"}}}
    - id: scaler
      template:
        apiVersion: autoscaling/v2
        kind: HorizontalPodAutoscaler
        spec: {maxReplicas: "${config.replicas}", scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: "${self.app.out.name}"}}
    - id: ingress
      template:
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        spec: {defaultBackend: {service: {name: "${self.http.out.name}", port: {number: "${self.http.out.port}"}}}}
