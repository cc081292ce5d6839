//! FL-T011: a Job that Flux runs again at each interval.

use link::{Linked, apply_policy};
use model::{Component, Object, Reference};
use yaml::Node;

use crate::framework::package_advice::PackageAdvice;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T011",
    name: "repeated-job",
    severity: Severity::Warning,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a Job is deleted after it finishes, so Flux runs it again at every interval",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::Help(
    "remove `ttlSecondsAfterFinished` (from a chart with `patches`), or use a CronJob",
);

const SECOND: u64 = 1_000_000_000;
/// The TTL up to which a health check may miss the completed Job. Health is polled every five
/// seconds, and before Flux 2.8 a deleted Job counts as not yet created.
const SHORT_TTL: u64 = 30 * SECOND;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for (at, component) in linked.world.components.iter().enumerate() {
        let Some(interval) = component
            .reapply_interval()
            .filter(|_| !component.suspended)
        else {
            continue;
        };

        for object in component.objects() {
            let Some((ttl, node)) = ttl(object) else {
                continue;
            };
            if ttl >= interval || !apply_policy(object).applied {
                continue;
            }

            let message = message!(
                "{} is deleted {} after it finishes, so `{}` runs it again every {}",
                phrases::object(&object.identity),
                phrases::duration(ttl),
                linked.name(at),
                phrases::duration(interval)
            );

            let report = sink
                .report([at], message)
                .key(&object.identity)
                .key(linked.name(at))
                .object(&object.identity);
            let report = if ttl <= SHORT_TTL
                && !linked.is_flux_since(2, 8)
                && is_waited_for(component, object)
            {
                report.detail(
                    "the health check fails if the Job is deleted before Flux sees it complete",
                )
            } else {
                report
            };

            report
                .at(node.span)
                .help(
                    "remove `ttlSecondsAfterFinished` and annotate the Job with \
                     `kustomize.toolkit.fluxcd.io/force: Enabled` to rerun it only when it \
                     changes, or use a CronJob",
                )
                .done();
        }
    }
}

/// Returns a Job's `ttlSecondsAfterFinished` in nanoseconds, and its node.
fn ttl(object: &Object) -> Option<(u64, &Node)> {
    let identity = &object.identity;
    let node = object.node.path(&["spec", "ttlSecondsAfterFinished"])?;
    let seconds = node.text()?.parse::<u64>().ok()?;
    let is_job = identity.group == "batch" && identity.kind == "Job";
    is_job.then(|| (seconds.saturating_mul(SECOND), node))
}

fn is_waited_for(component: &Component, object: &Object) -> bool {
    let identity = &object.identity;
    let is_target = |check: &Reference| {
        check.kind == identity.kind
            && check.name == identity.name
            && check.namespace == identity.namespace
    };
    if component.waits_for_all() {
        apply_policy(object).waited_for
    } else {
        component.health_checks().iter().any(is_target)
    }
}
