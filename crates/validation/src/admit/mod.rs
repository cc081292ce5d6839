//! Admission control: Pod Security, ValidatingAdmissionPolicies and Kyverno.

mod context;
pub(crate) mod kyverno;
mod pod_security;
mod policies;
mod skipped;

pub(crate) use context::may_mutate;
pub(crate) use policies::check_updates;

use crate::{Cluster, Diagnostic};

/// Runs the admission checks that need no external program.
pub(crate) fn check(cluster: &Cluster<'_>) -> Vec<Diagnostic> {
    let context = context::Context::new(cluster);
    let mut found = pod_security::check(&context);
    found.extend(policies::check(&context));
    found.extend(skipped::other_engines(&context));
    found
}

/// Joins the lines of a message or an expression.
fn one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}
