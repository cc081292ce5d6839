//! The wording of assumptions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use link::Assumption;
use yaml::SourceMap;

use crate::format::{clean, count};

/// Returns each assumption once, weakest evidence first.
pub(crate) fn sorted<'a>(all: impl Iterator<Item = &'a Assumption>) -> Vec<&'a Assumption> {
    let mut all = Vec::from_iter(all);
    all.sort_by_key(|assumption| (assumption.evidence.basis, assumption.claim.clone()));
    all.dedup_by(|a, b| a.claim == b.claim);
    // Findings have already reported these.
    all.sort_by_key(|assumption| assumption.evidence.basis == link::AssumptionBasis::Platform);
    all
}

/// Formats an assumption with its evidence and location, without escaping.
pub(crate) fn describe(assumption: &Assumption, source_map: &SourceMap) -> String {
    let mut text = format!("{}: {}", assumption.claim, assumption.evidence.reason);
    if let Some((file, line)) = assumption.evidence.location(source_map) {
        let _ = write!(text, " [{file}:{line}]");
    }
    text
}

/// Writes the list that `-v` prints.
pub(crate) fn write(out: &mut String, assumptions: &[&Assumption], source_map: &SourceMap) {
    if !assumptions.is_empty() {
        let total = count(assumptions.len(), "assumption");
        let _ = writeln!(out, "{total} (--strict rejects them):");
    }
    for assumption in assumptions {
        let _ = writeln!(out, "  {}", clean(&describe(assumption, source_map)));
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

/// Returns one line for each webhook that is assumed to define variables.
pub(crate) fn webhooks(entrypoints: &[&[Assumption]]) -> Vec<String> {
    let mut components: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for assumption in entrypoints.iter().copied().flatten() {
        let evidence = &assumption.evidence;
        if evidence.basis == link::AssumptionBasis::Webhook {
            components
                .entry(&evidence.reason)
                .or_default()
                .insert(&assumption.claim);
        }
    }
    let line = |(reason, claims): (&str, BTreeSet<&str>)| {
        let users = count(claims.len(), "component");
        format!("assumed: the variables of {users} come from a webhook; {reason}")
    };
    components.into_iter().map(line).collect()
}
