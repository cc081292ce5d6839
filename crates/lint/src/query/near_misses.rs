//! What a repository has in place of the target of a broken reference.

use ecow::{EcoString, eco_format};
use link::internal::{self, Gap, Missing, Slip};
use link::{ClusterResourceRef, Linked, ResourceRef};
use rustc_hash::{FxHashMap, FxHashSet};

/// The keys, ports and listeners that references ask for, by their object.
pub(crate) struct UsedParts<'a> {
    named: FxHashMap<&'a ClusterResourceRef, FxHashSet<&'a str>>,
    /// The objects that something uses with all their parts, as `envFrom` does.
    whole: FxHashSet<&'a ClusterResourceRef>,
}

impl<'a> UsedParts<'a> {
    pub fn new(linked: &'a Linked<'_>) -> Self {
        let mut named: FxHashMap<_, FxHashSet<_>> = FxHashMap::default();
        let mut whole = FxHashSet::default();
        for import in &linked.imports {
            match &import.part {
                Some(part) => named.entry(&import.place).or_default().insert(&*part.name),
                None => whole.insert(&import.place),
            };
        }
        UsedParts { named, whole }
    }

    /// Returns those parts of an object that no reference names.
    pub fn unused(&self, target: &ClusterResourceRef, parts: &[EcoString]) -> Vec<EcoString> {
        if self.whole.contains(target) {
            return Vec::new();
        }

        let used = self.named.get(target);
        let is_unused = |part: &&EcoString| used.is_none_or(|used| !used.contains(part.as_str()));
        parts.iter().filter(is_unused).cloned().collect()
    }
}

/// Names the manifest that nearly is a missing resource, unless something else refers to it.
pub(crate) fn unused_manifest(
    linked: &Linked<'_>,
    target: &ClusterResourceRef,
    missing: &Missing,
) -> Option<EcoString> {
    let Gap::Slip(slip) = &missing.gap else {
        return None;
    };

    let mut near = target.clone();
    match (slip, &mut near.item) {
        // The name of the file is left out, because moving it is no attempt at a repair.
        (Slip::Omitted(_), item) => return Some(eco_format!("{item}")),
        (
            Slip::Typo(other),
            ResourceRef::Namespace(own) | ResourceRef::Object { name: own, .. },
        )
        | (Slip::Namespace(other), ResourceRef::Object { namespace: own, .. }) => {
            own.clone_from(other);
        }
        _ => return None,
    }

    (!internal::is_imported(linked, &near)).then(|| eco_format!("{}", near.item))
}
