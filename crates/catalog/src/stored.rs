//! The values that Git shows of a ConfigMap or Secret.

use yaml::Node;

use crate::types::Resource;

/// The conventional fields in which a custom resource has the template of the Secret that it creates.
const TEMPLATES: [&[&str]; 3] = [
    &["spec", "target", "template", "data"],
    &["spec", "externalSecretSpec", "target", "template", "data"],
    &["spec", "template", "data"],
];

/// One key of a ConfigMap or Secret.
#[derive(Clone, Copy)]
pub struct Stored<'a> {
    /// The key.
    pub key: &'a str,
    /// The value, or its template.
    pub value: &'a Node,
    /// Whether the value is in base64.
    pub is_encoded: bool,
}

/// Iterates over the values of a ConfigMap or Secret, or their templates in the object that creates it.
pub fn stored_values(object: Resource<'_>) -> impl Iterator<Item = Stored<'_>> {
    let paths: &[&[&str]] = match object.group {
        "" => &[&["data"], &["stringData"]],
        _ => &TEMPLATES,
    };
    paths.iter().flat_map(move |path| {
        let entries = object.node.path(path).into_iter().flat_map(Node::entries);
        entries.filter_map(move |entry| {
            Some(Stored {
                key: entry.key.as_str()?,
                value: &entry.value,
                is_encoded: object.kind == "Secret" && *path == ["data"],
            })
        })
    })
}
