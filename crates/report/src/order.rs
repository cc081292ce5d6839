//! The deterministic order of findings: new ones first, then by severity, with advice last within
//! a severity, then by location, rule and subject.

use std::cmp::Ordering;

use lint::Evidence;

use crate::resolved::{Finding, Location};

/// Compares findings in report order.
pub(crate) fn compare(x: &Finding, y: &Finding) -> Ordering {
    x.is_existing()
        .cmp(&y.is_existing())
        .then_with(|| y.severity.cmp(&x.severity))
        .then_with(|| is_advice(x).cmp(&is_advice(y)))
        .then_with(|| position(x).cmp(&position(y)))
        .then_with(|| x.rule.cmp(y.rule))
        .then_with(|| x.components.cmp(&y.components))
        .then_with(|| x.object.cmp(&y.object))
        .then_with(|| x.message.cmp(&y.message))
        .then_with(|| x.entrypoint.cmp(&y.entrypoint))
}

/// Advice sorts after correctness problems.
fn is_advice(finding: &Finding) -> bool {
    finding.evidence == Evidence::Advice
}

/// Returns the file, line and column of a finding.
pub(crate) fn position(finding: &Finding) -> Option<(&str, u32, u32)> {
    finding.location.as_ref().map(Location::position)
}
