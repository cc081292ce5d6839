//! FL-R019: a ResourceQuota rejects pods that omit requests or limits.

use ecow::eco_format;
use link::Linked;

use crate::advice::premise::Premise;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R019",
    name: "quota-without-requests",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a ResourceQuota rejects pods that omit requests or limits",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for violation in &linked.runtime.quota_violations {
        let (Some(workload), Some(quota)) = (
            linked.deployed(violation.workload),
            linked.deployed(violation.quota),
        ) else {
            continue;
        };

        let message = message!(
            "{} omits {}, which {} requires",
            phrases::object(workload.identity()),
            phrases::list(&violation.missing),
            phrases::object(quota.identity())
        );
        let note = eco_format!(
            "the API server rejects its pods (\"failed quota: {}: must specify\")",
            quota.identity().name
        );

        let containers = phrases::list(&violation.containers);
        sink.report_object(workload, message)
            .key(quota.identity())
            .at(violation.span)
            .detail_of(note, quota.span(&["spec", "hard"]), quota.owner())
            .premise(violation.doubt.clone().map(Premise::Unknown))
            .help(eco_format!(
                "set `resources` of {containers}, or add a LimitRange with defaults"
            ))
            .done();
    }
}
