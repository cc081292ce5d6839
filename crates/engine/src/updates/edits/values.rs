//! Pairs the values of two versions of a document.

use std::collections::{HashMap, VecDeque};

use transition::internal::Sides;
use yaml::{Node, Step};

use super::versions::without_versions;

/// A value that differs, or that only one side has.
pub(crate) struct Difference<'a> {
    pub path: Vec<Step<'a>>,
    /// If both are lists, they differ in their order.
    pub values: Sides<Option<&'a Node>>,
    /// The mappings or lists that contain the value.
    pub parents: Sides<&'a Node>,
}

impl<'a> Difference<'a> {
    /// Iterates over the keys of its path, from the innermost.
    pub fn keys(&self) -> impl Iterator<Item = &'a str> {
        self.path.iter().rev().filter_map(|step| match step {
            Step::Key(key) => Some(*key),
            Step::Index(_) => None,
        })
    }
}

/// Returns the differences between two documents. Comments, quoting and the order of keys are none.
pub(crate) fn differences(documents: Sides<&Node>) -> Vec<Difference<'_>> {
    let mut walk = Walk::default();
    walk.compare(documents.map(Some), documents);
    walk.found
}

#[derive(Default)]
struct Walk<'a> {
    path: Vec<Step<'a>>,
    found: Vec<Difference<'a>>,
}

impl<'a> Walk<'a> {
    fn compare(&mut self, values: Sides<Option<&'a Node>>, parents: Sides<&'a Node>) {
        match values.both() {
            Some(both) if both.base.same_value(both.head) => {}
            Some(both) if has_plain_keys(both.base) && has_plain_keys(both.head) => {
                self.compare_mappings(both);
            }
            Some(both) if both.base.is_seq() && both.head.is_seq() => self.compare_lists(both),
            _ => self.record(values, parents),
        }
    }

    fn record(&mut self, values: Sides<Option<&'a Node>>, parents: Sides<&'a Node>) {
        self.found.push(Difference {
            path: self.path.clone(),
            values,
            parents,
        });
    }

    fn compare_mappings(&mut self, mappings: Sides<&'a Node>) {
        let entries = mappings.map(Node::entries);
        let key = |entry: &'a yaml::Entry| entry.key.text().map_or("", |key| key.as_str());

        for pair in pair_up(entries, &[&|entry| key(entry).into()]).pairs {
            self.path
                .extend(pair.head.or(pair.base).map(key).map(Step::Key));
            let values = pair.map(|entry| entry.map(|entry| &entry.value));
            self.compare(values, mappings);
            self.path.pop();
        }
    }

    fn compare_lists(&mut self, lists: Sides<&'a Node>) {
        let paired = pair_nodes(lists.map(Node::items));
        if paired.is_reordered {
            self.record(lists.map(Some), lists);
        }

        for (index, pair) in paired.pairs.into_iter().enumerate() {
            // A removed item has no index in the head, and is reported at its list.
            let depth = self.path.len();
            self.path.extend(pair.head.map(|_| Step::Index(index)));
            self.compare(pair, lists);
            self.path.truncate(depth);
        }
    }
}

fn has_plain_keys(node: &Node) -> bool {
    node.is_map() && node.entries().iter().all(|entry| entry.key.is_scalar())
}

/// The items of the head with their predecessors, followed by the items that only the base has.
pub(super) struct Paired<'a, T> {
    pub pairs: Vec<Sides<Option<&'a T>>>,
    pub is_reordered: bool,
}

/// Pairs the items of two lists, or the documents of two files.
pub(super) fn pair_nodes(nodes: Sides<&[Node]>) -> Paired<'_, Node> {
    // A name can contain the version, as that of a Job often does.
    pair_up(nodes, &[&name, &|node| without_versions(&name(node))])
}

/// Returns the text of a scalar, or whatever identifies an object or a named item.
fn name(node: &Node) -> String {
    let paths: [&[&str]; 6] = [
        &[],
        &["name"],
        &["target", "name"],
        &["kind"],
        &["metadata", "namespace"],
        &["metadata", "name"],
    ];
    let parts = paths.iter().filter_map(|path| node.path(path)?.text());
    Vec::from_iter(parts.map(|part| part.as_str())).join("/")
}

/// Pairs the items that have the same key, in their order. Each function pairs what is left.
pub(super) fn pair_up<'a, T>(
    Sides { base, head }: Sides<&'a [T]>,
    keys: &[&dyn Fn(&'a T) -> String],
) -> Paired<'a, T> {
    let mut predecessors: Vec<Option<usize>> = vec![None; head.len()];
    let mut unpaired = Vec::from_iter(0..base.len());

    for key in keys {
        let mut waiting: HashMap<String, VecDeque<usize>> = HashMap::new();
        for index in unpaired {
            waiting
                .entry(key(&base[index]))
                .or_default()
                .push_back(index);
        }

        for (item, predecessor) in head.iter().zip(&mut predecessors) {
            if predecessor.is_none() {
                *predecessor = waiting.get_mut(&key(item)).and_then(VecDeque::pop_front);
            }
        }

        unpaired = waiting.into_values().flatten().collect();
        unpaired.sort_unstable();
    }

    let kept = head.iter().zip(&predecessors).map(|(item, old)| Sides {
        base: old.map(|index| &base[index]),
        head: Some(item),
    });
    let removed = unpaired.into_iter().map(|index| Sides {
        base: Some(&base[index]),
        head: None,
    });
    Paired {
        pairs: kept.chain(removed).collect(),
        is_reordered: !predecessors.iter().flatten().is_sorted(),
    }
}
