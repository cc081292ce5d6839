//! Finds something other than a rendered manifest that provides exactly a kind and name.

use catalog::internal::matches_pattern;
use ecow::eco_format;
use model::{BootstrapFact, FactOrigin, Provision};
use yaml::Span;

use crate::lookup::component_index::{Topic, content};
use crate::lookup::linked::Linked;
use crate::lookup::providers::Providers;
use crate::types::{
    AssumptionBasis, Cause, EvidenceLocation, Import, Need, Phase, ProducedBy, ProviderEvidence,
    ResourceRef,
};

impl<'a> Linked<'a> {
    pub(crate) fn exact_provider(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        self.bootstrap_evidence(need)
            .or_else(|| self.exact_provider_in_git(need))
            .or_else(|| self.account_of_installation(need))
    }

    /// Looks for a component that is not rendered, or an object whose operator creates the resource.
    pub(crate) fn exact_provider_in_git(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        self.search_index()
            .possible_creator(need.resource, false)
            .or_else(|| self.cloning_policy(need))
            .or_else(|| self.unbuilt_definition(need))
            .or_else(|| self.release_of_same_name(need))
    }

    /// Looks for another root that may apply the resource to the same cluster.
    pub(crate) fn sibling_root(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        let mut facts = self.definitions(need.item);
        facts
            .find(|fact| fact.origin == FactOrigin::SiblingRoot)
            .map(from_fact)
    }

    /// Looks for a suspended or failing component that has a manifest of the resource.
    fn unbuilt_definition(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        let failed = need
            .imports
            .iter()
            .find_map(|import| self.failed_producer(import));
        let owner = failed.or_else(|| self.unbuilt_provider(need, self.definitions(need.item)))?;
        Some(self.evidence_of(owner, "defines it"))
    }

    /// Looks for an unrendered release with the resource's name, because charts name their objects
    /// after the release.
    fn release_of_same_name(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        if need.item.is_flux() {
            return None;
        }

        let mut releases = self.unrendered_releases(need.cluster, need.namespace, need.name);
        let release = releases.find(|at| self.is_in_time(*at, need))?;
        Some(self.evidence_of(release, "has that name"))
    }

    /// Recognises the ServiceAccount of a root or of the Flux Operator, without which Flux would
    /// never have started.
    fn account_of_installation(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        let is_operator = need.name == "flux-operator"
            && need.namespace == self.world.components[0].key.namespace;
        let import = need.imports.iter().find(|import| {
            import.cause == Cause::ServiceAccount && (is_operator || self.is_root(import.component))
        })?;

        Some(AssumptionBasis::Bootstrap.because("installed together with Flux", import.span))
    }

    /// Returns a suspended or failing Kustomization whose files contain one of `facts`.
    pub(crate) fn unbuilt_provider(
        &self,
        need: Need<'_>,
        facts: impl Iterator<Item = &'a BootstrapFact>,
    ) -> Option<usize> {
        let mut owners = facts.filter_map(|fact| match fact.provides {
            Provision::Unbuilt(owner, _) => Some(owner.index()),
            _ => None,
        });
        owners.find(|at| {
            self.world.components[*at].cluster == need.cluster && self.is_in_time(*at, need)
        })
    }

