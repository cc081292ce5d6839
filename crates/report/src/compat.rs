//! Deprecated aliases of renamed and moved items.

use lint::Finding;

#[doc(hidden)]
#[deprecated(note = "renamed to `EntrypointResult`")]
pub type Judged = lint::EntrypointResult;

#[doc(hidden)]
#[deprecated(note = "renamed to `lint::redact_findings`")]
pub fn concealed(findings: Vec<Finding>, source_map: &yaml::SourceMap) -> Vec<Finding> {
    lint::redact_findings(findings, source_map)
}

#[doc(hidden)]
#[deprecated(note = "renamed to `Diagram`")]
pub type Picture = crate::Diagram;

#[doc(hidden)]
#[deprecated(note = "renamed to `Cycle`")]
pub type Trouble = crate::Cycle;

#[doc(hidden)]
#[deprecated(note = "renamed to `UnknownComponentError`")]
pub type Unknown = crate::UnknownComponentError;

#[doc(hidden)]
#[deprecated(note = "renamed to `ScenarioTiming`")]
pub type Timed<'a> = crate::ScenarioTiming<'a>;
