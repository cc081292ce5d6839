//! Objects that exist without a manifest.

use crate::catalog::Catalog;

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

impl Catalog {
    /// Iterates over the names of a kind that platforms or controllers create without a manifest.
    pub fn preexisting(&self, kind: &str) -> impl Iterator<Item = &str> {
        (self.layers().flat_map(|layer| &layer.preexisting))
            .filter(move |it| it.kind.0.kind == kind)
            .flat_map(|it| it.names.iter().map(String::as_str))
    }

    /// Whether a platform or controller may create an object without a manifest.
    pub fn is_preexisting(&self, kind: &str, name: &str) -> bool {
        self.preexisting(kind).any(|it| matches_pattern(it, name))
    }
}

/// Whether a name matches a pattern in which `*` is any text. Only the ends are compared.
pub fn matches_pattern(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*').zip(pattern.rsplit_once('*')) {
        Some(((start, _), (_, end))) => {
            (name.strip_prefix(start)).is_some_and(|it| it.ends_with(end))
        }
        None => pattern == name,
    }
}
