//! Records what executions read from labelled maps, and which text each of them prints.
//!
//! Values are confined to one thread, and so is the record. Unlabelled maps cost one comparison.

use std::cell::RefCell;
use std::ops::Range;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::Site;

/// Identifies the origin of a map. Copies of the map keep it.
pub type Label = u32;

/// The label of maps whose reads are not recorded.
pub const UNLABELLED: Label = 0;

/// Keys. With [`crate::Limits::trace`], each has the first action that read it.
pub type Keys = FxHashMap<Box<[u8]>, Option<Site>>;

/// The reads of labelled maps.
#[derive(Debug, Default)]
pub struct Record {
    /// The keys of each map that were looked up or iterated over, present or not.
    pub keys: FxHashMap<Label, Keys>,
    /// The maps that were read as a whole, such as by printing them.
    pub whole: FxHashSet<Label>,
    /// The source and the target of each merge.
    pub merges: FxHashSet<(Label, Label)>,
    /// With [`crate::Limits::trace`], the executions in the order in which they ended.
    pub executions: Vec<Execution>,
    site: Option<Site>,
}

/// One execution of a template, by the host or by a function such as `include`.
#[derive(Debug)]
pub struct Execution {
    /// Its output.
    pub text: Vec<u8>,
    /// The sources of `text`, in order.
    pub pieces: Vec<Piece>,
    /// The executions that it caused.
    pub inner: Range<usize>,
}

/// A part of an execution's output.
#[derive(Debug)]
pub struct Piece {
    /// The end offset in the output.
    pub end: usize,
    /// The action or literal text that printed it.
    pub site: Site,
    /// Whether it is literal text of the template.
    pub is_literal: bool,
    /// The number of executions that had ended when it was printed.
    pub after: usize,
}

thread_local! {
    static RECORD: RefCell<Option<Record>> = const { RefCell::new(None) };
}

/// Runs `work`, and returns what it has read.
pub fn record<T>(work: impl FnOnce() -> T) -> (T, Record) {
    let outer = RECORD.replace(Some(Record::default()));
    let result = work();
    (result, RECORD.replace(outer).unwrap_or_default())
}

/// Changes the current record, if there is one.
pub(crate) fn update<T>(change: impl FnOnce(&mut Record) -> T) -> Option<T> {
    RECORD.with_borrow_mut(|record| record.as_mut().map(change))
}

impl Record {
    pub(crate) fn key(&mut self, label: Label, key: &[u8]) {
        let keys = self.keys.entry(label).or_default();
        if !keys.contains_key(key) {
            keys.insert(key.into(), self.site.clone());
        }
    }

    pub(crate) fn enter(&mut self, site: Site) {
        self.site = Some(site);
    }
}
