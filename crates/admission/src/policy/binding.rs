//! Bindings, which select the requests and parameters of a policy.

use yaml::Node;

use super::{Denial, Policy};
use crate::fields::{get, items, string};
use crate::{Match, Request, match_labels};

/// The effect of a failed validation on the client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// The request is rejected.
    Deny,
    /// The request succeeds with a warning.
    Warn,
}

/// A ValidatingAdmissionPolicyBinding with its policy.
pub struct Binding<'a> {
    object: &'a Node,
    policy: &'a Policy<'a>,
    action: Action,
    budget: u64,
}

impl<'a> Binding<'a> {
    /// Reads a binding. Returns `None` if it refers to another policy or only audits.
    pub fn new(object: &'a Node, policy: &'a Policy<'a>) -> Option<Self> {
        let action =
            items(object, "spec.validationActions")
                .iter()
                .find_map(|action| match action.as_str()? {
                    "Deny" => Some(Action::Deny),
                    "Warn" => Some(Action::Warn),
                    _ => None,
                })?;
        let budget = cel::RUNTIME_BUDGET;
        (string(object, "spec.policyName") == policy.name()).then_some(Binding {
            object,
            policy,
            action,
            budget,
        })
    }

    /// Returns the effect of a failed validation.
    pub fn action(&self) -> Action {
        self.action
    }

    /// Whether the total cost of all requests reached fluxlint's limit, which stops evaluation.
    pub fn is_exhausted(&self) -> bool {
        self.budget == 0
    }

    /// Whether the rules and selectors of both the policy and the binding certainly match.
    pub fn matches(&self, request: &Request<'_>) -> bool {
        let matches = |criteria| request.match_resources(criteria) == Match::Yes;
        // Policies cannot match policies or bindings, so that they can always be removed.
        let is_exempt = || {
            request.group_version().0 == "admissionregistration.k8s.io"
                && request.kind().contains("AdmissionPolicy")
        };
        get(self.policy.object, "spec.matchConstraints").is_some_and(matches)
            && get(self.object, "spec.matchResources").is_none_or(matches)
            && !is_exempt()
    }

    /// Evaluates the policy for a request that [matches](Binding::matches). `candidates` are the
    /// known objects of [`Policy::param_kind`].
    ///
    /// Returns `None` if the binding requires parameters and selects none of the candidates.
    pub fn validate(
        &mut self,
        request: &Request<'_>,
        candidates: &[Request<'_>],
    ) -> Option<Vec<Denial>> {
        let Some(reference) = self
            .policy
            .param_kind()
            .and(get(self.object, "spec.paramRef"))
        else {
            return Some(self.policy.evaluate(request, None, &mut self.budget));
        };
        let namespace = match string(reference, "namespace") {
            "" => request.namespace_name(),
            namespace => namespace,
        };
        let mut selected = candidates
            .iter()
            .filter(|params| params.namespace.is_none() || params.namespace_name() == namespace)
            .filter(|params| match get(reference, "selector") {
                Some(selector) => match_labels(selector, &params.object) == Match::Yes,
                None => params.name() == string(reference, "name"),
            })
            .peekable();
        if selected.peek().is_none() && string(reference, "parameterNotFoundAction") != "Allow" {
            return None;
        }
        Some(
            selected
                .flat_map(|params| {
                    self.policy
                        .evaluate(request, Some(params.defaulted()), &mut self.budget)
                })
                .collect(),
        )
    }
}
