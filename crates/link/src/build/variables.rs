//! Decides whether undefined variables fail a build, or a webhook is assumed to define them.

use ecow::{EcoString, eco_format};
use model::{Component, Problem, State};
use yaml::{Node, Span};

use crate::build::linked::Linked;
use crate::types::{
    AssumptionBasis, Cause, Deployed, ProviderEvidence, ResourceRef, has_value, items_at,
};

impl Linked<'_> {
    /// Whether a webhook is assumed to define the undefined variables of a component.
    pub fn assumes_variables(&self, component: usize) -> bool {
        self.assumed_variables.contains_key(&component)
    }

    /// Whether only the guessed Flux version decides if undefined variables fail a component.
    pub fn is_strictness_guessed(&self, component: usize) -> bool {
        // Flux 2.9 made them fail.
        let possible = self.world.versions.possible_flux();
        (possible.contains(&8) && possible.contains(&9))
            && !self.config.strict
            && self.config.controllers.strict_substitution.is_none()
            && self.component(component).is_some_and(|component| {
                self.world
                    .flags
                    .of(component)
                    .gate("StrictPostBuildSubstitutions")
                    .is_none()
            })
    }

    /// Whether a component fails to build even if the assumptions hold.
    pub fn fails_to_build(&self, at: usize) -> bool {
        let is_harmless = |problem: &Problem| {
            matches!(
                problem,
                Problem::UndefinedVariable { .. }
                    | Problem::MissingSubstituteSource { .. }
                    | Problem::Retyped { .. }
                    | Problem::DefaultInDefinition { .. }
                    | Problem::RemoteBase { .. }
                    | Problem::RenderGap { .. }
            )
        };
        self.component(at).is_some_and(|component| {
            matches!(component.state, State::Failed(_))
                && !((self.assumes_variables(at) || self.is_strictness_guessed(at))
                    && component
                        .problems
                        .iter()
                        .any(|problem| matches!(problem, Problem::UndefinedVariable { .. }))
                    && component.problems.iter().all(is_harmless))
        })
    }

    /// Assumes the variables that a mutating webhook may add to Kustomizations, and drops the
    /// violations of values that contain them.
    pub(crate) fn assume_variables(&mut self) {
        if self.config.strict {
            return;
        }
        let mut rejected = vec![Vec::new(); self.world.components.len()];
        for (position, diagnostic) in self.validation.diagnostics.iter().enumerate() {
            let object = diagnostic.object.and_then(|id| self.world.object(id));
            if let Some(name) = object.and_then(|o| variable_at(&o.node, diagnostic.span)) {
                rejected[diagnostic.component.index()].push((position, name));
            }
        }
        let mut dropped = Vec::new();
        for at in self.ranked.clone() {
            let component = &self.world.components[at];
            let undefined = component
                .problems
                .iter()
                .filter_map(|problem| match problem {
                    Problem::UndefinedVariable { name, .. } => Some(name.as_str()),
                    _ => None,
                });
            let names: Vec<_> = undefined
                .chain(rejected[at].iter().map(|(_, name)| *name))
                .collect();
            if !names.is_empty()
                && component.supports_substitution()
                && let Some(evidence) = self.webhook_evidence(component, &names)
            {
                self.assumed_variables.insert(at, evidence);
                dropped.extend(rejected[at].iter().map(|(position, _)| *position));
            }
        }
        dropped.sort_unstable();
        let mut positions = 0..;
        self.validation.diagnostics.retain(|_| {
            (positions.next()).is_some_and(|position| dropped.binary_search(&position).is_err())
        });
    }

    /// Looks for a webhook that mutates Kustomizations, or for an unrendered release whose values
    /// name an object that defines the variables and that no Kustomization reads.
    fn webhook_evidence(&self, component: &Component, names: &[&str]) -> Option<ProviderEvidence> {
        let is_local = |object: &Deployed<'_>| object.cluster() == component.home;
        let webhook = self
            .objects_of_kind(
                "admissionregistration.k8s.io",
                "MutatingWebhookConfiguration",
            )
            .filter(is_local)
            .find(|webhook| mutates_kustomizations(&webhook.object.node));
        let (reason, span) = if let Some(webhook) = webhook {
            let reason = eco_format!(
                "webhook `{}` mutates Kustomizations",
                webhook.identity().name
            );
            (reason, webhook.object.node.span)
        } else {
            let is_unread = |object: &Deployed<'_>| {
                let item = ResourceRef::of(object.identity());
                !(self.imports.iter()).any(|i| i.cause == Cause::Substitute && i.place.item == item)
            };
            let defines = |object: &Deployed<'_>| {
                let has = |field, name| object.object.node.path(&[field, name]).is_some();
                names
                    .iter()
                    .all(|name| has("data", *name) || has("stringData", *name))
            };
            let sources = self
                .objects_of_kind("", "ConfigMap")
                .chain(self.objects_of_kind("", "Secret"));
            let mut sources = sources.filter(|o| is_local(o) && defines(o) && is_unread(o));
            sources.find_map(|source| {
                let name: &EcoString = &source.identity().name;
                let release = self.world.components.iter().find(|release| {
                    let values = release.field(&["spec", "values"]);
                    matches!(release.state, State::Opaque(_))
                        && values.is_some_and(|values| has_value(values, name))
                })?;
                let reason = eco_format!(
                    "`{}` is not rendered, and may add them from `{name}`",
                    release.key
                );
                Some((reason, release.span()))
            })?
        };
        Some(ProviderEvidence::new(
            AssumptionBasis::Webhook,
            reason,
            span,
        ))
    }
}

/// Returns the first variable of the string at `span`.
fn variable_at(node: &Node, span: Span) -> Option<&str> {
    if let Some(text) = node.as_str().filter(|_| node.span == span) {
        return text.split_once("${")?.1.split(['}', ':']).next();
    }
    let values = node.entries().iter().map(|entry| &entry.value);
    values
        .chain(node.items())
        .find_map(|child| variable_at(child, span))
}

fn mutates_kustomizations(configuration: &Node) -> bool {
    let has = |rule: &Node, key, value| rule.get(key).is_some_and(|list| has_value(list, value));
    (items_at(configuration, &["webhooks"]).iter())
        .flat_map(|webhook| items_at(webhook, &["rules"]))
        .any(|rule| {
            has(rule, "apiGroups", "kustomize.toolkit.fluxcd.io")
                || has(rule, "resources", "kustomizations")
        })
}
