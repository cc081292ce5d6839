//! Helpers for reading fields by dotted path.

use ecow::EcoString;
use yaml::{Node, Span};

use crate::types::Resource;

pub(crate) fn get<'a>(node: &'a Node, path: &str) -> Option<&'a Node> {
    path.split('.').try_fold(node, |node, key| node.get(key))
}

/// Returns the name at a dotted path with its span, unless it is missing, null or empty.
pub fn named(node: &Node, path: &str) -> Option<(EcoString, Span)> {
    let value = get(node, path).filter(|value| !value.is_null())?;
    let text = value.text().filter(|text| !text.is_empty())?;
    Some((text.clone(), value.span))
}

/// Replaces each `{dotted.path}` in a template with that field of an object. `{name}` is short for
/// `{metadata.name}`. Returns `None` if a field is not set or a brace is not closed.
pub fn expand_name(template: &str, object: Resource<'_>) -> Option<EcoString> {
    let mut parts = template.split('{');
    let mut name = EcoString::from(parts.next()?);
    for part in parts {
        let (path, literal) = part.split_once('}')?;
        match path {
            "name" => name.push_str(object.name),
            "metadata.namespace" => name.push_str(object.namespace),
            _ => name.push_str(&named(object.node, path)?.0),
        }
        name.push_str(literal);
    }
    Some(name)
}

pub(crate) fn name_or(node: &Node, path: &str, default: &str) -> EcoString {
    named(node, path).map_or_else(|| default.into(), |(name, _)| name)
}

pub(crate) fn list<'a>(node: &'a Node, path: &str) -> &'a [Node] {
    get(node, path).map_or(&[], Node::items)
}

pub(crate) fn map_keys(node: &Node, path: &str) -> impl Iterator<Item = EcoString> {
    let entries = get(node, path).map_or(&[][..], Node::entries);
    entries.iter().filter_map(|entry| entry.key.text().cloned())
}

/// Returns the Secret key selectors below a node: mappings with a `name` and a `key`. Unless
/// `in_auth` is set, they must be below a field whose name suggests authentication.
pub(crate) fn secret_selectors(node: &Node, in_auth: bool) -> Vec<&Node> {
    const MAX_DEPTH: usize = 12;
    let mut found = Vec::new();
    collect_selectors(node, in_auth, MAX_DEPTH, &mut found);
    found
}

fn collect_selectors<'a>(node: &'a Node, in_auth: bool, depth: usize, found: &mut Vec<&'a Node>) {
    let Some(depth) = depth.checked_sub(1) else {
        return;
    };
    for item in node.items() {
        collect_selectors(item, in_auth, depth, found);
    }
    let is_selector = named(node, "name").is_some() && named(node, "key").is_some();
    if in_auth && is_selector && node.str_at(&["type"]) != Some("ConfigMap") {
        found.push(node);
    }
    for entry in node.entries() {
        let in_auth = in_auth || entry.key.text().is_some_and(|key| is_auth_field(key));
        collect_selectors(&entry.value, in_auth, depth, found);
    }
}

fn is_auth_field(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    key.contains("auth") || key.contains("secretref") || key == "caprovider"
}
