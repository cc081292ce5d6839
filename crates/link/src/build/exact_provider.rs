//! Finds something other than a rendered manifest that provides exactly a kind and name.

use catalog::internal::{Catalog, matches_pattern};
use ecow::{EcoString, eco_format};
use model::{BootstrapFact, FactOrigin, Provision};

use crate::build::linked::Linked;
use crate::build::resolve::Providers;
use crate::types::{
    AssumptionBasis, Cause, ClusterResourceRef, EvidenceLocation, Import, Phase, ProducedBy,
    ProviderEvidence, ResourceRef,
};

impl<'a> Linked<'a> {
    pub(crate) fn exact_provider(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
    ) -> Option<ProviderEvidence> {
        let (namespace, name) = resource.item.namespaced_name();
        let release = || {
            let index = self.component_index();
            let mut named = index.incomplete_named_after(&resource.cluster, name).iter();
            named.find(|at| {
                let release = &self.world.components[**at];
                release.key.kind.installs_chart()
                    && release.key.name == name
                    && release
                        .default_namespace()
                        .is_some_and(|own| own == namespace)
                    && !resource.item.is_flux()
                    && self.is_in_time(**at, imports)
            })
        };
        let is_installation = |import: &&&Import| {
            let is_operator =
                name == "flux-operator" && namespace == self.world.components[0].key.namespace;
            import.cause == Cause::ServiceAccount && (is_operator || self.is_root(import.component))
        };
        self.bootstrap_evidence(resource)
            .or_else(|| self.search_index().possible_creator(resource, false))
            .or_else(|| {
                let lost = imports
                    .iter()
                    .find_map(|import| self.failed_producer(import));
                let defines =
                    |found: &Provision| provides(&self.exports.catalog, found, &resource.item);
                let at = lost.or_else(|| self.unbuilt_provider(resource, imports, defines))?;
                Some(self.evidence_of(at, "defines it"))
            })
            .or_else(|| Some(self.evidence_of(*release()?, "has that name")))
            .or_else(|| {
                let span = imports.iter().find(is_installation)?.span;
                let reason = "installed together with Flux";
                Some(ProviderEvidence::new(
                    AssumptionBasis::Bootstrap,
                    reason,
                    span,
                ))
            })
    }

    /// Returns a suspended or failing Kustomization with a file whose content passes `test`.
    pub(crate) fn unbuilt_provider(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
        test: impl Fn(&Provision) -> bool,
    ) -> Option<usize> {
        let mut unbuilt = self.component_index().unbuilt.iter();
        let (at, _) = unbuilt.find(|(at, provisions)| {
            self.world.components[**at].cluster == resource.cluster
                && provisions.iter().any(&test)
                && self.is_in_time(**at, imports)
        })?;
        Some(*at)
    }

    /// Iterates over the bootstrap facts that may provide a resource.
    pub(crate) fn facts_about(
        &self,
        item: &ResourceRef,
    ) -> impl Iterator<Item = &'a BootstrapFact> + use<'a> {
        self.component_index()
            .facts_about(self.world, item)
            .into_iter()
    }

    /// Looks for a script or a file outside Flux's reach that provides a resource.
    pub(crate) fn bootstrap_evidence(
        &self,
        resource: &ClusterResourceRef,
    ) -> Option<ProviderEvidence> {
        // A manifest without a namespace is more likely the source of the rendered namesake.
        let is_ambiguous = |fact: &BootstrapFact| {
            matches!(&fact.provides, Provision::Object { namespace, .. } if namespace.is_empty())
                && self.exports.producers(resource).is_empty()
                && self.other_namespace(resource).is_some()
        };
        let mut facts = self
            .facts_about(&resource.item)
            .filter(|_| self.is_known(&resource.cluster));
        facts
            .find(|fact| {
                provides(&self.exports.catalog, &fact.provides, &resource.item)
                    && is_evidence(fact, &resource.item)
                    && !is_ambiguous(fact)
            })
            .map(from_fact)
    }

