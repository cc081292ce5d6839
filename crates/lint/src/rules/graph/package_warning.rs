//! FL-G014: a warning of the package compiler.

use crate::{Evidence, FindingSource, Rule, Severity};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G014",
    name: "package-warning",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a cluster file compiles, but loses a dependency, a hook or a network rule",
    // `package_problem::merge` adds the findings.
    check: |_, _| {},
};
