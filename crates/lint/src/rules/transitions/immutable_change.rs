//! FL-D002: a change modifies an immutable field.

use crate::{Evidence, FindingSource, Rule, Severity};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D002",
    name: "immutable-change",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::CoreSchema,
    summary: "a change modifies an immutable field",
    check: crate::diagnostics::report,
};
