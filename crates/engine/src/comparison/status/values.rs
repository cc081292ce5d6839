//! Tells whether a change edits the value at which a finding points.

use transition::internal::Sides;
use yaml::{Node, Span};

/// Whether the scalar at a span of the head has a value that its field did not have before.
/// Returns `None` if the document has no such scalar.
///
/// Positions in lists do not count, so that inserting an item edits no other.
pub(super) fn is_edited(documents: Sides<&Node>, span: Span) -> Option<bool> {
    let mut path = Vec::new();
    let value = find(documents.head, span, &mut path)?;

    // An edit to a script or a configuration file rarely concerns its one faulty line.
    if value.unknown || value.text()?.trim_end().contains('\n') {
        return Some(false);
    }
    Some(!has_value(documents.base, &path, value))
}

/// Returns the scalar that contains a span, or whose key does, and adds its keys to `path`.
fn find<'a>(node: &'a Node, span: Span, path: &mut Vec<&'a str>) -> Option<&'a Node> {
    if node.text().is_some() {
        return contains(node.span, span).then_some(node);
    }

    for entry in node.entries() {
        path.push(entry.key.text().map_or("", |key| key));
        if entry.value.text().is_some() && contains(entry.key.span, span) {
            return Some(&entry.value);
        }
        if let Some(found) = find(&entry.value, span, path) {
            return Some(found);
        }
        path.pop();
    }

    node.items().iter().find_map(|item| find(item, span, path))
}

fn contains(outer: Span, inner: Span) -> bool {
    !inner.is_none()
        && outer.file == inner.file
        && outer.start <= inner.start
        && inner.end <= outer.end
}

fn has_value(node: &Node, path: &[&str], value: &Node) -> bool {
    if !node.items().is_empty() {
        return node.items().iter().any(|item| has_value(item, path, value));
    }

    match path.split_first() {
        Some((key, rest)) => node.get(key).is_some_and(|it| has_value(it, rest, value)),
        None => node.same_value(value),
    }
}
