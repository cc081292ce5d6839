//! Merges the values of a release: `valuesFrom` in order, then inline `values`.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use helm::Data;
use model::Problem;
use yaml::{Node, SourceMap, Span, Text};

use super::Request;
use crate::Settings;
use crate::objects::spec::{items, text};
use crate::objects::values::ValuesSource;
use crate::release::chart::data;

/// The merged values of a release.
pub(super) struct MergedValues {
    pub values: Data,
    /// The reason why the values may be incomplete.
    pub incomplete: Option<EcoString>,
    /// Required references whose object does not exist.
    pub missing: Vec<Problem>,
}

/// An error that the controller reports when resolving values.
pub(super) struct Error {
    pub message: EcoString,
    pub span: Span,
}

/// An entry of `valuesFrom`.
struct Entry<'a> {
    namespace: &'a str,
    kind: EcoString,
    name: EcoString,
    key: EcoString,
    target: EcoString,
    literal: bool,
    optional: bool,
}

/// The value that an entry resolves to.
enum EntryValue {
    Text(EcoString),
    /// The value exists but is unknown. Contains its marker, if it already has one.
    Unreadable(Option<Text>),
    /// An optional object or key is missing.
    Skipped,
    /// A required object is missing.
    Missing,
}

/// Merges the values of a release.
///
/// The controller merges the inline values before setting each `targetPath`, and again at the
/// end. A `targetPath` therefore overrides an inline value only if the two share a Go map. See
/// [`Layers`].
pub(super) fn merge(request: &Request<'_>) -> Result<MergedValues, Error> {
    let object = request.object;
    let inline = object.path(&["spec", "values"]).map(data::from_node);
    let mut layers = Layers::new(inline.filter(|inline| matches!(inline, Data::Map(_))));
    let mut merged = MergedValues {
        values: Data::map(),
        incomplete: None,
        missing: Vec::new(),
    };

    let entries = items(object.path(&["spec", "valuesFrom"]));
    for (index, node) in entries.enumerate() {
        let entry = Entry::read(node, &request.key.namespace);
        let provided = request
            .provided
            .get(index)
            .unwrap_or(&ValuesSource::Missing);

        let to_error = |message: EcoString| Error {
            message,
            span: node.span,
        };
        match entry
            .resolve(provided, request.settings)
            .map_err(to_error)?
        {
            EntryValue::Skipped => {}
            EntryValue::Missing => {
                let source = request.spec.values_from.get(index);
                let missing = source.map(|source| Problem::MissingSubstituteSource {
                    reference: source.reference.clone(),
                });
                merged.missing.extend(missing);

                if !entry.target.is_empty() {
                    layers
                        .set(&entry.target, &entry.marker(), true)
                        .map_err(|error| to_error(entry.unresolved(&error)))?;
                }

                // Linking decides whether the source exists. Its values are unknown.
                merged
                    .incomplete
                    .get_or_insert_with(|| "a `valuesFrom` source is not in the repository".into());
            }
            EntryValue::Text(text) if entry.target.is_empty() => {
                let values =
                    data::from_yaml(&text).map_err(|error| to_error(entry.unresolved(&error)))?;
                layers.merge(&values);
                if let ValuesSource::Object(source) = provided
                    && entry.kind == "ConfigMap"
                    && let Some(value) = source.node.path(&["data", &entry.key])
                {
                    request.usage.borrow_mut().values.push((text, value.span));
                }
            }
            EntryValue::Unreadable(_) if entry.target.is_empty() => {
                merged.incomplete.get_or_insert_with(|| {
                    eco_format!(
                        "values of {} {}/{} cannot be read from the repository",
                        entry.kind,
                        entry.namespace,
                        entry.name
                    )
                });
            }
            EntryValue::Text(text) => layers
                .set(&entry.target, &text, entry.literal)
                .map_err(|error| to_error(entry.unresolved(&error)))?,
            EntryValue::Unreadable(marker) => {
                let marker = marker.unwrap_or_else(|| entry.marker());
                layers
                    .set(&entry.target, &marker, true)
                    .map_err(|error| to_error(entry.unresolved(&error)))?;
            }
        }
    }
    merged.values = layers.finish();

    if let Some(preserved) = request.action.and_then(|it| it.preserved.as_ref()) {
        let new = std::mem::replace(&mut merged.values, preserved.supplied.clone());
        data::merge(&mut merged.values, &new);
    }
    Ok(merged)
}

/// Returns the text that an entry of `valuesFrom` reads from a rendered object, and its node. The
/// text of an encrypted file has markers.
pub(super) fn provided_text<'a>(
    entry: &Node,
    object: &'a Node,
    source_map: &SourceMap,
) -> Option<(EcoString, &'a Node)> {
    let entry = Entry::read(entry, "");
    let mut fields = ["stringData", "data"].into_iter();
    let node = fields.find_map(|field| object.path(&[field, &entry.key]))?;
    if let EntryValue::Text(text) = entry.read_key(object)? {
        return Some((text, node));
    }
    // One marker replaces the file of a generator, but its span leads to the simulated decryption.
    let span = source_map.resolve(node.span).filter(|it| it.start == 0)?;
    let text = EcoString::from(&*source_map.get(span.file)?.text);
    yaml::unknown::contains(&text).then_some((text, node))
}

