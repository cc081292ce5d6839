//! FL-D006: a change deletes an object together with something that its finalizer needs.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::Deployed;
use model::{Component, ComponentId, Identity, Object, ObjectId};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use crate::checks::removal::operator;
use crate::message::message;
use crate::phrases::{self, omitted, summarise};
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D006",
    name: "teardown-order",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change deletes an object together with something that its finalizer needs",
    check: |_, sink| sink.check_change(check),
};

/// A kind of object in one cluster.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct ClusterKind<'a> {
    cluster: &'a str,
    group: &'a str,
    kind: &'a str,
}

impl<'a> ClusterKind<'a> {
    fn of(cluster: &'a str, identity: &'a Identity) -> Self {
        ClusterKind {
            cluster,
            group: &identity.group,
            kind: &identity.kind,
        }
    }

    fn core(cluster: &'a str, kind: &'a str) -> Self {
        ClusterKind {
            cluster,
            group: "",
            kind,
        }
    }
}

/// The deleted objects by kind, namespace and name.
type Deleted<'a> = FxHashMap<(ClusterKind<'a>, &'a str, &'a str), ObjectId>;

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let mut deleted = Deleted::default();
    let mut grants = FxHashSet::default();
    for old in change.deletions() {
        let kind = ClusterKind::of(old.cluster(), old.identity());
        deleted.insert(
            (kind, &old.identity().namespace, &old.identity().name),
            old.id,
        );
        grants.extend(finalizer_grants(old.object));
    }
    if deleted.is_empty() {
        return;
    }

    let candidates = operator::removed_candidates(change);
    for (kind, ids) in custom_resources(change) {
        check_kind(change, kind, ids, &grants, &candidates, sink);
    }
    for (id, component) in change.base.world.iter() {
        check_component(change, id, component, &deleted, sink);
    }
}

/// Returns the custom resources of the base, except for hooks, which no uninstall waits for.
fn custom_resources<'a>(change: &ChangeSet<'a>) -> BTreeMap<ClusterKind<'a>, Vec<ObjectId>> {
    let mut resources: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (id, owner) in change.base.world.iter() {
        for (index, object) in owner.objects().iter().enumerate() {
            if !kubeapi::is_builtin(&object.identity.group) && object.hook().is_none() {
                let kind = ClusterKind::of(&owner.cluster, &object.identity);
                resources.entry(kind).or_default().push(id.object(index));
            }
        }
    }
    resources
}

/// Returns the resources whose `finalizers` subresource a role names.
fn finalizer_grants(role: &Object) -> impl Iterator<Item = &str> {
    let rules = role.node.get("rules").into_iter().flat_map(Node::items);
    let resources = rules
        .filter_map(|rule| rule.get("resources"))
        .flat_map(Node::items);
    resources.filter_map(|resource| resource.as_str()?.strip_suffix("/finalizers"))
}

/// Names the controller of a kind, if the change removes it. `candidates` are the deleted workloads
/// that look like operators.
fn removed_operator(
    change: &ChangeSet<'_>,
    of: ClusterKind<'_>,
    resources: &[ObjectId],
    candidates: &[Deployed<'_>],
) -> Option<EcoString> {
    let ClusterKind {
        cluster,
        group,
        kind,
    } = of;
    if let Some(providers) = operator::removed(change, change.head, [cluster, group, kind]) {
        return change.names(providers).into_iter().next();
    }

    // If the controller is not identified, it is assumed to be removed with its CRD.
    let export = change
        .base
        .exports
        .crds(cluster, group, kind)
        .first()
        .map(|crd| &crd.export);
    let crd = export.and_then(|it| Some(ComponentId::new(it.component).object(it.object?)));
    if crd.is_some_and(|crd| change.is_deleted(crd)) {
        return change.names(crd).pop();
    }

    // Many installations keep their CRDs. Then only a workload's name or owner relates it to them.
    let is_beside_finalizer = |workload: &Deployed<'_>| {
        resources
            .iter()
            .filter(|id| id.component() == workload.id.component())
            .filter_map(|id| change.base.world.object(*id))
            .any(has_finalizer_of_its_group)
    };
    let is_named_after_group = |workload: Deployed<'_>| {
        workload.cluster() == cluster
            && change
                .catalog
                .installs_group(&workload.identity().name, group)
    };
    let workload = candidates
        .iter()
        .find(|it| is_named_after_group(**it) || is_beside_finalizer(it))?;

    let has_successor = change
        .head
        .workloads()
        .any(|other| operator::is_named_like_one(other) && is_named_after_group(other));
    (!has_successor).then(|| phrases::object(workload.identity()).text())
}

/// Whether a manifest has a finalizer that its own controller clears, unlike `foregroundDeletion`.
fn has_finalizer_of_its_group(object: &Object) -> bool {
    let group = object.identity.group.as_str();
    let domain = match group.split_once('.') {
        Some((_, parent)) if parent.contains('.') => parent,
        _ => group,
    };

    let finalizers = object.node.path(&["metadata", "finalizers"]);
    let mut names = finalizers
        .into_iter()
        .flat_map(Node::items)
        .filter_map(Node::as_str);
    !kubeapi::is_flux(group) && names.any(|name| name.contains(domain))
}

/// Whether the catalog, or a deleted role's `grants`, show that the controller of a kind adds
/// finalizers.
fn adds_finalizers(change: &ChangeSet<'_>, of: ClusterKind<'_>, grants: &FxHashSet<&str>) -> bool {
    let ClusterKind {
        cluster,
        group,
        kind,
    } = of;
    let plural = match change.base.exports.crds(cluster, group, kind).first() {
        Some(found) => found.crd.plural.clone(),
        None => eco_format!("{}s", kind.to_lowercase()),
    };
    change.catalog.has_finalizer(group, kind) || grants.contains(plural.as_str())
}

