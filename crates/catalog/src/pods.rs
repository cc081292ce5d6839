//! Resources that pods require to start.

use ecow::EcoString;
use kubeapi::internal::pods;
use rustc_hash::FxHashSet;
use yaml::{Node, Span};

use crate::fields::{get, list, named};
use crate::references::{Part, Reference, Usage};
use crate::types::{GroupKind, Resource};

/// An object that a pod cannot start without.
#[non_exhaustive]
pub struct PodReference {
    /// API group; empty for the core group.
    pub group: &'static str,
    /// `Secret`, `ConfigMap`, `ServiceAccount`, `PersistentVolumeClaim` or a
    /// class.
    pub kind: &'static str,
    /// Name.
    pub name: EcoString,
    /// The location of the reference.
    pub span: Span,
    /// The required keys of a Secret or ConfigMap.
    keys: Vec<Part>,
}

impl PodReference {
    /// Whether this is a class, and thus cluster-scoped.
    pub fn is_class(&self) -> bool {
        self.kind.ends_with("Class")
    }
}

/// The pod template of a workload.
pub struct PodTemplate<'a> {
    /// The pod's `spec`.
    pub spec: &'a Node,
    /// `volumeClaimTemplates`.
    claims: &'a [Node],
}

/// Returns the resources that a workload's pods require. Empty if the object starts no pods.
pub fn needs(object: Resource<'_>) -> Vec<PodReference> {
    let Some(pods) = template(object) else {
        return Vec::new();
    };
    let mut needs = Vec::new();
    if let Some((name, span)) = service_account(pods.spec).filter(|(name, _)| name != "default") {
        add(&mut needs, "", "ServiceAccount", name, span);
    }
    needs.extend(admission_classes(pods.spec));
    for claim in pods.claims {
        class_of(claim, &mut needs);
    }
    for volume in list(pods.spec, "volumes") {
        volume_needs(volume, &mut needs);
    }
    for containers in ["initContainers", "containers"] {
        for container in list(pods.spec, containers) {
            container_needs(container, &mut needs);
        }
    }
    needs
}

/// Returns the references of the pods that a workload starts at once or on a schedule.
pub(crate) fn references(object: Resource<'_>) -> Vec<Reference> {
    let Some(spec) = active_spec(object) else {
        return Vec::new();
    };
    let namespace = object.namespace;
    let account = service_account(spec).map(|name| {
        Reference::new(
            Usage::ServiceAccount,
            GroupKind::new("", "ServiceAccount"),
            namespace,
            name,
        )
    });
    let mut found = Vec::from_iter(account);
    for secret in list(spec, "imagePullSecrets") {
        found.extend(
            named(secret, "name")
                .map(|name| Reference::new(Usage::PullSecret, GroupKind::SECRET, namespace, name)),
        );
    }
    let (mut needs, mut mounted) = (Vec::new(), FxHashSet::default());
    for container in list(spec, "initContainers")
        .iter()
        .chain(list(spec, "containers"))
    {
        container_needs(container, &mut needs);
        mounted.extend(
            list(container, "volumeMounts")
                .iter()
                .map(|mount| mount.str_at(&["name"])),
        );
    }
    add_config_references(&mut found, needs, Usage::Env, namespace);
    for volume in list(spec, "volumes") {
        let usage = match mounted.contains(&volume.str_at(&["name"])) {
            true => Usage::Volume,
            false => Usage::UnmountedVolume,
        };
        let mut needs = Vec::new();
        volume_needs(volume, &mut needs);
        add_config_references(&mut found, needs, usage, namespace);
    }
    found
}

/// Returns the spec of the pods that a workload starts at once or on a schedule.
pub(crate) fn active_spec(object: Resource<'_>) -> Option<&Node> {
    (template(object).map(|pods| pods.spec)).or_else(|| scheduled_spec(object))
}

/// Returns the pod spec of a CronJob that is not suspended.
fn scheduled_spec(object: Resource<'_>) -> Option<&Node> {
    let is_active = (object.group, object.kind) == ("batch", "CronJob")
        && get(object.node, "spec.suspend").and_then(Node::as_bool) != Some(true);
    is_active.then(|| pods::spec(object.group, object.kind, object.node))?
}

/// Adds a reference for each Secret and ConfigMap in `needs`, or one for each of its keys.
fn add_config_references(
    found: &mut Vec<Reference>,
    needs: Vec<PodReference>,
    usage: Usage,
    namespace: &str,
) {
    for need in needs
        .into_iter()
        .filter(|need| matches!(need.kind, "Secret" | "ConfigMap"))
    {
        let whole = Reference::new(
            usage,
            GroupKind::new("", need.kind),
            namespace,
            (need.name, need.span),
        );
        match need.keys.is_empty() {
            true => found.push(whole),
            false => found.extend(
                need.keys
                    .into_iter()
                    .map(|key| whole.clone().with_part(Some(key))),
            ),
        }
    }
}

