//! Stores the equal parts of a chart's CRDs once.
//!
//! CRDs are most of a cluster's nodes, and repeat schemas such as that of a container many times.
//! Nodes are copied on write, so sharing them changes no result.

use std::hash::{Hash, Hasher};

use rustc_hash::{FxHashMap, FxHashSet, FxHasher};
use yaml::{Node, Span, Text, Value};

/// Shorter strings are stored inside their node.
const MIN_SHARED_LEN: usize = 16;

/// The distinct strings and collections so far.
#[derive(Default)]
pub(crate) struct Interner {
    strings: FxHashSet<Text>,
    /// By hash. After a collision, the later collection is not shared.
    collections: FxHashMap<u64, Value>,
}

impl Interner {
    /// Replaces the parts of a canonical node with equal ones that were seen before.
    pub fn share(&mut self, node: &mut Node) {
        let mut hasher = FxHasher::default();
        let mut visit = |child: &mut Node| {
            self.share(child);
            Content::of(&child.value).hash(&mut hasher);
        };
        match &mut node.value {
            Value::Scalar(text) => return self.share_string(text),
            Value::Sequence(items) => items.make_mut().iter_mut().for_each(visit),
            Value::Mapping(entries) => {
                for entry in entries.make_mut() {
                    visit(&mut entry.key);
                    visit(&mut entry.value);
                }
            }
        }

        let known = self
            .collections
            .entry(hasher.finish())
            .or_insert_with(|| node.value.clone());
        if has_same_children(known, &node.value) {
            node.value = known.clone();
        }
    }

    fn share_string(&mut self, text: &mut Text) {
        if text.len() < MIN_SHARED_LEN {
            return;
        }
        match self.strings.get(text) {
            Some(known) => *text = known.clone(),
            None => _ = self.strings.insert(text.clone()),
        }
    }
}

/// Identifies a value without reading its descendants, for as long as it is alive.
#[derive(PartialEq, Eq, Hash)]
enum Content<'a> {
    Short(&'a str),
    String(usize),
    Sequence(usize),
    Mapping(usize),
}

impl<'a> Content<'a> {
    fn of(value: &'a Value) -> Self {
        match value {
            Value::Scalar(text) if text.len() < MIN_SHARED_LEN => Content::Short(text),
            Value::Scalar(text) => Content::String(text.as_ptr().addr()),
            Value::Sequence(items) => Content::Sequence(items.as_ptr().addr()),
            Value::Mapping(entries) => Content::Mapping(entries.as_ptr().addr()),
        }
    }
}

fn has_same_children(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Sequence(a), Value::Sequence(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| is_same(a, b))
        }
        (Value::Mapping(a), Value::Mapping(b)) => {
            a.len() == b.len()
                && a.iter()
                    .zip(b)
                    .all(|(a, b)| is_same(&a.key, &b.key) && is_same(&a.value, &b.value))
        }
        _ => false,
    }
}

/// Canonical nodes have no style or comments to compare.
fn is_same(a: &Node, b: &Node) -> bool {
    Content::of(&a.value) == Content::of(&b.value)
        && a.tag == b.tag
        && a.span == b.span
        && a.unknown == b.unknown
}

/// Returns a copy in which every node has `span`, and shared parts are still shared.
pub(super) fn relocated(node: &Node, span: Span) -> Node {
    copy(node, span, &mut FxHashMap::default())
}

fn copy<'a>(node: &'a Node, span: Span, copies: &mut FxHashMap<Content<'a>, Value>) -> Node {
    let mut result = Node {
        span,
        ..node.clone()
    };
    if node.is_scalar() {
        return result;
    }
    if let Some(known) = copies.get(&Content::of(&node.value)) {
        result.value = known.clone();
        return result;
    }

    result.value = if node.is_map() {
        let entries = node.entries().iter().map(|entry| yaml::Entry {
            key: copy(&entry.key, span, copies),
            value: copy(&entry.value, span, copies),
        });
        Value::Mapping(entries.collect())
    } else {
        Value::Sequence(
            node.items()
                .iter()
                .map(|item| copy(item, span, copies))
                .collect(),
        )
    };
    copies.insert(Content::of(&node.value), result.value.clone());
    result
}

#[cfg(test)]
mod tests {
    use yaml::FileId;

    use super::*;

    #[test]
    fn only_identical_parts_are_shared() {
        let text = r#"[{"a":[1]},{"a":[1]},{"a":["1"]},{"a":[]},{"a":{}},["a",[1]]]"#;
        let located = yaml::from_json(text, FileId(1)).unwrap();
        let uniform = relocated(&located, Span::NONE);
        let is_shared =
            |node: &Node| node.items()[0].entries().as_ptr() == node.items()[1].entries().as_ptr();

        for (original, expected) in [(located, false), (uniform, true)] {
            let mut node = original.clone();
            Interner::default().share(&mut node);
            assert_eq!(format!("{node:?}"), format!("{original:?}"));
            assert_eq!(is_shared(&node), expected);

            let moved = relocated(&node, Span::new(FileId(2), 0, 1));
            assert_eq!(moved, original);
            assert_eq!(is_shared(&moved), expected);
        }
    }
}
