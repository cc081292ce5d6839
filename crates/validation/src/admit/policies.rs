//! FL-V005 and FL-V006: ValidatingAdmissionPolicies.

use admission::Request;
use admission::policy::{Action, Binding, Denial, InvalidExpression, Policy};
use config::Level;
use rayon::prelude::*;

use super::context::Context;
use super::{not_evaluated, one_line};
use crate::update::Changes;
use crate::{Applied, Cluster, Diagnostic, RuleId, describe, secrets};

const VIOLATION: RuleId = RuleId {
    id: "FL-V005",
    name: "policy-violation",
};
const INVALID: RuleId = RuleId {
    id: "FL-V006",
    name: "policy-invalid",
};
const GROUP: &str = "admissionregistration.k8s.io";

pub(super) fn check(context: &Context<'_>) -> Vec<Diagnostic> {
    let cluster = context.cluster;
    let manifests = Vec::from_iter(context.objects_of(GROUP, "ValidatingAdmissionPolicy"));
    let mut found: Vec<Diagnostic> = manifests
        .into_par_iter()
        .flat_map_iter(
            |manifest| match Policy::compile(&manifest.node, cluster.kubernetes) {
                Ok(policy) => {
                    let bindings = context.objects_of(GROUP, "ValidatingAdmissionPolicyBinding");
                    Vec::from_iter(
                        bindings.flat_map(|binding| check_binding(context, &policy, binding)),
                    )
                }
                Err(errors) => errors
                    .iter()
                    .map(|error| invalid(cluster, manifest, error))
                    .collect(),
            },
        )
        .collect();
    // Several components may apply the same policy and binding.
    let mut seen = rustc_hash::FxHashSet::default();
    found.retain(|diagnostic| seen.insert((diagnostic.object, diagnostic.key.clone())));
    found
}

/// Evaluates the policies on the updates of a change.
pub(crate) fn check_updates(changes: &Changes<'_>) -> Vec<Diagnostic> {
    let mut context = Context::new(changes.head);
    context.changes = Some(changes);
    check(&context)
}

fn invalid(cluster: &Cluster<'_>, policy: &Applied<'_>, error: &InvalidExpression) -> Diagnostic {
    let detail = format!("{}: {}", error.path, error.message);
    if error.is_unsupported {
        return not_evaluated(policy, detail);
    }
    let diagnostic = Diagnostic::about(
        INVALID,
        policy,
        error.span,
        format!("invalid `{}` in {policy}", error.path),
    )
    .key(&error.path);
    let mut diagnostic = describe::rejected(cluster, policy, diagnostic, detail);
    if error.message.ends_with("but got dyn") {
        diagnostic = diagnostic.help("fields have no static type: compare the value, as in `== true`, or convert it with `string()`");
    }
    match cluster.version_doubt(false) {
        Some(reason) if Policy::compile(&policy.node, kubeapi::NEWEST).is_ok() => {
            diagnostic.uncertain(reason)
        }
        _ => diagnostic,
    }
}

fn check_binding<'a>(
    context: &Context<'a>,
    policy: &Policy<'a>,
    manifest: &'a Applied<'a>,
) -> Vec<Diagnostic> {
    let Some(mut binding) = Binding::new(&manifest.node, policy) else {
        return Vec::new();
    };
    let objects = &context.cluster.objects;
    let params = objects.iter().filter(|applied| {
        policy.param_kind() == Some((applied.api_version(), applied.object.identity.kind.as_str()))
    });
    // Without a schema, the defaults of the parameters are unknown.
    let params = params.filter(|applied| context.cluster.schema(applied).is_some());
    let sources: Vec<_> = params.clone().chain([manifest]).collect();
    let params: Vec<_> = params
        .map(|applied| context.normalized_request(applied))
        .collect();
    let mut found = Vec::new();
    for (applied, old) in context.subjects() {
        let request = old
            .iter()
            .map(|old| context.request(old))
            .fold(context.request(applied), Request::updating);
        if !binding.matches(&request) {
            continue;
        }
        let request = old
            .iter()
            .map(|old| context.normalized_request(old))
            .fold(context.normalized_request(applied), Request::updating);
        match binding.validate(&request, &params) {
            Some(denials) => found.extend(denials.iter().map(|denial| violation(context, applied, policy.name(), manifest, binding.action(), denial))),
            None => found.push(not_evaluated(manifest, "its parameters or their CRD are not rendered; the policy fails if they do not exist in the cluster")),
        }
        if binding.is_exhausted() {
            found.push(not_evaluated(
                manifest,
                "its expressions exceed fluxlint's cost limit",
            ));
            break;
        }
    }
    // A message can quote values that were substituted into the policy or its parameters.
    for source in sources {
        secrets::redact_consumed(context.cluster, source.id.component(), &mut found);
    }
    found
}

fn violation<'a>(
    context: &Context<'a>,
    applied: &Applied<'_>,
    policy: &str,
    binding: &'a Applied<'a>,
    action: Action,
    denial: &Denial,
) -> Diagnostic {
    let (name, message) = (&binding.object.identity.name, one_line(&denial.message));
    let subject = format!("ValidatingAdmissionPolicy '{policy}' with binding '{name}'");
    let diagnostic = Diagnostic::about(
        VIOLATION,
        applied,
        applied.node.span,
        format!("{applied} violates policy `{policy}`"),
    )
    .key(name)
    .key(one_line(&denial.expression))
    .cause(format!("{name} {}", denial.expression))
    .help("change the object, or exclude it in the binding's `matchResources`");
    let mut diagnostic = match action {
        Action::Warn => diagnostic.level(Level::Warning).note(format!(
            "the API server only warns: Validation failed for {subject}: {message}"
        )),
        Action::Deny => {
            let mutator = context.kyverno_mutator(|rule| rule.may_match(&applied.node));
            context.denied(
                applied,
                diagnostic,
                &format!("{subject} denied request: {message}"),
                mutator,
            )
        }
    };
    // kustomize-controller dry-runs every object on each reconciliation, but Helm does not.
    let is_same_component = applied.id.component() == binding.id.component();
    if let Some(changes) = context.changes {
        if action == Action::Deny && changes.is_added(binding.id) {
            diagnostic = diagnostic.uncertain("the update may be applied before the new binding");
        }
    } else if action == Action::Deny
        && applied.object.template.is_some()
        && (is_same_component || context.precedes(applied.component, binding.component))
    {
        diagnostic = diagnostic.uncertain("a bootstrap creates the object before the binding");
    }
    diagnostic.note_at("the expression is here", denial.span)
}
