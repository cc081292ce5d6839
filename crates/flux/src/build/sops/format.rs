//! The five file formats of SOPS.

use yaml::{FileId, Limits, Node, Value};

use super::Markers;
use super::integrity::{self, Damage};

/// A file format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    Yaml,
    Json,
    Dotenv,
    Ini,
    Binary,
}

/// The prefix of an encrypted value.
const VALUE: &str = "ENC[";

impl Format {
    /// Infers the format from the extension of a path or Secret key.
    pub(super) fn from_path(path: &str) -> Self {
        let ends = |suffix: &str| path.ends_with(suffix);
        if ends(".yaml") || ends(".yml") {
            Format::Yaml
        } else if ends(".json") || ends(".dockerconfigjson") {
            Format::Json
        } else if ends(".env") {
            Format::Dotenv
        } else if ends(".ini") {
            Format::Ini
        } else {
            Format::Binary
        }
    }

    /// Detects the format of an encrypted file from its SOPS metadata.
    pub(super) fn detect(bytes: &[u8]) -> Option<Self> {
        [Format::Yaml, Format::Json, Format::Dotenv, Format::Ini]
            .into_iter()
            .find(|format| format.is_encrypted(bytes))
    }

    /// Whether bytes are an encrypted file of this format.
    pub(super) fn is_encrypted(self, bytes: &[u8]) -> bool {
        let marker: &[u8] = match self {
            Format::Yaml => b"mac: ENC[",
            Format::Json | Format::Binary => b"\"mac\": \"ENC[",
            Format::Dotenv => b"sops_mac=ENC[",
            Format::Ini => b"[sops]",
        };
        memchr::memmem::find(bytes, marker).is_some()
    }

    /// Returns an evident reason why an encrypted file cannot be decrypted. It has no span.
    pub(super) fn damage(self, text: &str) -> Option<Damage> {
        let document = match self {
            Format::Yaml => {
                let documents = yaml::parse(text, FileId::NONE, &Limits::MANIFEST);
                documents.ok()?.into_iter().next()?
            }
            Format::Json | Format::Binary => yaml::from_json(text, FileId::NONE).ok()?,
            Format::Dotenv => dotenv_document(text),
            Format::Ini => return None,
        };
        integrity::inspect(&document).damage
    }

    /// Simulates decryption by replacing encrypted values with markers. If the structure is
    /// also unknown, one marker replaces the whole file.
    pub(super) fn decrypt(self, text: &str, name: &str, markers: &mut Markers) -> String {
        match self {
            Format::Yaml => without_block(&with_markers(text, name, markers), "sops:"),
            Format::Json => {
                json(text, name, markers).unwrap_or_else(|| binary(text, name, markers))
            }
            Format::Dotenv => dotenv(text, name, markers),
            Format::Ini => {
                let marked = with_markers(text, name, markers);
                let end = marked.find("\n[sops]").map_or(marked.len(), |at| at + 1);
                marked.get(..end).unwrap_or_default().to_owned()
            }
            Format::Binary => binary(text, name, markers),
        }
    }
}

/// Whether a string is an encrypted value.
pub(super) fn is_value(text: &str) -> bool {
    text.starts_with(VALUE) && text.ends_with(']')
}

/// Replaces each `ENC[…]` with a marker.
fn with_markers(text: &str, name: &str, markers: &mut Markers) -> String {
    let mut result = String::with_capacity(text.len());
    let mut rest = text;
    let mut count = 0;
    while let Some(at) = rest.find(VALUE) {
        let (before, value) = rest.split_at(at);
        result.push_str(before);
        let Some(end) = value.find(']') else {
            rest = value;
            break;
        };
        let (ciphertext, after) = value.split_at(end + 1);
        result.push_str(&markers.add(&format!("{name}#{count}"), ciphertext));
        count += 1;
        rest = after;
    }

    result.push_str(rest);
    result
}

/// Removes a top-level key and its value from YAML text, preserving the preceding line numbers.
fn without_block(text: &str, key: &str) -> String {
    let mut skipping = false;
    let lines = text.split_inclusive('\n').filter(|line| {
        let nested = line.starts_with([' ', '\t', '\n', '\r']) || line.starts_with("- ");
        skipping = line.starts_with(key) || (skipping && nested);
        !skipping
    });
    lines.collect()
}

/// Simulates decryption of a dotenv file, dropping encrypted comments.
fn dotenv(text: &str, name: &str, markers: &mut Markers) -> String {
    let lines = text.split_inclusive('\n').filter(|line| {
        !line.starts_with("sops_") && !line.trim_start_matches('#').starts_with(VALUE)
    });
    let mut result = String::with_capacity(text.len());
    for line in lines {
        let (key, value) = line.split_once('=').unwrap_or((line, ""));
        if is_value(value.trim_end()) {
            let marker = markers.add(&format!("{name}#{key}"), value.trim_end());
            result.push_str(&format!("{key}={marker}\n"));
        } else {
            result.push_str(line);
        }
    }
    result
}

/// Converts a dotenv file to a mapping with a `sops` block, whose lists are flattened in the file.
pub(super) fn dotenv_document(text: &str) -> Node {
    let (mut values, mut block) = (Vec::new(), Vec::new());
    let mut age = Vec::new();
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    for (key, value) in lines.filter_map(|line| line.split_once('=')) {
        if key.starts_with("sops_age__") && key.ends_with("__map_enc") {
            age.push(Node::map([(
                "enc",
                Node::string(value.replace("\\n", "\n")),
            )]));
        }

        let value = Node::string(value);
        match key
            .strip_prefix("sops_")
            .map(|it| (it, it.split_once("__")))
        {
            Some((_, Some((list, _)))) => block.push((list, Node::seq([value]))),
            Some((field, None)) => block.push((field, value)),
            None => values.push((key, value)),
        }
    }

    if !age.is_empty() {
        block.retain(|(field, _)| *field != "age");
        block.push(("age", Node::seq(age)));
    }
    Node::map([("sops", Node::map(block))].into_iter().chain(values))
}

/// Returns one marker for a whole file, whose ciphertext SOPS stores under `data`.
fn binary(text: &str, name: &str, markers: &mut Markers) -> String {
    // The rest of the file also changes when only the recipients do.
    let document = yaml::from_json(text, FileId::NONE).ok();
    let data = document.as_ref().and_then(|it| it.str_at(&["data"]));
    markers.add(name, data.unwrap_or(text)).to_string()
}

fn json(text: &str, name: &str, markers: &mut Markers) -> Option<String> {
    let mut node = yaml::from_json(text, FileId::NONE).ok()?;
    node.remove("sops");
    mark_values(&mut node, name, 0, markers);
    Some(yaml::to_json(&node))
}

/// Replaces each encrypted value with a marker derived from its path.
pub(super) fn mark_values(node: &mut Node, path: &str, depth: usize, markers: &mut Markers) {
    if depth > Limits::default().depth {
        return;
    }

    match &mut node.value {
        Value::Scalar(text) if is_value(text) => {
            let span = node.span;
            *node = Node::string(markers.add(path, text)).at(span);
            node.unknown = true;
        }
        Value::Scalar(_) => {}
        Value::Sequence(items) => {
            for (at, item) in items.make_mut().iter_mut().enumerate() {
                mark_values(item, &format!("{path}/{at}"), depth + 1, markers);
            }
        }
        Value::Mapping(entries) => {
            for entry in entries.make_mut() {
                let key = entry.key.text().map_or("", |text| text);
                mark_values(
                    &mut entry.value,
                    &format!("{path}/{key}"),
                    depth + 1,
                    markers,
                );
            }
        }
    }
}
