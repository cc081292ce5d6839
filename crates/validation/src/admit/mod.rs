//! Admission control: Pod Security, ValidatingAdmissionPolicies and Kyverno.

mod context;
pub(crate) mod kyverno;
mod pod_security;
mod policies;

pub(crate) use context::may_mutate;
pub(crate) use policies::check_updates;

use config::Level;

use crate::{Applied, Cluster, Diagnostic, RuleId};

/// Runs the admission checks that need no external program.
pub(crate) fn check(cluster: &Cluster<'_>) -> Vec<Diagnostic> {
    let context = context::Context::new(cluster);
    let mut found = pod_security::check(&context);
    found.extend(policies::check(&context));
    found
}

/// Lists a policy as not evaluated.
fn not_evaluated(policy: &Applied<'_>, reason: impl std::fmt::Display) -> Diagnostic {
    Diagnostic::about(
        RuleId::RENDER_GAP,
        policy,
        policy.node.span,
        format!("{policy} was not fully evaluated"),
    )
    .key("policy")
    .level(Level::Info)
    .note(reason)
}

/// Joins the lines of a message or an expression.
fn one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}
