//! Chooses the `.Capabilities` that each release is rendered with.
//!
//! The APIs that other charts register are unknown until those are rendered. A release's first
//! render therefore also expects the APIs that the manifests use, which usually saves a second
//! one. Like any render, it is repeated if the registered APIs answer its queries differently.

use std::sync::Arc;

use ecow::EcoString;
use helm::Capabilities;
use rustc_hash::FxHashMap;

use crate::objects::apis::Apis;
use crate::walk::component::Slot;
use crate::walk::fixpoint::{Walk, reachable};

/// The capabilities of each cluster that has releases.
pub(super) type ClusterCapabilities = FxHashMap<EcoString, Arc<Capabilities>>;

/// The capabilities of one round.
pub(super) struct Round {
    pub registered: ClusterCapabilities,
    expected: ClusterCapabilities,
}

impl Round {
    /// Returns the capabilities for the next render of a reachable release.
    pub fn of(&self, slot: &Slot) -> Arc<Capabilities> {
        let by_cluster = match slot.builds {
            0 => &self.expected,
            _ => &self.registered,
        };
        let capabilities = by_cluster.get(&slot.target_cluster);
        capabilities.cloned().unwrap_or_default()
    }
}

impl Walk<'_> {
    /// Collects the APIs that components register, the recorded ones, and the queried APIs in
    /// `externals.crdGroups`.
    pub(super) fn capabilities(&self) -> Round {
        let settings = self.workspace.settings_of(&self.entrypoint.path);
        let mut apis = Apis::new(Some(&self.kube_version()));
        if let Some(record) = self.record() {
            apis.add_recorded(record, self.recorded_kubernetes());
        }
        for slot in reachable(&self.slots) {
            apis.add(&slot.target_cluster, &confirmed_apis(slot));
            let declared = slot.api_queries.declared(&settings.crd_groups);
            apis.add(&slot.target_cluster, &declared);
        }

        let releases = || reachable(&self.slots).filter(|slot| slot.key.kind.installs_chart());
        let registered = self.by_cluster(&apis, releases());
        for slot in reachable(&self.slots) {
            apis.add(&slot.target_cluster, &slot.definitions.used_apis);
        }

        Round {
            registered,
            expected: self.by_cluster(&apis, releases().filter(|slot| slot.builds == 0)),
        }
    }

    fn by_cluster<'s>(
        &self,
        apis: &Apis,
        releases: impl Iterator<Item = &'s Slot>,
    ) -> ClusterCapabilities {
        let mut by_cluster = ClusterCapabilities::default();
        for cluster in releases.map(|slot| &slot.target_cluster) {
            by_cluster
                .entry(cluster.clone())
                .or_insert_with(|| apis.capabilities(cluster, self.registered.get(cluster)));
        }
        by_cluster
    }
}

/// Returns the APIs that a component registers, except those that it may have registered only
/// because its first render expected them.
fn confirmed_apis(slot: &Slot) -> Vec<String> {
    let expected = slot.capabilities().filter(|_| slot.builds == 1);
    let was_expected = |api: &String| {
        expected.is_some_and(|expected| expected.api_versions.binary_search(api).is_ok())
            && slot.api_queries.includes(api)
    };
    let apis = slot.definitions.apis.iter();
    apis.filter(|api| !was_expected(api)).cloned().collect()
}
