//! FL-G016: a component waits for an object that cannot become healthy.

use ecow::{EcoString, eco_format};
use link::internal::{self, Stall};
use link::{Event, Linked, Phase};

use crate::advice::premise::Premise;
use crate::framework::package_advice::PackageAdvice;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G016",
    name: "never-healthy",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a component waits for an object whose spec keeps it from becoming healthy",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::HelpFor(|finding| {
    let help = match finding.object.as_ref()?.kind.as_str() {
        "Deployment" => "remove `paused`, or set `readyWhen` on the resource",
        "PersistentVolumeClaim" => {
            "mount the claim in a workload of the same package, or use a StorageClass without \
             `volumeBindingMode: WaitForFirstConsumer`"
        }
        _ => return None,
    };
    Some(help.into())
});

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for found in internal::unhealthy(linked) {
        let Some(object) = linked.deployed(found.object) else {
            continue;
        };

        let (name, identity) = (linked.name(found.waiter), object.identity());
        let (problem, help) = describe(linked, found.stall);
        let message = message!(
            "`{name}` waits for {}, which {problem}",
            phrases::object(identity)
        );

        let is_certain = found.stall.is_certain();
        let doubt = "a pod that is not in Git may mount the claim";
        sink.report([found.waiter], message)
            .key(name)
            .key(&identity.kind)
            .key(identity)
            .object(identity)
            .at(found.span)
            .detail("every attempt times out (\"timeout waiting for\", status 'InProgress')")
            .blocks(is_certain.then_some(Event::Component(found.waiter, Phase::Ready)))
            .premise((!is_certain).then(|| Premise::Unknown(doubt.into())))
            .rebuild_only(!is_certain)
            .help(help)
            .done();
    }
}

/// Returns the problem and the help.
fn describe(linked: &Linked<'_>, stall: Stall) -> (EcoString, &'static str) {
    match stall {
        Stall::Paused => (
            "is paused".into(),
            "remove `paused`, or list the other objects under `healthChecks` instead of waiting \
             for this one",
        ),
        Stall::NoParallelism => (
            "starts no pod with `parallelism: 0`".into(),
            "raise `parallelism`, or set `suspend: true` on the Job",
        ),
        Stall::SlowStart(time) => (
            eco_format!(
                "is first probed after {}, when the release has timed out",
                phrases::duration(time)
            ),
            "lower `initialDelaySeconds`, or raise the `timeout` of the HelmRelease",
        ),
        Stall::NoConsumer(consumer) => (
            match consumer.and_then(|id| linked.deployed(id)) {
                Some(later) => eco_format!(
                    "is not bound until {} mounts it, after the wait",
                    phrases::object(later.identity())
                ),
                None => "is not bound until a pod mounts it".into(),
            },
            "apply the claim together with a workload that mounts it, or use a StorageClass \
             without `volumeBindingMode: WaitForFirstConsumer`",
        ),
    }
}
