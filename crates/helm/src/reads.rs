//! The record of the values that a chart reads.
//!
//! Each map of the values gets a label for its path, and the items of a list share one. Labels
//! survive copies and merges. They do not survive `toYaml | fromYaml`, with which library charts
//! pass values around, so reads of parsed maps count for every serialised key of that name.

use std::collections::{BTreeMap, BTreeSet};

use gotmpl::internal::{Execution, Label, Record, peek, peek_entries, set_label};
use gotmpl::value::Map;
use gotmpl::{Site, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::chart::Chart;

/// The label of all maps that templates parse from text.
const PARSED: Label = 1;
const ROOT: Label = 2;
/// The label of `.Release`.
const RELEASE: Label = Label::MAX;
/// The key under which the items of a list are labelled.
const ITEM: &[u8] = b"[]";
const GLOBAL: &[u8] = b"global";

pub(crate) type Names = FxHashSet<Box<[u8]>>;

/// The reads of one render. A path consists of keys, and of `[0]`, `[1]` and so on for list items.
#[derive(Debug, Default)]
pub struct ValueReads {
    labels: Labels,
    record: Record,
    parsed_keys: Names,
    /// The output of each template, without the notes.
    pub texts: BTreeMap<String, Vec<u8>>,
}

/// The labels of the keys of each map, in the order of the labels.
#[derive(Debug, Default)]
pub(crate) struct Labels(Vec<FxHashMap<Box<[u8]>, Label>>);

impl Labels {
    /// Labels the coalesced values of a chart.
    pub(crate) fn assign(values: &Map) -> Self {
        let mut labels = Labels(vec![FxHashMap::default(); ROOT as usize + 1]);
        labels.assign_below(&values.clone().into(), ROOT);
        labels
    }

    fn assign_below(&mut self, value: &Value, label: Label) {
        let children = match value {
            Value::Map(map) => {
                set_label(map, label);
                peek_entries(map)
            }
            Value::List(list) => peek(list)
                .iter()
                .map(|item| (gotmpl::value::Str::from_static("[]"), item.clone()))
                .collect(),
            _ => return,
        };

        for (key, child) in children {
            if matches!(child, Value::Map(_) | Value::List(_)) {
                let next = self.0.len() as Label;
                let keys = &mut self.0[scope(label, &key) as usize];
                let own = *keys.entry(key.bytes().into()).or_insert(next);
                if own == next {
                    self.0.push(FxHashMap::default());
                }
                self.assign_below(&child, own);
            }
        }
    }

    fn find(&self, path: &[impl AsRef<str>]) -> Option<Label> {
        path.iter().try_fold(ROOT, |label, key| {
            let key = key.as_ref().as_bytes();
            let keys = self.0.get(scope(label, key) as usize)?;
            let item = || keys.get(ITEM).filter(|_| key.starts_with(b"["));
            keys.get(key).or_else(item).copied()
        })
    }
}

/// Returns the map under which a key is labelled. Subcharts have copies of the top-level `global`.
fn scope(parent: Label, key: &[u8]) -> Label {
    if key == GLOBAL { ROOT } else { parent }
}

/// Labels the maps of a value that was parsed from text, and adds their keys to `keys`.
pub(crate) fn label_parsed(value: &Value, keys: &mut Names) {
    match value {
        Value::List(list) => peek(list).iter().for_each(|item| label_parsed(item, keys)),
        Value::Map(map) => {
            set_label(map, PARSED);
            for (key, item) in peek_entries(map) {
                if !keys.contains(key.bytes()) {
                    keys.insert(key.bytes().into());
                }
                label_parsed(&item, keys);
            }
        }
        _ => {}
    }
}

/// Labels `.Release` in the top-level template data.
pub(crate) fn label_release(top: &Map) {
    if let Some(Value::Map(release)) = top.get(b"Release") {
        set_label(&release, RELEASE);
    }
}

/// Looks up the values that enable subcharts, as Helm does before it renders.
pub(crate) fn read_conditions(chart: &Chart, root: &Map, values: &Map) {
    let read = |from: &Map, path: &str| {
        let mut keys = path.trim().split('.');
        keys.try_fold(from.clone(), |map, key| match map.get(key.as_bytes()) {
            Some(Value::Map(inner)) => Some(inner),
            _ => None,
        })
    };

    for dependency in chart.metadata.items_at("Dependencies") {
        for path in dependency.text_at("Condition").split(',') {
            read(values, path);
        }

        for tag in dependency.items_at("Tags") {
            if let (Some(tags), crate::Data::String(tag)) = (read(root, "tags"), tag) {
                tags.get(tag);
            }
        }

        let (name, alias) = (dependency.text_at("Name"), dependency.text_at("Alias"));
        let own = read(values, if alias.is_empty() { &name } else { &alias });
        let subchart = chart.dependencies.iter().find(|one| one.name() == name);
        if let (Some(subchart), Some(own)) = (subchart, own) {
            read_conditions(subchart, root, &own);
        }
    }
}

impl ValueReads {
    pub(crate) fn new(labels: Labels, record: Record, parsed_keys: Names) -> Self {
        ValueReads {
            labels,
            record,
            parsed_keys,
            texts: BTreeMap::new(),
        }
    }

    /// Returns a label, and those of the maps that its entries were merged into.
    fn with_targets(&self, label: Option<Label>) -> Vec<Label> {
        let mut all = Vec::from_iter(label);
        let mut next = 0;
        while let Some(&source) = all.get(next) {
            for (from, to) in &self.record.merges {
                if *from == source && !all.contains(to) {
                    all.push(*to);
                }
            }
            next += 1;
        }
        all
    }

    /// Returns the reads of the map at a path.
    pub fn of(&self, path: &[impl AsRef<str>]) -> MapReads<'_> {
        self.of_label(self.labels.find(path))
    }

    /// Returns the reads of `.Release`.
    pub fn of_release(&self) -> MapReads<'_> {
        self.of_label(Some(RELEASE))
    }

    fn of_label(&self, label: Option<Label>) -> MapReads<'_> {
        let labels = self.with_targets(label);
        let is_whole = labels.iter().any(|it| self.record.whole.contains(it));
        MapReads {
            reads: self,
            labels,
            parsed: self.with_targets(is_whole.then_some(PARSED)),
        }
    }

    /// Returns the executions of a traced render, in the order in which they ended.
    pub fn executions(&self) -> &[Execution] {
        &self.record.executions
    }

    /// Whether the output has a word.
    fn prints(&self, word: &str) -> bool {
        let finder = memchr::memmem::Finder::new(word);
        let is_letter = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
        self.texts.values().any(|text| {
            finder.find_iter(text).any(|at| {
                !is_letter(at.checked_sub(1).and_then(|before| text.get(before)))
                    && !is_letter(text.get(at + word.len()))
            })
        })
    }
}

