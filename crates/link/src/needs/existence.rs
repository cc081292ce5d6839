//! Whether an object may exist without a manifest, for checks that have no import to decide.

use ecow::{EcoString, eco_format};

use crate::lookup::linked::Linked;
use crate::types::{ClusterResourceRef, Need, core_object, is_literal};

impl Linked<'_> {
    /// Whether a namespace may contain pods or Services that are not rendered.
    pub fn may_have_unrendered_workloads(&self, cluster: &str, namespace: &str) -> bool {
        // Flux's own controllers are often installed outside Git.
        let has_flux = self
            .component(0)
            .is_some_and(|root| root.key.namespace == namespace);
        has_flux
            || self.is_shared_namespace(cluster, namespace)
            || self.operands(cluster, namespace).next().is_some()
            || self.may_exist(cluster, "Pod", namespace, namespace)
    }

    /// Whether a core object without a manifest may exist: an operator, the bootstrap or an
    /// unrendered component creates it.
    pub fn may_exist(&self, cluster: &str, kind: &str, namespace: &str, name: &str) -> bool {
        let resource =
            ClusterResourceRef::new(cluster, core_object(kind, &namespace.into(), name.into()));
        !self.is_known(cluster)
            || !is_literal(namespace)
            || !is_literal(name)
            || !self.exports.producers(&resource).is_empty()
            || self.is_preexisting(&resource)
            || self.close_provider(Need::new(&resource, &[])).is_some()
    }

    /// Whether a resource is declared, or something other than a rendered manifest provides it.
    pub(crate) fn is_preexisting(&self, resource: &ClusterResourceRef) -> bool {
        self.given.has(resource)
            || self.given.recorded.has(resource)
            || (!self.config.strict && self.exact_provider(Need::new(resource, &[])).is_some())
    }

    /// Names an unrendered Kustomization that may apply objects of a kind in a namespace.
    pub(crate) fn unrendered_provisioner(
        &self,
        cluster: &str,
        kind: &str,
        namespace: &str,
    ) -> Option<EcoString> {
        let item = core_object(kind, &namespace.into(), namespace.into());
        let incomplete = self.component_index().incomplete(cluster).iter();
        let component = incomplete
            .filter(|at| self.could_create(**at, &item))
            .filter_map(|at| self.component(*at))
            .find(|component| !component.key.kind.installs_chart())?;
        Some(eco_format!(
            "`{}` is not fully rendered and may create a {kind}",
            component.key
        ))
    }
}
