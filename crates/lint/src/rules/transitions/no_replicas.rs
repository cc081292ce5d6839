//! FL-D039: a change scales a workload to zero, or suspends a CronJob.

use link::Deployed;
use transition::internal::Sides;
use yaml::Node;

use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D039",
    name: "no-replicas",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a change scales a workload to zero, or suspends a CronJob",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for Sides { base, head } in change.accepted_edits() {
        let (key, value, effect) = match head.identity().kind.as_str() {
            "CronJob" => ("suspend", "true", "is suspended"),
            _ => ("replicas", "0", "is scaled to zero"),
        };
        let is_idle = |workload: Deployed<'_>| {
            let text = workload.field(&["spec", key]).and_then(Node::text);
            text.is_some_and(|text| text == value)
        };

        if is_idle(head) && !is_idle(base) {
            let message = message!("{} {effect}", phrases::object(head.identity()));
            sink.report_object(head, message)
                .at(head.span(&["spec", key]))
                .done();
        }
    }
}
