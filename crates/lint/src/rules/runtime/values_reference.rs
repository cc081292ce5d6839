//! FL-R015: a `valuesFrom` source is never created.

use link::Cause;

use crate::{Evidence, FindingSource, Rule, Severity, missing_input};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R015",
    name: "values-reference",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a ConfigMap or Secret required by `valuesFrom` is never created",
    check: |linked, sink| missing_input::check(linked, Cause::Values, sink),
};
