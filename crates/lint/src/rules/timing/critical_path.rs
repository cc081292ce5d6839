//! FL-T001: the worst-case bootstrap time and its critical path.

use ecow::{EcoString, eco_format};
use link::{Contribution, Linked, Timing};

use crate::message::{Message, message};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T001",
    name: "critical-path",
    severity: Severity::Info,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "the worst-case bootstrap time and its critical path",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(timing) = linked.timing() else {
        return;
    };

    let steps: Vec<&Contribution> = timing.chain.iter().filter(|step| step.added > 0).collect();
    let components = steps.iter().filter_map(|step| step.component);
    let last = timing.chain.last().and_then(|step| step.component);
    let mut report = sink
        .report(last.into_iter().chain(components), message(linked, timing))
        .key(last.map(|at| linked.name(at)).unwrap_or_default());
    let location = steps
        .iter()
        .max_by_key(|step| step.added)
        .and_then(|step| step.span);
    if let Some(location) = location {
        report = report.at(location);
    }

    for step in &steps {
        let clause = eco_format!(
            "{} (+{}): {}",
            phrases::duration(step.at),
            phrases::duration(step.added),
            step.reason
        );
        report = match (step.span, step.component) {
            (Some(span), Some(component)) => report.detail_of(clause, span, component),
            _ => report.detail(clause),
        };
    }

    for reason in workers(timing).into_iter().chain(caveats(linked, timing)) {
        report = report.detail(reason);
    }
    report.done();
}

fn message(linked: &Linked<'_>, timing: &Timing) -> Message {
    let end = timing
        .chain
        .last()
        .and_then(|step| step.component)
        .map(|at| linked.name(at))
        .unwrap_or_default();

    let time = phrases::duration(timing.one_try);
    let limit = if timing.complete { "" } else { "at least " };
    match timing.bound {
        Some(_) => {
            message!("the worst-case bootstrap time is {limit}{time}, ending with `{end}`")
        }
        None => message!(
            "the worst-case bootstrap time is {limit}{time} if every HelmRelease installs on \
             its first attempt, ending with `{end}`"
        ),
    }
}

/// Describes the time spent queueing for workers. It is excluded from an incomplete estimate.
fn workers(timing: &Timing) -> Vec<EcoString> {
    let pools = timing.workers.iter().filter(|pool| pool.wait != Some(0));
    pools
        .map(|pool| match pool.wait {
            Some(wait) if timing.complete => eco_format!(
                "(+{}): queueing for the {} workers of {}",
                phrases::duration(wait),
                pool.workers,
                pool.controller
            ),
            _ => eco_format!(
                "queueing for the {} workers of {} is not included",
                pool.workers,
                pool.controller
            ),
        })
        .collect()
}

fn caveats(linked: &Linked<'_>, timing: &Timing) -> Vec<EcoString> {
    let mut caveats = Vec::new();
    if !timing.unlimited.is_empty() {
        caveats.push(eco_format!(
            "unlimited retries: {}",
            phrases::components(linked, &timing.unlimited)
        ));
    }

    if timing.never > 0 {
        caveats.push(eco_format!(
            "the estimate excludes {} that cannot become ready",
            phrases::count(timing.never, "component")
        ));
    }

    let components = linked.world.components.iter();
    let unrendered = components
        .filter(|component| !component.is_rendered())
        .count();
    if unrendered > 0 {
        let are = if unrendered == 1 { "was" } else { "were" };
        caveats.push(eco_format!(
            "the estimate is a lower bound, because {} {are} not rendered",
            phrases::count(unrendered, "component")
        ));
    }

    caveats
}
