//! Collects the strings that originate in Secrets.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD as BASE64;
use model::{Problem, RenderedEntrypoint};
use yaml::{FileId, Node, SourceFile};

use super::mask::SecretMask;
use super::{MIN_SECRET_LEN, is_variable, url};

/// Longer values are matched in pieces.
const MAX_PATTERN_LEN: usize = 256;
/// The minimum length of a word that cannot occur by coincidence.
const MIN_TOKEN_LEN: usize = 8;

/// The relation of a string to the secret that it comes from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    /// A word of a script, a configuration file or prose.
    TextWord,
    /// A word of a value without spaces. Parsers split values and quote one part.
    ValueWord,
    /// A whole value.
    Value,
}

/// Secret strings, in lower case.
#[derive(Default)]
pub(super) struct Secrets(pub BTreeMap<String, Part>);

impl Secrets {
    /// Adds the values written in a manifest, which may be invalid and never rendered.
    pub fn add_file(&mut self, file: &SourceFile, mask: &SecretMask) {
        let mut seen = BTreeSet::new();
        for (number, column) in mask.columns() {
            let line = file.line(number as u32 + 1).unwrap_or_default();
            let value = line.get(column..).unwrap_or_default();
            if !seen.insert(value) {
                continue;
            }
            let uncommented = value.split(" #").next().unwrap_or_default();
            self.add_value(value);
            self.add_encoded(uncommented.trim().trim_matches(['"', '\'', ',']));
        }
        if file.name.to_ascii_lowercase().contains("kustomization") {
            self.add_urls(&file.text);
        }
    }

    /// Adds the data of rendered Secrets and the credentials of sources.
    pub fn add_entrypoint(&mut self, entrypoint: &RenderedEntrypoint) {
        let consumed: BTreeSet<_> = (entrypoint.components.iter())
            .flat_map(|c| c.variable_sources().iter().chain(c.value_sources()))
            .map(|source| &source.reference.name)
            .collect();
        for component in &entrypoint.components {
            for problem in &component.problems {
                if let Problem::RemoteBase { url, .. } = problem {
                    self.add_urls(url);
                }
            }
            for object in component.objects() {
                let identity = &object.identity;
                // A chart only derives its Secrets from other input.
                let is_origin = object.template.is_none() || consumed.contains(&identity.name);
                if identity.kind == "Secret" && is_origin {
                    self.add_secret(&object.node);
                } else if identity.group == "source.toolkit.fluxcd.io" {
                    self.add_urls(object.node.str_at(&["spec", "url"]).unwrap_or_default());
                }
            }
        }
    }

    /// Adds the credentials of the URLs in a text.
    pub fn add_urls(&mut self, text: &str) {
        for range in url::credentials(text) {
            let credential = &text[range];
            self.add_value(credential);
            self.add_value(credential.rsplit(':').next().unwrap_or_default());
        }
    }

    fn add_secret(&mut self, secret: &Node) {
        let fields = ["data", "stringData"]
            .into_iter()
            .filter_map(|field| secret.get(field));
        for entry in fields.flat_map(Node::entries) {
            match entry.value.text() {
                Some(text) => self.add_encoded(text),
                None => self.add_scalars(&entry.value),
            }
        }
    }

    /// Adds a value that may be base64.
    pub fn add_encoded(&mut self, text: &str) {
        let joined: String = text.split_ascii_whitespace().collect();
        if let Ok(bytes) = BASE64.decode(joined.trim_end_matches('='))
            && let Ok(decoded) = std::str::from_utf8(&bytes)
        {
            if yaml::unknown::is_marker(decoded) {
                return;
            }
            self.add_document(decoded);
        }
        self.add_document(text);
    }

    /// Adds a value that may be parsed as YAML, as Helm values and substituted variables are.
    fn add_document(&mut self, text: &str) {
        self.add_value(text);
        if !text.contains("ENC[")
            && let Ok(node) = yaml::manifest_to_json(text, FileId::NONE, false)
        {
            self.add_scalars(&node);
        }
    }

    fn add_scalars(&mut self, node: &Node) {
        if let Some(text) = node.text().filter(|_| !node.is_null()) {
            self.add_value(text);
        }
        for child in node
            .items()
            .iter()
            .chain(node.entries().iter().map(|entry| &entry.value))
        {
            self.add_scalars(child);
        }
    }

    fn add_value(&mut self, value: &str) {
        let bare = value.trim().trim_matches(['"', '\'']);
        if is_variable(bare) || bare.starts_with("ENC[") {
            return;
        }
        let known = without_variables(&yaml::unknown::replace(value, "\n"));
        if known.trim().len() >= MIN_SECRET_LEN {
            self.insert(&BASE64.encode(value), Part::Value);
        }
        for line in known.lines().map(str::trim) {
            let quoted = format!("{line:?}");
            self.insert(line, Part::Value);
            self.insert(&quoted[1..quoted.len() - 1], Part::Value);
            let part = match line.contains(' ') || line.ends_with(':') {
                true => Part::TextWord,
                false => Part::ValueWord,
            };
            // Helm splits a `targetPath` value at commas.
            for word in words(line)
                .chain(line.split([',', '=']))
                .filter(|word| word.len() >= MIN_SECRET_LEN)
            {
                self.insert(word, part);
            }
        }
    }

    fn insert(&mut self, mut text: &str, part: Part) {
        while !text.is_empty() {
            let (piece, rest) = text.split_at(text.floor_char_boundary(MAX_PATTERN_LEN));
            if piece.len() >= MIN_SECRET_LEN || piece.contains(is_word_char) {
                let known = self.0.entry(piece.to_ascii_lowercase()).or_insert(part);
                *known = part.max(*known);
            }
            text = rest;
        }
    }
}

/// Replaces variable references with their defaults, because findings must be able to name them.
/// A reference stays if it looks like a part of a generated password.
fn without_variables(value: &str) -> String {
    let mut kept = String::new();
    for piece in value.split_inclusive('}') {
        let (before, reference) = piece.split_at(piece.rfind("${").unwrap_or(0));
        let inner = reference
            .strip_prefix("${")
            .and_then(|rest| rest.strip_suffix('}'))
            .unwrap_or_default();
        let (name, default) = inner
            .split_once(":-")
            .or_else(|| inner.split_once(":="))
            .unwrap_or((inner, ""));
        let is_generated = name.contains(char::is_lowercase) && is_token(name);
        match !name.is_empty() && name.chars().all(is_word_char) && !is_generated {
            true => kept.extend([before, "\n", default, "\n"]),
            false => kept.push_str(piece),
        }
    }
    kept
}

pub(super) fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c| !is_word_char(c))
}

/// Whether a string is a single word with a long mix of letters and digits.
pub(super) fn is_token(text: &str) -> bool {
    text.chars().all(is_word_char)
        && text.split('_').any(|run| {
            run.len() >= MIN_TOKEN_LEN
                && run.contains(char::is_numeric)
                && run.contains(char::is_alphabetic)
        })
}
