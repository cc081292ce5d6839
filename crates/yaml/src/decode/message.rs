//! Formats keys and values for Go's error messages.

use super::keys::Key;
use super::unsupported::UNSUPPORTED_KEY;
use crate::read::Dialect;
use crate::scalar::number;
use crate::{Entry, Node, Tag, Value};

pub(super) fn unsupported_key(key: &Key, entry: &Entry, dialect: Dialect) -> String {
    let (kind, shown) = match key {
        Key::Uint(value) => ("uint64", format!("{value:#x}")),
        _ => ("%!s(<nil>)", "<nil>".to_owned()),
    };
    let value = match entry.value.tag {
        Tag::Null => "<nil>".into(),
        _ => go_value(&entry.value, dialect),
    };
    format!("{UNSUPPORTED_KEY}{kind}, key: {shown}, value: {value}")
}

pub(super) fn go_syntax(key: &Key) -> String {
    match key {
        Key::Text(text) => go_quote(text),
        Key::Int(value) => value.to_string(),
        Key::Uint(value) => format!("{value:#x}"),
        Key::Float(bits) => number::format_g(f64::from_bits(*bits)),
        Key::Bool(value) => value.to_string(),
        Key::Null => "<nil>".into(),
    }
}

/// Formats a value in Go syntax.
pub(super) fn go_value(node: &Node, dialect: Dialect) -> String {
    let map = match dialect {
        Dialect::V2 => "map[interface {}]interface {}",
        Dialect::V3 => "map[string]interface {}",
    };
    match &node.value {
        Value::Scalar(text) => match node.tag {
            Tag::Str => go_quote(text),
            Tag::Null => "interface {}(nil)".into(),
            _ => text.to_string(),
        },
        Value::Sequence(items) => {
            let items: Vec<String> = items.iter().map(|item| go_value(item, dialect)).collect();
            format!("[]interface {{}}{{{}}}", items.join(", "))
        }
        Value::Mapping(entries) => {
            let field = |entry: &Entry| {
                let key = go_value(&entry.key, dialect);
                format!("{key}:{}", go_value(&entry.value, dialect))
            };
            let entries: Vec<String> = entries.iter().map(field).collect();
            format!("{map}{{{}}}", entries.join(", "))
        }
    }
}

/// Quotes a string like Go's `%q`.
pub(super) fn go_quote(text: &str) -> String {
    gostd::strconv::quote(text.as_bytes())
}
