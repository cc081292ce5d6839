//! FL-D012: a component waits for a rollout that does not start.

use std::cell::LazyCell;

use ecow::eco_format;
use link::Deployed;
use link::internal::Waiters;
use transition::internal::Sides;

use crate::framework::package_advice::PackageAdvice;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D012",
    name: "stalled-rollout",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an awaited DaemonSet gets a new pod template, but replaces pods only on deletion",
    check: |_, sink| sink.check_change(check),
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::Help(
    "use `RollingUpdate`, delete the pods after the merge, or set `readyWhen` on the resource",
);

const TEMPLATE: &[&str] = &["spec", "template"];
const STRATEGY: &[&str] = &["spec", "updateStrategy", "type"];

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let waiters = LazyCell::new(|| Waiters::new(change.head));
    for workload in change.edited_manifests() {
        if stalls(workload) && link::apply_policy(workload.head.object).waited_for {
            for at in waiters.of(workload.head) {
                report(change, at, workload.head, sink);
            }
        }
    }
}

/// Whether a workload is not healthy until someone deletes its pods.
fn stalls(workload: Sides<Deployed<'_>>) -> bool {
    // A StatefulSet with this strategy counts as healthy.
    let identity = workload.head.identity();
    let is_daemon_set = identity.group == "apps" && identity.kind == "DaemonSet";
    if !is_daemon_set || workload.head.string(STRATEGY) != Some("OnDelete") {
        return false;
    }

    let templates = workload.map(|version| version.field(TEMPLATE)).both();
    templates.is_some_and(|Sides { base, head }| !base.same_value(head))
}

/// Reports the component `at`, which waits for a DaemonSet.
fn report(change: &ChangeSet<'_>, at: usize, workload: Deployed<'_>, sink: &mut Sink<'_>) {
    let Some(waiter) = change.head.component(at) else {
        return;
    };
    let consequence = match waiter.release() {
        // Helm's own checks skip a DaemonSet with this strategy.
        Some(_) if change.head.world.uses_legacy_wait(waiter) => return,
        Some(_) => "the upgrade times out and uses one of the release's retries",
        None => "the health check times out until every pod has been deleted by hand",
    };

    let message = message!(
        "`{}` waits for the new pods of {}, which `OnDelete` does not roll out",
        waiter.key,
        phrases::object(workload.identity())
    );
    let dependents = change.describe_dependents(at);
    sink.report([at], message)
        .key(change.head.name(at))
        .key(workload.identity())
        .object(workload.identity())
        .at(workload.span(STRATEGY))
        .detail(eco_format!("{consequence} (status 'InProgress')"))
        .details(dependents.map(|names| eco_format!("blocked by it: {names}")))
        .help(
            "use `RollingUpdate`, delete the pods after the merge, or give DaemonSets their own \
             `healthCheckExprs`",
        )
        .done();
}
