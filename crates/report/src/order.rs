//! The deterministic order of findings: new ones first, then by severity, with advice last within
//! a severity, then by location, rule and subject.

use std::cmp::Ordering;

use lint::{Evidence, Finding};
use yaml::{Location, SourceMap};

/// A finding with its resolved location.
#[derive(Clone)]
pub(crate) struct LocatedFinding<'a> {
    pub finding: &'a Finding,
    pub location: Option<Location>,
}

/// Resolves the locations of findings and sorts them.
pub(crate) fn locate_sorted<'a>(
    findings: &'a [Finding],
    source_map: &SourceMap,
) -> Vec<LocatedFinding<'a>> {
    let mut located: Vec<_> = findings
        .iter()
        .map(|finding| LocatedFinding {
            finding,
            location: finding.span.and_then(|span| source_map.location(span)),
        })
        .collect();
    located.sort_by(compare);
    located
}

/// Compares findings in report order.
pub(crate) fn compare(a: &LocatedFinding<'_>, b: &LocatedFinding<'_>) -> Ordering {
    let position = |located: &LocatedFinding<'_>| {
        let location = located.location.as_ref();
        location.map(|at| (at.file.clone(), at.line, at.column))
    };
    let (x, y) = (a.finding, b.finding);
    x.is_existing()
        .cmp(&y.is_existing())
        .then_with(|| y.severity.cmp(&x.severity))
        .then_with(|| is_advice(x).cmp(&is_advice(y)))
        .then_with(|| position(a).cmp(&position(b)))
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
