//! The consequences of updating and deleting objects that their schemas do not express.

#[allow(deprecated)]
pub use crate::compat::holds_data;

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use crate::catalog::Catalog;
use crate::format::ANY;
use crate::types::{Keys, Resource};

impl Catalog {
    /// Whether an object refuses a target that another one owns.
    pub fn owns_created(&self, object: Resource<'_>) -> bool {
        self.has(object, |entry| entry.owns_created)
    }

    /// Whether the objects of a kind that an object creates cannot be shared with another producer.
    pub fn is_exclusive(&self, object: Resource<'_>, kind: &str) -> bool {
        self.has(object, |entry| {
            entry.exclusive.iter().any(|it| it.0.kind == kind)
        })
    }

    /// Whether what an object creates stays when the object is deleted or no longer names it.
    pub fn leaves_created(&self, object: Resource<'_>) -> bool {
        self.has(object, |entry| entry.leaves_created)
    }

    /// Returns the keys that the controller of an object keeps overwriting in its Secrets.
    pub fn writes(&self, object: Resource<'_>) -> Option<Keys> {
        let entries = self.entries(object, false, |entry| !entry.writes.is_empty());
        let keys: Vec<&String> = entries.flat_map(|entry| entry.writes.iter()).collect();
        if keys.iter().any(|key| *key == ANY) {
            return Some(Keys::Open);
        }
        (!keys.is_empty()).then(|| Keys::known(keys.into_iter().map(Into::into)))
    }

    /// Whether the controller of this kind is known to add a finalizer.
    pub fn has_finalizer(&self, group: &str, kind: &str) -> bool {
        self.entries_of(group, kind).any(|entry| entry.finalizer)
    }

    /// Returns the dotted paths of the fields that an operator does not allow to change.
    pub fn immutable_fields(&self, group: &str, kind: &str) -> Vec<&str> {
        let paths = self
            .entries_of(group, kind)
            .flat_map(|entry| entry.immutable.iter());
        paths.map(String::as_str).collect()
    }

    /// Returns the dotted paths of the quantities that an operator does not allow to decrease.
    pub fn growing_fields(&self, group: &str, kind: &str) -> Vec<&str> {
        let paths = self
            .entries_of(group, kind)
            .flat_map(|entry| entry.growing.iter());
        paths.map(String::as_str).collect()
    }
}

/// Whether the controller of this kind is known to add a finalizer.
pub fn has_finalizer(group: &str, kind: &str) -> bool {
    Catalog::built_in().has_finalizer(group, kind)
}

/// Returns the dotted paths of the fields that an operator's webhook does not allow to change.
pub fn immutable_fields(group: &str, kind: &str) -> &'static [&'static str] {
    permanent(Catalog::built_in().immutable_fields(group, kind))
}

/// Returns the dotted paths of the quantities that an operator does not allow to decrease.
pub fn growing_fields(group: &str, kind: &str) -> &'static [&'static str] {
    permanent(Catalog::built_in().growing_fields(group, kind))
}

/// Keeps each distinct list for the rest of the process.
fn permanent(paths: Vec<&'static str>) -> &'static [&'static str] {
    static ALL: Mutex<BTreeMap<Vec<&str>, &[&str]>> = Mutex::new(BTreeMap::new());
    let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
    all.entry(paths)
        .or_insert_with_key(|paths| paths.clone().leak())
}
