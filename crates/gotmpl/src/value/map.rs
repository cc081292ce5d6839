//! Shared mutable maps with sorted keys.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use super::drop::unlink;
use super::memory::Allocation;
use super::types::{ANY_MAP, MapType, Type};
use super::{Str, Value};
use crate::record::{self, Label, UNLABELLED};

/// A map with string keys. Clones refer to the same map, as in Go.
#[derive(Clone)]
pub struct Map {
    ty: &'static MapType,
    data: Rc<Data>,
}

struct Data {
    nil: bool,
    label: Cell<Label>,
    entries: RefCell<BTreeMap<Str, Value>>,
    /// Computes the entries of a lazy map that has not been used yet.
    fill: Cell<Option<Box<dyn FnOnce() -> Map>>>,
    allocation: Allocation,
}

impl Data {
    fn entries(&self) -> &RefCell<BTreeMap<Str, Value>> {
        if let Some(fill) = self.fill.take() {
            self.copy_from(&fill());
        }
        &self.entries
    }

    #[cold]
    fn copy_from(&self, source: &Map) {
        self.entries.replace(source.data.entries().borrow().clone());
        self.allocation.resize(bytes_for(source.len()));
    }
}

/// Estimates the memory of a map. A B-tree allocates a whole node for its first entry.
fn bytes_for(entries: usize) -> usize {
    match entries {
        0 => 64,
        _ => (96 * entries).max(640),
    }
}

impl Drop for Data {
    fn drop(&mut self) {
        let entries = self.entries.get_mut();
        if !entries.is_empty() {
            unlink(std::mem::take(entries).into_values());
        }
    }
}

impl Map {
    /// Creates an empty map of type `ty`.
    pub fn new(ty: &'static MapType) -> Self {
        Map::with(ty, BTreeMap::new())
    }

    /// Creates a map of type `ty` with these entries.
    pub fn with(ty: &'static MapType, entries: BTreeMap<Str, Value>) -> Self {
        Map {
            ty,
            data: Rc::new(Data {
                nil: false,
                label: Cell::new(UNLABELLED),
                fill: Cell::new(None),
                allocation: Allocation::new(bytes_for(entries.len())),
                entries: RefCell::new(entries),
            }),
        }
    }

    pub(crate) fn lazy(ty: &'static MapType, fill: Box<dyn FnOnce() -> Map>) -> Self {
        let map = Map::new(ty);
        map.data.fill.set(Some(fill));
        map
    }

    /// Returns a nil map, which is empty and read-only.
    pub fn nil(ty: &'static MapType) -> Self {
        Map {
            ty,
            data: Rc::new(Data {
                nil: true,
                label: Cell::new(UNLABELLED),
                fill: Cell::new(None),
                allocation: Allocation::new(bytes_for(0)),
                entries: RefCell::new(BTreeMap::new()),
            }),
        }
    }

    /// Its type.
    pub fn ty(&self) -> &'static MapType {
        self.ty
    }

    /// The same map under another type.
    pub fn as_type(&self, ty: &'static MapType) -> Self {
        Map {
            ty,
            data: self.data.clone(),
        }
    }

    /// Whether this is a nil map.
    pub fn is_nil(&self) -> bool {
        self.data.nil
    }

    /// Returns the number of entries.
    pub fn len(&self) -> usize {
        self.data.entries().borrow().len()
    }

    /// Whether the map has no entries.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The value of a key.
    pub fn get(&self, key: &[u8]) -> Option<Value> {
        self.record_key(key);
        self.peek(key)
    }

    /// Like [`Map::get`], without recording a read.
    pub(crate) fn peek(&self, key: &[u8]) -> Option<Value> {
        self.data.entries().borrow().get(key).cloned()
    }

    pub(crate) fn label(&self) -> &Cell<Label> {
        &self.data.label
    }

    fn record_key(&self, key: &[u8]) {
        let label = self.data.label.get();
        if label != UNLABELLED {
            record::update(|record| record.key(label, key));
        }
    }

    /// Records that the whole map is read.
    pub(crate) fn record_whole(&self) {
        let label = self.data.label.get();
        if label != UNLABELLED {
            record::update(|record| record.whole.insert(label));
        }
    }

    /// Whether the map contains `key`.
    pub fn contains(&self, key: &[u8]) -> bool {
        self.record_key(key);
        self.data.entries().borrow().contains_key(key)
    }

    /// Sets the value of a key. Does nothing on a nil map, so check [`Map::is_nil`] first where
    /// Go would panic.
    pub fn insert(&self, key: Str, value: Value) {
        if !self.data.nil {
            self.data.entries().borrow_mut().insert(key, value);
            self.data.allocation.resize(bytes_for(self.len()));
        }
    }

    /// Removes a key and returns its value.
    pub fn remove(&self, key: &[u8]) -> Option<Value> {
        self.data.entries().borrow_mut().remove(key)
    }

    /// The keys, sorted.
    pub fn keys(&self) -> Vec<Str> {
        self.iterate().into_iter().map(|(key, _)| key).collect()
    }

    /// The entries as they are now, sorted by key.
    pub fn entries(&self) -> Vec<(Str, Value)> {
        self.record_whole();
        self.peek_entries()
    }

    /// Like [`Map::entries`], and records each key as read.
    pub(crate) fn iterate(&self) -> Vec<(Str, Value)> {
        self.each(|key, _| self.record_key(key));
        self.peek_entries()
    }

    /// Like [`Map::entries`], without recording a read.
    pub(crate) fn peek_entries(&self) -> Vec<(Str, Value)> {
        let entries = self.data.entries().borrow();
        let pair = |(key, value): (&Str, &Value)| (key.clone(), value.clone());
        entries.iter().map(pair).collect()
    }

    /// Visits each entry in key order. The callback must not modify the map.
    pub(crate) fn each(&self, mut look: impl FnMut(&Str, &Value)) {
        for (key, value) in self.data.entries().borrow().iter() {
            look(key, value);
        }
    }

    /// Whether both refer to the same map.
    pub fn is_same(&self, other: &Map) -> bool {
        Rc::ptr_eq(&self.data, &other.data)
    }

    /// Whether the value type is an interface.
    pub(crate) fn is_boxed(&self) -> bool {
        matches!(self.ty.elem, Type::Any)
    }

    /// The values to unlink, if nothing else holds the map.
    pub(super) fn take_unshared(&mut self) -> impl Iterator<Item = Value> + use<> {
        let data = Rc::get_mut(&mut self.data);
        let entries = data.map(|data| std::mem::take(data.entries.get_mut()));
        entries.unwrap_or_default().into_values()
    }

    /// Returns the map's address.
    pub(crate) fn address(&self) -> usize {
        Rc::as_ptr(&self.data).cast::<u8>() as usize
    }
}

impl FromIterator<(Str, Value)> for Map {
    fn from_iter<T: IntoIterator<Item = (Str, Value)>>(iter: T) -> Self {
        Map::with(&ANY_MAP, iter.into_iter().collect())
    }
}

impl fmt::Debug for Map {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Maps can hold themselves.
        write!(f, "map of {} entries", self.len())
    }
}
