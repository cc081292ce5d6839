//! Objects that exist without a manifest or a catalog entry.

use crate::entry::Fact;
use crate::lookup::facts;
use crate::types::Resource;

/// Parts of the API groups whose resources configure something else, and create no Secret,
/// ConfigMap, Service or ServiceAccount for other workloads.
const PASSIVE_GROUPS: &[&str] = &[
    "autoscaling.k8s.io",
    "cert-manager.io",
    "cilium.io",
    "cnpg.io",
    "external-secrets.io",
    "externaldns.k8s.io",
    "fluxcd.",
    "gateway.envoyproxy.io",
    "grafana.integreatly.org",
    "k8s.cni.cncf.io",
    "keda.sh",
    "kyverno.io",
    "metallb.io",
    "monitoring.coreos.com",
    "networking.istio.io",
    "nfd.k8s-sigs.io",
    "snapshot.storage.k8s.io",
    "traefik.",
    "volsync.backube",
];

/// Suffixes of kinds that are passive in any group.
const PASSIVE_KINDS: &[&str] = &[
    "Backup",
    "Dashboard",
    "Grant",
    "Policy",
    "Probe",
    "Restore",
    "Route",
    "Rule",
    "Schedule",
    "Scrape",
];

/// Whether Kubernetes itself creates an object of the core group, or it is a CA bundle that a
/// platform publishes in every namespace.
pub fn is_built_in(kind: &str, namespace: &str, name: &str) -> bool {
    matches!(
        (kind, namespace, name),
        ("ServiceAccount", _, "default")
            | (
                "ConfigMap",
                _,
                "kube-root-ca.crt" | "istio-ca-root-cert" | "openshift-service-ca.crt"
            )
            | (
                "ConfigMap",
                "kube-system",
                "extension-apiserver-authentication"
            )
            | ("Service", "default", "kubernetes")
            | ("Service", "kube-system", "kube-dns")
    )
}

/// Whether the operator of a custom resource may create objects that the catalog does not list.
pub fn may_create_undescribed(object: Resource<'_>) -> bool {
    !PASSIVE_GROUPS
        .iter()
        .any(|part| object.group.contains(part))
        && !PASSIVE_KINDS
            .iter()
            .any(|suffix| object.kind.ends_with(suffix))
        && !facts(object).any(|fact| matches!(fact, Fact::Keys(_)))
}
