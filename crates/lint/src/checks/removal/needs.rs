//! Finds what the objects that leave Git but stay in the cluster need, and lose.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use link::{Cause, ClusterResourceRef, Linked, ProducedBy, ResourceRef, Usage};
use model::{ComponentId, Object, ObjectId};
use transition::internal::removed_by_operator;

use super::operator;
use crate::{ChangeSet, phrases};

/// The deleted objects that each orphan needs, with a phrase for the need.
pub(crate) type Unmet = BTreeMap<ObjectId, BTreeMap<ObjectId, EcoString>>;

/// Returns the needs of `orphans` that the change takes away.
pub(crate) fn unmet(
    change: &ChangeSet<'_>,
    head: &Linked<'_>,
    orphans: &BTreeSet<ObjectId>,
) -> Unmet {
    let mut unmet = Unmet::new();
    if orphans.is_empty() || change.deletions().next().is_none() {
        return unmet;
    }

    let mut add = |orphan, (provider, need)| {
        unmet.entry(orphan).or_default().insert(provider, need);
    };
    for import in &change.base.imports {
        let is_needed = !import.optional
            && !matches!(
                import.cause,
                Cause::Controller | Cause::Reference(Usage::UnmountedVolume)
            );
        let Some(lost) = is_needed
            .then(|| lost(change, head, &import.place))
            .flatten()
        else {
            continue;
        };

        let owner = ComponentId::new(import.component);
        let flux_object = change
            .base
            .component(import.component)
            .filter(|component| import.objects.is_empty() && !component.suspended)
            .and_then(|component| operator::manifest(change, component));
        let users = import.objects.iter().map(|at| owner.object(*at));
        for user in users.chain(flux_object).filter(|id| orphans.contains(id)) {
            add(user, lost.clone());
        }
    }

    let mut operators = BTreeMap::new();
    for id in orphans {
        let Some(link::Deployed {
            component: owner,
            object,
            ..
        }) = change.base.deployed(*id)
        else {
            continue;
        };

        // The graph has the claims and classes of a pod only if a component waits for it.
        for item in pod_needs(object).chain(bound_object(object)) {
            let cluster = owner.cluster.clone();
            if let Some(lost) = lost(change, head, &ClusterResourceRef { cluster, item }) {
                add(*id, lost);
            }
        }

        let identity = &object.identity;
        let kind = [&owner.cluster, &identity.group, &identity.kind].map(EcoString::as_str);
        if !kubeapi::is_builtin(&identity.group)
            && let Some(providers) = operators
                .entry(kind)
                .or_insert_with(|| operator::removed(change, head, kind))
            && let Some(first) = providers.first()
            && let Some(name) = change.names([*first]).first()
        {
            add(*id, (*first, eco_format!("its operator, {name}")));
        }
    }

    unmet
}

fn pod_needs(object: &Object) -> impl Iterator<Item = ResourceRef> {
    let identity = &object.identity;
    let needs = catalog::pods::needs(catalog::Resource {
        group: &identity.group,
        kind: &identity.kind,
        namespace: &identity.namespace,
        name: &identity.name,
        node: &object.node,
    });

    needs.into_iter().map(move |need| ResourceRef::Object {
        group: need.group.into(),
        kind: need.kind.into(),
        namespace: if need.is_class() {
            EcoString::new()
        } else {
            identity.namespace.clone()
        },
        name: need.name,
    })
}

/// Returns the volume of a claim, or the role of a binding.
fn bound_object(object: &Object) -> Option<ResourceRef> {
    let field = |path: &[&str]| object.node.str_at(path);
    let (kind, name) = match object.identity.kind.as_str() {
        "PersistentVolumeClaim" => ("PersistentVolume", field(&["spec", "volumeName"])?),
        "RoleBinding" | "ClusterRoleBinding" => {
            (field(&["roleRef", "kind"])?, field(&["roleRef", "name"])?)
        }
        _ => return None,
    };

    Some(ResourceRef::Object {
        group: object.identity.group.clone(),
        kind: kind.into(),
        namespace: match kind {
            "Role" => object.identity.namespace.clone(),
            _ => EcoString::new(),
        },
        name: name.into(),
    })
}

/// Returns the deleted object with which a resource disappears, and a phrase for the resource.
fn lost(
    change: &ChangeSet<'_>,
    head: &Linked<'_>,
    resource: &ClusterResourceRef,
) -> Option<(ObjectId, EcoString)> {
    let producers = change.base.exports.producers(resource);
    let lost = producers.into_iter().find_map(|export| {
        let id = ComponentId::new(export.component).object(export.object?);
        if !change.is_deleted(id) {
            return None;
        }

        let producer = change.base.world.object(id)?;
        let name = phrases::object(&producer.identity);
        match export.how {
            ProducedBy::Manifest => Some((id, name.text())),
            ProducedBy::Derived(_) if !removed_by_operator(change.catalog, producer).is_empty() => {
                let (kind, (_, created)) = (resource.item.kind(), resource.item.namespaced_name());
                Some((id, eco_format!("{kind} `{created}` of {name}")))
            }
            _ => None,
        }
    });
    lost.filter(|_| head.exports.producers(resource).is_empty())
}
