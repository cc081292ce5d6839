# ExternalDNS
version: 1
kinds:
  - {group: externaldns.k8s.io, kind: "*", complete: true}
installs:
  - {projects: external-dns, groups: externaldns.k8s.io}
controllers:
  - name: ExternalDNS
    images: external-dns
    charts: external-dns
    group: gateway.networking.k8s.io
    releases:
      - versions: ">=0.14 <0.21"
        chartVersions: ">=1.15 <1.21"
        when: &http "'--source=gateway-httproute' in self.args || 'gateway-httproute' in self.values.sources"
        requires: {v1beta1: [Gateway, HTTPRoute]}
        effect: &crash it exits at startup, so no DNS record is updated
      - {versions: ">=0.21 <1", chartVersions: ">=1.21 <2", when: *http, requires: {v1: [Gateway, HTTPRoute]}, effect: *crash}
      - versions: ">=0.15 <1"
        chartVersions: ">=1.15 <2"
        when: "'--source=gateway-grpcroute' in self.args || 'gateway-grpcroute' in self.values.sources"
        requires: {v1: GRPCRoute}
        effect: *crash
      - versions: ">=0.14 <0.22"
        chartVersions: ">=1.15 <1.22"
        when: &tls "'--source=gateway-tlsroute' in self.args || 'gateway-tlsroute' in self.values.sources"
        requires: {v1alpha2: TLSRoute}
        effect: *crash
      - {versions: ">=0.22 <1", when: *tls, requires: {v1: TLSRoute}, effect: *crash}
      - versions: ">=0.14 <0.24"
        chartVersions: ">=1.15 <1.22"
        when: &tcp "'--source=gateway-tcproute' in self.args || 'gateway-tcproute' in self.values.sources"
        requires: {v1alpha2: TCPRoute}
        effect: *crash
      - {versions: ">=0.24 <1", when: *tcp, requires: {v1: TCPRoute}, effect: *crash}
      - versions: ">=0.14 <0.25"
        chartVersions: ">=1.15 <1.22"
        when: "'--source=gateway-udproute' in self.args || 'gateway-udproute' in self.values.sources"
        requires: {v1alpha2: UDPRoute}
        effect: *crash
      - {versions: ">=0.21 <1", when: "'--gateway-listener-sets' in self.args", requires: {v1: ListenerSet}, effect: *crash}
