//! Converts YAML nodes to values as the API server converts unstructured objects.

use base64::Engine as _;
use gostd::strconv::{parse_float, parse_int};
use gostd::time::Time;
use yaml::{Node, Tag};

use crate::decl::Form;
use crate::{Decl, List, Map, Type, Value, library};

impl Value {
    /// Wraps a node without a schema. Children are converted on first use.
    pub fn from_node(node: &Node) -> Value {
        convert(node, None)
    }

    /// Wraps a node, applying the formats, list types and escaped field names of its declaration.
    pub fn from_typed_node(node: &Node, decl: &Decl) -> Value {
        convert(node, Some(decl))
    }
}

pub(crate) fn is_unknown(node: &Node) -> bool {
    node.unknown
        || node
            .text()
            .is_some_and(|text| yaml::unknown::contains(text))
}

pub(crate) fn convert(node: &Node, decl: Option<&Decl>) -> Value {
    match &node.value {
        _ if is_unknown(node) => Value::Unknown,
        yaml::Value::Mapping(_) => Value::Map(Map::lazy(node, decl)),
        yaml::Value::Sequence(_) => Value::List(List::lazy(node, decl)),
        // A malformed scalar is a matter for schema validation.
        yaml::Value::Scalar(text) => scalar(node, text, decl).unwrap_or(Value::Unknown),
    }
}

fn scalar(node: &Node, text: &yaml::Text, decl: Option<&Decl>) -> Option<Value> {
    let bytes = text.as_bytes();
    Some(match (&node.tag, decl.map(Decl::ty)) {
        _ if node.is_null() => Value::Null,
        (Tag::Bool, _) => Value::Bool(node.as_bool()?),
        (Tag::Int | Tag::Float, Some(Type::Double)) => Value::Double(parse_float(bytes)?),
        (Tag::Int | Tag::Float, _) => match parse_int(bytes, 0) {
            Some(number) => Value::Int(number),
            // Clients encode 1.0 as 1, which the server decodes as an integer.
            None => match parse_float(bytes)? {
                whole if whole.fract() == 0.0 && whole.abs() < 9e18 => Value::Int(whole as i64),
                number => Value::Double(number),
            },
        },
        (_, Some(Type::Bytes)) => Value::Bytes(
            library::BASE64
                .decode(text.as_str().replace('-', "+").replace('_', "/"))
                .ok()?
                .into(),
        ),
        (_, Some(Type::Duration)) => Value::Duration(duration(text)?),
        (_, Some(Type::Timestamp)) => {
            let layout = match decl?.form {
                Form::Date => library::DATE,
                _ => library::RFC3339,
            };
            Value::Timestamp(Time::parse(layout, bytes).ok()?.into())
        }
        _ => Value::String(text.clone()),
    })
}

/// Parses the OpenAPI format `duration`, which adds days and weeks to Go's units.
fn duration(text: &str) -> Option<i64> {
    const DAY: i64 = 86_400_000_000_000;
    gostd::time::parse_duration(text).ok().or_else(|| {
        let (count, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
        let unit = match unit.trim_start() {
            "d" | "day" | "days" => DAY,
            "w" | "wk" | "week" | "weeks" => 7 * DAY,
            _ => return None,
        };
        count.parse::<i64>().ok()?.checked_mul(unit)
    })
}
