//! Records the objects that have passed a check which depends only on them and their schemas.

use std::ops::RangeInclusive;
use std::sync::{Mutex, MutexGuard, PoisonError};

use kubeapi::Release;
use model::ComponentKey;
use model::internal::{ByAddress, Lease};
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

    fn lock(&self) -> MutexGuard<'_, FxHashMap<Key, Lease>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A check whose success is recorded.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Check {
    /// The schemas and the API server's rules.
    Validity,
    /// The survey of undeclared fields.
    Spelling,
}

impl Cluster<'_> {
    /// Returns the problems that `run` finds, unless the object is known to have none.
    pub(crate) fn unless_passed<T>(
        &self,
        check: Check,
        applied: &Applied<'_>,
        run: impl FnOnce() -> Option<T>,
    ) -> Option<T> {
        let Some(cache) = self.cache else {
            return run();
        };

        let key = Key::new(check, self, applied);
        let proof = self
            .proofs
            .and_then(|proofs| Some((proofs, self.proof(check, applied)?)));
        let is_in_memory = cache.lock().get_mut(&key).map(Lease::renew).is_some();
        if !is_in_memory {
            let is_stored = proof.is_some_and(|(proofs, proof)| proofs.is_stored(proof));
            if !is_stored && let Some(problems) = run() {
                return Some(problems);
            }
            cache.lock().insert(key, Lease::default());
        }

        if let Some((proofs, proof)) = proof {
            proofs.add(proof);
        }

        None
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

/// Everything that determines the request and its schemas. [`Cluster::proof`] has the same.
#[derive(PartialEq, Eq, Hash)]
struct Key {
    check: Check,
    object: ByAddress<Node>,
    crds: Vec<ByAddress<Node>>,
    recorded_crd: Option<[u8; 32]>,
    owner: ComponentKey,
    apply: Apply,
    kubernetes: Release,
    flux: RangeInclusive<u16>,
    standalone: bool,
}

impl Key {
    fn new(check: Check, cluster: &Cluster<'_>, applied: &Applied<'_>) -> Self {
        let identity = &applied.object.identity;
        let crds = cluster.definitions.of(&identity.group, &identity.kind);
        Key {
            check,
            object: ByAddress(applied.object.node.clone()),
            crds: crds
                .iter()
                .map(|crd| ByAddress(crd.object.node.clone()))
                .collect(),
            recorded_crd: cluster
                .definitions
                .recorded_digest(&identity.group, &identity.kind),
            owner: applied.component.key.clone(),
            apply: applied.apply,
            kubernetes: cluster.kubernetes,
            flux: cluster.entrypoint.versions.possible_flux(),
            standalone: cluster.entrypoint.standalone,
        }
    }
}
