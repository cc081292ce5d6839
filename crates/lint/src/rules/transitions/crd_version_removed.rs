//! FL-D005: a change removes a CRD or a version that is still in use.

use link::Linked;

use crate::checks::{flux_installation, validation_pass};
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D005",
    name: "crd-version-removed",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Crd,
    summary: "a change removes a CRD or a version that is still in use",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    validation_pass::report(linked, sink);
    sink.check_change(flux_installation::storage::check);
}
