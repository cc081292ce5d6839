//! The wording of assumptions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use crate::format::{clean, count};
use crate::resolved::Assumption;

/// Returns each assumption once, weakest evidence first.
pub(crate) fn sorted<'a>(all: impl Iterator<Item = &'a Assumption>) -> Vec<&'a Assumption> {
    let mut all = Vec::from_iter(all);
    all.sort_by_key(|assumption| (assumption.basis, assumption.claim.clone()));
    all.dedup_by(|a, b| a.claim == b.claim);
    // Findings have already reported these.
    all.sort_by_key(|assumption| assumption.basis == link::AssumptionBasis::Platform);
    all
}

/// Formats an assumption with its evidence and location, without escaping.
pub(crate) fn describe(assumption: &Assumption) -> String {
    let mut text = format!("{}: {}", assumption.claim, assumption.reason);
    if let Some((file, line)) = &assumption.location {
        let _ = write!(text, " [{file}:{line}]");
    }
    text
}

/// Writes the list that `-v` prints.
pub(crate) fn write(out: &mut String, assumptions: &[&Assumption]) {
    if !assumptions.is_empty() {
        let total = count(assumptions.len(), "assumption");
        let _ = writeln!(out, "{total} (--strict rejects them):");
    }
    for assumption in assumptions {
        let _ = writeln!(out, "  {}", clean(&describe(assumption)));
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
pub(crate) fn webhooks<'a>(all: impl Iterator<Item = &'a Assumption>) -> Vec<String> {
    let mut components: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for assumption in all {
        if assumption.basis == link::AssumptionBasis::Webhook {
            components
                .entry(&assumption.reason)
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
