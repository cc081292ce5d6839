//! FL-T003: components wait for a free worker of their controller.

use ecow::{EcoString, eco_format};
use link::internal::QueueRemedy;
use link::{Linked, Workers};

use crate::compat::legacy;
use crate::framework::package_advice::PackageAdvice;
use crate::message::{Message, message};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T003",
    name: "worker-starvation",
    severity: Severity::Info,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "health checks occupy so many controller workers that other components have to queue",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice =
    PackageAdvice::Help("raise `--concurrent` of kustomize-controller, or use `fluxlint deploy`");

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(timing) = linked.timing() else {
        return;
    };

    for pool in &timing.workers {
        if pool.wait == Some(0) {
            continue;
        }

        let components = linked.world.components.iter().enumerate();
        let first = components
            .filter(|(_, component)| component.key.kind == pool.kind)
            .map(|(at, _)| at)
            .next();
        let mut report = sink.report(first, message(pool)).key(legacy::t003(pool));
        if pool.held > 0 {
            report = report.detail(eco_format!(
                "{} can hold a worker at the same time while waiting for components that also \
                 need one",
                phrases::count(pool.held, pool.kind.name())
            ));
        }

        let flags = first
            .and_then(|at| linked.component(at))
            .map(|c| linked.world.flags.of(c));
        if flags.is_some_and(|flags| !flags.is_complete() && flags.value("concurrent").is_none()) {
            report = report.detail(eco_format!(
                "the arguments of {} were not rendered, so its number of workers is assumed",
                pool.controller
            ));
        }
        report.help(help(pool)).done();
    }
}

fn message(pool: &Workers) -> Message {
    let controller = pool.controller;
    match pool.wait {
        Some(wait) => message!(
            "queueing for the {} workers of {controller} can add {} to the bootstrap",
            pool.workers,
            phrases::duration(wait)
        ),
        None => message!(
            "components that wait for others can occupy every worker of {controller} \
             (`--concurrent={}`)",
            pool.workers
        ),
    }
}

fn help(pool: &Workers) -> EcoString {
    let (controller, key) = (pool.controller, pool.kind.renderer());
    let remedy = match QueueRemedy::of(pool) {
        QueueRemedy::Avoid(workers) => {
            eco_format!("set `--concurrent={workers}` on {controller} to avoid this")
        }
        QueueRemedy::Shorten(workers) => {
            eco_format!("set `--concurrent={workers}` on {controller} to shorten this")
        }
        QueueRemedy::FewerWaits => {
            eco_format!("wait only for components that have dependents, or shard {controller}")
        }
    };

    eco_format!(
        "{remedy}; if it already has more workers, set `controllers.concurrent.{key}` in the \
         fluxlint configuration"
    )
}
