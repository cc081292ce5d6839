//! Fields that a controller writes in objects that it does not own.

use yaml::Node;

use crate::catalog::Catalog;
use crate::types::GroupKind;

/// A kind whose controller writes `spec.replicas` of a workload.
#[non_exhaustive]
pub struct Scaler {
    /// API group and kind.
    pub kind: GroupKind,
    /// The field of `spec` that refers to the workload, by default a Deployment.
    pub target: &'static str,
    /// The fields of `spec` with the lowest and highest replica count.
    pub bounds: Option<(&'static str, &'static str)>,
    /// The default of the lowest replica count.
    pub default_minimum: i64,
    /// Whether it scales up a workload that has no replicas.
    pub scales_from_zero: bool,
}

/// The kinds that scale workloads.
pub const SCALERS: &[Scaler] = &[
    Scaler {
        kind: GroupKind::new("autoscaling", "HorizontalPodAutoscaler"),
        target: "scaleTargetRef",
        bounds: Some(("minReplicas", "maxReplicas")),
        default_minimum: 1,
        scales_from_zero: false,
    },
    Scaler {
        kind: GroupKind::new("keda.sh", "ScaledObject"),
        target: "scaleTargetRef",
        bounds: Some(("minReplicaCount", "maxReplicaCount")),
        default_minimum: 0,
        scales_from_zero: true,
    },
    Scaler {
        kind: GroupKind::new("http.keda.sh", "HTTPScaledObject"),
        target: "scaleTargetRef",
        bounds: None,
        default_minimum: 0,
        scales_from_zero: true,
    },
    Scaler {
        kind: GroupKind::new("flagger.app", "Canary"),
        target: "targetRef",
        bounds: None,
        default_minimum: 0,
        scales_from_zero: true,
    },
];

/// The kinds that have a `caBundle`, each with its path. `*` stands for every item of a list.
pub const CA_TARGETS: &[(GroupKind, &str)] = &[
    (
        GroupKind::new(
            "admissionregistration.k8s.io",
            "MutatingWebhookConfiguration",
        ),
        "webhooks.*.clientConfig.caBundle",
    ),
    (
        GroupKind::new(
            "admissionregistration.k8s.io",
            "ValidatingWebhookConfiguration",
        ),
        "webhooks.*.clientConfig.caBundle",
    ),
    (
        GroupKind::new("apiextensions.k8s.io", "CustomResourceDefinition"),
        "spec.conversion.webhook.clientConfig.caBundle",
    ),
    (
        GroupKind::new("apiregistration.k8s.io", "APIService"),
        "spec.caBundle",
    ),
];

impl Catalog {
    /// Returns the controller that writes the `caBundle` of an object.
    pub fn ca_injector(&self, object: &Node) -> Option<&str> {
        let annotations = object.path(&["metadata", "annotations"])?;
        let is_set = |key: &str| annotations.str_at(&[key]).is_some_and(|it| it != "false");
        let injector = self
            .table(|it| &it.ca_injectors)
            .find(|it| is_set(&it.annotation))?;
        Some(&injector.controller)
    }

    /// Whether the manifest of a Secret leaves its data to an operator.
    pub fn is_handed_over(&self, secret: &Node) -> bool {
        self.table(|it| &it.handover_annotations)
            .any(|key| secret.str_at(&["metadata", "annotations", key]) == Some("true"))
    }
}
