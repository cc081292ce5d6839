//! FL-R020: a rolling update waits for a volume that the old pod still uses.

use link::Linked;

use crate::framework::supersession::Topic;
use crate::message::message;
use crate::query::storage::{exclusive_claims, keeps_old_pods};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R020",
    name: "single-writer-rollout",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a rolling update waits for a volume that the old pod still uses",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for deployment in linked.objects_of_kind("apps", "Deployment") {
        let pods = linked
            .pods(deployment.id)
            .filter(|_| keeps_old_pods(deployment));
        let mut claims = pods.flat_map(|pod| exclusive_claims(linked, deployment, pod));
        let Some((claim, name, mode)) = claims.next() else {
            continue;
        };

        let message = message!(
            "{} uses rolling updates with the {mode} claim `{}`",
            phrases::object(deployment.identity()),
            claim.identity().name
        );

        let note = match mode {
            "ReadWriteOnce" => {
                "on another node, the new pod waits for the old one's volume (\"Multi-Attach error\")"
            }
            _ => "the new pod stays Pending while the old one uses the claim",
        };

        // `Recreate` conflicts with the defaulted `rollingUpdate` of an existing Deployment.
        let help = "set `spec.strategy.rollingUpdate: {maxSurge: 0, maxUnavailable: 100%}`, \
                    or `type: Recreate` on a new Deployment";
        sink.report_object(deployment, message)
            .covers([Topic::ExclusiveClaims(deployment.id)])
            .at(name.span)
            .detail(note)
            .help(help)
            .done();
    }
}
