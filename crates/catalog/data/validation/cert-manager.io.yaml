# What cert-manager refuses. Paths are in github.com/cert-manager/cert-manager.
version: 1
kinds:
  # internal/apis/certmanager/validation/certificate.go
  - group: cert-manager.io
    kind: Certificate
    validation:
      effect: &denied cert-manager's webhook denies the request, so the object is not applied
      refuses:
        - name: no-subject
          field: spec
          when: "!['dnsNames', 'commonName', 'emailAddresses', 'ipAddresses', 'literalSubject', 'otherNames', 'uris'].exists(it, it in self)"
          problem: names nothing to certify
          help: set `dnsNames` or `commonName`
        - name: secret-name
          field: spec.secretName
          when: format.dns1123Subdomain().validate(self).hasValue()
          problem: is not a valid name for a Secret
          help: use only lower-case letters, digits, `-` and `.`
        - name: long-common-name
          field: spec.commonName
          when: size(self) > 64
          problem: has more than 64 characters
          help: remove it, and list the name in `dnsNames`
        - name: subject-twice
          field: spec.literalSubject
          when: has(object.spec.commonName) || size(object.spec.subject) > 0
          problem: is set beside `commonName` or `subject`
          help: keep one way to state the subject
        - name: ip-address
          field: spec.ipAddresses
          when: "!isIP(self) && !self.lowerAscii().contains(':ffff:')"
          problem: is not an IP address
          help: write a single address; host names belong in `dnsNames`
        - name: key-size
          field: spec.privateKey.size
          when: >-
            self > 0 && (object.spec.privateKey.?algorithm.orValue('RSA') == 'RSA' && (self < 2048 || self > 8192)
            || object.spec.privateKey.algorithm == 'ECDSA' && !(self in [256, 384, 521]))
          problem: does not fit the algorithm
          help: use 2048 to 8192 for RSA, which is the default, and 256, 384 or 521 for ECDSA
        - name: duration-unit
          field: spec.duration|renewBefore
          when: "['d', 'w', 'y'].exists(unit, self.contains(unit))"
          problem: has a unit above hours ("unknown unit")
          help: write it in hours, such as `2160h` for 90 days
        - name: short-duration
          field: spec.duration|renewBefore
          when: "!['d', 'w', 'y'].exists(unit, self.contains(unit)) && duration(self) < duration(key == 'duration' ? '1h' : '5m')"
          problem: is too short
          help: use at least `1h` for `duration`, and `5m` for `renewBefore`
        - name: late-renewal
          field: spec.renewBefore
          when: >-
            [object.spec.?duration.orValue('2160h')].exists(lifetime,
            !['d', 'w', 'y'].exists(unit, (self + lifetime).contains(unit)) && duration(self) >= duration(lifetime))
          problem: is not shorter than `duration`, which is 2160h by default
          help: shorten or remove it
        - name: renewal-twice
          field: spec.renewBeforePercentage
          when: has(object.spec.renewBefore)
          problem: is set beside `renewBefore`
          help: remove one of them
        - name: reserved-annotation
          field: spec.secretTemplate.annotations.*
          when: key.startsWith('cert-manager.io/') && key != 'cert-manager.io/allow-direct-injection'
          problem: is reserved for cert-manager
          help: remove the annotation

  # internal/apis/certmanager/validation/issuer.go
  - group: cert-manager.io
    kind: [Issuer, ClusterIssuer]
    validation:
      controller: cert-manager
      effect: *denied
      refuses:
        - name: issuer-type
          field: spec
          when: size(['acme', 'ca', 'selfSigned', 'vault', 'venafi'].filter(it, it in self)) != 1
          problem: does not have exactly one type of issuer
          help: "set one of `acme`, `ca`, `selfSigned: {}`, `vault` and `venafi`"
        - name: solver-type
          field: spec.acme.solvers
          when: has(self.http01) == has(self.dns01)
          problem: does not have exactly one of `http01` and `dns01`
          help: give each solver its own item, with its `selector` in the same item
        - name: http-solver
          field: spec.acme.solvers.http01
          when: has(self.ingress) == has(self.gatewayHTTPRoute)
          problem: does not have exactly one of `ingress` and `gatewayHTTPRoute`
          help: set one of them
        - name: dns-provider
          field: spec.acme.solvers.dns01
          when: size(['acmeDNS', 'akamai', 'azureDNS', 'cloudDNS', 'cloudflare', 'digitalocean', 'rfc2136', 'route53', 'webhook'].filter(it, it in self)) > 1
          problem: has several providers
          help: give each provider its own solver
        - name: cloudflare-login
          field: spec.acme.solvers.dns01.cloudflare
          when: has(self.apiTokenSecretRef) == has(self.apiKeySecretRef) || has(self.apiKeySecretRef) && !has(self.email)
          problem: does not have exactly one complete login
          help: set either `apiTokenSecretRef`, or `apiKeySecretRef` with `email`
        - name: secret-key
          field: [spec.acme.solvers.dns01.cloudflare|cloudDNS.apiKeySecretRef|apiTokenSecretRef|serviceAccountSecretRef, spec.acme.externalAccountBinding.keySecretRef]
          when: "!has(self.key)"
          problem: has no `key`
          help: name the key of the Secret
        - name: ingress-class-twice
          field: spec.acme.solvers.http01.ingress
          when: size(['class', 'ingressClassName', 'name'].filter(it, it in self)) > 1
          versions: ">=1.19"
          problem: has more than one of `ingressClassName`, `class` and `name`
          help: keep one of them