/// The reads of one map of the values.
pub struct MapReads<'a> {
    reads: &'a ValueReads,
    labels: Vec<Label>,
    /// The labels of its possible copies, if it was serialised.
    parsed: Vec<Label>,
}

impl<'a> MapReads<'a> {
    fn lookup(&self, labels: &[Label], key: &str) -> Option<&'a Option<Site>> {
        let keys = &self.reads.record.keys;
        labels
            .iter()
            .find_map(|label| keys.get(label)?.get(key.as_bytes()))
    }

    fn names(&self, labels: &[Label]) -> BTreeSet<&'a str> {
        let keys = &self.reads.record.keys;
        labels
            .iter()
            .filter_map(|label| keys.get(label))
            .flatten()
            .filter_map(|(key, _)| str::from_utf8(key).ok())
            .collect()
    }

    /// Whether a key may have been read. If not, it has no effect apart from filling the map.
    pub fn may_read(&self, key: &str) -> bool {
        self.lookup(&self.labels, key).is_some()
            || !self.parsed.is_empty()
                && (!self.reads.parsed_keys.contains(key.as_bytes())
                    || self.lookup(&self.parsed, key).is_some()
                    || self.reads.prints(key))
    }

    /// Returns the first action of a traced render that looked a key up.
    pub fn site(&self, key: &str) -> Option<&'a Site> {
        self.lookup(&self.labels, key)?.as_ref()
    }

    /// Returns the keys that were looked for in this map, whether it has them or not.
    pub fn wanted(&self) -> BTreeSet<&'a str> {
        self.names(&self.labels)
    }

    /// Returns the keys that were looked for in maps which may be copies of this one.
    pub fn wanted_in_copies(&self) -> BTreeSet<&'a str> {
        self.names(&self.parsed)
    }
}
