//! FL-D001: a change deletes objects from the cluster.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::Linked;
use model::{Identity, ObjectId};
use rustc_hash::FxHashSet;
use transition::holds_data;

use crate::change::{keep_annotation, omitted, pitfall, summarise};
use crate::{Change, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D001",
    name: "prune",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change deletes objects from the cluster",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    let transition = change.transition;
    let added = transition
        .added
        .iter()
        .filter_map(|id| linked.world.object(*id));
    let regenerated: FxHashSet<_> = added
        .filter_map(|object| generator(&object.identity))
        .collect();
    let containers: BTreeMap<_, _> = transition
        .cascaded
        .iter()
        .map(|cascade| (cascade.object, cascade.with))
        .collect();
    let mut groups: BTreeMap<_, Vec<ObjectId>> = BTreeMap::new();
    for id in transition.deleted() {
        let Some((_, object)) = change.old(id) else {
            continue;
        };
        let is_replaced =
            generator(&object.identity).is_some_and(|name| regenerated.contains(&name));
        let container = containers.get(&id).copied();
        if holds_data(&object.identity) && !is_replaced {
            report_data(change, id, container, sink);
        } else {
            groups
                .entry((id.component(), container))
                .or_default()
                .push(id);
        }
    }
    for ((owner, container), ids) in groups {
        let names = change.names(ids.iter().copied());
        let mut finding = change.report(sink, owner, message(change, &ids, container));
        if let [id] = ids[..]
            && let Some((_, object)) = change.old(id)
        {
            finding = finding
                .object(&object.identity)
                .details(change.origin(object));
        }
        finding
            .details(change.late_protection(owner))
            .details(omitted(&names))
            .done();
    }
}

/// Returns the namespace and name of the `secretGenerator` entry that a hashed name comes from.
fn generator(identity: &Identity) -> Option<(&str, &str)> {
    let (name, hash) = identity.name.rsplit_once('-')?;
    let is_hash = hash.len() == 10 && hash.chars().all(|c| "2456789bcdfghkmt".contains(c));
    (identity.kind == "Secret" && is_hash).then_some((&identity.namespace, name))
}

fn message(change: &Change<'_>, ids: &[ObjectId], container: Option<ObjectId>) -> EcoString {
    let objects = summarise(&change.names(ids.iter().copied()));
    let owner = ids
        .first()
        .map(|id| change.base.name(id.component().index()))
        .unwrap_or_default();
    match change.names(container).first() {
        Some(container) => eco_format!("deleting {container} also deletes {objects} of `{owner}`"),
        None => eco_format!("`{owner}` deletes {objects}"),
    }
}

fn report_data(
    change: &Change<'_>,
    id: ObjectId,
    container: Option<ObjectId>,
    sink: &mut Sink<'_>,
) {
    let Some((owner, object)) = change.old(id) else {
        return;
    };
    let consequence = match object.identity.kind.as_str() {
        "Namespace" => {
            "everything in the namespace is deleted, including objects that Flux did not create"
        }
        "CustomResourceDefinition" => {
            "every custom resource of this kind is deleted, in all namespaces"
        }
        "PersistentVolume" | "PersistentVolumeClaim" => {
            "the volume's data is lost unless its reclaim policy is `Retain`"
        }
        "StatefulSet" => {
            "its pods stop, and its claims are deleted with the namespace or under `whenDeleted: Delete`"
        }
        "Secret" => "values that were generated or added in the cluster are lost",
        _ => "its operator may delete the data that it stores",
    };
    let help = match container.and_then(|id| change.old(id)) {
        Some((_, container)) => {
            eco_format!("to keep it, keep {}", phrases::object(&container.identity))
        }
        None => eco_format!(
            "to keep it, annotate it with `{}` in an earlier change",
            keep_annotation(owner)
        ),
    };
    change
        .report(sink, id.component(), message(change, &[id], container))
        .key(&object.identity)
        .object(&object.identity)
        .severity(Severity::Warning)
        .detail(consequence)
        .details(change.late_protection(id.component()))
        .details(pitfall(owner, object))
        .details(change.origin(object))
        .help(help)
        .done();
}
