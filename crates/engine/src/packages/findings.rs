//! Adapts the findings on a generated tree to the package files.

use lint::Finding;
use yaml::{SourceMap, Span};

/// Removes or replaces the advice that the author of a package cannot follow.
pub(crate) fn adapt_findings(findings: &mut Vec<Finding>, source_map: &SourceMap) {
    // A derived `dependsOn` entry cannot be removed by hand.
    findings.retain(|finding| !matches!(finding.rule, "FL-T004" | "FL-T005"));
    for finding in findings {
        let function = match finding.help.as_deref() {
            Some(help) if help.starts_with("quote the value") => "string",
            Some("remove the quotes") => "int",
            _ => continue,
        };
        if finding
            .span
            .and_then(|span| has_expression(span, source_map))
            == Some(true)
        {
            finding.help = Some(
                format!(
                    "write `${{{function}(…)}}`; quotes do not change the type of an expression"
                )
                .into(),
            );
            finding.fix.clear();
        }
    }
}

fn has_expression(span: Span, source_map: &SourceMap) -> Option<bool> {
    let span = source_map.location(span)?.span;
    let file = source_map.get(span.file)?;
    Some(
        file.text
            .get(span.start as usize..span.end as usize)?
            .contains("${"),
    )
}