    /// Iterates over the facts that provide a resource, whether or not they reach the cluster.
    pub(crate) fn definitions(
        &self,
        item: &ResourceRef,
    ) -> impl Iterator<Item = &'a BootstrapFact> {
        self.facts(Topic::of(item))
            .filter(|fact| self.provides(content(fact), item))
    }

    /// Looks for a script or a file outside Flux's reach that provides a resource.
    pub(crate) fn bootstrap_evidence(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        if !self.is_known(need.cluster) {
            return None;
        }

        let fact = self
            .definitions(need.item)
            .find(|fact| is_evidence(fact, need.item) && !self.is_of_namesake(fact, need))?;
        let evidence = from_fact(fact);

        // An ExternalSecret is usually meant for Flux, so nothing shows that this one is applied.
        let is_generator =
            matches!(&fact.provides, Provision::Object { kind, .. } if kind != need.item.kind());
        if is_generator && evidence.is_unapplied() {
            return Some(evidence.guessed().weak());
        }
        Some(evidence)
    }

    /// Whether a manifest has no namespace, and is more likely the source of an object with the
    /// same name in another namespace.
    fn is_of_namesake(&self, fact: &BootstrapFact, need: Need<'_>) -> bool {
        matches!(&fact.provides, Provision::Object { namespace, .. } if namespace.is_empty())
            && self.exports.producers(need.resource).is_empty()
            && self.other_namespace(need.resource).is_some()
    }

    /// Looks for evidence that a resource with a rendered producer exists before Flux starts.
    pub(crate) fn evidence_before_producer(&self, import: &Import) -> Option<ProviderEvidence> {
        let Providers::Made(exports) = self.providers_of(import) else {
            return None;
        };

        // A bootstrap often installs a release that Flux takes over later.
        for fact in self.facts([Topic::Installations]) {
            let mut producers = exports
                .iter()
                .map(|export| &self.world.components[export.component].key);
            if let Provision::Chart(name) = &fact.provides
                && producers.any(|key| key.kind.installs_chart() && key.name == *name)
            {
                return Some(from_fact(fact));
            }
        }

        if let Some(evidence) = self.bootstrap_evidence(Need::new(&import.place, &[])) {
            return Some(evidence);
        }

        // The bootstrap may apply the root's manifests, but not those of its children.
        if !self.is_root(import.component) || import.phase != Phase::Start {
            return None;
        }
        let manifest = exports.iter().find(|export| {
            export.how == ProducedBy::Manifest && export.component == import.component
        })?;
        let reason = "the root Kustomization needs it, so both are applied together";
        Some(AssumptionBasis::Bootstrap.because(reason, manifest.span))
    }

    /// Whether a bootstrap step or a manifest creates a resource.
    pub(crate) fn provides(&self, provision: &Provision, item: &ResourceRef) -> bool {
        let (wanted_namespace, wanted) = item.namespaced_name();
        match (provision, item) {
            (Provision::Chart(name) | Provision::Bundle(name), _) => item
                .defined_group()
                .is_some_and(|group| self.exports.catalog.installs_group(name, group)),
            (Provision::Object { kind, .. }, _)
                if !self.exports.catalog.stands_for(kind, item.kind()) =>
            {
                false
            }
            (Provision::Object { name, .. }, ResourceRef::Namespace(_)) => name == wanted,
            (Provision::Object { name, .. }, ResourceRef::Crd { group, .. }) => {
                // A CRD is named `<plural>.<group>`, and the plural of `Policy` is `policies`.
                name.split_once('.').is_some_and(|(plural, defined)| {
                    group == defined
                        && plural.starts_with(wanted.to_lowercase().trim_end_matches('y'))
                })
            }
            (
                Provision::Object {
                    namespace, name, ..
                },
                _,
            ) => {
                matches_pattern(name, wanted)
                    && (namespace.is_empty() || ["", namespace].contains(&wanted_namespace))
            }
            _ => false,
        }
    }
}

/// Whether a fact indicates that the resource reaches the cluster. A Flux object that nothing
/// applies is usually disabled, unless it is a source that a root can use.
pub(crate) fn is_evidence(fact: &BootstrapFact, item: &ResourceRef) -> bool {
    match fact.origin {
        FactOrigin::Omitted => false,
        FactOrigin::Unreached => !item.is_flux() || item.kind() == "GitRepository",
        _ => true,
    }
}

fn from_fact(fact: &BootstrapFact) -> ProviderEvidence {
    let reason = match (&fact.provides, fact.origin) {
        (Provision::Chart(name), _) => eco_format!("`{name}` is installed outside Flux"),
        (Provision::Bundle(_), _) => "the project's manifests are applied outside Flux".into(),
        (_, FactOrigin::RootFile) => "applied together with the root Kustomization".into(),
        (_, FactOrigin::SiblingRoot) => {
            "applied by another root, which may share the cluster".into()
        }
        (_, FactOrigin::Unreached) => "defined in a file that Flux does not apply".into(),
        _ => "created outside Flux".into(),
    };

    ProviderEvidence {
        location: EvidenceLocation::Line(fact.file.clone(), fact.line, fact.origin),
        // A script computes a part of the name.
        is_guess: matches!(&fact.provides, Provision::Object { name, .. } if name.contains('*')),
        ..AssumptionBasis::Bootstrap.because(reason, Span::NONE)
    }
}
