//! The API groups and namespaces that well-known charts and manifest bundles provide.

/// API groups, including their subdomains, and the projects that install them. Groups that are
/// named after their project need no entry.
const GROUPS: &[(&str, &[&str])] = &[
    ("acid.zalan.do", &["postgres-operator"]),
    (
        "actions.github.com",
        &[
            "gha-runner-scale-set-controller",
            "actions-runner-controller",
        ],
    ),
    ("argoproj.io", &["argo", "argocd"]),
    (
        "autoscaling.k8s.io",
        &["vpa", "vertical-pod-autoscaler", "goldilocks"],
    ),
    ("bitnami.com", &["sealed-secrets"]),
    ("cluster.x-k8s.io", &["cluster-api", "capi"]),
    ("cnpg.io", &["cloudnative-pg"]),
    ("crunchydata.com", &["pgo", "crunchy"]),
    ("dragonflydb.io", &["dragonfly"]),
    ("elastic.co", &["eck"]),
    ("elbv2.k8s.aws", &["aws-load-balancer-controller"]),
    ("externaldns.k8s.io", &["external-dns"]),
    ("fluxcd.controlplane.io", &["flux-operator"]),
    (
        "gateway.envoyproxy.io",
        &["envoy-gateway", "gateway-helm", "gateway-crds-helm"],
    ),
    (
        "gateway.networking.k8s.io",
        &[
            "gateway-api",
            "envoy-gateway",
            "gateway-helm",
            "gateway-crds-helm",
            "envoyproxy",
            "traefik",
        ],
    ),
    (
        "infra.contrib.fluxcd.io",
        &["tf-controller", "tofu-controller"],
    ),
    ("jaegertracing.io", &["jaeger"]),
    (
        "k8s.cni.cncf.io",
        &["multus", "network-attachment-definition-client"],
    ),
    (
        "monitoring.coreos.com",
        &["kube-prometheus", "prometheus-operator"],
    ),
    (
        "nfd.k8s-sigs.io",
        &["node-feature-discovery", "gpu-operator"],
    ),
    ("objectbucket.io", &["rook-ceph", "noobaa"]),
    ("onepassword.com", &["connect", "1password"]),
    ("projectcalico.org", &["calico", "tigera-operator"]),
    ("projectcontour.io", &["contour"]),
    ("secrets.hashicorp.com", &["vault-secrets-operator"]),
    (
        "snapshot.storage.k8s.io",
        &["snapshot-controller", "external-snapshotter"],
    ),
    ("summerwind.dev", &["actions-runner-controller"]),
    ("trust.cert-manager.io", &["trust-manager"]),
    ("upbound.io", &["crossplane"]),
    ("upgrade.cattle.io", &["system-upgrade-controller"]),
    ("victoriametrics.com", &["victoria-metrics"]),
];

/// Labels of API groups that do not identify a project.
const GENERIC_LABELS: &[&str] = &[
    "apps",
    "cluster",
    "config",
    "core",
    "example",
    "extensions",
    "fluxcd",
    "gateway",
    "github",
    "helm",
    "infra",
    "install",
    "kubernetes",
    "monitoring",
    "networking",
    "operator",
    "secrets",
    "security",
    "storage",
];

/// Namespaces that an operator creates at run time, with the operator.
const NAMESPACES: &[(&str, &str)] = &[
    ("calico-apiserver", "tigera-operator"),
    ("calico-system", "tigera-operator"),
    ("tekton-pipelines", "tekton-operator"),
];

/// Whether a chart name, component name or URL suggests a project that installs CRDs of `group`.
pub fn installs_group(name: &str, group: &str) -> bool {
    let listed = GROUPS
        .iter()
        .filter(|(domain, _)| {
            group
                .strip_suffix(domain)
                .is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        })
        .flat_map(|(_, projects)| projects.iter().copied());
    let labels = group
        .rsplit('.')
        .skip(1)
        .filter(|label| label.len() >= 4 && !GENERIC_LABELS.contains(label));
    listed
        .chain(labels)
        .any(|project| contains_words(name, project))
}

/// Whether any known operator creates a namespace at run time.
pub fn is_operator_namespace(namespace: &str) -> bool {
    NAMESPACES.iter().any(|(created, _)| *created == namespace)
}

/// Whether the operator of this name creates a namespace at run time.
pub fn creates_namespace(name: &str, namespace: &str) -> bool {
    NAMESPACES
        .iter()
        .any(|(created, operator)| *created == namespace && contains_words(name, operator))
}

/// Whether `words` occurs in `text` between word boundaries.
fn contains_words(text: &str, words: &str) -> bool {
    text.match_indices(words).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + words.len()..].starts_with(char::is_alphanumeric)
    })
}
