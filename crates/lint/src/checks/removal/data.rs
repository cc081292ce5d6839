//! Decides which deletions lose data that Git cannot restore.

use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use kubeapi::internal::quantity::Quantity;
use link::internal::{Catalog, resource};
use model::{Object, ObjectId, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use transition::Compared;
use transition::internal::{Risk, data_at_risk_with_failures};
use yaml::Node;

use super::external::{Effect, Policies};
use crate::ChangeSet;

/// Returns the objects of the base whose deletion destroys data, with the largest volumes first.
pub(crate) fn losses(change: &ChangeSet<'_>) -> Vec<(ObjectId, Risk)> {
    let compared = change.compared();
    let forced = validation::internal::forced_deletions(compared, change.head.config);
    let mut risks =
        data_at_risk_with_failures(compared, &forced, |it| change.rejected.has_component(it));
    if risks.is_empty() {
        return risks;
    }

    let storage = [compared.base, compared.head].map(Storage::new);
    let policies = Policies::new(change);
    let object = |id: &ObjectId| compared.base.object(*id);
    risks.retain(|(id, risk)| {
        let is_edit = matches!(
            risk,
            Risk::ScaledDown | Risk::Destroyed | Risk::InBetween { is_edit: true, .. }
        );
        if !is_edit
            && let Some(effect) = change.base.deployed(*id).and_then(|it| policies.effect(it))
        {
            return effect == Effect::DeletesData;
        }

        object(id).is_some_and(|it| {
            let is_retained = !is_edit && is_retained(compared, &storage, it);
            !is_retained && (*risk == Risk::Destroyed || !data_survives(&storage, it, is_edit))
        })
    });

    risks.sort_by_cached_key(|(id, _)| {
        let size = object(id)
            .and_then(requested)
            .and_then(|it| Quantity::parse(it).ok());
        std::cmp::Reverse(size.and_then(Quantity::milli))
    });

    risks
}

/// The volumes, claims, snapshot contents and classes of a revision.
struct Storage<'a> {
    entrypoint: &'a RenderedEntrypoint,
    by_name: FxHashMap<[&'a str; 3], &'a Object>,
}

impl<'a> Storage<'a> {
    fn new(entrypoint: &'a RenderedEntrypoint) -> Self {
        let objects = entrypoint.components.iter().flat_map(|it| it.objects());
        let by_name = objects.filter_map(|object| {
            let (kind, name) = (&*object.identity.kind, &*object.identity.name);
            let namespace = match kind {
                "PersistentVolume"
                | "StorageClass"
                | "VolumeSnapshotClass"
                | "VolumeSnapshotContent" => "",
                "PersistentVolumeClaim" => &object.identity.namespace,
                _ => return None,
            };
            Some(([kind, namespace, name], &**object))
        });
        Storage {
            entrypoint,
            by_name: by_name.collect(),
        }
    }

    /// Whether a volume has the reclaim policy `Retain`, which is the default of one in Git.
    fn retains(&self, volume: &str) -> Option<bool> {
        let volume = self.by_name.get(&["PersistentVolume", "", volume])?;
        let policy = volume
            .node
            .str_at(&["spec", "persistentVolumeReclaimPolicy"]);
        Some(policy.is_none_or(|policy| policy == "Retain"))
    }

    /// Returns the class or the bound content that has the deletion policy of an object.
    fn policy_of(&self, object: &Object) -> Option<&'a Node> {
        let fields: [(&str, &[&str]); 3] = [
            ("StorageClass", &["spec", "storageClassName"]),
            (
                "VolumeSnapshotContent",
                &["spec", "source", "volumeSnapshotContentName"],
            ),
            ("VolumeSnapshotClass", &["spec", "volumeSnapshotClassName"]),
        ];
        let (kind, name) = fields
            .into_iter()
            .find_map(|(kind, path)| Some((kind, object.node.str_at(path)?)))?;
        let owner: &'a Object = self.by_name.get(&[kind, "", name]).copied()?;
        Some(&owner.node)
    }

    /// Whether Git shows what runs in a namespace, and all claims that this uses.
    fn describes(&self, namespace: &str) -> bool {
        let components = self.entrypoint.components.iter();
        let mut unrendered = components.clone().filter(|it| !it.is_rendered());
        let objects = components.flat_map(|it| it.objects());
        let mut workloads = objects
            .filter(|it| it.identity.namespace == namespace)
            .filter(|it| !Catalog::built_in().pods(resource(it)).is_empty())
            .peekable();

        let is_in_git = |name: &EcoString| {
            self.by_name
                .contains_key(&["PersistentVolumeClaim", namespace, name])
        };
        !unrendered.any(|it| it.default_namespace().is_some_and(|own| own == namespace))
            && workloads.peek().is_some()
            && workloads.all(|it| {
                !has_templates(it)
                    && mounted_claims(Catalog::built_in(), it)
                        .iter()
                        .all(is_in_git)
            })
    }
}

