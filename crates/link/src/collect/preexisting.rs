//! Resources that exist before Flux applies anything.

use std::sync::OnceLock;

use catalog::SOURCE_GROUP;
use catalog::internal::Catalog;
use config::Config;
use ecow::EcoString;
use kubeapi::internal::words::FLUX_CONTROLLERS;
use model::{Artifact, Component, RenderedEntrypoint};
use rustc_hash::FxHashSet;

use crate::collect::exports::Exports;
use crate::collect::recorded::{InRecord, Recorded};
use crate::types::{
    ClusterResourceRef, EvidenceLocation, ResourceRef, component_key, core_object, is_custom,
};

/// The Services that a bootstrap installs.
const SERVICES: [&str; 3] = [
    "notification-controller",
    "source-controller",
    "webhook-receiver",
];

/// Pre-existing resources: built into Kubernetes, installed by the bootstrap or declared
/// external.
pub struct Preexisting<'a> {
    config: &'a Config,
    /// Resources that the bootstrap installs in its own cluster.
    bootstrap: FxHashSet<ResourceRef>,
    catalog: Catalog,
    pub(crate) recorded: Recorded<'a>,
    /// The platforms that the repository shows, found on first use.
    pub(crate) platforms: OnceLock<Vec<ShownPlatform>>,
}

/// A sign that a cluster has a platform.
pub(crate) struct ShownPlatform {
    pub cluster: EcoString,
    pub name: EcoString,
    pub location: EvidenceLocation,
}

impl<'a> Preexisting<'a> {
    pub(crate) fn of(world: &'a RenderedEntrypoint, config: &'a Config, catalog: Catalog) -> Self {
        let mut bootstrap: FxHashSet<ResourceRef> =
            world.given.iter().map(ResourceRef::of).collect();
        // A source that serves this repository but has no manifest comes from the bootstrap.
        for (key, artifact, identity, _) in &world.sources {
            if identity.is_none() && *artifact == Artifact::Repository {
                bootstrap.insert(ResourceRef::Object {
                    group: SOURCE_GROUP.into(),
                    kind: key.kind.clone(),
                    namespace: key.namespace.clone(),
                    name: key.name.clone(),
                });
            }
        }

        // The bootstrap applies the first root and its source, even if they are also in Git.
        if let Some(root) = world.components.first() {
            bootstrap.insert(ResourceRef::Namespace(root.key.namespace.clone()));
            bootstrap.insert(ResourceRef::component(&root.key));
            bootstrap.extend(controller_accounts(world, &root.key.namespace));
            bootstrap.extend(
                SERVICES.map(|name| core_object("Service", &root.key.namespace, name.into())),
            );
            if let Some(source) = root.spec.source() {
                let source = ResourceRef::referenced(SOURCE_GROUP, source);
                bootstrap.extend(root_source_secrets(world, &source));
                bootstrap.insert(source);
            }
        }

        Preexisting {
            config,
            bootstrap,
            recorded: Recorded::of(world, &catalog),
            catalog,
            platforms: OnceLock::new(),
        }
    }

    /// Stops presuming the Secrets of the root source that neither the record nor Git has.
    pub(crate) fn without_absent_secrets(mut self, exports: &Exports) -> Self {
        self.bootstrap.retain(|item| {
            let resource = ClusterResourceRef::new("", item.clone());
            item.kind() != "Secret"
                || !self.recorded.lacks(&resource)
                || !exports.producers(&resource).is_empty()
        });
        self
    }

    /// Whether a resource exists before Flux applies anything.
    pub fn has(&self, resource_ref: &ClusterResourceRef) -> bool {
        self.has_without_record(resource_ref)
            || matches!(self.recorded.lookup(resource_ref), InRecord::Present(_))
    }

    /// Like [`Self::has`], regardless of the cluster's record.
    pub(crate) fn has_without_record(&self, resource_ref: &ClusterResourceRef) -> bool {
        self.has_bootstrap(resource_ref)
            || self.is_declared(resource_ref)
            || self.is_in_catalog(&resource_ref.item)
    }

    /// Whether the catalog lists a resource of the core group under `preexisting`. References to the
    /// other listed kinds are not imports.
    fn is_in_catalog(&self, item: &ResourceRef) -> bool {
        let (namespace, name) = item.namespaced_name();
        is_core(item)
            && self
                .catalog
                .lists_preexisting("", item.kind(), namespace, name)
    }

    /// Whether a resource is built in or installed by the bootstrap.
    pub fn has_bootstrap(&self, resource_ref: &ClusterResourceRef) -> bool {
        match &resource_ref.item {
            ResourceRef::Namespace(name)
                if kubeapi::BUILTIN_NAMESPACES.contains(&name.as_str()) =>
            {
                true
            }
            ResourceRef::Crd { group, .. } if !is_custom(group) => true,
            ResourceRef::Object {
                group,
                kind,
                namespace,
                name,
            } if group.is_empty() && catalog::is_built_in(kind, namespace, name) => true,
            item => resource_ref.cluster.is_empty() && self.bootstrap.contains(item),
        }
    }

