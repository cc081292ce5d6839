//! FL-T002: one component dominates the critical path.

use std::collections::BTreeMap;

use ecow::eco_format;
use link::{Contribution, Linked};

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T002",
    name: "dominant-delay",
    severity: Severity::Info,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "one component accounts for a large share of the critical path",
    check,
};

/// The default of `timing.dominantShare`.
const SHARE: f64 = 0.4;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(timing) = linked.timing() else {
        return;
    };

    let share = linked.config.timing.dominant_share.as_ref();
    let least = share.map_or(SHARE, |share| share.value);
    let of = |component: usize| {
        let own = move |step: &&Contribution| step.component == Some(component) && step.added > 0;
        timing.chain.iter().filter(own)
    };

    let mut components: BTreeMap<usize, u64> = BTreeMap::new();
    for step in timing.chain.iter().filter(|step| step.added > 0) {
        if let Some(component) = step.component {
            *components.entry(component).or_default() += step.added;
        }
    }

    // A single component trivially dominates its path.
    if components.len() < 2 {
        return;
    }

    for (component, sum) in components {
        let part = sum as f64 / timing.critical as f64;
        if part < least {
            continue;
        }

        let message = message!(
            "`{}` accounts for {}% of the critical path ({} of {})",
            linked.name(component),
            (part * 100.0).round(),
            phrases::duration(sum),
            phrases::duration(timing.critical)
        );

        let longest = of(component).max_by_key(|step| step.added);
        let mut report = sink
            .report([component], message)
            .key(linked.name(component));
        if let Some(span) = longest.and_then(|step| step.span) {
            report = report.at(span);
        }

        for step in of(component) {
            let clause = eco_format!("+{}: {}", phrases::duration(step.added), step.reason);
            report = match step.span {
                Some(span) => report.detail_at(clause, span),
                None => report.detail(clause),
            };
        }

        report
            .help(
                "if it normally becomes ready sooner, lower its `spec.timeout` to detect \
                 failures earlier",
            )
            .done();
    }
}
