//! The table that decides every unresolved need, for all kinds and rules.
//!
//! A rule reports an import if [`Linked::is_missing`] holds, and never weighs evidence itself.
//! To check a further kind of import, add its cause to [`Linked::is_checked`].

use std::collections::BTreeMap;

use catalog::SOURCE_GROUP;
use ecow::{EcoString, eco_format};
use model::{BootstrapFact, FactOrigin, Provision};
use rustc_hash::FxHashMap;

use crate::build::base::{Base, InBase};
use crate::build::linked::Linked;
use crate::build::resolve::Providers;
use crate::build::suspects::is_one_edit;
use crate::types::{
    Assumption, AssumptionBasis, Cause, ClusterResourceRef, EdgeKind, Gap, Import, ImportState,
    Missing, NameKey, ProviderEvidence, ResourceRef, Slip,
};

/// The number of needed resources of a kind from which a repository that provides none of them
/// evidently leaves the kind to something else.
const MIN_UNMANAGED: usize = 3;

/// The result of the table: the evidence for an assumption, or why there is none.
type Decision = Result<ProviderEvidence, Gap>;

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
            (_, Providers::Given) if self.missing.contains_key(&import.place) => {
                ImportState::Missing
            }
            _ => ImportState::Resolved,
        }
    }

    /// Whether a rule must report the import as missing.
    pub fn is_missing(&self, import: &Import) -> bool {
        self.is_checked(import) && matches!(self.state(import), ImportState::Missing)
    }

    /// Returns the decision on an import that a rule must report.
    pub(crate) fn missing(&self, import: &Import) -> Option<Missing> {
        let missing = self.missing.get(&import.place)?;
        self.is_missing(import).then(|| Missing {
            is_error: missing.is_error && self.is_error(&missing.gap, import),
            ..missing.clone()
        })
    }

    /// Whether the graph must not continue past an import without a producer.
    pub(crate) fn is_never_created(&self, import: &Import) -> bool {
        match self.state(import) {
            ImportState::Resolved => false,
            // Whatever often comes from outside Git may exist although its provider is stopped.
            ImportState::Assumed(evidence) => {
                evidence.is_stopped
                    && self.is_checked(import)
                    && self.is_error(&Gap::Unexplained, import)
                    && !matches!(
                        import.cause,
                        Cause::Credentials | Cause::Decryption | Cause::KubeConfig
                    )
            }
            ImportState::Missing => self.missing(import).is_some_and(|missing| {
                missing.is_error && !(missing.gap == Gap::Unexplained && self.is_root_guessed())
            }),
        }
    }

    /// Whether the entrypoint has no bootstrap manifest, and the user has not named it either.
    pub(crate) fn is_root_guessed(&self) -> bool {
        let first = self.world.bootstrap_facts.first();
        self.world.guessed
            && !self.config.strict
            && first.is_none_or(|fact| fact.provides != Provision::Entrypoint)
    }

    /// Whether a rule checks that the imported resource exists.
    pub(crate) fn is_checked(&self, import: &Import) -> bool {
        let has_rule = match import.cause {
            Cause::Contract => return true,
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
        has_rule && !import.optional
    }

    /// Decides each resource without a producer. Returns whether there are any.
    pub(crate) fn decide_needs(&mut self, base: Option<&Base<'_>>) -> bool {
        let mut needs: BTreeMap<&ClusterResourceRef, Vec<&Import>> = BTreeMap::new();
        for import in &self.imports {
            let is_unresolved = || match self.providers_of(import) {
                Providers::Nothing => true,
                Providers::Given => base.is_some_and(|base| base.belies(&import.place, self)),
                _ => false,
            };
            if (self.is_checked(import) || import.cause == Cause::Credentials) && is_unresolved() {
                needs.entry(&import.place).or_default().push(import);
            }
        }
        let mut decided = Vec::with_capacity(needs.len());
        let mut outside: FxHashMap<_, usize> = FxHashMap::default();
        for (resource, imports) in &needs {
            let in_base = base.map_or(InBase::Absent, |base| base.lookup(resource, self));
            let decision = self.decide(resource, imports, &in_base);
            *outside.entry(family(resource)).or_default() += usize::from(match &decision {
                Ok(found) => !found.is_in_git() && found.basis != AssumptionBasis::Credentials,
                Err(gap) => !matches!(gap, Gap::Slip(_) | Gap::Removed(..)),
            });
            decided.push((in_base, decision));
        }
        let (mut assumed, mut missing) = (BTreeMap::new(), BTreeMap::new());
        for ((resource, imports), (in_base, decision)) in needs.iter().zip(decided) {
            let gap = match (decision, &in_base) {
                (Ok(evidence), _) => {
                    assumed.insert((*resource).clone(), evidence);
                    continue;
                }
                (Err(_), InBase::Missing(old)) if old.gap == Gap::Unmanaged => Gap::Unmanaged,
                (Err(Gap::Unexplained), InBase::Absent)
                    if self.is_unmanaged(imports[0], outside[&family(resource)]) =>
                {
                    Gap::Unmanaged
                }
                (Err(gap), _) => gap,
            };
            let is_crd = matches!(resource.item, ResourceRef::Crd { .. });
            if gap == Gap::Unmanaged || (is_crd && !self.is_error(&gap, imports[0])) {
                let reason = match is_crd {
                    true => "no component installs them (FL-G005)",
                    false => "needed from outside Git",
                };
                let evidence =
                    ProviderEvidence::new(AssumptionBasis::Platform, reason, imports[0].span);
                assumed.insert((*resource).clone(), evidence);
            }
            let decision = Missing {
                is_error: (imports.iter()).any(|it| self.is_checked(it) && self.is_error(&gap, it))
                    && !matches!(&in_base, InBase::Missing(old) if !old.is_error),
                is_existing: matches!(in_base, InBase::Missing(_)),
                is_live: matches!(in_base, InBase::Kept),
                gap,
            };
            missing.insert((*resource).clone(), decision);
        }
        (self.assumed, self.missing) = (assumed, missing);
        !self.assumed.is_empty() || !self.missing.is_empty()
    }

    /// Applies the rows of the table that concern a single resource. The first that matches wins.
    fn decide(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
        in_base: &InBase,
    ) -> Decision {
        let assume = |find: &dyn Fn() -> Option<ProviderEvidence>| {
            (!self.config.strict).then(find).flatten()
        };
        let exact = assume(&|| self.exact_provider(resource, imports));
        match (in_base, exact) {
            // A manifest that nothing applies does not restore what Flux deletes.
            (InBase::Deleted(owner, doubt), exact) => {
                let is_unapplied = |evidence: &ProviderEvidence| {
                    (self.facts_about(&resource.item)).any(|fact| {
                        fact.origin == FactOrigin::Unreached && evidence.is_from(&fact.file)
                    })
                };
                // Another unrendered provider may replace one that was only assumed.
                let close = || assume(&|| self.close_provider(resource, imports));
                return (exact.filter(|evidence| !is_unapplied(evidence)))
                    .or_else(|| doubt.as_ref().and_then(|_| close()))
                    .ok_or_else(|| Gap::Removed(owner.clone(), doubt.clone()));
            }
            (_, Some(evidence)) => return Ok(evidence),
            (InBase::Assumed(evidence), _) if !self.config.strict => return Ok(evidence.clone()),
            _ => {}
        }
        let slip = self.slip_in_git(resource, imports);
        // Applications have claims and routes with equal or similar names.
        let is_coincidence = match &slip {
            Some(Slip::Typo(known)) => !is_one_edit(resource.item.namespaced_name().1, known),
            slip => matches!(slip, Some(Slip::Namespace(_))),
        } && imports
            .iter()
            .all(|it| it.is_declared() || !self.is_checked(it));
        let close = assume(&|| self.close_provider(resource, imports));
        if let Some(slip) = slip
            .filter(|_| !(is_coincidence && close.as_ref().is_some_and(|it| it.producer.is_some())))
        {
            return Err(Gap::Slip(slip));
        }
        // Declaring one resource must not turn the provider of another into a mistake.
        if let Some(evidence) = close.as_ref().filter(|evidence| evidence.is_in_git()) {
            return Ok(evidence.clone());
        }
        if self.is_known(&resource.cluster)
            && let Some(slip) = self.slip_outside_git(resource)
        {
            return Err(Gap::Slip(slip));
        }
        close.ok_or_else(|| {
            self.unreadable_dependency(resource, imports)
                .map_or(Gap::Unexplained, Gap::Unreadable)
        })
    }

    fn is_error(&self, gap: &Gap, import: &Import) -> bool {
        let item = &import.place.item;
        let is_pod_secret = matches!(import.cause, Cause::Reference(_)) && item.kind() == "Secret";
        // Platforms, controllers and people all create claims, classes and roles.
        let is_often_external = import.is_declared()
            && matches!(item, ResourceRef::Object { group, kind, .. } if kubeapi::is_builtin(group) || kind.ends_with("Class"));
        match gap {
            Gap::Removed(_, None) | Gap::Slip(_) => true,
            Gap::Removed(_, Some(_)) | Gap::Unreadable(_) | Gap::Unmanaged => false,
            Gap::Unexplained if is_often_external && !self.config.strict => false,
            Gap::Unexplained if is_pod_secret && !self.config.strict => {
                self.is_known(&import.place.cluster) && !self.config.externals.is_empty()
            }
            // Distributions install many CRDs.
            Gap::Unexplained => {
                self.is_known(&import.place.cluster) && import.cause != Cause::CustomResource
            }
        }
    }

    /// Whether Git leaves a resource to something else. `needed` counts the resources of its kind
    /// that have no provider in Git.
    fn is_unmanaged(&self, import: &Import, needed: usize) -> bool {
        let ClusterResourceRef { cluster, item } = &import.place;
        if self.config.strict || item.is_flux() || self.given.lists_kind(item) {
            return false;
        }
        // The steps of a bootstrap show what else the cluster needs.
        let is_scripted = |fact: &&BootstrapFact| {
            fact.origin == FactOrigin::Script
                && matches!(&fact.provides, Provision::Object { kind, .. } if kind == item.kind())
        };
        let needed = needed.max(
            self.world
                .bootstrap_facts
                .iter()
                .filter(is_scripted)
                .take(MIN_UNMANAGED)
                .count(),
        );
        let provides_none = !self.search_index().manages(&import.place);
        let (group, kind, namespace) = match item {
            ResourceRef::Crd { group, .. } if self.exports.catalog.is_platform_group(group) => {
                return true;
            }
            ResourceRef::Crd { .. } | ResourceRef::Namespace(_) => {
                return provides_none && needed >= MIN_UNMANAGED;
            }
            ResourceRef::Object {
                group,
                kind,
                namespace,
                ..
            } => (group, kind, namespace),
        };
        let in_cluster = |item| ClusterResourceRef {
            cluster: cluster.clone(),
            item,
        };
        let home = in_cluster(ResourceRef::Namespace(namespace.clone()));
        // Whatever creates a namespace or runs its pods may fill it too, but not with the inputs of
        // Flux's builds.
        let is_platform = !matches!(import.cause, Cause::Values | Cause::Substitute)
            && !namespace.is_empty()
            && (namespace == "kube-system"
                || kind == "Service"
                    && !self
                        .search_index()
                        .with_workloads
                        .contains(&NameKey::new(cluster, namespace))
                || self.exports.producers(&home).is_empty() && !self.given.has(&home));
        let crd = in_cluster(ResourceRef::Crd {
            group: group.clone(),
            kind: kind.clone(),
        });
        let lacks_crd = || {
            !self.given.has_bootstrap(&crd)
                && self.exports.producers(&crd).is_empty()
                && self.unrendered_provider(&crd, &[]).is_none()
        };
        is_platform || provides_none && (needed >= MIN_UNMANAGED || lacks_crd())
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
}

/// Returns the cluster and kind of a resource.
fn family(resource: &ClusterResourceRef) -> (&str, &str) {
    (&resource.cluster, resource.item.kind())
}

fn claim(resource: &ClusterResourceRef) -> EcoString {
    match (&resource.item, resource.item.defined_group()) {
        (_, Some(group)) => eco_format!("the CRDs of `{group}` exist"),
        (item, None) => eco_format!("{item} exists"),
    }
}
