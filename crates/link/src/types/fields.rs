//! Access to the objects and fields of a component.

use model::{Component, ComponentId, Object, ObjectId};
use yaml::Span;

/// Returns the view of an object that the catalog reads.
pub fn resource(object: &Object) -> catalog::Resource<'_> {
    let identity = &object.identity;
    catalog::Resource {
        group: &identity.group,
        kind: &identity.kind,
        namespace: &identity.namespace,
        name: &identity.name,
        node: &object.node,
    }
}

pub(crate) fn object_id(component: usize, object: usize) -> ObjectId {
    ComponentId::new(component).object(object)
}

/// Returns the objects of a component with their indices, sorted by identity.
pub(crate) fn by_identity(component: &Component) -> Vec<(usize, &Object)> {
    let objects = component.objects().iter().map(AsRef::as_ref);
    let mut objects: Vec<(usize, &Object)> = objects.enumerate().collect();
    objects.sort_by(|(_, a), (_, b)| a.identity.cmp(&b.identity));
    objects
}

/// Returns the span of a field of a component's Flux object, falling back to the object.
pub fn field_span(component: &Component, path: &[&str]) -> Span {
    component
        .field(path)
        .map(|node| node.span)
        .filter(|span| !span.is_none())
        .unwrap_or_else(|| component.span())
}

/// Returns the span of an object's field, falling back to the object.
pub(crate) fn object_span(object: &Object, path: &[&str]) -> Span {
    object
        .node
        .path(path)
        .map(|node| node.span)
        .filter(|span| !span.is_none())
        .unwrap_or(object.node.span)
}

/// Whether a string occurs as a value at any depth.
pub fn has_value(node: &yaml::Node, value: &str) -> bool {
    node.as_str() == Some(value)
        || node.items().iter().any(|item| has_value(item, value))
        || node
            .entries()
            .iter()
            .any(|entry| has_value(&entry.value, value))
}
