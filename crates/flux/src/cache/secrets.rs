//! Keeps the values of Secrets out of stored builds.

use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ecow::EcoString;
use kubeapi::internal::redact::{MASK, Matcher, recognisable_parts};
use memchr::memmem;
use model::Object;
use rustc_hash::FxHashMap;
use yaml::{Node, Tag, Value};

use crate::Settings;
use crate::objects::values::ValuesSource;
use crate::support::memo::{Digest, lock};

/// Shorter values occur in other objects by coincidence.
const MIN_COPIED_LEN: usize = 6;
/// The size from which the API server may reject a Secret.
const MAX_DATA_LEN: usize = 1 << 20;

/// The objects of one render that may derive from a Secret's value, by address.
#[derive(Default)]
pub(super) struct DerivedObjects(Mutex<FxHashMap<usize, Arc<Node>>>);

impl DerivedObjects {
    /// Whether a build with these inputs can see a Secret's value, even a transformed one.
    pub fn reach(&self, object: &Node, values: &[ValuesSource], settings: &Settings) -> bool {
        self.contains(object)
            || values.iter().any(|source| match source {
                ValuesSource::Object(object) => has_values(object) || self.contains(&object.node),
                ValuesSource::Runtime(object, _) => self.contains(&object.node),
                ValuesSource::External(index) => {
                    settings.substitutions.get(*index).is_some_and(|external| {
                        let mut variables = external.variables.iter();
                        external.kind == "Secret" && variables.any(|(_, value)| value.is_some())
                    })
                }
                ValuesSource::Extended(source, declaration) => [source, declaration]
                    .into_iter()
                    .any(|part| self.reach(object, std::slice::from_ref(&**part), settings)),
                ValuesSource::Recorded(_)
                | ValuesSource::Declared(_)
                | ValuesSource::UnknownName
                | ValuesSource::Missing => false,
            })
    }

    pub fn contains(&self, node: &Node) -> bool {
        lock(&self.0).contains_key(&std::ptr::from_ref(node).addr())
    }

    pub fn extend<'a>(&self, objects: impl Iterator<Item = &'a Arc<Object>>) {
        let nodes = objects.map(|object| (Arc::as_ptr(&object.node).addr(), object.node.clone()));
        lock(&self.0).extend(nodes);
    }
}

/// Whether an object is a Secret with a value that is neither empty nor unknown.
pub(crate) fn has_values(object: &Object) -> bool {
    object.identity.kind == "Secret"
        && ["data", "stringData"]
            .iter()
            .any(|field| object.node.get(field).is_some_and(is_readable))
}

fn is_readable(node: &Node) -> bool {
    match &node.value {
        Value::Scalar(text) => {
            !(text.is_empty() || node.is_null() || yaml::unknown::is_marker(text))
        }
        Value::Mapping(entries) => entries.iter().any(|entry| is_readable(&entry.value)),
        Value::Sequence(items) => !items.is_empty(),
    }
}

/// Whether YAML source may define or patch a Secret.
pub(super) fn may_define_secret(text: &str) -> bool {
    text.contains("stringData")
        || text.contains("secretGenerator")
        || has_data_key(text) && text.lines().any(declares_secret)
}

/// Patches often have `metadata` and refer to a Secret, but have no `data`.
fn has_data_key(text: &str) -> bool {
    text.match_indices("data")
        .any(|(at, _)| !text[..at].ends_with(char::is_alphabetic))
}

fn declares_secret(line: &str) -> bool {
    line.split("kind").skip(1).any(|rest| {
        let value = rest.trim_start_matches(['"', '\'', ':', ' ']);
        let after = value.strip_prefix("Secret");
        after.is_some_and(|after| !after.starts_with(char::is_alphabetic))
    })
}

/// The objects of a chart, with digests in place of the values of its Secrets.
pub(super) struct Digested {
    pub objects: Vec<Arc<Object>>,
    /// The replaced values, each encoded and then decoded.
    values: Vec<Vec<u8>>,
}

