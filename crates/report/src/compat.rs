//! Deprecated aliases of renamed and moved items.

use lint::Finding;

#[doc(hidden)]
#[deprecated(note = "renamed to `EntrypointResult`")]
pub type Judged = lint::EntrypointResult;

#[doc(hidden)]
#[deprecated(note = "renamed to `lint::redact_findings`")]
pub fn concealed(findings: Vec<Finding>, source_map: &yaml::Sources) -> Vec<Finding> {
    lint::redact_findings(findings, source_map)
}
