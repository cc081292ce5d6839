//! FL-V011: a release sets a value that its chart does not read.

use ecow::{EcoString, eco_format};
use link::Linked;
use model::internal::{ValueChange, ValueFault, display_path};
use rustc_hash::FxHashSet;

use crate::checks::values::{Located, UNREAD_HELP, fix, problems, suggestion};
use crate::compat::legacy;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-V011",
    name: "unread-value",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a HelmRelease sets a value that has no effect on what its chart renders",
    check,
};

/// The number of keys of a release that get a finding or a note of their own.
const MAX_LISTED: usize = 10;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut added = FxHashSet::default();
    for (id, change) in sink
        .change()
        .iter()
        .flat_map(|it| it.effects.value_changes())
    {
        if let ValueChange::Added(path) = change {
            added.insert((id.index(), path));
        }
    }

    for (at, mut keys) in problems(linked, |fault| *fault == ValueFault::Unread) {
        keys.retain(|(input, problem)| {
            let is_superseded = sink
                .superseding
                .is_reported(&topic(at, display_path(&problem.path)));
            // The rules that this one supersedes have nothing to add either.
            if is_superseded {
                sink.coverage.add_cleared(topic(at, input.name.clone()));
            }
            !is_superseded
        });

        // A new value for an old key leaves this finding as it is, so FL-D028 reports that edit.
        let is_added = |(_, problem): &Located<'_>| added.contains(&(at, &problem.path));

        keys.sort_by_key(|(input, _)| (&input.file, input.span.start));
        let (mut mistakes, leftovers): (Vec<_>, Vec<_>) = keys
            .into_iter()
            .partition(|key| key.1.intended.is_some() || is_added(key));
        mistakes.sort_by_key(|(_, problem)| problem.intended.is_none());
        let size = if mistakes.len() > MAX_LISTED {
            mistakes.len()
        } else {
            1
        };
        for keys in mistakes.chunks(size) {
            report(linked, at, keys, Severity::Warning, &is_added, sink);
        }
        report(linked, at, &leftovers, Severity::Info, &is_added, sink);
    }
}

fn topic(release: usize, key: EcoString) -> Topic {
    Topic::UnreadValue { release, key }
}

fn report(
    linked: &Linked<'_>,
    at: usize,
    keys: &[Located<'_>],
    severity: Severity,
    is_added: &dyn Fn(&Located<'_>) -> bool,
    sink: &mut Sink<'_>,
) {
    let Some((first, others)) = keys.split_first() else {
        return;
    };

    let names: Vec<&EcoString> = keys.iter().map(|(input, _)| &input.name).collect();
    let message = message!(
        "`{}` sets {}, which its chart does not read",
        linked.name(at),
        phrases::list(&names)
    );
    let added = keys.iter().filter(|key| is_added(key));
    let mut report = sink
        .report([at], message)
        .key(linked.name(at))
        .key(legacy::names(&names))
        .covers(added.map(|(input, _)| topic(at, input.name.clone())))
        .severity(severity)
        .at(first.0.span);

    for (input, problem) in others.iter().take(MAX_LISTED) {
        let hint = suggestion(problem).map_or(EcoString::new(), |hint| eco_format!("; {hint}"));
        report = report.detail_at(
            eco_format!("`{}` is set here{hint}", input.name),
            input.span,
        );
    }
    report = report.intended_key(*first, UNREAD_HELP);

    let fixes = others.iter().map(|key| fix(*key));
    fixes.fold(report, |report, fix| report.propose(fix)).done();
}