fn declares_finalizers(object: &Object) -> bool {
    let finalizers = object.node.path(&["metadata", "finalizers"]);
    finalizers.is_some_and(|list| !list.items().is_empty())
}

/// Reports the custom resources of one kind whose finalizers lose their controller.
fn check_kind(
    change: &ChangeSet<'_>,
    kind: ClusterKind<'_>,
    mut ids: Vec<ObjectId>,
    grants: &FxHashSet<&str>,
    candidates: &[Deployed<'_>],
    sink: &mut Sink<'_>,
) {
    const HELP: &str = "remove the custom resources first, and the operator in a later change";

    let Some(operator) = removed_operator(change, kind, &ids, candidates) else {
        return;
    };
    if !adds_finalizers(change, kind, grants) {
        ids.retain(|id| {
            change
                .base
                .world
                .object(*id)
                .is_some_and(declares_finalizers)
        });
    }
    let (deleted, remaining): (Vec<_>, Vec<_>) =
        ids.into_iter().partition(|id| change.is_deleted(*id));
    let key = eco_format!("{}.{}", kind.kind, kind.group);

    if let Some(first) = deleted.first() {
        let names = change.names(deleted.iter().copied());
        let message = message!(
            "deleting {} together with {operator} can hang",
            summarise(&names)
        );
        change
            .report(sink, first.component(), message)
            .key(&key)
            .detail(
                "if the controller stops before it removes its finalizers, the objects, their \
                 namespace and their CRD stay in `Terminating`",
            )
            .details(omitted(&names))
            .help(HELP)
            .done();
    }

    if let Some(first) = remaining.first() {
        let names = change.names(remaining.iter().copied());
        let message = message!(
            "deleting {operator} leaves {} without a controller",
            summarise(&names)
        );
        change
            .report(sink, first.component(), message)
            .key(&key)
            .key("remaining")
            .detail(
                "nothing removes the finalizers, so a later deletion of the objects, their \
                 namespace or their CRD stays in `Terminating`",
            )
            .details(omitted(&names))
            .help(HELP)
            .done();
    }
}

/// Returns a deleted object that the cleanup of a deleted component needs, and the consequence.
fn lost_prerequisite(
    component: &Component,
    deleted: &Deleted<'_>,
) -> Option<(ObjectId, &'static str)> {
    let own = &component.object.as_ref()?.identity;
    let own_kind = ClusterKind::of(&component.home, own);
    if !deleted.contains_key(&(own_kind, &own.namespace, &own.name)) {
        return None;
    }

    let storage = component.field(&["spec", "storageNamespace"]);
    let storage = storage.and_then(Node::as_str).unwrap_or(&own.namespace);
    if component.release().is_some()
        && let Some(namespace) = deleted_namespace(component, storage, deleted)
    {
        let consequence =
            "if the namespace's Helm records are deleted first, nothing is uninstalled";
        return Some((namespace, consequence));
    }

    let mut credentials = component
        .service_account()
        .into_iter()
        .chain(component.spec.kube_config());
    let lost = credentials.find_map(|to| {
        let kind = ClusterKind::core(&component.home, &to.kind);
        deleted.get(&(kind, &to.namespace, &to.name)).copied()
    })?;
    Some((
        lost,
        "if the credentials are deleted first, the controller cannot clean up",
    ))
}

/// Returns a Namespace in the target cluster of a component, if it is deleted.
fn deleted_namespace(component: &Component, name: &str, deleted: &Deleted<'_>) -> Option<ObjectId> {
    let kind = ClusterKind::core(&component.cluster, "Namespace");
    deleted.get(&(kind, "", name)).copied()
}

/// Whether an object that is left behind grants nothing: a role by itself, or a binding whose
/// ServiceAccounts are deleted with their namespaces.
fn is_inert(component: &Component, object: &Object, deleted: &Deleted<'_>) -> bool {
    let is_deleted = |subject: &Node| {
        let namespace = subject.str_at(&["namespace"]).unwrap_or_default();
        subject.str_at(&["kind"]) == Some("ServiceAccount")
            && deleted_namespace(component, namespace, deleted).is_some()
    };
    object.identity.group == "rbac.authorization.k8s.io"
        && link::items_at(&object.node, &["subjects"])
            .iter()
            .all(is_deleted)
}

/// Reports a component that is deleted with the credentials or Helm records that its cleanup needs.
fn check_component(
    change: &ChangeSet<'_>,
    id: ComponentId,
    component: &Component,
    deleted: &Deleted<'_>,
    sink: &mut Sink<'_>,
) {
    let Some((needed, consequence)) = lost_prerequisite(component, deleted) else {
        return;
    };
    let Some(needed) = change.names([needed]).pop() else {
        return;
    };

    // An object in a deleted namespace goes with that, even if the cleanup fails.
    let mut left = Vec::new();
    let mut severity = Severity::Info;
    for (index, object) in component.objects().iter().enumerate() {
        if change.is_deleted(id.object(index))
            && deleted_namespace(component, &object.identity.namespace, deleted).is_none()
        {
            left.push(phrases::object(&object.identity));
            if !is_inert(component, object, deleted) {
                severity = RULE.severity;
            }
        }
    }
    if left.is_empty() {
        return;
    }

    let name = &component.key;
    let message = message!("deleting `{name}` together with {needed} can leave objects behind");
    change
        .report(sink, id, message)
        .severity(severity)
        .detail(consequence)
        .detail(eco_format!("this affects {}", phrases::join(&left)))
        .help(eco_format!(
            "remove `{name}` first, and the rest in a later change"
        ))
        .done();
}
