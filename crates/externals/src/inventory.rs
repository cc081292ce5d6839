//! What has been read from a cluster.

use std::collections::{BTreeMap, BTreeSet};

use config::internal::record::qualified_name;

use crate::item::Item;

// Kinds are named as in a record, which is also how kubectl accepts them.
pub const CRD: &str = "CustomResourceDefinition.apiextensions.k8s.io";
pub const KUSTOMIZATION: &str = "Kustomization.kustomize.toolkit.fluxcd.io";
pub const HELM_RELEASE: &str = "HelmRelease.helm.toolkit.fluxcd.io";
pub const RESOURCE_SET: &str = "ResourceSet.fluxcd.controlplane.io";

/// The kinds whose manifests are recorded if they were applied by hand. Sources follow their users.
pub const ROOT_KINDS: [&str; 5] = [
    KUSTOMIZATION,
    "GitRepository.source.toolkit.fluxcd.io",
    "OCIRepository.source.toolkit.fluxcd.io",
    "Bucket.source.toolkit.fluxcd.io",
    "HelmRepository.source.toolkit.fluxcd.io",
];

#[derive(Default)]
pub struct Inventory {
    /// Whether items keep the values of ConfigMaps and roots.
    pub with_values: bool,
    pub kubernetes: Option<String>,
    /// The served kinds.
    pub apis: BTreeMap<String, Api>,
    /// The served API versions whose kinds could not be discovered.
    pub silent_apis: BTreeSet<String>,
    /// Whether `apis` and `silent_apis` together are complete.
    pub all_apis: bool,
    pub kinds: BTreeMap<String, List>,
    /// The sanitized CRDs, by the kind that they define.
    pub crds: BTreeMap<String, String>,
}

/// A served kind.
#[derive(Clone)]
pub struct Api {
    /// The values of `apiVersion`, the preferred one first.
    pub versions: Vec<String>,
    pub plural: String,
    pub is_namespaced: bool,
}

/// The objects of one kind.
#[derive(Default)]
pub struct List {
    /// The namespaces that were listed completely. The empty one stands for the whole cluster.
    pub complete: BTreeSet<String>,
    /// The objects, by their qualified name.
    pub items: BTreeMap<String, Item>,
}

impl Inventory {
    pub fn insert(&mut self, kind: &str, item: Item) {
        let list = self.kinds.entry(kind.into()).or_default();
        list.items
            .insert(qualified_name(&item.namespace, &item.name), item);
    }

    pub fn mark_complete(&mut self, kind: &str, namespace: &str) {
        let list = self.kinds.entry(kind.into()).or_default();
        list.complete.insert(namespace.into());
    }

    pub fn is_complete(&self, kind: &str, namespace: &str) -> bool {
        let list = self.kinds.get(kind);
        list.is_some_and(|list| list.complete.contains("") || list.complete.contains(namespace))
    }

    /// Whether the cluster is known not to serve a kind.
    pub fn lacks(&self, kind: &str) -> bool {
        let (_, group) = split_kind(kind);
        let mut silent = self.silent_apis.iter();
        self.all_apis
            && !self.apis.contains_key(kind)
            && !silent.any(|version| kubeapi::split_api_version(version).0 == group)
    }

    pub fn is_namespaced(&self, kind: &str) -> bool {
        match self.apis.get(kind) {
            Some(api) => api.is_namespaced,
            None => self.items(kind).all(|item| !item.namespace.is_empty()),
        }
    }

    pub fn items<'a>(&'a self, kind: &str) -> impl Iterator<Item = &'a Item> + use<'a> {
        self.kinds
            .get(kind)
            .into_iter()
            .flat_map(|list| list.items.values())
    }

    pub fn get(&self, kind: &str, namespace: &str, name: &str) -> Option<&Item> {
        self.kinds
            .get(kind)?
            .items
            .get(&qualified_name(namespace, name))
    }
}

/// Splits a qualified kind into the kind and its group.
pub fn split_kind(kind: &str) -> (&str, &str) {
    kind.split_once('.').unwrap_or((kind, ""))
}
