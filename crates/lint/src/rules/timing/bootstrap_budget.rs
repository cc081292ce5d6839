//! FL-T100: a bootstrap can take longer than allowed.

use ecow::eco_format;
use link::Linked;

use crate::compat::legacy;
use crate::framework::package_advice::PackageAdvice;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T100",
    name: "bootstrap-budget",
    severity: Severity::Error,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a bootstrap can take longer than `timing.maxBootstrapBound` allows",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::Help(
    "remove entries of `requires` on the path that `fluxlint timing` shows, or raise the budget in \
     the fluxlint configuration",
);

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let (Some(timing), Some(budget)) = (
        linked.timing(),
        linked.config.timing.max_bootstrap_bound.as_ref(),
    ) else {
        return;
    };

    let allowed = budget.value.nanos;
    if timing.bound.is_some_and(|bound| bound <= allowed) {
        return;
    }

    let at_least = if timing.complete { "" } else { "at least " };
    let limit = phrases::duration(allowed);
    let message = match timing.bound {
        Some(bound) => message!(
            "the worst-case bootstrap time is {at_least}{}, which exceeds the budget of \
             {limit}",
            phrases::duration(bound)
        ),
        None => message!(
            "the worst-case bootstrap time is unbounded, which exceeds the budget of {limit}"
        ),
    };

    let last = timing.chain.last().and_then(|step| step.component);
    let mut report = sink
        .report(last, message)
        .key(legacy::t100(timing, allowed))
        .at(budget.span);
    let mut steps: Vec<_> = timing.chain.iter().filter(|step| step.added > 0).collect();
    steps.sort_by_key(|step| std::cmp::Reverse(step.added));

    for step in steps.into_iter().take(3) {
        let clause = eco_format!("+{}: {}", phrases::duration(step.added), step.reason);
        report = match step.span {
            Some(span) => report.detail_at(clause, span),
            None => report.detail(clause),
        };
    }

    let pools = timing.workers.iter().filter(|pool| pool.wait > Some(0));
    for pool in pools.filter(|_| timing.complete) {
        report = report.detail(eco_format!(
            "+{}: queueing for the {} workers of {}",
            phrases::duration(pool.wait.unwrap_or(0)),
            pool.workers,
            pool.controller
        ));
    }

    if !timing.unlimited.is_empty() {
        report = report.detail(eco_format!(
            "unlimited retries: {}",
            phrases::components(linked, &timing.unlimited)
        ));
    }

    report
        .help(
            "shorten the longest timeouts that `fluxlint timing` shows, or raise \
             `timing.maxBootstrapBound`",
        )
        .done();
}
