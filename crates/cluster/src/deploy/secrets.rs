//! The values of the Secrets in a graph.

use std::cmp::Reverse;

use base64::prelude::{BASE64_STANDARD, Engine};
use sealed::Graph;
use serde_json::Value;

/// Shorter values would match ordinary words.
const MIN_REDACTED: usize = 6;

/// Moves `stringData` into `data`. Server-side apply cannot track a write-only field, so it would
/// neither delete removed keys nor report conflicts.
pub(super) fn encode_string_data(object: &mut Value) {
    if object["apiVersion"] != "v1"
        || object["kind"] != "Secret"
        || !matches!(object["data"], Value::Null | Value::Object(_))
        || !object["stringData"].as_object().is_some_and(|values| {
            values
                .values()
                .all(|value| value.is_string() || value.is_null())
        })
    {
        return;
    }
    if let Some(Value::Object(values)) = object
        .as_object_mut()
        .and_then(|fields| fields.remove("stringData"))
    {
        for (key, value) in values {
            object["data"][key] = BASE64_STANDARD
                .encode(value.as_str().unwrap_or_default())
                .into();
        }
    }
}

/// Returns the strings to remove from errors about other objects, longest first.
pub(super) fn values(graph: &Graph) -> Vec<String> {
    let mut values = Vec::new();
    let indices =
        (0..graph.nodes().len()).filter(|index| graph.nodes()[*index].object.kind == "Secret");
    for mut secret in indices.filter_map(|index| graph.manifest(index)) {
        encode_string_data(&mut secret);
        let data = secret["data"].as_object().into_iter().flatten();
        for encoded in data.filter_map(|(_, value)| value.as_str()) {
            let bytes = BASE64_STANDARD.decode(encoded).unwrap_or_default();
            let plain = String::from_utf8_lossy(&bytes).trim().to_owned();
            let quoted = Value::from(plain.as_str()).to_string();
            values.extend([encoded.into(), quoted[1..quoted.len() - 1].into(), plain]);
        }
    }
    values.retain(|value| value.len() >= MIN_REDACTED);
    values.sort_by_key(|value| Reverse(value.len()));
    values
}
