//! FL-D006: a change deletes an object together with something that its finalizer needs.

use std::collections::BTreeMap;

use ecow::eco_format;
use link::Linked;
use model::{Component, ComponentId, Object, ObjectId};
use rustc_hash::FxHashSet;
use yaml::Node;

use crate::change::{omitted, summarise};
use crate::removal::operator;
use crate::{Change, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D006",
    name: "teardown-order",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change deletes an object together with something that its finalizer needs",
    check,
};

/// The deleted objects by cluster, group and kind, then by namespace and name.
type Deleted<'a> = BTreeMap<[&'a str; 3], BTreeMap<[&'a str; 2], ObjectId>>;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    let mut deleted = Deleted::new();
    let mut grants = FxHashSet::default();
    for id in change.transition.deleted() {
        let Some((owner, object)) = change.old(id) else {
            continue;
        };
        let identity = &object.identity;
        deleted
            .entry([&owner.cluster, &identity.group, &identity.kind])
            .or_default()
            .insert([&identity.namespace, &identity.name], id);
        grants.extend(finalizer_grants(object));
    }
    if deleted.is_empty() {
        return;
    }
    let mut resources: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (id, owner) in change.base.world.iter() {
        for (index, object) in owner.objects().iter().enumerate() {
            let identity = &object.identity;
            if !kubeapi::is_builtin(&identity.group) && object.hook().is_none() {
                let kind = [owner.cluster.as_str(), &identity.group, &identity.kind];
                resources.entry(kind).or_default().push(id.object(index));
            }
        }
    }
    for (kind, ids) in resources {
        check_kind(linked, change, kind, ids, &grants, sink);
    }
    for (id, component) in change.base.world.iter() {
        check_component(change, id, component, &deleted, sink);
    }
}

/// Returns the resources whose `finalizers` subresource a role names.
fn finalizer_grants(role: &Object) -> impl Iterator<Item = &str> {
    let rules = role.node.get("rules").into_iter().flat_map(Node::items);
    let resources = rules
        .filter_map(|rule| rule.get("resources"))
        .flat_map(Node::items);
    resources.filter_map(|resource| resource.as_str()?.strip_suffix("/finalizers"))
}

/// Reports the custom resources of one kind whose finalizers lose their controller.
fn check_kind(
    linked: &Linked<'_>,
    change: &Change<'_>,
    [cluster, group, kind]: [&str; 3],
    mut ids: Vec<ObjectId>,
    grants: &FxHashSet<&str>,
    sink: &mut Sink<'_>,
) -> Option<()> {
    let crd = change.base.exports.crds(cluster, group, kind).first();
    // If the controller is not identified, it is assumed to be removed with its CRD.
    let providers = operator::removed(change, linked, [cluster, group, kind]).or_else(|| {
        let id = ComponentId::new(crd?.export.component).object(crd?.export.object?);
        change.deleted.contains(&id).then(|| vec![id])
    })?;
    let operator = change.names(providers).into_iter().next()?;
    let plural = crd.map_or_else(
        || eco_format!("{}s", kind.to_lowercase()),
        |crd| crd.crd.plural.clone(),
    );
    if !change.transition.catalog.has_finalizer(group, kind) && !grants.contains(plural.as_str()) {
        ids.retain(|id| {
            let finalizers = change
                .old(*id)
                .and_then(|(_, object)| object.node.path(&["metadata", "finalizers"]));
            finalizers.is_some_and(|list| !list.items().is_empty())
        });
    }
    let (deleted, remaining): (Vec<_>, Vec<_>) =
        ids.into_iter().partition(|id| change.deleted.contains(id));
    for (ids, is_deleted) in [(deleted, true), (remaining, false)] {
        let Some(owner) = ids.first().map(|id| id.component()) else {
            continue;
        };
        let names = change.names(ids);
        let objects = summarise(&names);
        let finding = match is_deleted {
            true => change
                .report(sink, owner, eco_format!("deleting {objects} together with {operator} can hang"))
                .key(eco_format!("{kind}.{group}"))
                .detail("if the controller stops before it removes its finalizers, the objects, their namespace and their CRD stay in `Terminating`"),
            false => change
                .report(sink, owner, eco_format!("deleting {operator} leaves {objects} without a controller"))
                .key(eco_format!("{kind}.{group}"))
                .key("remaining")
                .detail("nothing removes the finalizers, so a later deletion of the objects, their namespace or their CRD stays in `Terminating`"),
        };
        finding
            .details(omitted(&names))
            .help("remove the custom resources first, and the operator in a later change")
            .done();
    }
    Some(())
}

/// Reports a component that is deleted with the credentials or Helm records that its cleanup needs.
fn check_component(
    change: &Change<'_>,
    id: ComponentId,
    component: &Component,
    deleted: &Deleted<'_>,
    sink: &mut Sink<'_>,
) -> Option<()> {
    let find = |kind: [&str; 3], name: [&str; 2]| deleted.get(&kind)?.get(&name).copied();
    let namespace = |name: &str| find([&component.cluster, "", "Namespace"], ["", name]);
    let own = &component.object.as_ref()?.identity;
    find(
        [&component.home, &own.group, &own.kind],
        [&own.namespace, &own.name],
    )?;
    let storage = component
        .field(&["spec", "storageNamespace"])
        .and_then(Node::as_str);
    let records = component
        .release()
        .and_then(|_| namespace(storage.unwrap_or(&own.namespace)));
    let mut credentials = component
        .service_account()
        .into_iter()
        .chain(component.spec.kube_config());
    let needed = records.or_else(|| {
        credentials.find_map(|to| find([&component.home, "", &to.kind], [&to.namespace, &to.name]))
    })?;
    let objects = component
        .objects()
        .iter()
        .enumerate()
        .filter(|(_, object)| namespace(&object.identity.namespace).is_none());
    let left = change.names(
        objects
            .map(|(index, _)| id.object(index))
            .filter(|id| change.deleted.contains(id)),
    );
    if left.is_empty() {
        return None;
    }
    let message = eco_format!(
        "deleting `{}` together with {} can leave objects behind",
        component.key,
        change.names([needed]).first()?
    );
    change
        .report(sink, id, message)
        .detail(match records {
            Some(_) => "if the namespace's Helm records are deleted first, nothing is uninstalled",
            None => "if the credentials are deleted first, the controller cannot clean up",
        })
        .detail(eco_format!("this affects {}", phrases::join(&left)))
        .help(eco_format!(
            "remove `{}` first, and the rest in a later change",
            component.key
        ))
        .done();
    Some(())
}