    /// Whether `externals` declares a resource.
    pub fn is_declared(&self, resource_ref: &ClusterResourceRef) -> bool {
        let externals = &self.config.externals;
        if externals
            .objects
            .iter()
            .any(|entry| declares(entry, &resource_ref.item))
        {
            return true;
        }

        if let Some(group) = resource_ref.item.defined_group() {
            return externals.crd_groups.iter().any(|p| p.matches(group));
        }

        match &resource_ref.item {
            ResourceRef::Namespace(name) => externals.namespaces.iter().any(|p| p.matches(name)),
            ResourceRef::Crd { .. } => false,
            ResourceRef::Object {
                group,
                kind,
                namespace,
                name,
            } => {
                group.is_empty()
                    && (externals.substitutions.iter().any(|entry| {
                        entry.kind.as_str() == kind
                            && entry.name == *name
                            && entry.namespace == *namespace
                    }) || (kind == "Secret"
                        && externals
                            .secrets
                            .iter()
                            .any(|entry| entry.name == *name && entry.namespace == *namespace)))
            }
        }
    }

    /// Whether `externals` lists any resource of the kind of `item`.
    pub(crate) fn lists_kind(&self, item: &ResourceRef) -> bool {
        let (externals, kind) = (&self.config.externals, item.kind());
        let has_section = match kind {
            "Namespace" => !externals.namespaces.is_empty(),
            "CustomResourceDefinition" => !externals.crd_groups.is_empty(),
            "Secret" => !externals.secrets.is_empty(),
            _ => false,
        };
        has_section
            || externals.objects.iter().any(|entry| entry.kind == kind)
            || externals
                .substitutions
                .iter()
                .any(|entry| entry.kind.as_str() == kind)
    }

    /// Iterates over the pre-existing names with the kind and namespace of `item`.
    pub(crate) fn names_beside(&self, item: &ResourceRef) -> impl Iterator<Item = &str> {
        let externals = &self.config.externals;
        let installed = self
            .bootstrap
            .iter()
            .map(|own| (own.kind(), own.namespaced_name()));
        let namespaces = externals
            .namespaces
            .iter()
            .map(|own| ("Namespace", ("", own.as_str())));

        let secrets = externals
            .secrets
            .iter()
            .map(|own| ("Secret", (&*own.namespace, &*own.name)));
        let sources = externals
            .substitutions
            .iter()
            .map(|own| (own.kind.as_str(), (&*own.namespace, &*own.name)));

        let listed = self
            .catalog
            .preexisting_in(item.kind(), item.namespaced_name().0)
            .filter(|name| is_core(item) && !name.contains('*'));
        installed
            .chain(namespaces)
            .chain(secrets)
            .chain(sources)
            .filter(|(kind, (namespace, _))| {
                (*kind, *namespace) == (item.kind(), item.namespaced_name().0)
            })
            .map(|(_, (_, name))| name)
            .chain(listed)
    }

    /// Returns the keys of the components declared to create CRDs of a group at run time.
    pub fn runtime_crds(&self, group: &str) -> impl Iterator<Item = EcoString> {
        self.config
            .externals
            .runtime_crds
            .iter()
            .filter(move |entry| entry.group == group)
            .map(|entry| entry.provided_by.as_str().into())
    }
}

fn is_core(item: &ResourceRef) -> bool {
    matches!(item, ResourceRef::Namespace(_)) || item.object_group() == Some("")
}

/// Returns the ServiceAccounts of Flux's controllers. If the root's manifests define any, the
/// bootstrap applies those manifests, so a controller in them has no other source for its own.
fn controller_accounts(world: &RenderedEntrypoint, namespace: &EcoString) -> Vec<ResourceRef> {
    let manifests = world.components.first().map_or(&[][..], Component::objects);
    let defines = |kind: &str, name: &str| {
        manifests
            .iter()
            .any(|object| object.identity.kind == kind && object.identity.name == name)
    };

    let has_accounts = FLUX_CONTROLLERS
        .iter()
        .any(|name| defines("ServiceAccount", name));
    FLUX_CONTROLLERS
        .into_iter()
        .filter(|name| {
            !has_accounts || defines("ServiceAccount", name) || !defines("Deployment", name)
        })
        .map(|name| core_object("ServiceAccount", namespace, name.into()))
        .collect()
}

/// Whether an entry of `externals.objects` declares a resource.
pub(crate) fn declares(entry: &config::ExternalObject, item: &ResourceRef) -> bool {
    let (namespace, name) = item.namespaced_name();
    entry.matches(item.kind(), namespace, name) && is_declarable(item)
}

/// Whether `externals` can declare a resource. Components and sources must be readable instead.
pub fn is_declarable(item: &ResourceRef) -> bool {
    component_key(item).is_none()
        && !matches!(item, ResourceRef::Object { group, .. } if group == SOURCE_GROUP)
}

/// Returns the Secrets of the root source. They must exist before the repository can be
/// fetched.
fn root_source_secrets(world: &RenderedEntrypoint, source: &ResourceRef) -> Vec<ResourceRef> {
    let components = world.components.iter().filter(|c| c.cluster.is_empty());
    let objects = components.flat_map(Component::objects);
    let mut secrets = Vec::new();
    for object in objects {
        let identity = &object.identity;
        let fields: &[&[&str]] = match identity.kind.as_str() {
            "FluxInstance" => &[&["spec", "sync", "pullSecret"]],
            _ if ResourceRef::of(identity) == *source => &[
                &["spec", "secretRef", "name"],
                &["spec", "certSecretRef", "name"],
                &["spec", "proxySecretRef", "name"],
                &["spec", "verify", "secretRef", "name"],
            ],
            _ => continue,
        };
        let names = fields.iter().filter_map(|field| object.node.str_at(field));
        secrets.extend(names.map(|name| core_object("Secret", &identity.namespace, name.into())));
    }

    secrets
}
