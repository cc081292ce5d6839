//! Finds values that JSON cannot represent.

use crate::{Error, ErrorKind, Node, Tag, Value};

/// The tag of a mapping with non-string keys.
pub(super) const MIXED_KEYS: &str = "map[interface {}]interface {}";

/// The tag prefix of a mapping with a key that cannot be converted to a string.
pub(super) const UNSUPPORTED_KEY: &str = "unsupported map key of type: ";

/// Returns the error for the first value, in output order, that encoding/json rejects.
pub(crate) fn find_json_error(node: &Node) -> Option<Error> {
    match &node.value {
        Value::Sequence(items) => items.iter().find_map(find_json_error),
        Value::Mapping(entries) => match &node.tag {
            Tag::Other(cause) if cause.starts_with(UNSUPPORTED_KEY) => {
                Some(Error::new(ErrorKind::Value, cause.as_str(), node.span).prefixed(""))
            }
            Tag::Other(kind) => error_at(node, &format!("unsupported type: {kind}")),
            _ => entries
                .iter()
                .find_map(|entry| find_json_error(&entry.value)),
        },
        Value::Scalar(text) => match (&node.tag, text.as_str()) {
            (Tag::Float, ".nan") => error_at(node, "unsupported value: NaN"),
            (Tag::Float, ".inf") => error_at(node, "unsupported value: +Inf"),
            (Tag::Float, "-.inf") => error_at(node, "unsupported value: -Inf"),
            (Tag::Timestamp, _) => error_at(
                node,
                "error calling MarshalJSON for type time.Time: Time.MarshalJSON: \
                 timezone hour outside of range [0,23]",
            ),
            _ => None,
        },
    }
}

fn error_at(node: &Node, cause: &str) -> Option<Error> {
    let cause = format!("json: {cause}");
    Some(Error::new(ErrorKind::Value, cause, node.span).prefixed(""))
}
