//! FL-V004: an object fails one of the API server's own checks, or those of its Flux controller.

use link::Linked;

use crate::checks::{flux_fields, validation_pass};
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-V004",
    name: "invalid-value",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::CoreSchema,
    summary: "an object fails one of the API server's own checks, or those of its Flux controller",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    validation_pass::report(linked, sink);
    flux_fields::report_refused(linked, sink);
}