/// Returns the classes that the API server looks up when it admits a pod. Priority classes that
/// start with `system-` are built in.
pub fn admission_classes(spec: &Node) -> Vec<PodReference> {
    let mut needs = Vec::new();
    if let Some((name, span)) = named(spec, "priorityClassName")
        && !name.starts_with("system-")
    {
        add(&mut needs, "scheduling.k8s.io", "PriorityClass", name, span);
    }
    if let Some((name, span)) = named(spec, "runtimeClassName") {
        add(&mut needs, "node.k8s.io", "RuntimeClass", name, span);
    }
    needs
}

/// Returns the ServiceAccount of a pod spec.
pub fn service_account(spec: &Node) -> Option<(EcoString, Span)> {
    named(spec, "serviceAccountName").or_else(|| named(spec, "serviceAccount"))
}

/// Returns the template of the pods that a workload starts when it is applied. CronJobs,
/// suspended Jobs and workloads scaled to zero start none.
pub fn template(object: Resource<'_>) -> Option<PodTemplate<'_>> {
    let spec = object.node.get("spec")?;
    let is = |field: &str, value: i64| spec.get(field).and_then(Node::as_i64) == Some(value);
    let suspended = || spec.get("suspend").and_then(Node::as_bool) == Some(true);
    let is_idle = match object.kind {
        "CronJob" => true,
        "Job" => suspended(),
        _ => is("replicas", 0),
    };
    let pod = pods::spec(object.group, object.kind, object.node).filter(|_| !is_idle)?;
    Some(PodTemplate {
        spec: pod,
        claims: list(spec, "volumeClaimTemplates"),
    })
}

/// Adds the StorageClass of a claim, unless the class is empty or the claim sets `volumeName`.
fn class_of(claim: &Node, needs: &mut Vec<PodReference>) {
    let Some(spec) = claim.get("spec") else {
        return;
    };
    if let Some((name, span)) = named(spec, "storageClassName")
        && named(spec, "volumeName").is_none()
    {
        add(needs, "storage.k8s.io", "StorageClass", name, span);
    }
}

fn volume_needs(volume: &Node, needs: &mut Vec<PodReference>) {
    if let Some(secret) = volume.get("secret") {
        push(needs, secret, "Secret", "secretName");
    }
    if let Some(map) = volume.get("configMap") {
        push(needs, map, "ConfigMap", "name");
    }
    if let Some(claim) = volume.get("persistentVolumeClaim") {
        push(needs, claim, "PersistentVolumeClaim", "claimName");
    }
    if let Some(secret) = volume.path(&["csi", "nodePublishSecretRef"]) {
        push(needs, secret, "Secret", "name");
    }
    if let Some(claim) = volume.path(&["ephemeral", "volumeClaimTemplate"]) {
        class_of(claim, needs);
    }
    for source in volume
        .path(&["projected", "sources"])
        .map_or(&[][..], Node::items)
    {
        if let Some(secret) = source.get("secret") {
            push(needs, secret, "Secret", "name");
        }
        if let Some(map) = source.get("configMap") {
            push(needs, map, "ConfigMap", "name");
        }
    }
}

fn container_needs(container: &Node, needs: &mut Vec<PodReference>) {
    for variable in list(container, "env") {
        env_needs(variable, needs);
    }
    for source in list(container, "envFrom") {
        env_from_needs(source, needs);
    }
}

/// Adds the resource that an `env` entry requires.
pub fn env_needs(variable: &Node, needs: &mut Vec<PodReference>) {
    if let Some(secret) = variable.path(&["valueFrom", "secretKeyRef"]) {
        push(needs, secret, "Secret", "name");
    }
    if let Some(map) = variable.path(&["valueFrom", "configMapKeyRef"]) {
        push(needs, map, "ConfigMap", "name");
    }
}

/// Adds the resource that an `envFrom` entry requires.
pub fn env_from_needs(source: &Node, needs: &mut Vec<PodReference>) {
    if let Some(secret) = source.get("secretRef") {
        push(needs, secret, "Secret", "name");
    }
    if let Some(map) = source.get("configMapRef") {
        push(needs, map, "ConfigMap", "name");
    }
}

fn push(needs: &mut Vec<PodReference>, reference: &Node, kind: &'static str, field: &str) {
    if reference.get("optional").and_then(Node::as_bool) == Some(true) {
        return;
    }
    if let Some((name, span)) = named(reference, field) {
        let selectors = list(reference, "items").iter().chain([reference]);
        let keys = selectors
            .filter_map(|selector| Part::at(selector, "key"))
            .collect();
        needs.push(PodReference {
            group: "",
            kind,
            name,
            span,
            keys,
        });
    }
}

fn add(
    needs: &mut Vec<PodReference>,
    group: &'static str,
    kind: &'static str,
    name: EcoString,
    span: Span,
) {
    needs.push(PodReference {
        group,
        kind,
        name,
        span,
        keys: Vec::new(),
    });
}
