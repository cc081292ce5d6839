# What controllers do to objects after they are applied, where several projects behave alike
version: 1
runtime:
  # Annotations that request an address which Services share only with a key.
  keyedAddressAnnotations: [metallb.io/loadBalancerIPs, metallb.universe.tf/loadBalancerIPs, lbipam.cilium.io/ips, io.cilium/lb-ipam-ips,
    purelb.io/addresses]
  # Other annotations that request an address.
  addressAnnotations: [kube-vip.io/loadbalancerIPs, service.beta.kubernetes.io/azure-load-balancer-ipv4]
  # Annotations with the key under which a Service shares its address.
  sharingAnnotations: [metallb.io/allow-shared-ip, metallb.universe.tf/allow-shared-ip, lbipam.cilium.io/sharing-key, io.cilium/lb-ipam-sharing-key,
    purelb.io/allow-shared-ip]
  # Kinds that configure a load balancer which requires such a key.
  keyedAddressPools: [metallb.io/IPAddressPool, cilium.io/CiliumLoadBalancerIPPool, purelb.io/ServiceGroup]
  # Kinds that configure another bare-metal load balancer.
  addressPools: [loxilb.io/LoxiLB]
  # Prefixes of annotations that restrict an Ingress to some of the requests.
  ingressVariants: [alb.ingress.kubernetes.io/conditions., alb.ingress.kubernetes.io/group., alb.ingress.kubernetes.io/listen-ports,
    alb.ingress.kubernetes.io/scheme, konghq.com/headers., konghq.com/methods, nginx.ingress.kubernetes.io/canary,
    traefik.ingress.kubernetes.io/router.entrypoints, traefik.ingress.kubernetes.io/router.priority, zalando.org/skipper-predicate]
  # Webhooks that reject a second Ingress for a host and path.
  ingressWebhooks:
    - {name: validate.nginx.ingress.kubernetes.io, defaultClass: nginx}
  # Annotations that make a controller write `caBundle`.
  caInjectors:
    - {annotation: cert-manager.io/inject-ca-from, controller: cert-manager}
    - {annotation: cert-manager.io/inject-ca-from-secret, controller: cert-manager}
    - {annotation: cert-manager.io/inject-apiserver-ca, controller: cert-manager}
    - {annotation: service.beta.openshift.io/inject-cabundle, controller: OpenShift's service CA operator}
  # Parts of the names of Ingress controllers that proxy traffic in their own pods.
  ingressProxies: [nginx, traefik, haproxy]
  # Parts of the labels and annotations that add a proxy or an agent to pods.
  sidecarInjectors: [inject, istio.io/rev, istio.io/dataplane-mode, dapr.io/enabled]
  # Endings of the label values of a DNS cache that runs on each node.
  dnsCaches: local-dns
  # Parts of the images that create a certificate for the hosts in their settings.
  certificateGenerators: certgen
  # Ports on which programs serve health checks by default, beside their main port.
  healthPorts:
    - 2019 # Caddy
    - 8081 # controller-runtime
    - 8181 # CoreDNS
    - 9000 # Keycloak
    - 9440 # Flux, Cluster API
    - 9808 # CSI drivers
    - 10254 # ingress-nginx
    - 13133 # OpenTelemetry Collector
    - 15020 # Istio
    - 15021 # Istio
  # Parts of the names of node-local storage and of shared file systems.
  unattachedStorage: [azurefile, ceph-filesystem, cephfs, efs, file.csi, filestore, host-path, hostpath, local, lvm, nfs, no-provisioner, smb,
    zfs.csi.openebs.io]
  # API groups that start no long-running pods and create no Services. Built-in only.
  groupsWithoutWorkloads: [autoscaling.k8s.io, bitnami.com, cert-manager.io, cilium.io, external-secrets.io, externaldns.k8s.io,
    generators.external-secrets.io, k8s.cni.cncf.io, metallb.io, networking.istio.io, objectbucket.io, onepassword.com, secrets-store.csi.x-k8s.io,
    snapshot.storage.k8s.io, traefik.containo.us, traefik.io, volsync.backube]
  # Suffixes of such kinds in other groups. Built-in only.
  kindsWithoutWorkloads: [Dashboard, Datasource, Folder, Grant, Monitor, Policy, Probe, Route, Rule, ScaledObject, Scrape, ScrapeConfig, Secret]
  # Suffixes of kinds that create no Secret, ConfigMap, Service or ServiceAccount for other workloads.
  kindsWithoutObjects: [Backup, Dashboard, Grant, Policy, Probe, Restore, Route, Rule, Schedule, Scrape]
  # Kinds that stand for the Secret of their name in a file that is not rendered.
  secretGenerators: [ExternalSecret, OnePasswordItem, SealedSecret]
  # Annotations by which the manifest of a Secret leaves its data to an operator.
  handoverAnnotations: [sealedsecrets.bitnami.com/managed, sealedsecrets.bitnami.com/patch]
  # Fields with the metadata of the objects that a controller creates.
  metadataTemplates: [spec.inheritedMetadata, spec.secretTemplate, spec.target.template, spec.externalSecretSpec.target.template, spec.template]
  # Annotations that may copy a Secret or ConfigMap to any namespace.
  copyToAll: [kubed.appscode.com/sync, replicator.v1.mittwald.de/replicate-to-matching]
  # Annotations that copy it to the namespaces that they list.
  copyToListed: [replicator.v1.mittwald.de/replicate-to]
  # Schedulers that the control plane of a platform runs.
  schedulers: [gke.io/*]
