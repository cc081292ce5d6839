//! FL-D014: a change separates a workload from its stored data.

use std::collections::BTreeSet;

use ecow::eco_format;
use link::Linked;
use transition::internal::may_hold_data;

use crate::removal::data::mounted_claims;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D014",
    name: "detached-storage",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a workload stops using the volume that has its data",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    let transition = change.transition;
    let pairs = transition.paired.iter().filter(|pair| pair.is_changed);
    // Other rules report a claim that leaves Git.
    let removed = (transition.removed.iter()).filter_map(|one| change.old(one.object));
    let removed: BTreeSet<_> = (removed.map(|(_, object)| &object.identity))
        .filter(|identity| identity.kind == "PersistentVolumeClaim")
        .map(|identity| (identity.namespace.as_str(), identity.name.as_str()))
        .collect();
    for pair in pairs {
        let (Some((_, old)), Some(new)) = (change.old(pair.base), linked.world.object(pair.head))
        else {
            continue;
        };
        if old.identity.group == "batch" {
            continue;
        }
        let kept = mounted_claims(&transition.catalog, new);
        let mut lost = Vec::from_iter(mounted_claims(&transition.catalog, old));
        lost.retain(|name| {
            !kept.contains(name) && !removed.contains(&(&old.identity.namespace, name))
        });
        let [had_storage, has_storage] =
            [old, new].map(|it| may_hold_data(&transition.catalog, it));
        let problem = match lost.as_slice() {
            [] if had_storage && !has_storage => "no longer requests storage".into(),
            [] => continue,
            names => eco_format!("no longer mounts the claim {}", phrases::list(names)),
        };
        let message = eco_format!("{} {problem}", phrases::object(&new.identity));
        sink.report([pair.head.component().index()], message)
            .key(&new.identity)
            .object(&new.identity)
            .at(new.node.span)
            .detail("its new pods start without the data, which stays in the old volume")
            .help("mount the volume again, or copy the data before you merge")
            .done();
    }
}
