//! FL-D022: a component harms an object while it has only a part of a change.

mod own_settings;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use model::{ComponentId, Object, ObjectId};
use transition::Compared;
use transition::internal::{Intermediate, may_hold_data, replaces_pods};

use crate::checks::removal::data::{is_restorable, mounted_claims};
use crate::checks::removal::first_step;
use crate::framework::supersession::Topic;
use crate::message::{Message, message};
use crate::phrases::{self, omitted, summarise};
use crate::{ChangeSet, Evidence, FindingBuilder, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D022",
    name: "intermediate-state",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a component harms an object while it has only a part of a change",
    check: |_, sink| sink.check_change(check),
};

/// The harm that a state does to an object which it keeps.
struct Harm {
    /// The object in the base.
    object: ObjectId,
    /// Completes a sentence that starts with the object's name.
    problem: EcoString,
}

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    // Each object is reported for one state at most.
    let mut seen = BTreeSet::new();
    let mut needs_report = |id: ObjectId, sink: &Sink<'_>| {
        !sink.superseding.is_reported(&Topic::Data(id)) && seen.insert(id)
    };

    for state in change.effects.states() {
        let failed = own_settings::check(change, state, sink);

        let mut deleted: BTreeMap<ComponentId, Vec<ObjectId>> = BTreeMap::new();
        for (id, cause) in &state.deleted {
            if needs_report(*id, sink) {
                deleted.entry(*cause).or_default().push(*id);
            }
        }
        for (cause, ids) in deleted {
            report_deletions(change, state, cause, ids, sink);
        }

        for harm in detached(change, state)
            .into_iter()
            .chain(irreversible(change, state))
        {
            if !failed.contains(&harm.object.component()) && needs_report(harm.object, sink) {
                report_harm(change, state, &harm, sink);
            }
        }
    }
}

/// Starts a finding about the component that lags in a state.
fn report<'s, 'l>(
    change: &ChangeSet<'_>,
    state: &Intermediate,
    cause: ComponentId,
    message: Message,
    sink: &'s mut Sink<'l>,
) -> FindingBuilder<'s, 'l> {
    let lag = &state.lags[&cause];
    let lagging = change.base.world.component(cause);
    let step = first_step::before_lag(change.compared(), cause, lag);
    change
        .report(sink, cause, message)
        .details(lagging.map(|component| first_step::describe_lag(component, lag)))
        .extend_help(step.map(|step| first_step::help(&step)))
}

fn report_harm(change: &ChangeSet<'_>, state: &Intermediate, harm: &Harm, sink: &mut Sink<'_>) {
    let base = change.base.world;
    if let Some(cause) = state.cause(base, harm.object.component())
        && let Some(object) = base.object(harm.object)
    {
        let message = message!("{} {}", phrases::object(&object.identity), harm.problem);
        report(change, state, cause, message, sink)
            .key(&object.identity)
            .object(&object.identity)
            .done();
    }
}

fn report_deletions(
    change: &ChangeSet<'_>,
    state: &Intermediate,
    cause: ComponentId,
    ids: Vec<ObjectId>,
    sink: &mut Sink<'_>,
) {
    let mut objects = ids.iter().filter_map(|id| change.base.world.object(*id));
    let severity = if objects.any(|object| suffers_from_recreation(change, object)) {
        Severity::Warning
    } else {
        Severity::Info
    };

    let names = change.names(ids);
    let verb = if state.lags[&cause].is_certain {
        "deletes"
    } else {
        "may delete"
    };
    let message = message!(
        "`{}` {verb} {} until the whole change has arrived",
        change.base.name(cause.index()),
        summarise(&names)
    );
    report(change, state, cause, message, sink)
        .key(names[0].clone())
        .severity(severity)
        .details(omitted(&names))
        .done();
}

/// Whether an object loses its pods, its address or its data if it is deleted and created again.
fn suffers_from_recreation(change: &ChangeSet<'_>, object: &Object) -> bool {
    replaces_pods(object)
        || object.node.str_at(&["spec", "type"]) == Some("LoadBalancer")
        || may_hold_data(change.catalog, object) && !is_restorable(object)
}

/// Returns the workloads that run without a claim which they have in both revisions.
fn detached(change: &ChangeSet<'_>, state: &Intermediate) -> Vec<Harm> {
    let Compared { base, head, .. } = change.compared();
    let in_head: BTreeMap<_, _> = state
        .leaving
        .edited()
        .map(|pair| (pair.base, pair.head))
        .collect();

    // The deletion of a claim is the greater harm, and has a finding of its own.
    let deleted_claims: BTreeSet<_> = state
        .deleted
        .keys()
        .filter_map(|id| base.object(*id))
        .filter(|object| object.identity.kind == "PersistentVolumeClaim")
        .map(|claim| &claim.identity.name)
        .collect();

    let mut harms = Vec::new();
    for pair in state.entering.edited() {
        let last = in_head.get(&pair.head).and_then(|id| head.object(*id));
        let (Some(before), Some(between), Some(after)) = (
            base.object(pair.base),
            state.rendered.object(pair.head),
            last,
        ) else {
            continue;
        };
        if !replaces_pods(between) {
            continue;
        }

        let claims = |object| mounted_claims(change.catalog, object);
        let (kept, mounted) = (&claims(before) & &claims(after), claims(between));
        if let Some(name) = kept
            .difference(&mounted)
            .find(|name| !deleted_claims.contains(name))
        {
            harms.push(Harm {
                object: pair.base,
                problem: eco_format!(
                    "can start without the claim `{name}` until the whole change has arrived"
                ),
            });
        }
    }
    harms
}

/// Returns the objects that the API server lets into a state, but not from there to the head.
fn irreversible(change: &ChangeSet<'_>, state: &Intermediate) -> Vec<Harm> {
    let rejected = |compared| -> BTreeSet<ObjectId> {
        validation::check_updates(compared, change.head.config)
            .into_iter()
            .filter(|diagnostic| diagnostic.level != config::Level::Info)
            .filter_map(|diagnostic| diagnostic.object)
            .collect()
    };
    // Few objects change twice, and validation is slow.
    let cannot_leave = LazyCell::new(|| rejected(state.before(change.head.world)));
    let cannot_enter = LazyCell::new(|| rejected(state.after(change.base.world)));

    let in_base: BTreeMap<_, _> = state
        .entering
        .edited()
        .map(|pair| (pair.head, pair.base))
        .collect();
    let mut harms = Vec::new();
    for pair in state.leaving.edited() {
        // An update that fails directly too does not fail because of the state.
        if let Some(object) = in_base.get(&pair.base)
            && cannot_leave.contains(&pair.head)
            && !cannot_enter.contains(&pair.base)
            && !change.has_update_problem(pair.head)
        {
            harms.push(Harm {
                object: *object,
                problem:
                    "can get a value in between that the API server does not allow to change back"
                        .into(),
            });
        }
    }
    harms
}
