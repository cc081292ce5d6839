//! Prepares the values that conditions read, and names them for findings.

use std::collections::BTreeSet;

use ecow::EcoString;
use rustc_hash::FxHashMap;
use yaml::Node;

/// The keys that identify an item of a list better than its index.
const ITEM_NAMES: [&str; 4] = ["name", "alert", "record", "secretKey"];

/// Removes the fields that an operator cannot tell from unset ones: null, `""` and `[]`.
pub(super) fn without_empty_fields(node: &Node) -> Node {
    // Most objects have none, and a clone shares its children.
    if !has_empty_field(node) {
        return node.clone();
    }
    if node.is_seq() {
        return Node::seq(node.items().iter().map(without_empty_fields)).at(node.span);
    }

    let kept = node.entries().iter().filter(|it| !is_empty(&it.value));
    let entries = kept.map(|entry| yaml::Entry {
        key: entry.key.clone(),
        value: without_empty_fields(&entry.value),
    });
    let mut copy = node.clone();
    copy.value = yaml::Value::Mapping(entries.collect());
    copy
}

fn is_empty(node: &Node) -> bool {
    let is_empty_list = node.is_seq() && node.items().is_empty();
    !node.unknown && (is_empty_list || node.is_null() || node.as_str() == Some(""))
}

fn has_empty_field(node: &Node) -> bool {
    let mut fields = node.entries().iter().map(|entry| &entry.value);
    fields.any(|it| is_empty(it) || has_empty_field(it)) || node.items().iter().any(has_empty_field)
}

/// Returns the keys that a Go template reads as `.key`. A malformed template has none.
pub(super) fn template_keys(template: &str) -> BTreeSet<EcoString> {
    let paths = gotmpl::internal::inputs(template).unwrap_or_default();

    // A key that is also a string, as in `if hasKey . "port"`, may be tested before it is read.
    let actions = template.split("{{").skip(1);
    let strings: BTreeSet<&str> = actions
        .filter_map(|action| action.split("}}").next())
        .flat_map(|action| action.split(['"', '`']).skip(1).step_by(2))
        .collect();

    paths
        .iter()
        .filter_map(|path| path.split('.').nth(1))
        .filter(|key| *key != "*" && !strings.contains(key))
        .map(EcoString::from)
        .collect()
}

/// Fills in the path of each node that `paths` has a key for. `prefix` is the path of `node`.
pub(super) fn find_paths(
    node: &Node,
    prefix: &mut String,
    paths: &mut FxHashMap<*const Node, EcoString>,
) {
    if let Some(path) = paths.get_mut(&std::ptr::from_ref(node)) {
        *path = prefix.trim_start_matches('.').into();
    }

    let length = prefix.len();
    for entry in node.entries() {
        prefix.extend([".", entry.key.text().map_or("", EcoString::as_str)]);
        find_paths(&entry.value, prefix, paths);
        prefix.truncate(length);
    }

    for (index, item) in node.items().iter().enumerate() {
        let name = ITEM_NAMES.into_iter().find_map(|key| item.str_at(&[key]));
        prefix.extend(["[", name.unwrap_or(&index.to_string()), "]"]);
        find_paths(item, prefix, paths);
        prefix.truncate(length);
    }
}
