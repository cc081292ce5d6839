//! Flux's API resources: their names, permissions and status fields.

use kube::ResourceExt;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use rollout::reconcile::{Health, Key, Kind, Observation};
use serde_json::Value;

pub(super) const REQUESTED_AT: &str = "reconcile.fluxcd.io/requestedAt";

pub(super) fn group(kind: Kind) -> &'static str {
    match kind {
        Kind::Kustomization => "kustomize.toolkit.fluxcd.io",
        Kind::HelmRelease => "helm.toolkit.fluxcd.io",
        _ => "source.toolkit.fluxcd.io",
    }
}

/// Returns the manifest of the ClusterRole that a run with these kinds requires.
pub fn cluster_role(kinds: impl IntoIterator<Item = Kind>) -> String {
    let mut role = String::from("apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\n");
    role += "metadata:\n  name: fluxlint-reconcile\nrules:\n";
    for kind in kinds {
        let group = group(kind);
        let plural = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "", kind.name())).plural;
        let patch = if kind.accepts_requests() {
            ", patch"
        } else {
            ""
        };
        role += &format!("  - apiGroups: [{group}]\n    resources: [{plural}]\n");
        role += &format!("    verbs: [list, watch{patch}]\n");
    }
    role
}

/// Extracts the fields that the planner reads.
pub(super) fn observe(key: &Key, object: &DynamicObject) -> Observation {
    let (spec, status) = (&object.data["spec"], &object.data["status"]);
    let (source, artifact) = (&spec["sourceRef"], &status["artifact"]);
    let mut live = Observation::default();
    live.generation = object.metadata.generation.unwrap_or_default();
    live.is_suspended = spec["suspend"] == true;
    live.path = string(&spec["path"]).into();
    live.dependencies = items(&spec["dependsOn"])
        .map(|item| resolve(key.kind, item, key))
        .collect();
    live.has_values_from = items(&spec["valuesFrom"]).next().is_some();
    live.health = health(status, live.generation);
    live.message = string(&condition(status, "Ready")["message"]).into();
    live.requested_at = object
        .annotations()
        .get(REQUESTED_AT)
        .cloned()
        .unwrap_or_default();
    live.handled_at = string(&status["lastHandledReconcileAt"]).into();
    if key.kind.is_source() {
        live.revision = string(&artifact["revision"]).into();
        live.origin_revision =
            string(&artifact["metadata"]["org.opencontainers.image.revision"]).into();
    } else {
        live.revision = string(&status["lastAppliedRevision"]).into();
        live.source =
            Kind::from_name(string(&source["kind"])).map(|kind| resolve(kind, source, key));
    }
    live
}

fn health(status: &Value, generation: i64) -> Health {
    let (ready, reconciling) = (condition(status, "Ready"), condition(status, "Reconciling"));
    // After a failure, only the condition records the generation.
    let is_finished = status["observedGeneration"] == generation;
    let is_observed = is_finished || ready["observedGeneration"] == generation;
    match (string(&ready["status"]), string(&ready["reason"])) {
        _ if !is_observed => Health::Unobserved,
        ("True", _) if is_finished => Health::Ready,
        ("False", "DependencyNotReady") => Health::DependencyNotReady,
        // Neither is a result: a chart is being fetched, or the next reconciliation is queued.
        ("False", "SourceNotReady" | "HealthCheckCanceled") => Health::Progressing,
        ("False", _)
            if reconciling["status"] != "True" || reconciling["reason"] != "Progressing" =>
        {
            Health::Failed
        }
        _ => Health::Progressing,
    }
}

fn resolve(kind: Kind, reference: &Value, referrer: &Key) -> Key {
    let namespace = reference["namespace"]
        .as_str()
        .filter(|namespace| !namespace.is_empty());
    Key::new(
        kind,
        namespace.unwrap_or(&referrer.namespace),
        string(&reference["name"]),
    )
}

fn condition<'a>(status: &'a Value, name: &str) -> &'a Value {
    items(&status["conditions"])
        .find(|condition| condition["type"] == name)
        .unwrap_or(&Value::Null)
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn string(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
