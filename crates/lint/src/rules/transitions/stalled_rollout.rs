//! FL-D012: a component waits for a rollout that does not start.

use std::cell::LazyCell;

use ecow::eco_format;
use link::Linked;
use link::internal::Waiters;

use crate::package_advice::PackageAdvice;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D012",
    name: "stalled-rollout",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an awaited DaemonSet gets a new pod template, but replaces pods only on deletion",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::Help(
    "use `RollingUpdate`, delete the pods after the merge, or set `readyWhen` on the resource",
);

const TEMPLATE: &[&str] = &["spec", "template"];
const STRATEGY: &[&str] = &["spec", "updateStrategy", "type"];

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    let waiters = LazyCell::new(|| Waiters::new(linked));
    for pair in change.transition.paired.iter().filter(|it| it.is_changed) {
        let (Some((_, old)), Some(new)) = (change.old(pair.base), linked.deployed(pair.head))
        else {
            continue;
        };
        // A StatefulSet with this strategy counts as healthy.
        let identity = new.identity();
        let templates = old.node.path(TEMPLATE).zip(new.field(TEMPLATE));
        if (identity.group.as_str(), identity.kind.as_str()) != ("apps", "DaemonSet")
            || new.string(STRATEGY) != Some("OnDelete")
            || templates.is_none_or(|(old, new)| old.same_value(new))
            || !link::apply_policy(new.object).waited_for
        {
            continue;
        }
        for at in waiters.of(new) {
            let Some(waiter) = linked.component(at) else {
                continue;
            };
            let consequence = match waiter.release() {
                Some(_) if linked.world.uses_legacy_wait(waiter) => continue,
                Some(_) => "the upgrade times out and uses one of the release's retries",
                None => "the health check times out until every pod has been deleted by hand",
            };
            let message = eco_format!(
                "`{}` waits for the new pods of {}, which `OnDelete` does not roll out",
                waiter.key,
                phrases::object(identity)
            );
            let dependents = change.describe_dependents(at);
            sink.report([at], message)
                .key(linked.name(at))
                .key(identity)
                .object(identity)
                .at(new.span(STRATEGY))
                .detail(eco_format!("{consequence} (status 'InProgress')"))
                .details(dependents.map(|names| eco_format!("blocked by it: {names}")))
                .help(
                    "use `RollingUpdate`, delete the pods after the merge, or give DaemonSets \
                     their own `healthCheckExprs`",
                )
                .done();
        }
    }
}
