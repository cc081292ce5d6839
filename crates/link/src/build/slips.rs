//! Finds the mistakes that explain why a resource is missing.

use ecow::{EcoString, eco_format};
use model::{BootstrapFact, FactOrigin, Provision};

use crate::build::exact_provider::{is_evidence, provides};
use crate::build::linked::Linked;
use crate::types::{
    Cause, ClusterResourceRef, Import, ResourceRef, Slip, core_object, is_custom, is_typo, nearest,
};

impl<'a> Linked<'a> {
    /// Looks for an omitted manifest, or a rendered object that the reference nearly matches.
    pub(crate) fn slip_in_git(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
    ) -> Option<Slip> {
        let (namespace, name) = resource.item.namespaced_name();
        // Flux cannot apply the keys that it needs in order to apply, and charts ship their CRDs.
        let is_applied_otherwise = || {
            (imports.iter()).any(|at| matches!(at.cause, Cause::Decryption | Cause::KubeConfig))
                || resource.item.defined_group().is_some()
                    && self.close_provider(resource, imports).is_some()
        };
        if let Some(fact) = self.omitted_manifest(resource)
            && !is_applied_otherwise()
        {
            return Some(Slip::Omitted(fact.file.clone()));
        }
        if let Some(kind) = imports.iter().find_map(|at| self.sibling_kind(at)) {
            return Some(Slip::Kind(kind));
        }
        // Istio and the Gateway API both have a Gateway.
        let is_same_group = || match &resource.item {
            ResourceRef::Object { group, kind, .. } if is_custom(group) => {
                (self.exports.names(&resource.cluster, group, kind).iter()).any(|it| it.1 == name)
            }
            _ => true,
        };
        let namespaces = self.search_index().namespaces(resource).iter();
        if let Some(other) = namespaces.into_iter().find(|other| *other != namespace)
            && is_same_group()
        {
            return Some(Slip::Namespace(other.clone()));
        }
        let siblings = self.search_index().siblings(resource).iter();
        let mut known = siblings
            .map(EcoString::as_str)
            .chain(self.near_match(resource));
        // Kinds such as `TCPRoute` and `HTTPRoute` are two edits apart.
        let is_slip = |known: &str| match resource.item {
            ResourceRef::Crd { .. } => {
                strsim::damerau_levenshtein(&name.to_lowercase(), &known.to_lowercase()) < 2
            }
            _ => true,
        };
        known
            .find(|known| is_typo(name, known) && is_slip(known))
            .map(|known| Slip::Typo(known.into()))
    }

    /// Looks for a near match among `externals`, the bootstrap and the builds that do not run.
    pub(crate) fn slip_outside_git(&self, resource: &ClusterResourceRef) -> Option<Slip> {
        let (item, (namespace, name)) = (&resource.item, resource.item.namespaced_name());
        if let Some(other) = self.other_namespace(resource) {
            return Some(Slip::Namespace(other));
        }
        let facts = self.world.bootstrap_facts.iter();
        let provided = facts.filter_map(|fact| match &fact.provides {
            Provision::Unbuilt(_, provision) => Some(&**provision),
            provision => Some(provision).filter(|_| is_evidence(fact, item)),
        });
        let provided = provided.filter_map(|provision| match provision {
            Provision::Object {
                kind,
                namespace: own,
                name,
            } if kind == item.kind() && (own.is_empty() || own == namespace) => Some(name.as_str()),
            _ => None,
        });
        provided
            .chain(self.given.names_beside(item))
            .find(|known| is_typo(name, known))
            .map(|known| Slip::Typo(known.into()))
    }

