//! Finds the mistakes that explain why a resource is missing.

use std::cell::LazyCell;

use ecow::{EcoString, eco_format};
use model::internal::example_files;
use model::{BootstrapFact, Provision};

use crate::lookup::component_index::{Topic, content};
use crate::lookup::linked::Linked;
use crate::needs::exact_provider::is_evidence;
use crate::needs::suspects::is_one_edit;
use crate::types::{
    Cause, ClusterResourceRef, Import, Need, ResourceRef, Slip, core_object, is_custom, is_typo,
    nearest,
};

impl<'a> Linked<'a> {
    /// Looks for an omitted manifest, or a rendered object that the reference nearly matches.
    pub(crate) fn slip_in_git(&self, need: Need<'_>) -> Option<Slip> {
        if let Some(fact) = self.omitted_manifest(need.resource)
            && !self.is_applied_otherwise(need)
        {
            return Some(Slip::Omitted(fact.file.clone()));
        }

        if let Some(kind) = need
            .imports
            .iter()
            .find_map(|import| self.sibling_kind(import))
        {
            return Some(Slip::Kind(kind));
        }

        let index = self.search_index();
        let mut namespaces = index.namespaces(need.resource).iter();
        if let Some(other) = namespaces.find(|other| *other != need.namespace)
            && self.has_namesake_in_group(need)
        {
            return Some(Slip::Namespace(other.clone()));
        }

        let siblings = index.siblings(need.resource).iter().map(EcoString::as_str);
        let mut candidates = siblings.chain(self.near_match(need.resource));
        let typo = candidates.find(|known| match need.item {
            // Kinds such as `TCPRoute` and `HTTPRoute` are two edits apart.
            ResourceRef::Crd { .. } => is_one_edit(need.name, known),
            _ => is_typo(need.name, known),
        })?;
        Some(Slip::Typo(typo.into()))
    }

    /// Whether a manifest is left out on purpose. Flux cannot apply the keys that it needs in order
    /// to apply, and charts ship their CRDs.
    fn is_applied_otherwise(&self, need: Need<'_>) -> bool {
        let is_key = need
            .imports
            .iter()
            .any(|import| matches!(import.cause, Cause::Decryption | Cause::KubeConfig));
        is_key || (need.item.defined_group().is_some() && self.close_provider(need).is_some())
    }

    /// Whether the object with the same kind and name also has the same API group. Istio and the
    /// Gateway API both have a Gateway.
    fn has_namesake_in_group(&self, need: Need<'_>) -> bool {
        let Some(group) = need.item.object_group().filter(|group| is_custom(group)) else {
            return true;
        };

        let known = self.exports.names(need.cluster, group, need.item.kind());
        known.iter().any(|(_, name)| name == need.name)
    }

    /// Looks for a near match among `externals`, the bootstrap and the builds that do not run.
    pub(crate) fn slip_outside_git(&self, need: Need<'_>) -> Option<Slip> {
        if let Some(other) = self.other_namespace(need.resource) {
            return Some(Slip::Namespace(other));
        }

        // A manifest without a namespace may end up in any.
        let topics = ["", need.namespace]
            .map(|namespace| Topic::Siblings(need.item.kind().into(), namespace.into()));
        let facts = self.facts(topics).filter(|fact| {
            matches!(fact.provides, Provision::Unbuilt(..)) || is_evidence(fact, need.item)
        });
        let provided = facts.filter_map(|fact| match content(fact) {
            Provision::Object { name, .. } => Some(name.as_str()),
            _ => None,
        });

        let mut known = provided.chain(self.given.names_beside(need.item));
        Some(Slip::Typo(
            known.find(|name| is_typo(need.name, name))?.into(),
        ))
    }

    /// Returns a manifest of the resource that no kustomization lists.
    pub fn omitted_manifest(&self, resource: &ClusterResourceRef) -> Option<&'a BootstrapFact> {
        let (item, (_, name)) = (&resource.item, resource.item.namespaced_name());

        // The unknown bootstrap of a guessed entrypoint may apply Flux's namespace from elsewhere.
        let mut top_level = self
            .world
            .components
            .iter()
            .filter(|component| component.parents == [0]);
        let is_bootstrapped = self.world.guessed
            && matches!(item, ResourceRef::Namespace(_))
            && top_level
                .any(|child| !child.key.kind.installs_chart() && child.key.namespace == name);

