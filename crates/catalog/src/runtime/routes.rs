//! How ingress controllers treat two Ingresses with the same host and path.

use yaml::Node;

/// The webhooks that reject the second Ingress, each with its controller's default class.
pub const EXCLUSIVE_INGRESS_WEBHOOKS: &[(&str, &str)] =
    &[("validate.nginx.ingress.kubernetes.io", "nginx")];

/// Prefixes of the annotations that restrict an Ingress to some of the requests.
const VARIANT_ANNOTATIONS: &[&str] = &[
    "alb.ingress.kubernetes.io/conditions.",
    "alb.ingress.kubernetes.io/group.",
    "alb.ingress.kubernetes.io/listen-ports",
    "alb.ingress.kubernetes.io/scheme",
    "konghq.com/headers.",
    "konghq.com/methods",
    "nginx.ingress.kubernetes.io/canary",
    "traefik.ingress.kubernetes.io/router.entrypoints",
    "traefik.ingress.kubernetes.io/router.priority",
    "zalando.org/skipper-predicate",
];

/// Returns the sorted annotations that distinguish an Ingress from others for its host and path.
pub fn ingress_variant(ingress: &Node) -> Vec<(&str, &str)> {
    let annotations = ingress
        .path(&["metadata", "annotations"])
        .into_iter()
        .flat_map(Node::entries);
    let mut variant: Vec<_> = annotations
        .filter_map(|entry| entry.key.as_str().zip(entry.value.as_str()))
        .filter(|(key, value)| {
            *value != "false"
                && VARIANT_ANNOTATIONS
                    .iter()
                    .any(|prefix| key.starts_with(prefix))
        })
        .collect();
    variant.sort_unstable();
    variant
}