impl<'a> Entry<'a> {
    fn read(node: &'a Node, namespace: &'a str) -> Self {
        let string = |field: &str| text(node.get(field));
        let flag = |field: &str| node.get(field).and_then(Node::as_bool) == Some(true);
        Entry {
            namespace,
            kind: string("kind").unwrap_or_default(),
            name: string("name").unwrap_or_default(),
            key: string("valuesKey").unwrap_or_else(|| "values.yaml".into()),
            target: string("targetPath").unwrap_or_default(),
            literal: flag("literal"),
            optional: flag("optional"),
        }
    }

    /// Returns the stand-in for the entry's value.
    fn marker(&self) -> Text {
        let (kind, namespace, name) = (&self.kind, self.namespace, &self.name);
        yaml::unknown::marker(&eco_format!("{kind}/{namespace}/{name}#{}", self.key))
    }

    /// Formats the controller's error for an unresolvable entry.
    fn unresolved(&self, reason: &str) -> EcoString {
        let optional = if self.optional { " optional" } else { "" };
        eco_format!(
            "could not resolve{optional} {} chart values reference '{}/{}' with key '{}': {reason}",
            self.kind,
            self.namespace,
            self.name,
            self.key
        )
    }

    fn resolve(
        &self,
        provided: &ValuesSource,
        settings: &Settings,
    ) -> Result<EntryValue, EcoString> {
        if !matches!(self.kind.as_str(), "ConfigMap" | "Secret") {
            return Err(self.unresolved("unsupported values reference kind"));
        }

        let key_not_found = |keys: &[EcoString]| {
            if self.optional {
                Ok(EntryValue::Skipped)
            } else {
                let keys = match keys {
                    [] => EcoString::from("the object has no keys"),
                    keys => eco_format!("available keys: {}", keys.join(", ")),
                };
                Err(eco_format!("{} ({keys})", self.unresolved("key not found")))
            }
        };

        Ok(match provided {
            ValuesSource::Missing if self.optional => EntryValue::Skipped,
            ValuesSource::Missing => EntryValue::Missing,
            ValuesSource::UnknownName | ValuesSource::Runtime(..) | ValuesSource::Declared(_) => {
                EntryValue::Unreadable(None)
            }
            ValuesSource::Object(object) => match self.read_key(&object.node) {
                Some(value) => value,
                None => return key_not_found(&keys(&object.node)),
            },
            ValuesSource::Recorded(entries) => {
                match entries.iter().find(|(key, _)| *key == self.key) {
                    Some((_, Some(value))) => EntryValue::Text(value.clone()),
                    None if self.optional => EntryValue::Skipped,
                    // FL-R015 reports a missing key, and says how to refresh the record.
                    _ => EntryValue::Unreadable(None),
                }
            }
            ValuesSource::Extended(source, declaration) => {
                let is_declared = match &**declaration {
                    ValuesSource::Declared(Some(keys)) => keys.contains(&self.key),
                    ValuesSource::External(index) => settings
                        .substitutions
                        .get(*index)
                        .is_some_and(|it| it.variables.iter().any(|(name, _)| *name == self.key)),
                    _ => false,
                };
                let is_added = is_declared && !source.lists(&self.key);
                return self.resolve(if is_added { declaration } else { source }, settings);
            }
            ValuesSource::External(index) => {
                let external = settings.substitutions.get(*index);
                let variables = external.map(|e| e.variables.as_slice()).unwrap_or_default();
                match variables.iter().find(|(name, _)| *name == self.key) {
                    Some((_, Some(value))) => EntryValue::Text(value.clone()),
                    Some((_, None)) => EntryValue::Unreadable(None),
                    // A declaration without variables may have any key.
                    None if variables.is_empty() => EntryValue::Unreadable(None),
                    None => {
                        let names: Vec<_> =
                            variables.iter().map(|(name, _)| name.clone()).collect();
                        return key_not_found(&names);
                    }
                }
            }
        })
    }

    /// Reads the entry's key from a rendered ConfigMap or Secret.
    fn read_key(&self, object: &Node) -> Option<EntryValue> {
        let secret = self.kind == "Secret";
        let plain = object.path(&["stringData", &self.key]);
        if let Some(value) = plain.filter(|_| secret) {
            return Some(plain_value(value));
        }
        let data = object.get("data");
        match data.and_then(|data| data.get(&self.key)) {
            Some(value) if secret && !is_unknown(value) => Some(base64_value(value)),
            Some(value) => Some(plain_value(value)),
            None => data
                .is_some_and(|data| data.unknown)
                .then_some(EntryValue::Unreadable(None)),
        }
    }
}

