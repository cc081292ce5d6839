//! FL-D004: objects are removed from Git but stay in the cluster.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use model::{Component, ComponentId, ObjectId};
use transition::internal::keeps_pruning;
use transition::{Fate, Retention};

use crate::checks::removal::needs;
use crate::checks::removal::successor::{self, Rivals};
use crate::message::message;
use crate::phrases::{self, omitted, summarise};
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D004",
    name: "orphaned",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "objects are removed from Git but stay in the cluster",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for removal in &change.transition.removed {
        let retention = match removal.fate {
            // Hooks are left behind all the time, and an undeletable namespace is a failed prune.
            Fate::Deleted | Fate::Orphaned(Retention::Hook | Retention::Undeletable) => continue,
            Fate::Orphaned(retention) => retention,
        };
        // An object that its owner spares may still go with its namespace or CRD.
        if !change.is_deleted(removal.object) {
            let group = (removal.object.component(), retention);
            groups.entry(group).or_default().push(removal.object);
        }
    }

    let orphans = groups.values().flatten().copied().collect();
    let unmet = needs::unmet(change, change.head, &orphans);
    let rivals = successor::rivals(change, sink.source_map);
    for ((owner, retention), ids) in groups {
        let mut intact = Vec::new();
        for id in ids {
            match (unmet.get(&id), rivals.get(&id)) {
                (Some(needs), _) => report_unmet(change, id, retention, needs, sink),
                (None, Some(rivals)) => report_rivals(change, retention, rivals, sink),
                (None, None) => intact.push(id),
            }
        }
        if !intact.is_empty() {
            report_intact(change, owner, retention, intact, sink);
        }
    }

    report_suspended(change, sink);
}

/// Reports the objects of one owner that stay with everything that they need.
fn report_intact(
    change: &ChangeSet<'_>,
    owner: ComponentId,
    retention: Retention,
    ids: Vec<ObjectId>,
    sink: &mut Sink<'_>,
) {
    let component = change.base.world.component(owner);
    let pruned_path = component
        .filter(|component| retention == Retention::OwnerRemains && keeps_pruning(component))
        .and_then(Component::path);
    let later_pruning = pruned_path.map(|path| {
        eco_format!(
            "it still prunes: a later commit that removes an object from `{path}` deletes it, \
             and no check can report that"
        )
    });

    let names = change.names(ids);
    let message = message!(
        "`{}` leaves {} in the cluster",
        change.base.name(owner.index()),
        summarise(&names)
    );
    change
        .report(sink, owner, message)
        .detail(eco_format!("{retention}"))
        .details(later_pruning)
        .details(omitted(&names))
        .help("delete what is no longer needed with `kubectl delete`")
        .done();
}

/// Reports an object that stays while objects that it needs are deleted.
fn report_unmet(
    change: &ChangeSet<'_>,
    id: ObjectId,
    retention: Retention,
    needs: &BTreeMap<ObjectId, EcoString>,
    sink: &mut Sink<'_>,
) {
    let Some(object) = change.base.world.object(id) else {
        return;
    };

    let is_certain = needs
        .keys()
        .any(|id| !change.transition.doubts.contains_key(id));
    let names: Vec<_> = needs.values().cloned().collect();
    let message = message!(
        "{} stays in the cluster, but {} {}",
        phrases::object(&object.identity),
        if is_certain { "loses" } else { "may lose" },
        phrases::join(&names)
    );

    change
        .report(sink, id.component(), message)
        .key(&object.identity)
        .object(&object.identity)
        .severity(Severity::Warning)
        .detail(eco_format!("it stays because {retention}"))
        .detail("it stops working or can no longer be reconciled, and no component reports that")
        .details(change.origin(object))
        .help(
            "keep what it needs, or lift its protection in an earlier change so that it is \
             deleted too",
        )
        .done();
}

/// Reports a component that stays and keeps reconciling, although another one replaces it.
fn report_rivals(
    change: &ChangeSet<'_>,
    retention: Retention,
    rivals: &Rivals<'_>,
    sink: &mut Sink<'_>,
) {
    let Some(new) = change.head.world.component(rivals.new) else {
        return;
    };
    let old = &rivals.old.key;

    let names = change.names(rivals.contested.iter().copied());
    let contested = (!names.is_empty()).then(|| eco_format!("both apply {}", summarise(&names)));
    let (consequence, help) = if rivals.is_second_copy(new) {
        (
            "the new release has another name, so two copies of the application run",
            eco_format!("keep the name, or delete `{old}` with `kubectl` after the merge"),
        )
    } else {
        (
            "they take the objects from each other, and deleting the old one can delete those",
            eco_format!("suspend `{old}` in an earlier change, and delete it after the merge"),
        )
    };

    let message = message!(
        "`{old}` stays in the cluster, and keeps running beside `{}`",
        new.key
    );
    sink.report([rivals.new.index()], message)
        .component(old)
        .key(eco_format!("{old}"))
        .severity(Severity::Warning)
        .at(new.span())
        .detail(eco_format!("it stays because {retention}"))
        .details(contested)
        .detail(consequence)
        .help(help)
        .done();
}

/// Reports the suspended components that are deleted. Their objects are not rendered.
fn report_suspended(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let deleted: BTreeSet<_> = change
        .deletions()
        .map(|old| (old.cluster(), old.identity()))
        .collect();

    for (id, component) in change.base.world.iter() {
        if component.suspended
            && let Some(object) = &component.object
            && deleted.contains(&(component.home.as_str(), &object.identity))
        {
            let message = message!("`{}` leaves all its objects in the cluster", component.key);
            change
                .report(sink, id, message)
                .detail("it is deleted while it is suspended")
                .help("to delete the objects too, resume it in an earlier change")
                .done();
        }
    }
}
