//! Resolves imports to their providers.

use ecow::EcoString;
use model::ComponentKind;

use crate::lookup::linked::{Linked, rank};
use crate::lookup::providers::{Providers, Resolution};
use crate::types::{
    AssumptionBasis, Cause, ClusterResourceRef, Event, Export, Import, ProducedBy, ResourceRef,
    component_key,
};

/// The target of a `dependsOn` or `healthChecks` entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// This component, by index.
    Component(usize),
    /// An ordinary object, or a component that does not exist.
    Object,
}

impl Linked<'_> {
    /// Returns the component that an import refers to, if any.
    pub fn target(&self, import: &Import) -> Target {
        let names_component = matches!(import.cause, Cause::DependsOn { .. } | Cause::HealthCheck);
        component_key(&import.place.item)
            .filter(|_| names_component)
            .and_then(|key| self.find(&import.place.cluster, &key))
            .map_or(Target::Object, Target::Component)
    }

    /// Returns the providers of an import.
    pub fn providers_of(&self, import: &Import) -> Providers<'_> {
        let index = self.imports.element_offset(import);
        let providers = match index.and_then(|index| self.resolutions.get(index)) {
            Some(slot) => match slot.get_or_init(|| self.resolve(import).into()) {
                Resolution::Made(exports) => Providers::Made(exports.iter().collect()),
                Resolution::Other(providers) => providers.clone(),
            },
            None => self.resolve(import),
        };
        // The assumptions grow while the graph is built.
        match providers {
            Providers::Component(_) | Providers::Given => providers,
            _ if self.is_bootstrapped(&import.place) => Providers::Given,
            _ => providers,
        }
    }

    /// Finds the providers of an import, regardless of assumptions.
    fn resolve(&self, import: &Import) -> Providers<'_> {
        if let Target::Component(component) = self.target(import) {
            return Providers::Component(component);
        }
        if import.place.item.is_undecided() || self.given.has_without_record(&import.place) {
            return Providers::Given;
        }
        if import.cause == Cause::Controller {
            return self.controllers(import);
        }

        let mut created = self.exports.producers(&import.place);
        // Impersonation needs only permissions, so a binding can stand in for the ServiceAccount.
        if import.cause == Cause::ServiceAccount && !created.is_empty() {
            created.extend(self.exports.bindings(&import.place));
        }

        if import.cause == Cause::Decryption && self.is_self_encrypted(import, &created) {
            return Providers::Given;
        }
        if !created.is_empty() {
            return Providers::Made(created);
        }

        // kustomize sets a namespace on cluster-scoped custom resources too.
        if import.cause == Cause::HealthCheck || import.place.item.namespaced_name().0.is_empty() {
            let created = self.exports.producers_ignoring_namespace(&import.place);
            if !created.is_empty() {
                return Providers::Made(created);
            }
        }

        if let Some(group) = import.place.item.defined_group() {
            let providers = self.runtime_providers(group);
            if let Some(mut providers) = providers {
                // A controller creates CRDs only in its own cluster.
                providers.retain(|at| {
                    let provider = self.component(*at);
                    provider.is_some_and(|p| p.cluster == import.place.cluster)
                });
                return if providers.is_empty() {
                    Providers::Given
                } else {
                    Providers::Runtime(providers)
                };
            }
        }

        // A producer in Git comes first, because it also decides the order on an empty cluster.
        if self.given.recorded.has(&import.place) {
            return Providers::Given;
        }
        Providers::Nothing
    }

    /// Whether the bootstrap is assumed to create a resource before Flux starts.
    pub(crate) fn is_bootstrapped(&self, resource: &ClusterResourceRef) -> bool {
        self.assumed
            .get(resource)
            .is_some_and(|evidence| evidence.basis == AssumptionBasis::Bootstrap)
    }

    /// Returns the workloads that run the controller of a kind. They are unknown if the
    /// controller creates its own CRDs or its chart is not rendered.
    fn controllers(&self, import: &Import) -> Providers<'_> {
        let ResourceRef::Crd { group, kind } = &import.place.item else {
            return Providers::Nothing;
        };
        if self.runtime_providers(group).is_some() {
            return Providers::Given;
        }
        let known = self.exports.controllers(&import.place.cluster, group, kind);
        if known.is_empty() || !self.likely_installers(import).is_empty() {
            Providers::Nothing
        } else {
            Providers::Made(known.iter().collect())
        }
    }

    /// Returns the event at which an export satisfies an import.
    pub(crate) fn event_of(&self, import: &Import, export: &Export) -> Event {
        if import.requires_reconciliation() {
            self.export_event(export, true)
        } else {
            self.creation_event(export)
        }
    }

    /// Returns the event at which an exported resource exists.
    pub(crate) fn creation_event(&self, export: &Export) -> Event {
        self.export_event(export, matches!(export.how, ProducedBy::Derived(_)))
    }

    fn export_event(&self, export: &Export, reconciled: bool) -> Event {
        match export.object {
            Some(object) if reconciled && self.has_reconcile_event(export.component, object) => {
                Event::Working(export.component, object)
            }
            _ => Event::Component(export.component, export.phase),
        }
    }

    /// Whether a decryption key is created by a component that requires the same key. The first
    /// copy must then come from outside Git, as in any encrypted repository.
    fn is_self_encrypted(&self, import: &Import, created: &[&Export]) -> bool {
        created.iter().any(|export| {
            export.component == import.component
                || self.imports[self.ranges[export.component].clone()]
                    .iter()
                    .any(|other| other.cause == Cause::Decryption && other.place == import.place)
        })
    }

    /// Returns the components declared to create CRDs of a group at run time, or `None` if
    /// there is no declaration. Components outside this entrypoint are omitted.
    fn runtime_providers(&self, group: &str) -> Option<Vec<usize>> {
        let declared: Vec<_> = self.given.runtime_crds(group).collect();
        if declared.is_empty() {
            return None;
        }
        let named = |name: &EcoString| self.component_index().with_display_name(name);
        let mut providers: Vec<usize> = declared.iter().flat_map(named).copied().collect();
        providers.sort_by_key(|at| rank(&self.world.components[*at]));
        providers.dedup();
        Some(providers)
    }

    /// Returns the components with a workload that has permission to create the imported CRD
    /// object. Empty for other imports.
    pub fn possible_crd_creators(&self, import: &Import) -> Vec<usize> {
        let ResourceRef::Object { name, .. } = &import.place.item else {
            return Vec::new();
        };
        match import.place.item.defined_group() {
            Some(_) => self
                .exports
                .permissions
                .possible_crd_creators(&import.place.cluster, name),
            None => Vec::new(),
        }
    }

    /// Whether the component satisfies its own import in time, as when it applies a CRD or
    /// class before the objects that use it.
    pub fn is_met_by_itself(&self, import: &Import, export: &Export) -> bool {
        let Event::Component(component, phase) = self.event_of(import, export) else {
            return false;
        };

        let by_kind = || {
            let kind = self.component(component).map(|c| c.key.kind);
            match import.cause {
                Cause::Class => kind.is_some_and(ComponentKind::applies_in_stages),
                // Helm creates objects kind by kind, starting with namespaces and
                // ServiceAccounts.
                Cause::Namespace | Cause::TargetNamespace | Cause::PodAccount => {
                    kind.is_some_and(ComponentKind::installs_chart)
                }
                _ => false,
            }
        };

        component == import.component
            && (import.acting.is_some()
                || phase < import.phase
                || (matches!(export.how, ProducedBy::Contract(_))
                    && import.phase == crate::types::Phase::Ready)
                || by_kind())
    }
}
