//! Decides which imports are assumed, and lists the assumptions.
//!
//! A rule reports an import if [`Linked::is_missing`] holds, and never weighs evidence itself.
//! To check a further kind of import, add its cause to [`Linked::is_checked`].

use std::collections::BTreeMap;

use catalog::SOURCE_GROUP;
use ecow::{EcoString, eco_format};
use model::{Problem, State};

use crate::build::linked::Linked;
use crate::build::resolve::Providers;
use crate::types::{
    Assumption, AssumptionBasis, Cause, ClusterResourceRef, EdgeKind, Import, ImportState,
    ProviderEvidence,
};

impl Linked<'_> {
    /// Returns the assumptions of the analysis, weakest evidence first.
    pub fn assumptions(&self) -> &[Assumption] {
        &self.assumptions
    }

    /// Returns the state of an import.
    pub fn state(&self, import: &Import) -> ImportState<'_> {
        match (self.assumed.get(&import.place), self.providers_of(import)) {
            (Some(evidence), Providers::Nothing | Providers::Given)
                if evidence.basis != AssumptionBasis::Platform =>
            {
                ImportState::Assumed(evidence)
            }
            (_, Providers::Nothing) => ImportState::Missing,
            _ => ImportState::Resolved,
        }
    }

    /// Whether a rule must report the import as missing.
    pub fn is_missing(&self, import: &Import) -> bool {
        self.is_checked(import) && matches!(self.state(import), ImportState::Missing)
    }

    /// Whether an import is missing, or only suspended components could provide it.
    pub(crate) fn is_never_created(&self, import: &Import) -> bool {
        self.is_checked(import)
            && match self.state(import) {
                ImportState::Resolved => false,
                ImportState::Assumed(evidence) => evidence.is_suspended,
                ImportState::Missing => true,
            }
    }

    /// Whether a rule checks that the imported resource exists.
    pub(crate) fn is_checked(&self, import: &Import) -> bool {
        let has_rule = match import.cause {
            Cause::Contract => return self.is_known(&import.place.cluster),
            Cause::DependsOn { .. }
            | Cause::HealthCheck
            | Cause::Source
            | Cause::Substitute
            | Cause::Values
            | Cause::Namespace
            | Cause::TargetNamespace
            | Cause::CustomResource
            | Cause::Reference(_)
            | Cause::Decryption
            | Cause::KubeConfig => true,
            // Impersonation needs only permissions, not the ServiceAccount itself.
            Cause::ServiceAccount => !self.exports.is_bound(&import.place),
            Cause::Credentials => self
                .objects(import)
                .all(|object| object.identity.group == SOURCE_GROUP),
            _ => false,
        };
        has_rule && !import.optional && self.is_known(&import.place.cluster)
    }

    /// Whether a webhook is assumed to define the undefined variables of a component.
    pub fn assumes_variables(&self, component: usize) -> bool {
        self.assumed_variables.contains_key(&component)
    }

    /// Whether only the guessed Flux version decides if undefined variables fail a component.
    pub fn is_strictness_guessed(&self, component: usize) -> bool {
        self.world.versions.flux_is_guess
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

    /// Assumes the resources without a producer for which there is evidence. Returns whether
    /// there are any.
    pub(crate) fn assume_unresolved(&mut self) -> bool {
        if self.world.standalone {
            return false;
        }
        let mut unresolved: BTreeMap<&ClusterResourceRef, Vec<&Import>> = BTreeMap::new();
        for import in &self.imports {
            let is_credential =
                import.cause == Cause::Credentials && self.is_known(&import.place.cluster);
            if (self.is_checked(import) || is_credential)
                && matches!(self.providers_of(import), Providers::Nothing)
            {
                unresolved.entry(&import.place).or_default().push(import);
            }
        }
        let found: Vec<_> = unresolved
            .into_iter()
            .filter_map(|(resource, imports)| {
                Some((resource.clone(), self.evidence_for(&imports)?))
            })
            .collect();
        self.assumed.extend(found);
        self.assumed_variables = self.webhook_evidence();
        !self.assumed.is_empty() || !self.assumed_variables.is_empty()
    }

    /// Assumes the resources in deadlocks that the bootstrap provides before their rendered
    /// producer does. Returns whether there are new ones.
    pub(crate) fn assume_in_deadlocks(&mut self) -> bool {
        if self.config.strict {
            return false;
        }
        let mut found = Vec::new();
        for deadlock in self.graph.deadlocks() {
            let is_member = |event| deadlock.members.binary_search(&event).is_ok();
            let owner = |event| self.graph.key(event)?.owner();
            let needs = deadlock
                .members
                .iter()
                .flat_map(|event| self.graph.needs_of(*event));
            for need in needs.filter_map(|need| self.graph.get(*need)) {
                let Some(producer) = need
                    .producers
                    .iter()
                    .find(|producer| is_member(producer.event))
                else {
                    continue;
                };
                let import = need.reason.import.and_then(|at| self.imports.get(at));
                match (need.reason.why, import) {
                    (EdgeKind::Import | EdgeKind::HealthCheck, Some(import)) => {
                        found.extend(
                            self.evidence_before_producer(import)
                                .map(|evidence| (import.place.clone(), evidence)),
                        );
                    }
                    (EdgeKind::AppliedBy, _)
                        if owner(producer.event).is_some_and(|parent| self.is_root(parent)) =>
                    {
                        let child = owner(need.event).and_then(|at| self.component(at));
                        let resource = child
                            .filter(|child| !child.key.kind.installs_chart())
                            .map(ClusterResourceRef::of_component);
                        found.extend(resource.and_then(|resource| {
                            Some((resource.clone(), self.bootstrap_evidence(&resource)?))
                        }));
                    }
                    _ => {}
                }
            }
        }
        let before = self.assumed.len();
        self.assumed.extend(found);
        self.assumed.len() > before
    }

    /// Lists the assumptions, with one entry for all CRDs of a group.
    pub(crate) fn list_assumptions(&self) -> Vec<Assumption> {
        let mut listed = BTreeMap::new();
        let resources = self
            .assumed
            .iter()
            .map(|(resource, evidence)| (Some(resource), claim(resource), evidence));
        let variables = self.assumed_variables.iter().map(|(at, evidence)| {
            (
                None,
                eco_format!("all variables of `{}` are defined", self.name(*at)),
                evidence,
            )
        });
        for (resource, claim, evidence) in resources.chain(variables) {
            listed
                .entry((evidence.basis, claim.clone()))
                .or_insert_with(|| Assumption {
                    resource: resource.cloned(),
                    claim,
                    evidence: evidence.clone(),
                    imports: Vec::new(),
                });
        }
        for (at, import) in self.imports.iter().enumerate() {
            if let Some(evidence) = self.assumed.get(&import.place)
                && let Some(assumption) = listed.get_mut(&(evidence.basis, claim(&import.place)))
            {
                assumption.imports.push(at);
            }
        }
        listed.into_values().collect()
    }

    /// Returns the most specific evidence for the resource that all of `imports` require.
    fn evidence_for(&self, imports: &[&Import]) -> Option<ProviderEvidence> {
        let first = imports.first()?;
        let platform = (first.cause == Cause::CustomResource).then(|| {
            ProviderEvidence::new(
                AssumptionBasis::Platform,
                "no component installs them (FL-G005)",
                first.span,
            )
        });
        if self.config.strict {
            return platform;
        }
        self.bootstrap_evidence(&first.place)
            .or_else(|| self.generator_evidence(first))
            .or_else(|| {
                imports
                    .iter()
                    .find_map(|import| self.failed_build_evidence(import))
            })
            .or_else(|| {
                imports
                    .iter()
                    .find_map(|import| self.credentials_evidence(import))
            })
            .or_else(|| {
                // Circumstantial evidence never outweighs a probable mistake.
                if self.is_probable_mistake(first) {
                    return None;
                }
                (imports
                    .iter()
                    .find_map(|import| self.guessed_root_evidence(import)))
                .or_else(|| self.operator_evidence(first))
                .or_else(|| {
                    imports
                        .iter()
                        .find_map(|import| self.manual_secret_evidence(import))
                })
                .or_else(|| {
                    imports
                        .iter()
                        .find_map(|import| self.runtime_evidence(import))
                })
                .or_else(|| self.unrendered_evidence(imports))
            })
            .or(platform)
    }
}

fn claim(resource: &ClusterResourceRef) -> EcoString {
    match (&resource.item, resource.item.defined_group()) {
        (_, Some(group)) => eco_format!("the CRDs of `{group}` exist"),
        (item, None) => eco_format!("{item} exists"),
    }
}