impl Digested {
    /// Replaces each value with a digest that depends on `key`. Returns `None` if an analysis
    /// would notice: it searches `stringData` for addresses, and validates the encoding, the size
    /// and the JSON of a registry's credentials.
    pub fn new(objects: &[Arc<Object>], key: Digest) -> Option<Self> {
        let (mut objects, mut values) = (objects.to_vec(), Vec::new());
        for object in objects.iter_mut().filter(|object| has_values(object)) {
            let node = Arc::make_mut(&mut Arc::make_mut(object).node);
            let kind = node.str_at(&["type"]).unwrap_or_default();
            if kind.starts_with("kubernetes.io/docker")
                || node.get("stringData").is_some_and(is_readable)
            {
                return None;
            }

            let mut size = 0;
            for entry in node.get_mut("data")?.entries_mut()?.make_mut() {
                if !is_readable(&entry.value) {
                    continue;
                }
                let text = entry.value.text().filter(|_| entry.value.tag == Tag::Str)?;
                size += text.len();
                let decoded = STANDARD.decode(text.as_bytes()).ok()?;
                if !is_public(&decoded) {
                    values.extend([text.as_bytes().to_vec(), decoded]);
                }
                let digest = Digest::of(("Secret value", key, text));
                entry.value.value = Value::Scalar(STANDARD.encode(digest.0).into());
            }

            if size > MAX_DATA_LEN {
                return None;
            }
        }

        Some(Digested { objects, values })
    }

    /// Whether a record contains one of the values, because the chart also put it elsewhere.
    /// `strings` are the record's strings, which may have a part of a value or encode it.
    pub fn occurs_in(&self, record: &[u8], strings: &[EcoString]) -> bool {
        let mut long = self.values.iter().filter(|it| it.len() >= MIN_COPIED_LEN);
        if long.any(|value| memmem::find(record, value).is_some()) {
            return true;
        }
        let decoded = self.values.iter().skip(1).step_by(2);
        let texts = decoded.filter_map(|value| str::from_utf8(value).ok());
        let parts = Matcher::exact(texts.flat_map(recognisable_parts), MASK);
        !parts.is_empty() && strings.iter().any(|text| parts.is_match(text))
    }
}

/// Whether a value is a marker, or a certificate, which charts also copy to their webhooks.
fn is_public(value: &[u8]) -> bool {
    str::from_utf8(value).is_ok_and(|text| {
        yaml::unknown::is_marker(text)
            || text.starts_with("-----BEGIN CERTIFICATE-----") && !text.contains("KEY-----")
    })
}

/// Returns the values of the Secrets among `objects` that are written in one of `inputs`.
pub(super) fn values_written_in(objects: &[Arc<Object>], inputs: &[EcoString]) -> Vec<String> {
    let mut values = Vec::new();
    for secret in objects.iter().filter(|object| has_values(object)) {
        let fields = ["data", "stringData"].map(|field| secret.node.get(field));
        for entry in fields.into_iter().flatten().flat_map(Node::entries) {
            let text = entry.value.text().map_or("", EcoString::as_str);
            let decoded = STANDARD.decode(text).ok();
            values.extend(decoded.and_then(|bytes| String::from_utf8(bytes).ok()));
            values.push(text.to_owned());
        }
    }

    values.retain(|value| {
        value.len() >= MIN_COPIED_LEN
            && !is_public(value.as_bytes())
            && inputs.iter().any(|input| input.contains(value.as_str()))
    });

    values
}

/// Adds the scalar values of a tree to `strings`.
pub(super) fn collect_scalars(node: &Node, strings: &mut Vec<EcoString>) {
    strings.extend(node.text().cloned());
    let values = node.entries().iter().map(|entry| &entry.value);
    for child in node.items().iter().chain(values) {
        collect_scalars(child, strings);
    }
}

#[cfg(test)]
mod tests {
    use super::may_define_secret;

    #[test]
    fn a_reference_does_not_define_a_secret() {
        for (text, expected) in [
            ("kind: Secret\ndata: {a: YQ==}", true),
            (r#"{"kind":"Secret","data":{"a":"YQ=="}}"#, true),
            ("stringData: {a: b}", true),
            ("metadata: {}\nsubstituteFrom: [{kind: Secret}]", false),
            ("kind: SecretStore\ndata: {}", false),
        ] {
            assert_eq!(may_define_secret(text), expected, "{text}");
        }
    }
}