fn keys(object: &Node) -> Vec<EcoString> {
    let fields = ["data", "stringData"].into_iter();
    let entries = fields
        .filter_map(|field| object.get(field))
        .flat_map(Node::entries);
    entries
        .filter_map(|entry| entry.key.text().cloned())
        .collect()
}

/// Whether a value is entirely unknown. Text around an embedded marker is still known.
fn is_unknown(value: &Node) -> bool {
    value.text().is_none_or(|text| {
        yaml::unknown::is_marker(text) || (value.unknown && !yaml::unknown::contains(text))
    })
}

fn plain_value(value: &Node) -> EntryValue {
    match value.text() {
        Some(text) if !is_unknown(value) => EntryValue::Text(text.clone()),
        text => EntryValue::Unreadable(text.and_then(|text| as_marker(text))),
    }
}

/// Returns the marker if `text` consists of exactly one.
fn as_marker(text: &str) -> Option<Text> {
    let text = text.trim();
    yaml::unknown::is_marker(text).then(|| text.into())
}

fn base64_value(value: &Node) -> EntryValue {
    use base64::Engine as _;
    let engine = base64::engine::general_purpose::STANDARD;
    let joined: String = value
        .text()
        .map(|text| text.split_ascii_whitespace().collect())
        .unwrap_or_default();
    let text = engine
        .decode(joined)
        .ok()
        .and_then(|bytes| String::from_utf8(bytes).ok());
    match text {
        Some(text) if !yaml::unknown::is_marker(text.trim()) => EntryValue::Text(text.into()),
        text => EntryValue::Unreadable(text.as_deref().and_then(as_marker)),
    }
}

/// A map key.
type Key = Arc<[u8]>;

/// Emulates map aliasing in the controller's merge.
///
/// A map is copied if both sides have one, and shared otherwise. Setting a value in a shared
/// map also changes the inline values, so it survives the final merge.
struct Layers {
    result: Data,
    inline: Option<Data>,
    /// Paths of the collections that `result` shares with the inline values.
    shared: Vec<Vec<Key>>,
}

impl Layers {
    fn new(inline: Option<Data>) -> Self {
        Layers {
            result: Data::map(),
            inline,
            shared: Vec::new(),
        }
    }

    fn merge(&mut self, values: &Data) {
        data::merge(&mut self.result, values);
    }

    fn set(&mut self, path: &str, value: &str, literal: bool) -> Result<(), EcoString> {
        self.shared.clear();
        if let Some(inline) = &self.inline {
            collect_shared(&self.result, inline, &mut Vec::new(), &mut self.shared);
            data::merge(&mut self.result, inline);
        }

        let set = if literal {
            self.result.set_text_at_path(path, value.as_bytes())
        } else {
            self.result.set_at_path(path, value.as_bytes())
        };
        set.map_err(EcoString::from)?;

        for key_path in &self.shared {
            let changed = get_path(&self.result, key_path);
            let aliased = self
                .inline
                .as_mut()
                .and_then(|inline| get_path_mut(inline, key_path));
            if let (Some(changed), Some(aliased)) = (changed, aliased) {
                match (&*aliased, changed) {
                    // Growing a Go slice breaks the aliasing.
                    (Data::List(old), Data::List(new)) if old.len() != new.len() => {}
                    (Data::List(_), Data::List(_)) | (Data::Map(_), Data::Map(_)) => {
                        *aliased = changed.clone();
                    }
                    _ => {}
                }
            }
        }

        Ok(())
    }

    fn finish(mut self) -> Data {
        if let Some(inline) = &self.inline {
            data::merge(&mut self.result, inline);
        }
        self.result
    }
}

/// Collects the paths that become shared when the inline values are merged into `result`.
fn collect_shared(
    result: &Data,
    inline: &Data,
    key_path: &mut Vec<Key>,
    shared: &mut Vec<Vec<Key>>,
) {
    let Data::Map(entries) = inline else {
        return;
    };

    for (key, value) in entries {
        let base = match result {
            Data::Map(existing) => existing.get(key),
            _ => None,
        };
        key_path.push(key.clone());

        match (value, base) {
            (Data::Map(_), Some(existing @ Data::Map(_))) => {
                collect_shared(existing, value, key_path, shared)
            }
            (Data::Map(_) | Data::List(_), _) => shared.push(key_path.clone()),
            _ => {}
        }
        key_path.pop();
    }
}

fn get_path<'d>(data: &'d Data, key_path: &[Key]) -> Option<&'d Data> {
    key_path.iter().try_fold(data, |data, key| match data {
        Data::Map(entries) => entries.get(key),
        _ => None,
    })
}

fn get_path_mut<'d>(data: &'d mut Data, key_path: &[Key]) -> Option<&'d mut Data> {
    key_path.iter().try_fold(data, |data, key| match data {
        Data::Map(entries) => entries.get_mut(key),
        _ => None,
    })
}