/// Whether the operator of a deleted object keeps its data, which needs its namespace to stay.
fn is_retained(compared: Compared<'_>, [base, head]: &[Storage<'_>; 2], object: &Object) -> bool {
    // An edit of the policy can arrive before the deletion.
    let catalog = &compared.transition.catalog;
    let before = base.policy_of(object);
    let mut policies = [before, head.policy_of(object).or(before)].into_iter();

    let mut deleted = compared
        .transition
        .deleted()
        .filter_map(|id| compared.base.object(id));
    policies.all(|policy| catalog.retains_data(resource(object), policy))
        && !deleted.any(|it| {
            transition::is_namespace(&it.identity) && it.identity.name == object.identity.namespace
        })
}

/// Whether the stored data outlives the object, or is only in objects that are checked themselves.
fn data_survives([base, head]: &[Storage<'_>; 2], object: &Object, scales_down: bool) -> bool {
    let spec = |path: &[&str]| object.node.get("spec")?.str_at(path);
    let is_retained = |name| base.retains(name) == Some(true) && head.retains(name) != Some(false);
    match (&*object.identity.group, &*object.identity.kind) {
        ("", "Secret") => true,
        ("", "Namespace") => base.describes(&object.identity.name),
        ("", "PersistentVolume") => is_retained(&object.identity.name),
        ("", "PersistentVolumeClaim") => match spec(&["volumeName"]) {
            Some(name) => is_retained(name),
            None => spec(&["storageClassName"])
                .and_then(|name| base.by_name.get(&["StorageClass", "", name]))
                .is_some_and(|class| class.node.str_at(&["reclaimPolicy"]) == Some("Retain")),
        },
        // If its namespace is deleted, the finding about the namespace covers its claims.
        ("apps", "StatefulSet") => {
            let policy = spec(&["persistentVolumeClaimRetentionPolicy", "whenDeleted"]);
            !has_templates(object) || !scales_down && policy != Some("Delete")
        }
        _ => false,
    }
}

/// Whether an object is a Secret whose values are all in Git, or a StatefulSet without claims.
pub(crate) fn is_restorable(object: &Object) -> bool {
    let has = |key| {
        object
            .node
            .get(key)
            .is_some_and(|node| !node.entries().is_empty())
    };
    match (&*object.identity.group, &*object.identity.kind) {
        ("", "Secret") => {
            let is_shared = ["Merge", "IfNotPresent"]
                .iter()
                .any(|mode| object.is_marked("kustomize.toolkit.fluxcd.io/ssa", mode));
            (has("data") || has("stringData")) && object.placeholders().is_empty() && !is_shared
        }
        ("apps", "StatefulSet") => !has_templates(object),
        _ => false,
    }
}

fn templates(object: &Object) -> &[Node] {
    let list = object.node.path(&["spec", "volumeClaimTemplates"]);
    list.map(Node::items).unwrap_or_default()
}

fn has_templates(object: &Object) -> bool {
    !templates(object).is_empty()
}

/// Returns the claims and claim templates that the containers of a workload mount.
pub(crate) fn mounted_claims(catalog: &Catalog, object: &Object) -> BTreeSet<EcoString> {
    let mut claims = BTreeSet::new();
    for pod in catalog.pods(resource(object)) {
        let volumes = pod.volumes.iter().filter(|it| pod.uses_volume(&it.name));
        claims.extend(
            volumes
                .filter_map(|it| it.claim()?.as_str())
                .map(EcoString::from),
        );

        let names = templates(object)
            .iter()
            .filter_map(|it| it.str_at(&["metadata", "name"]));
        claims.extend(
            names
                .filter(|name| pod.uses_volume(name))
                .map(EcoString::from),
        );
    }

    claims
}

fn requested(object: &Object) -> Option<&str> {
    let paths: [&[&str]; 3] = [
        &["spec", "resources", "requests", "storage"],
        &["spec", "capacity", "storage"],
        &["spec", "storage", "size"],
    ];
    let size = paths.iter().find_map(|path| object.node.path(path))?;
    Some(size.text().filter(|_| !size.unknown)?.as_str())
}

/// Returns the requested storage in parentheses after a space, or nothing.
pub(crate) fn size(object: &Object) -> EcoString {
    requested(object)
        .map(|size| eco_format!(" ({size})"))
        .unwrap_or_default()
}
