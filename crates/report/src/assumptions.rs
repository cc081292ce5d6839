//! The list of assumptions in the text report.

use std::fmt::Write;

use link::Assumption;
use yaml::SourceMap;

use crate::format::{clean, count};

/// The maximum number of assumptions printed without `-v`.
const MAX_LISTED: usize = 3;

/// Writes the assumptions of all entrypoints, each once and weakest evidence first.
pub(crate) fn write(
    out: &mut String,
    assumptions: &[&[Assumption]],
    source_map: &SourceMap,
    verbose: bool,
) {
    let mut all: Vec<&Assumption> = assumptions.iter().copied().flatten().collect();
    all.sort_by_key(|assumption| (assumption.evidence.basis, assumption.claim.clone()));
    all.dedup_by(|a, b| a.claim == b.claim);
    // Findings have already reported these.
    all.sort_by_key(|assumption| assumption.evidence.basis == link::AssumptionBasis::Platform);
    if all.is_empty() {
        return;
    }
    let shown = if verbose { all.len() } else { MAX_LISTED };
    let more = if all.len() > shown {
        "-v lists all, "
    } else {
        ""
    };
    let _ = writeln!(
        out,
        "{} ({more}`fluxlint init` records them, --strict rejects them):",
        count(all.len(), "assumption")
    );
    for Assumption {
        claim, evidence, ..
    } in all.into_iter().take(shown)
    {
        let _ = write!(out, "  {}: {}", clean(claim), clean(&evidence.reason));
        if let Some((file, line)) = evidence.location(source_map) {
            let _ = write!(out, " [{}:{line}]", clean(&file));
        }
        out.push('\n');
    }
}

/// Returns `if 2 assumptions hold` with a leading space, or nothing for zero.
pub(crate) fn condition(assumptions: usize) -> String {
    match assumptions {
        0 => String::new(),
        1 => " if 1 assumption holds".into(),
        _ => format!(" if {assumptions} assumptions hold"),
    }
}