    /// Returns a manifest of the resource that no kustomization lists.
    pub fn omitted_manifest(&self, resource: &ClusterResourceRef) -> Option<&'a BootstrapFact> {
        // The unknown bootstrap of a guessed entrypoint may apply Flux's namespace from elsewhere.
        let is_flux_namespace = |name: &EcoString| {
            let mut top = self.world.components.iter().filter(|c| c.parents == [0]);
            top.any(|c| !c.key.kind.installs_chart() && c.key.namespace == *name)
        };
        let is_bootstrapped = self.world.guessed
            && matches!(&resource.item, ResourceRef::Namespace(name) if is_flux_namespace(name));
        let (namespace, name) = resource.item.namespaced_name();
        let catalog = &self.exports.catalog;
        // These kinds create a Secret of their own name by default.
        let generators = ["ExternalSecret", "OnePasswordItem", "SealedSecret"]
            .map(|kind| core_object(kind, &namespace.into(), name.into()));
        let generates = |fact: &BootstrapFact| {
            resource.item.kind() == "Secret"
                && fact.origin == FactOrigin::Omitted
                && generators
                    .iter()
                    .any(|item| provides(catalog, &fact.provides, item))
        };
        self.facts_about(&resource.item).find(|fact| {
            matches!(fact.origin, FactOrigin::Omitted | FactOrigin::Unreached)
                && !is_evidence(fact, &resource.item)
                && (!is_bootstrapped || fact.file.starts_with(self.world.entrypoint.as_str()))
                && matches!(fact.provides, Provision::Object { .. })
                && (provides(catalog, &fact.provides, &resource.item) || generates(fact))
        })
    }

    /// Returns another namespace in which Git or `externals` has an object of this kind and name.
    pub fn other_namespace(&self, resource: &ClusterResourceRef) -> Option<EcoString> {
        let ResourceRef::Object {
            kind,
            namespace,
            name,
            ..
        } = &resource.item
        else {
            return None;
        };
        let declared = self
            .config
            .externals
            .secrets
            .iter()
            .filter(|_| kind == "Secret");
        let declared = declared.map(|entry| (entry.namespace.as_str(), entry.name.as_str()));
        let rendered = self.search_index().namespaces(resource).iter();
        let all = rendered
            .map(|other| (other.as_str(), name.as_str()))
            .chain(declared);
        all.filter(|(other, known)| name == known && namespace != other)
            .map(|(other, _)| other.into())
            .min()
    }

    /// Returns a similar name among the resources of the same kind and namespace.
    pub fn near_match(&self, resource: &ClusterResourceRef) -> Option<&str> {
        let (cluster, (_, name)) = (&resource.cluster, resource.item.namespaced_name());
        let names = match &resource.item {
            ResourceRef::Namespace(_) => {
                let created = self.search_index().created_namespaces.get(cluster);
                let root = self.component(0).map(|root| root.key.namespace.as_str());
                let names = created
                    .and_then(|names| names.nearest(name, |()| true))
                    .into_iter()
                    .chain(root);
                return nearest(
                    name,
                    names.chain(kubeapi::BUILTIN_NAMESPACES.iter().copied()),
                );
            }
            ResourceRef::Crd { group, .. } => self.exports.kinds_of_group(cluster, group),
            ResourceRef::Object { .. } => self.search_index().siblings(resource).iter().collect(),
        };
        nearest(name, names.into_iter().map(EcoString::as_str))
    }

    /// Returns the near match of a missing resource, unless that evidently has another purpose: it
    /// is in use, and differs by more than a typo.
    pub fn intended_name(&self, missing: &ClusterResourceRef) -> Option<&str> {
        let (namespace, name) = missing.item.namespaced_name();
        self.near_match(missing).filter(|near| {
            let item = core_object(missing.item.kind(), &namespace.into(), (*near).into());
            is_typo(name, near)
                || !self.search_index().imported.contains(&ClusterResourceRef {
                    cluster: missing.cluster.clone(),
                    item,
                })
        })
    }

    /// Returns `ClusterIssuer` if one has the name of a missing Issuer, and so on for any kind.
    pub(crate) fn sibling_kind(&self, import: &Import) -> Option<EcoString> {
        let ResourceRef::Object {
            group, kind, name, ..
        } = &import.place.item
        else {
            return None;
        };
        let local = kind.strip_prefix("Cluster");
        let other = local.map_or_else(|| eco_format!("Cluster{kind}"), Into::into);
        let own = &self.objects(import).next()?.identity.namespace;
        let mut known = self
            .exports
            .names(&import.place.cluster, group, &other)
            .iter();
        known
            .any(|it| it.1 == *name && (local.is_none() || it.0 == *own))
            .then_some(other)
    }
}
