//! The passed checks of stored builds, in a form that other runs can use.

use std::sync::{Mutex, PoisonError};

use model::ObjectId;
use rustc_hash::FxHashSet;
use sha2::{Digest as _, Sha256};

use crate::cache::Check;
use crate::{Applied, Cluster};

/// The number of proofs that are kept from other branches and repositories.
const MAX_UNUSED: usize = 8192;

/// The digest of a passed check and of all its inputs.
pub(crate) type Proof = [u8; 16];

/// The proofs of one entrypoint: those of earlier runs, and those that hold in this one.
pub struct Proofs {
    /// Most recently used first.
    stored: Vec<u8>,
    index: FxHashSet<Proof>,
    current: Mutex<Vec<Proof>>,
}

impl Proofs {
    /// Reads the result of [`Proofs::updated`], or starts without proofs if `stored` is empty.
    pub fn new(stored: Vec<u8>) -> Self {
        Proofs {
            index: stored.as_chunks().0.iter().copied().collect(),
            stored,
            current: Mutex::default(),
        }
    }

    /// Returns the bytes to store, or `None` if this run has proved nothing new.
    pub fn updated(self) -> Option<Vec<u8>> {
        let mut all = self
            .current
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner);
        if all.iter().all(|proof| self.index.contains(proof)) {
            return None;
        }

        let used: FxHashSet<Proof> = all.iter().copied().collect();
        let unused = self
            .stored
            .as_chunks()
            .0
            .iter()
            .filter(|it| !used.contains(*it));
        all.extend(unused.take(MAX_UNUSED));
        Some(all.into_flattened())
    }

    pub(crate) fn is_stored(&self, proof: Proof) -> bool {
        self.index.contains(&proof)
    }

    pub(crate) fn add(&self, proof: Proof) {
        let mut current = self.current.lock().unwrap_or_else(PoisonError::into_inner);
        current.push(proof);
    }
}

impl Cluster<'_> {
    /// Returns the proof that an object passes a check, if it and its CRDs are of stored builds.
    pub(crate) fn proof(&self, check: Check, applied: &Applied<'_>) -> Option<Proof> {
        let (identity, owner) = (&applied.object.identity, &applied.component.key);
        // A stored build has digests in place of the values.
        if identity.kind == "Secret" {
            return None;
        }

        let context = self.proof_context.get_or_init(|| {
            let settings = (self.entrypoint.versions, self.entrypoint.standalone);
            Sha256::digest(format!("{settings:?}")).into()
        });
        let mut digest = Sha256::new_with_prefix(context);
        digest.update([check as u8, applied.apply as u8, owner.kind as u8]);

        for name in [&owner.namespace, &owner.name] {
            digest.update(name.len().to_le_bytes());
            digest.update(name.as_bytes());
        }

        if let Some(recorded) = self
            .definitions
            .recorded_digest(&identity.group, &identity.kind)
        {
            digest.update(recorded);
        }

        let crds = self.definitions.of(&identity.group, &identity.kind);
        let objects: Vec<ObjectId> = crds.iter().map(|crd| crd.id).chain([applied.id]).collect();
        for id in objects {
            digest.update(self.summaries.get(id.component().index())?.stored_as()?);
            digest.update(id.index().to_le_bytes());
        }

        digest.finalize().first_chunk().copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_proof_is_worth_storing() {
        let run = |stored: &[u8], found: &[u8]| {
            let proofs = Proofs::new(stored.iter().flat_map(|byte| [*byte; 16]).collect());
            found.iter().for_each(|byte| proofs.add([*byte; 16]));
            let updated = proofs.updated()?;
            Some(Vec::from_iter(updated.into_iter().step_by(16)))
        };
        assert_eq!(run(&[1, 2], &[2]), None);
        assert_eq!(run(&[1, 2], &[2, 3]), Some(vec![2, 3, 1]));
    }
}
