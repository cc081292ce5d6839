//! Custom resources whose controllers create objects that cannot be rendered.

use yaml::Node;

use crate::types::Resource;

/// Groups whose controllers start no long-running pods and create no Services.
const PASSIVE_GROUPS: &[&str] = &[
    "autoscaling.k8s.io",
    "bitnami.com",
    "cert-manager.io",
    "cilium.io",
    "external-secrets.io",
    "externaldns.k8s.io",
    "generators.external-secrets.io",
    "k8s.cni.cncf.io",
    "metallb.io",
    "networking.istio.io",
    "objectbucket.io",
    "onepassword.com",
    "secrets-store.csi.x-k8s.io",
    "snapshot.storage.k8s.io",
    "traefik.containo.us",
    "traefik.io",
    "volsync.backube",
];

/// Suffixes of kinds that only configure something else.
const PASSIVE_KINDS: &[&str] = &[
    "Dashboard",
    "Datasource",
    "Folder",
    "Grant",
    "Monitor",
    "Policy",
    "Probe",
    "Route",
    "Rule",
    "ScaledObject",
    "Scrape",
    "ScrapeConfig",
    "Secret",
];

/// Labels that Kubernetes adds to pods.
pub const RUNTIME_POD_LABELS: &[&str] = &[
    "apps.kubernetes.io/pod-index",
    "batch.kubernetes.io/job-completion-index",
    "batch.kubernetes.io/job-name",
    "controller-revision-hash",
    "job-name",
    "pod-template-hash",
    "statefulset.kubernetes.io/pod-name",
];

/// Groups whose controllers provision tenants with bindings and defaults.
const TENANCY_GROUPS: &[&str] = &[
    "capsule.clastix.io",
    "hnc.x-k8s.io",
    "rbacmanager.reactiveops.io",
    "redhatcop.redhat.io",
];

/// Whether the controller of a custom kind may create pods or Services. True for unknown kinds.
pub fn may_create_workloads(group: &str, kind: &str) -> bool {
    !PASSIVE_GROUPS.contains(&group) && !PASSIVE_KINDS.iter().any(|suffix| kind.ends_with(suffix))
}

/// Whether a policy or tenant may generate objects of a kind, such as RoleBindings.
pub fn may_generate(object: Resource<'_>, kind: &str) -> bool {
    match (object.group, object.kind) {
        ("kyverno.io", _) => {
            let mut rules = object
                .node
                .path(&["spec", "rules"])
                .into_iter()
                .flat_map(Node::items);
            rules.any(|rule| {
                rule.get("generate").is_some_and(|generate| {
                    generate
                        .str_at(&["kind"])
                        .is_none_or(|generated| generated.ends_with(kind))
                })
            })
        }
        ("policies.kyverno.io", "GeneratingPolicy") => true,
        (group, _) => TENANCY_GROUPS.contains(&group),
    }
}