        let manifests = self.facts(Topic::of(item)).filter(|fact| {
            !is_evidence(fact, item)
                && (!is_bootstrapped || fact.file.starts_with(self.world.entrypoint.as_str()))
                && matches!(fact.provides, Provision::Object { .. })
                && self.provides(&fact.provides, item)
        });

        // The real manifest often is beside the example that it was copied from.
        let examples = LazyCell::new(|| example_files(self.world));
        manifests.min_by_key(|fact| examples.contains(fact.file.as_str()))
    }

    /// Returns another namespace in which Git or `externals` has an object of this kind and name.
    pub fn other_namespace(&self, resource: &ClusterResourceRef) -> Option<EcoString> {
        let (item, (namespace, name)) = (&resource.item, resource.item.namespaced_name());
        let declared = self
            .config
            .externals
            .secrets
            .iter()
            .filter(|entry| item.kind() == "Secret" && entry.name == name)
            .map(|entry| entry.namespace.as_str().into());
        let rendered = self.search_index().namespaces(resource).iter().cloned();

        rendered
            .chain(declared)
            .filter(|other| item.object_group().is_some() && other != namespace)
            .min()
    }

    /// Returns a similar name among the resources of the same kind and namespace.
    pub fn near_match(&self, resource: &ClusterResourceRef) -> Option<&str> {
        let name = resource.item.namespaced_name().1;
        let in_git = self.near_match_in_git(resource);
        match self.recorded_typo(resource) {
            Some(recorded) if !in_git.is_some_and(|it| is_typo(name, it)) => Some(recorded),
            _ => in_git,
        }
    }

    /// Returns the name in the cluster's record that the name of a resource misspells.
    pub(crate) fn recorded_typo(&self, resource: &ClusterResourceRef) -> Option<&'a str> {
        if !self.given.recorded.lacks(resource) {
            return None;
        }

        let name = resource.item.namespaced_name().1;
        let known = self.given.recorded.names_beside(resource).into_iter();
        known
            .filter(|known| *known != name && is_typo(name, known))
            .min_by_key(|known| !is_one_edit(name, known))
    }

    fn near_match_in_git(&self, resource: &ClusterResourceRef) -> Option<&str> {
        let (cluster, (_, name)) = (&resource.cluster, resource.item.namespaced_name());
        let names = match &resource.item {
            ResourceRef::Namespace(_) => {
                let created = self.search_index().created_namespaces.get(cluster);
                let root = self.component(0).map(|root| root.key.namespace.as_str());
                let created = created.and_then(|names| names.nearest(name, |()| true));
                let built_in = kubeapi::BUILTIN_NAMESPACES.iter().copied();
                return nearest(name, built_in.chain(created).chain(root));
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
            let resource = ClusterResourceRef::new(&missing.cluster, item);
            is_typo(name, near) || !self.search_index().imported.contains(&resource)
        })
    }

    /// Returns `ClusterIssuer` if one has the name of a missing Issuer, and so on for any kind.
    pub(crate) fn sibling_kind(&self, import: &Import) -> Option<EcoString> {
        let ClusterResourceRef { cluster, item } = &import.place;
        let (_, wanted) = item.namespaced_name();
        let own_namespace = &self.objects(import).next()?.identity.namespace;

        let namespaced_kind = item.kind().strip_prefix("Cluster");
        let other_kind = match namespaced_kind {
            Some(kind) => kind.into(),
            None => eco_format!("Cluster{}", item.kind()),
        };

        // An object can only use an Issuer in its own namespace.
        let known = self
            .exports
            .names(cluster, item.object_group()?, &other_kind);
        let exists = known.iter().any(|(namespace, name)| {
            name == wanted && (namespaced_kind.is_none() || namespace == own_namespace)
        });

        let other = ResourceRef::Object {
            group: item.object_group()?.into(),
            kind: other_kind.clone(),
            namespace: own_namespace.clone(),
            name: wanted.into(),
        };
        let recorded = &self.given.recorded;
        let is_recorded =
            recorded.lacks(&import.place) && recorded.has(&ClusterResourceRef::new(cluster, other));
        (exists || is_recorded).then_some(other_kind)
    }
}
