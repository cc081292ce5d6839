//! Records the objects that have passed their schemas and the API server's rules.

use std::hash::{Hash, Hasher};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kubeapi::Release;
use model::ComponentKey;
use model::internal::Lease;
use rustc_hash::FxHashMap;
use schema::Apply;
use yaml::Node;

use crate::{Applied, Cluster};

/// The valid objects of earlier runs. Invalid objects are always validated again, because their
/// diagnostics depend on the rest of the cluster.
#[derive(Default)]
pub struct ValidationCache(Mutex<FxHashMap<Key, Lease>>);

impl ValidationCache {
    /// Forgets the objects that were not validated since the previous call.
    pub fn evict_unused(&self) {
        evict(self, 0);
    }

    pub(crate) fn is_valid(&self, cluster: &Cluster<'_>, applied: &Applied<'_>) -> bool {
        let key = Key::new(cluster, applied);
        self.lock().get_mut(&key).map(Lease::renew).is_some()
    }

    pub(crate) fn record_valid(&self, cluster: &Cluster<'_>, applied: &Applied<'_>) {
        let key = Key::new(cluster, applied);
        self.lock().insert(key, Lease::default());
    }

    fn lock(&self) -> MutexGuard<'_, FxHashMap<Key, Lease>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Forgets the objects whose [`Lease`] ends.
pub fn evict(cache: &ValidationCache, extension: u8) {
    cache.lock().retain(|_, lease| lease.survives(extension));
}

/// Returns the number of entries.
pub fn retained(cache: &ValidationCache) -> usize {
    cache.lock().len()
}

/// Everything that determines the request and its schemas.
#[derive(PartialEq, Eq, Hash)]
struct Key {
    object: SharedNode,
    crds: Vec<SharedNode>,
    owner: ComponentKey,
    apply: Apply,
    kubernetes: Release,
    flux: RangeInclusive<u16>,
    standalone: bool,
}

impl Key {
    fn new(cluster: &Cluster<'_>, applied: &Applied<'_>) -> Self {
        let identity = &applied.object.identity;
        let crds = cluster.definitions.of(&identity.group, &identity.kind);
        Key {
            object: SharedNode(applied.object.node.clone()),
            crds: crds
                .iter()
                .map(|crd| SharedNode(crd.object.node.clone()))
                .collect(),
            owner: applied.component.key.clone(),
            apply: applied.apply,
            kubernetes: cluster.kubernetes,
            flux: cluster.entrypoint.versions.possible_flux(),
            standalone: cluster.entrypoint.standalone,
        }
    }
}

/// A node that is compared by address, because reused builds share their nodes.
struct SharedNode(Arc<Node>);

impl PartialEq for SharedNode {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for SharedNode {}

impl Hash for SharedNode {
    fn hash<H: Hasher>(&self, state: &mut H) {
        Arc::as_ptr(&self.0).hash(state);
    }
}
