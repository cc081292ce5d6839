//! Removes the findings that only follow from a build which the change breaks.
//!
//! A failed build lacks objects, so other components seem to lose their CRDs, Services or variables.
//! Flux prunes nothing after such a failure, so the cluster keeps them. A second comparison puts those
//! objects back, and a new finding counts only if that one has it too.

use std::collections::BTreeSet;

use lint::{Finding, Severity};
use model::{Component, Rendered, RenderedEntrypoint, State};
use transition::internal::Sides;

use super::Revision;
use crate::Error;

/// Renders the head with the objects that its newly failing builds lack, if there are any.
pub(super) fn render<'a>(revisions: &Sides<Revision<'a>>) -> Result<Option<Revision<'a>>, Error> {
    let (base, head) = (&revisions.base.snapshot, &revisions.head.snapshot);

    let mut unbroken = None;
    for rendered in head.entrypoints() {
        let entrypoint = &rendered.entrypoint;
        for (id, new) in rendered.iter().filter(|(_, it)| has_failed(it)) {
            let old = base.counterpart(entrypoint, new);
            if let Some(state) = old.and_then(|old| completed(old, new)) {
                let revision = unbroken.get_or_insert_with(|| revisions.head.clone());
                let build = head.build(entrypoint, id);
                revision
                    .options
                    .stand_ins
                    .pin(entrypoint, new, state, build);
            }
        }
    }

    if let Some(revision) = &mut unbroken {
        revision
            .options
            .earlier
            .extend([base.clone(), head.clone()]);
        revision.render_again()?;
    }
    Ok(unbroken)
}

fn has_failed(component: &Component) -> bool {
    matches!(component.state, State::Failed(_))
}

/// Returns the objects of a failed build, with those that only the base has.
fn completed(old: &Component, new: &Component) -> Option<State> {
    let known: BTreeSet<_> = new.objects().iter().map(|it| &it.identity).collect();
    let lost = old
        .objects()
        .iter()
        .filter(|it| !known.contains(&it.identity));
    let objects: Vec<_> = new.objects().iter().chain(lost).cloned().collect();
    if objects.len() == new.objects().len() {
        return None;
    }

    match &old.state {
        State::Rendered(_) => Some(State::Rendered(Rendered { objects })),
        State::Partial(_, reason) => Some(State::Partial(Rendered { objects }, reason.clone())),
        State::Opaque(_) | State::Failed(_) => None,
    }
}

/// Removes the new findings of an entrypoint that are not new in the `unbroken` comparison.
pub(super) fn drop_consequences(
    findings: &mut Vec<Finding>,
    rendered: &RenderedEntrypoint,
    unbroken: &[Finding],
) {
    let failed = rendered.components.iter().filter(|it| has_failed(it));
    let failed: BTreeSet<_> = failed.map(|it| &it.key).collect();
    if failed.is_empty() {
        return;
    }

    findings.retain(|finding| {
        let properties = lint::internal::properties(finding.rule);
        let is_cause = properties.explains_failure
            && finding.severity == Severity::Error
            && finding.components.iter().any(|key| failed.contains(key));

        // What a revert cannot undo is reported even if that is in doubt.
        is_cause
            || properties.needs_fresh_approval
            || finding.is_existing()
            || finding.severity == Severity::Info
            || unbroken.iter().any(|other| confirms(other, finding))
    });
}

/// Whether a finding is new and may be the same as another. Keys and objects are not compared,
/// because they can depend on who else has the problem.
fn confirms(other: &Finding, finding: &Finding) -> bool {
    let mut components = finding.components.iter();
    other.rule == finding.rule
        && other.severity > Severity::Info
        && !other.is_existing()
        && (finding.components.is_empty() || components.any(|key| other.components.contains(key)))
}
