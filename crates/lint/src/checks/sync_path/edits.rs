//! The fields in which two versions of an object differ, with paths that patterns can match.

use std::collections::{BTreeMap, BTreeSet};

use yaml::{Node, Span};

use super::Hazard;
use crate::message::message;

/// The lists whose items are paired by their `name`, which becomes a step of the path.
const NAMED_LISTS: [&str; 4] = ["containers", "env", "volumeMounts", "volumes"];

/// A scalar or a list that differs.
pub(super) struct FieldEdit<'a> {
    pub path: Vec<&'a str>,
    pub old: Option<&'a Node>,
    pub new: Option<&'a Node>,
    /// The new value, or else the nearest mapping that remains.
    pub span: Span,
    /// The length of the path of the outermost mapping that is added or removed with it.
    shown: usize,
}

/// Compares two mappings. Null, an empty mapping and an empty list count as absent.
pub(super) fn between<'a>(old: &'a Node, new: &'a Node) -> Vec<FieldEdit<'a>> {
    let whole = FieldEdit {
        path: Vec::new(),
        old: Some(old),
        new: Some(new),
        span: new.span,
        shown: 0,
    };
    let mut edits = Vec::new();
    whole.split(&mut edits);
    edits
}

impl<'a> FieldEdit<'a> {
    fn split(self, edits: &mut Vec<Self>) {
        if let (Some(old), Some(new)) = (self.old, self.new)
            && is_same(old, new)
        {
            return;
        }
        let (Some(old), Some(new)) = (self.children(self.old), self.children(self.new)) else {
            return edits.push(self);
        };

        let is_in_both = self.old.is_some() && self.new.is_some();
        for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let new = new.get(key).copied();
            let child = FieldEdit {
                path: [self.path.as_slice(), &[*key]].concat(),
                old: old.get(key).copied(),
                new,
                span: new
                    .map(|it| it.span)
                    .filter(|it| !it.is_none())
                    .unwrap_or(self.span),
                shown: self.shown + usize::from(is_in_both),
            };
            child.split(edits);
        }
    }

    /// Returns the parts of a value by name, or `None` if it is compared as a whole.
    fn children(&self, node: Option<&'a Node>) -> Option<BTreeMap<&'a str, &'a Node>> {
        let Some(node) = node else {
            return Some(BTreeMap::new());
        };
        if node.is_map() {
            let entries = node.entries().iter().filter(|it| !it.value.is_null());
            return entries
                .map(|it| Some((it.key.text()?.as_str(), &it.value)))
                .collect();
        }

        let is_named = self
            .path
            .last()
            .is_some_and(|key| NAMED_LISTS.contains(key));
        if !node.is_seq() || !(is_named || node.items().is_empty()) {
            return None;
        }
        let items = node
            .items()
            .iter()
            .map(|it| Some((it.str_at(&["name"])?, it)));
        let by_name: BTreeMap<_, _> = items.collect::<Option<_>>()?;
        (by_name.len() == node.items().len()).then_some(by_name)
    }

    pub fn old_text(&self) -> Option<&'a str> {
        Some(self.old?.text()?)
    }

    pub fn new_text(&self) -> Option<&'a str> {
        Some(self.new?.text()?)
    }

    /// Whether the new value is `default`, be it written or omitted.
    pub fn becomes(&self, default: &str) -> bool {
        self.new.is_none() || self.new_text() == Some(default)
    }

    /// Whether the edit only writes out or omits a default.
    pub fn keeps(&self, default: &str) -> bool {
        self.becomes(default) && (self.old.is_none() || self.old_text() == Some(default))
    }

    /// Whether both values are equal in a normal form.
    pub fn is_equal_by<T: PartialEq>(&self, normalize: impl Fn(&'a str) -> T) -> bool {
        self.old_text().map(&normalize) == self.new_text().map(&normalize)
    }

    /// Whether a list keeps all its items.
    pub fn only_adds(&self) -> bool {
        is_subset(self.old, self.new)
    }

    /// Whether a list gains no item.
    pub fn only_removes(&self) -> bool {
        is_subset(self.new, self.old)
    }

    /// Describes the edit. Values are left out, because they may be credentials.
    pub fn hazard(&self) -> Hazard {
        let shown = match self.path.as_slice() {
            [.., "labels" | "annotations", _] => &self.path,
            path => {
                // The name of a section or a list alone would not identify the setting.
                let list = path.iter().rposition(|key| NAMED_LISTS.contains(key));
                let length = self.shown.max(list.unwrap_or(0) + 2);
                &path[..length.min(path.len())]
            }
        };
        let field = shown.join(".");
        let field = field.trim_start_matches("spec.template.spec.");
        Hazard::new(
            message!("{} `{field}`", verb(self.old.is_some(), self.new.is_some())),
            self.span,
        )
    }
}

/// Describes a setting that was present, is present, or both.
pub(super) fn verb(was_set: bool, is_set: bool) -> &'static str {
    match (was_set, is_set) {
        (false, _) => "gains",
        (true, false) => "loses",
        (true, true) => "changes",
    }
}

/// Whether two values are equal, whether or not a scalar is quoted.
fn is_same(old: &Node, new: &Node) -> bool {
    match (old.text(), new.text()) {
        (Some(old), Some(new)) => old == new,
        _ => old.same_value(new),
    }
}

/// Whether each item of one list is in another.
pub(super) fn is_subset(part: Option<&Node>, whole: Option<&Node>) -> bool {
    let whole = whole.map_or(&[][..], Node::items);
    let is_kept = |item: &Node| whole.iter().any(|other| is_same(item, other));
    part.is_none_or(|part| part.is_seq() && part.items().iter().all(is_kept))
}
