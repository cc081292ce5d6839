# Google Kubernetes Engine
version: 1
kinds:
  - group: networking.gke.io
    kind: [GCPBackendPolicy, GCPGatewayPolicy, HealthCheckPolicy]
    refers:
      - {kind: [Service, gateway.networking.k8s.io/Gateway], field: spec.targetRef, unless: kind == 'ServiceImport', severity: warning, effect: the policy is not applied}
      - {kind: Secret, field: spec.default.iap.oauth2ClientSecret, effect: the policy is not applied}
  - {group: networking.gke.io, kind: [FrontendConfig, ManagedCertificate], complete: true}
  - group: cloud.google.com
    kind: BackendConfig
    complete: true
    refers:
      - {kind: Secret, field: [spec.iap.oauthclientCredentials.secretName, spec.cdn.signedUrlKeys.secretName], effect: the load balancer is not updated}
  - group: networking.k8s.io
    kind: Ingress
    refers:
      - {kind: networking.gke.io/FrontendConfig, field: "metadata.annotations[networking.gke.io/v1beta1.FrontendConfig]", effect: the load balancer is not updated}
      - {kind: networking.gke.io/ManagedCertificate, field: "metadata.annotations[networking.gke.io/managed-certificates]", unless: "self.contains(',')", effect: the load balancer has no certificate}
