# ingress-nginx
version: 1
controllers:
  - name: ingress-nginx
    images: [ingress-nginx/controller, ingress-nginx/controller-chroot]
    configMapFlag: configmap
    # internal/ingress/controller/store/store.go: GetIngressClass
    serves: >-
      self.flags[?'watch-namespace'].orValue('') in ['', ns]
      && self.flags[?'watch-namespace-selector'].orValue('') == ''
      && self.flags[?'annotations-prefix'].orValue('nginx.ingress.kubernetes.io') == 'nginx.ingress.kubernetes.io'
      && (!has(object.spec.ingressClassName) && object.metadata.?annotations[?'kubernetes.io/ingress.class'].hasValue()
        ? object.metadata.annotations['kubernetes.io/ingress.class'] == self.flags[?'ingress-class'].orValue('nginx')
        : target.spec.controller == self.flags[?'controller-class'].orValue('k8s.io/ingress-nginx'))
    # internal/ingress/controller/controller.go: CheckIngress. The defaults are in config/config.go.
    refuses:
      - name: risky annotation
        kind: &ingress networking.k8s.io/Ingress
        field: metadata.annotations.*
        when: &snippet key.endsWith('-snippet') && key.matches('^nginx.ingress.kubernetes.io/(auth|configuration|modsecurity|server|stream)-snippet$')
        versions: ">=1.12"
        allowedBy: self.config['annotations-risk-level'].lowerAscii() == 'critical'
        effect: it does not serve the Ingress ("contains risky annotation")
        help: "remove the annotation, or set `annotations-risk-level: Critical` and `allow-snippet-annotations: \"true\"` in the controller's ConfigMap"
      - name: snippet
        kind: *ingress
        field: metadata.annotations.*
        when: *snippet
        versions: ">=1.9"
        allowedBy: self.config['allow-snippet-annotations'].lowerAscii() in ['true', 't', '1']
        effect: it ignores the snippet, or its webhook rejects the Ingress ("Snippet directives are disabled by the Ingress administrator")
        help: "remove the annotation, or set `allow-snippet-annotations: \"true\"` in the controller's ConfigMap"
      # internal/ingress/inspector/rules.go
      - name: path
        kind: *ingress
        field: spec.rules.http.paths
        when: self.pathType in ['Exact', 'Prefix'] && !self.path.matches('^[[:alnum:]._/-]*$')
        versions: ">=1.12"
        webhook: &webhook validate.nginx.ingress.kubernetes.io
        allowedBy: &lenient self.config['strict-validate-path-type'].lowerAscii() in ['false', 'f', '0', '']
        effect: &invalid its webhook rejects the Ingress ("cannot be used with pathType")
        help: &specific "use `pathType: ImplementationSpecific`, or set `strict-validate-path-type: \"false\"` in the controller's ConfigMap"
      - name: path
        kind: *ingress
        field: spec.rules.http.paths
        when: self.pathType in ['Exact', 'Prefix'] && self.path.contains('.')
        versions: ">=1.12 <1.12.6 || >=1.13 <1.13.2"
        webhook: *webhook
        allowedBy: *lenient
        effect: *invalid
        help: *specific
