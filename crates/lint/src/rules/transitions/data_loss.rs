//! FL-D013: a change deletes data, or may do so.

use ecow::{EcoString, eco_format};
use link::internal::resource;
use model::{Component, ComponentId, ObjectId};
use rustc_hash::FxHashSet;
use transition::internal::{Intermediate, Remediation, Risk, inactive_risk};

use crate::checks::removal::{data, deletion, external, first_step};
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D013",
    name: "data-loss",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change deletes data that Git cannot restore, or may do so",
    check: |_, sink| sink.check_change(check),
};

/// The wording of a finding.
struct Description {
    /// Completes a sentence that starts with the object's name.
    problem: EcoString,
    note: Option<EcoString>,
    help: EcoString,
}

impl Description {
    fn new(problem: impl Into<EcoString>, help: impl Into<EcoString>) -> Self {
        Description {
            problem: problem.into(),
            note: None,
            help: help.into(),
        }
    }
}

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let losses = data::losses(change);
    for &(id, risk) in &losses {
        report_loss(change, id, risk, sink);
    }
    report_destructive_values(change, sink);
    report_inactive(change, sink);

    let lost: FxHashSet<_> = losses.iter().map(|(id, _)| *id).collect();
    for deleted in change.deletions() {
        if !lost.contains(&deleted.id) {
            sink.coverage.add_cleared(Topic::Data(deleted.id));
        }
    }
}

fn report_loss(change: &ChangeSet<'_>, id: ObjectId, risk: Risk, sink: &mut Sink<'_>) {
    let (Some(old), Some(description)) = (change.base.deployed(id), describe(change, id, risk))
    else {
        return;
    };

    // For volumes and their claims, the message says it all.
    let is_volume = old.identity().kind.starts_with("PersistentVolume") || risk == Risk::ScaledDown;
    let family = change.catalog.family(resource(old.object));
    let consequence = match family {
        Some(family) => Some(eco_format!(
            "{} deletes the external resource with its data",
            family.name
        )),
        None => (!is_volume).then(|| deletion::consequence(old.object).into()),
    };
    let help = match (family, risk) {
        (Some(family), Risk::Deleted { .. }) => external::keep_help(family),
        _ => description.help,
    };

    let name = phrases::object(old.identity());
    let message = message!("{name}{} {}", data::size(old.object), description.problem);
    change
        .report(sink, id.component(), message)
        .key(old.identity())
        .object(old.identity())
        .covers([Topic::Data(id)])
        .details(consequence)
        .details(description.note)
        .details(deletion::uncertainty(change, id))
        .details(deletion::pitfall(old.component, old.object))
        .help(help)
        .done();
}

fn describe(change: &ChangeSet<'_>, id: ObjectId, risk: Risk) -> Option<Description> {
    let description = match risk {
        Risk::Deleted { with, is_certain } => {
            let verb = if is_certain { "is" } else { "may be" };
            let problem = match change.names(with).first() {
                Some(container) => eco_format!("{verb} deleted with {container}"),
                None => eco_format!("{verb} deleted"),
            };
            Description {
                note: rollback_note(change, id),
                ..Description::new(problem, deletion::keep_help(change, id, with))
            }
        }
        Risk::Moved => Description::new(
            risk.reason(change.base.world),
            deletion::keep_help(change, id, None),
        ),
        Risk::Forced => Description::new(
            "may be deleted, because `force` replaces an object whose update is rejected",
            "to keep it, make the update valid, or turn `force` off in an earlier change",
        ),
        Risk::ScaledDown => Description::new(
            "loses the claims of the replicas that are removed",
            "to keep them, set `whenScaled: Retain` in an earlier change",
        ),
        Risk::Hook => Description::new(
            "is deleted by the upgrade, because it is a hook",
            "set `spec.upgrade.disableHooks: true`, or remove the upgrade from the events of the hook",
        ),
        Risk::Uninstalled => Description::new(
            "may be deleted, because the upgrade fails and its remediation uninstalls the release",
            "make the upgrade valid, or set `spec.upgrade.remediation.strategy: rollback`",
        ),
        Risk::InBetween {
            state,
            cause,
            is_edit,
        } => describe_in_between(change, change.effects.states().nth(state)?, cause, is_edit),

        // `report_destructive_values` has the value's location, and the catalog's wording.
        Risk::Destroyed => return None,
    };
    Some(description)
}

/// Explains that the rollback of a release is no protection for an object that its upgrade deletes.
fn rollback_note(change: &ChangeSet<'_>, id: ObjectId) -> Option<EcoString> {
    let old = change.base.world.component(id.component())?;
    let new = change
        .head
        .component(change.head.find(&old.home, &old.key)?)?;

    let is_rolled_back = Remediation::of(new) == Some(Remediation::Rollback)
        && transition::reinstall_reason(old, new).is_none();
    is_rolled_back
        .then(|| "if the upgrade then fails, the rollback creates it again without its data".into())
}

fn describe_in_between(
    change: &ChangeSet<'_>,
    state: &Intermediate,
    cause: ComponentId,
    is_edit: bool,
) -> Description {
    let lag = &state.lags[&cause];
    let verb = match (lag.is_certain, is_edit) {
        (true, false) => "is deleted",
        (false, false) => "may be deleted",
        (true, true) => "loses data",
        (false, true) => "may lose data",
    };

    let lagging = change.base.world.component(cause);
    let step = first_step::before_lag(change.compared(), cause, lag);
    Description {
        problem: eco_format!("{verb} before the whole change has arrived"),
        note: lagging.map(|component| first_step::describe_lag(component, lag)),
        help: step.map(|step| first_step::help(&step)).unwrap_or_default(),
    }
}

/// Reports the values that make an operator delete data.
fn report_destructive_values(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for new in change.edited() {
        let old = change.earlier(new);
        let before = old.map(|old| resource(old.object));
        let Some(destruction) = change.catalog.destruction(before, resource(new.object)) else {
            continue;
        };

        let message = message!(
            "{} {}",
            phrases::object(new.identity()),
            destruction.because
        );
        let doubt = destruction.doubt.map(|it| eco_format!("not certain: {it}"));
        sink.report_object(new, message)
            .covers(old.map(|old| Topic::Data(old.id)))
            .at(destruction.span)
            .details(doubt)
            .extend_help(destruction.help)
            .done();
    }
}

/// Reports the data below components that are suspended on one side, or not applied.
fn report_inactive(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for deletion in change.effects.inactive_deletions() {
        // As for rendered objects, a Secret does not count as stored data.
        if !deletion.holds_data || deletion.object.kind == "Secret" {
            continue;
        }

        let at = change.head.with_key(&deletion.cause).min();
        let cause = change.head.component(at.unwrap_or(0));
        let name = phrases::object(&deletion.object);
        sink.report(at, message!("{name} {}", inactive_risk(deletion)))
            .component(&deletion.owner)
            .key(&deletion.object)
            .object(&deletion.object)
            .covers([Topic::InactiveData(deletion.object.clone())])
            .at(cause.map_or(yaml::Span::NONE, Component::span))
            .help(deletion::KEEP_INACTIVE)
            .done();
    }
}
