//! Checks `valuesKey` against the keys of objects that are created at run time.

use catalog::Keys;
use rustc_hash::FxHashMap;

use crate::lookup::linked::Linked;
use crate::types::{
    ClusterResourceRef, MissingKey, ValuesKey, core_object, is_literal, values_keys,
};

/// Returns the required entries of `valuesFrom` whose key does not exist. A key that a manifest
/// lacks fails the build instead.
pub(crate) fn missing(linked: &Linked<'_>) -> Vec<MissingKey> {
    let mut keys = FxHashMap::default();
    let mut found = Vec::new();
    for (release, component) in linked.world.components.iter().enumerate() {
        for ValuesKey {
            kind,
            name,
            key,
            span,
        } in values_keys(component)
        {
            if !is_literal(key) || component.suspended || linked.fails_to_build(release) {
                continue;
            }

            let source = ClusterResourceRef::new(
                &component.home,
                core_object(kind, &component.key.namespace, name.into()),
            );
            let known = keys.entry(source.clone());
            if let Keys::Known(known) = known.or_insert_with(|| linked.keys_of(&source))
                && !known.iter().any(|known| known == key)
            {
                found.push(MissingKey {
                    release,
                    source: source.item,
                    key: key.into(),
                    known: known.clone(),
                    span,
                });
            }
        }
    }

    found
}