    /// Looks for evidence that a resource with a rendered producer exists before Flux starts.
    pub(crate) fn evidence_before_producer(&self, import: &Import) -> Option<ProviderEvidence> {
        let Providers::Made(exports) = self.providers_of(import) else {
            return None;
        };
        let producers = exports
            .iter()
            .filter_map(|export| self.component(export.component));
        let releases: Vec<&str> = producers
            .filter(|producer| producer.key.kind.installs_chart())
            .map(|producer| producer.key.name.as_str())
            .collect();
        let is_installed = |name: &EcoString| releases.contains(&name.as_str());
        (self.world.bootstrap_facts.iter())
            .find(|fact| matches!(&fact.provides, Provision::Chart(name) if is_installed(name)))
            .map(from_fact)
            .or_else(|| self.bootstrap_evidence(&import.place))
            .or_else(|| {
                // The bootstrap may apply the root's manifests, but not those of its children.
                let manifest = exports.iter().find(|export| {
                    export.how == ProducedBy::Manifest && export.component == import.component
                })?;
                (self.is_root(import.component) && import.phase == Phase::Start).then(|| {
                    ProviderEvidence::new(
                        AssumptionBasis::Bootstrap,
                        "the root Kustomization needs it, so both are applied together",
                        manifest.span,
                    )
                })
            })
    }
}

/// Whether a fact indicates that the resource reaches the cluster. A Flux object that nothing
/// applies is usually disabled, unless it is a source that a root can use.
pub(crate) fn is_evidence(fact: &BootstrapFact, item: &ResourceRef) -> bool {
    match fact.origin {
        FactOrigin::Omitted => false,
        FactOrigin::Unreached => {
            !item.is_flux()
                || matches!(item, ResourceRef::Object { kind, .. } if kind == "GitRepository")
        }
        _ => true,
    }
}

pub(crate) fn provides(catalog: &Catalog, provision: &Provision, item: &ResourceRef) -> bool {
    match (provision, item) {
        (Provision::Chart(name) | Provision::Bundle(name), _) => item
            .defined_group()
            .is_some_and(|group| catalog.installs_group(name, group)),
        (Provision::Object { kind, name, .. }, ResourceRef::Namespace(wanted)) => {
            kind == "Namespace" && name == wanted
        }
        (
            Provision::Object { kind, name, .. },
            ResourceRef::Crd {
                group,
                kind: wanted,
            },
        ) => {
            kind == "CustomResourceDefinition"
                && name.split_once('.').is_some_and(|(plural, defined)| {
                    group == defined
                        && plural.starts_with(wanted.to_lowercase().trim_end_matches('y'))
                })
        }
        (
            Provision::Object {
                kind,
                namespace,
                name,
            },
            ResourceRef::Object { kind: wanted, .. },
        ) => {
            let (wanted_namespace, wanted_name) = item.namespaced_name();
            kind == wanted
                && matches_pattern(name, wanted_name)
                && (namespace.is_empty()
                    || wanted_namespace.is_empty()
                    || namespace == wanted_namespace)
        }
        _ => false,
    }
}

fn from_fact(fact: &BootstrapFact) -> ProviderEvidence {
    let reason = match (&fact.provides, fact.origin) {
        (Provision::Chart(name), _) => eco_format!("`{name}` is installed outside Flux"),
        (Provision::Bundle(_), _) => "the project's manifests are applied outside Flux".into(),
        (_, FactOrigin::RootFile) => "applied together with the root Kustomization".into(),
        (_, FactOrigin::Unreached) => "defined in a file that Flux does not apply".into(),
        _ => "created outside Flux".into(),
    };
    ProviderEvidence {
        basis: AssumptionBasis::Bootstrap,
        reason,
        location: EvidenceLocation::Line(fact.file.clone(), fact.line),
        is_stopped: false,
        producer: None,
    }
}
