# Each example is a `spec`. `KIND` and `NAME` replace the defaults, and `OLD` is the `spec` before an update.
no-subject:
  refused: [{dnsNames: []}]
  accepted:
    - {dnsNames: [a.example.org]}
    - {commonName: ca}
secret-name:
  refused:
    - {secretName: "*.example.org"}
    - {secretName: web_tls}
  accepted: [{secretName: example.org-tls}]
long-common-name:
  refused: [{commonName: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}]
  accepted: [{commonName: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}]
subject-twice:
  refused: [{literalSubject: CN=a, commonName: a}]
  accepted: [{literalSubject: CN=a}]
ip-address:
  refused:
    - {ipAddresses: [10.0.0.0/8]}
    - {ipAddresses: [localhost]}
  accepted: [{ipAddresses: [10.0.0.1, "::1", "::ffff:10.0.0.1"]}]
key-size:
  refused:
    - {privateKey: {size: 256}}
    - {privateKey: {algorithm: ECDSA, size: 2048}}
  accepted:
    - {privateKey: {size: 4096}}
    - {privateKey: {algorithm: ECDSA, size: 384}}
    - {privateKey: {algorithm: Ed25519, size: 1}}
duration-unit:
  refused: [{duration: 90d}]
  accepted: [{duration: 2160h0m0s}]
short-duration:
  refused:
    - {duration: 30m}
    - {renewBefore: 1m}
  accepted: [{duration: 1h, renewBefore: 5m}]
late-renewal:
  refused:
    - {duration: 160h, renewBefore: 360h}
    - {renewBefore: 2160h}
  accepted: [{renewBefore: 360h}]
renewal-twice:
  refused: [{renewBefore: 1h, renewBeforePercentage: 30}]
  accepted: [{renewBeforePercentage: 30}]
reserved-annotation:
  refused: [{secretTemplate: {annotations: {cert-manager.io/issuer: a}}}]
  accepted: [{secretTemplate: {annotations: {cert-manager.io/allow-direct-injection: "true"}}}]
issuer-type:
  refused:
    - {selfSigned: null}
    - {selfSigned: {}, ca: {secretName: a}}
  accepted: [{selfSigned: {}}]
solver-type:
  refused:
    - {acme: {solvers: [{selector: {}}]}}
    - {acme: {solvers: [{http01: {}, dns01: {}}]}}
  accepted: [{acme: {solvers: [{dns01: {route53: {}}}]}}]
http-solver:
  refused:
    - {acme: {solvers: [{http01: {}}]}}
    - {acme: {solvers: [{http01: {ingress: {}, gatewayHTTPRoute: {}}}]}}
  accepted: [{acme: {solvers: [{http01: {ingress: {}}}]}}]
dns-provider:
  refused: [{acme: {solvers: [{dns01: {route53: {}, webhook: {}}}]}}]
  accepted: [{acme: {solvers: [{dns01: {route53: {}, cnameStrategy: Follow}}]}}]
cloudflare-login:
  refused:
    - {acme: {solvers: [{dns01: {cloudflare: {email: a}}}]}}
    - {acme: {solvers: [{dns01: {cloudflare: {apiKeySecretRef: {}}}}]}}
  accepted:
    - {acme: {solvers: [{dns01: {cloudflare: {apiTokenSecretRef: {}}}}]}}
    - {acme: {solvers: [{dns01: {cloudflare: {apiKeySecretRef: {}, email: a}}}]}}
secret-key:
  refused: [{acme: {solvers: [{dns01: {cloudflare: {apiTokenSecretRef: {name: a}}}}]}}]
  accepted: [{acme: {solvers: [{dns01: {cloudflare: {apiTokenSecretRef: {name: a, key: b}}}}]}}]
ingress-class-twice:
  refused: [{acme: {solvers: [{http01: {ingress: {class: a, ingressClassName: a}}}]}}]
  accepted: [{acme: {solvers: [{http01: {ingress: {ingressClassName: a}}}]}}]
