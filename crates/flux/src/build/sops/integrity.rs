//! Finds the reasons why SOPS cannot decrypt a document that are evident without a key.
//!
//! The controller does not verify the MAC, so edits to values in clear are harmless.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ecow::{EcoString, eco_format};
use gostd::regexp::Regexp;
use gostd::time::Time;
use rustc_hash::FxHashMap;
use yaml::{Node, SourceMap, Span, Step};

use super::age;
use super::format::is_value;

/// The fields of the `sops` block that hold the encrypted data key.
const KEY_SOURCES: [&str; 8] = [
    "age",
    "pgp",
    "kms",
    "gcp_kms",
    "hckms",
    "azure_kv",
    "hc_vault",
    "key_groups",
];

/// The fields of the `sops` block that select the encrypted values. They exclude each other.
const SELECTORS: [&str; 6] = [
    "encrypted_regex",
    "unencrypted_regex",
    "encrypted_suffix",
    "unencrypted_suffix",
    "encrypted_comment_regex",
    "unencrypted_comment_regex",
];

const RESTORE: &str = "restore the file from Git history, or encrypt it again";

/// A reason why decryption fails. The message never quotes a value.
#[derive(Debug)]
pub(crate) struct Damage {
    pub message: EcoString,
    pub span: Span,
}

/// The result of inspecting a document.
#[derive(Debug, Default)]
pub(crate) struct Inspection {
    /// The first reason why decryption fails.
    pub damage: Option<Damage>,
    /// The first encrypted value that SOPS passes through, because the block does not select it.
    pub ciphertext: Option<Span>,
}

/// Inspects a document with a `sops` block. A sample, which has no keys and an abbreviated MAC,
/// stands for a valid document.
pub(super) fn inspect(document: &Node) -> Inspection {
    let Some(entry) = document.entry("sops") else {
        return Inspection::default();
    };

    let block = &entry.value;
    let mac = block.str_at(&["mac"]).and_then(initialization_vector);
    let has_keys = KEY_SOURCES
        .iter()
        .filter_map(|source| block.get(source))
        .any(|keys| !keys.items().is_empty());
    if mac.is_none() && !has_keys {
        return Inspection::default();
    }

    let selection = if !has_keys {
        Err("lists no key (\"No keys found in file\")")
    } else if mac.is_some() && !has_timestamp(block) {
        Err("has no valid `lastmodified` (\"parsing time\")")
    } else if mac.is_some() && has_only_damaged_keys(block) {
        Err("has a truncated or garbled `enc` for each age key (\"cannot get sops data key\")")
    } else {
        Selection::read(block)
    };

    match selection {
        Ok(Some(selection)) => inspect_values(document, &selection, mac),
        Ok(None) => Inspection::default(),
        Err(fault) => Inspection {
            damage: Some(Damage {
                message: eco_format!("the `sops` block {fault}; {RESTORE}"),
                span: entry.key.span,
            }),
            ciphertext: None,
        },
    }
}

fn has_only_damaged_keys(block: &Node) -> bool {
    KEY_SOURCES.into_iter().all(|source| {
        let mut keys = block.get(source).into_iter().flat_map(Node::items);
        keys.all(|key| source == "age" && key.str_at(&["enc"]).is_some_and(age::is_damaged))
    })
}

/// Returns the initialization vector of each value, with the keys that SOPS authenticates with it.
pub(super) fn authenticated_paths(document: &Node) -> Vec<(EcoString, EcoString)> {
    let mut found = Vec::new();
    let Some(mac) = document
        .str_at(&["sops", "mac"])
        .and_then(initialization_vector)
    else {
        return found;
    };

    document.each_scalar(&mut |path, value| {
        // Only a sample repeats the vector of its MAC.
        if let Some(vector) = value.as_str().and_then(initialization_vector)
            && vector != mac
        {
            found.push((vector.into(), keys_of(path).join(".").into()));
        }
    });
    found
}

fn keys_of<'a>(path: &[Step<'a>]) -> Vec<&'a str> {
    let keys = path.iter().filter_map(|step| match step {
        Step::Key(key) => Some(*key),
        Step::Index(_) => None,
    });
    keys.collect()
}

fn has_timestamp(block: &Node) -> bool {
    let text = block.get("lastmodified").and_then(Node::text);
    text.is_some_and(|text| Time::parse(b"2006-01-02T15:04:05Z07:00", text.as_bytes()).is_ok())
}

/// The rule by which the keys above a value decide whether it is encrypted.
struct Selection<'a> {
    field: &'static str,
    pattern: &'a str,
    regex: Option<Regexp>,
}

impl<'a> Selection<'a> {
    /// Returns `None` if comments decide, or the expression is not supported.
    fn read(block: &'a Node) -> Result<Option<Self>, &'static str> {
        let mut set = SELECTORS
            .into_iter()
            .filter_map(|field| Some((field, block.str_at(&[field]).filter(|it| !it.is_empty())?)));
        let (field, pattern) = set.next().unwrap_or(("unencrypted_suffix", "_unencrypted"));
        if set.next().is_some() {
            return Err(
                "selects the encrypted values in two ways (\"Cannot use more than one of\")",
            );
        }

        let regex = match field.ends_with("regex").then(|| Regexp::new(pattern)) {
            _ if field.ends_with("comment_regex") => return Ok(None),
            Some(Err(_)) => return Ok(None),
            regex => regex.and_then(Result::ok),
        };
        Ok(Some(Selection {
            field,
            pattern,
            regex,
        }))
    }

    fn is_encrypted(&self, keys: &[&str]) -> bool {
        let matches = keys.iter().any(|key| match &self.regex {
            Some(regex) => regex.is_match(key.as_bytes()),
            None => key.ends_with(self.pattern),
        });
        matches == self.field.starts_with("encrypted")
    }
}

/// `mac` is the initialization vector of the MAC, unless that is abbreviated.
fn inspect_values(document: &Node, selection: &Selection<'_>, mac: Option<&str>) -> Inspection {
    let mut found = Inspection::default();
    let mut seen: FxHashMap<&str, Vec<&str>> = FxHashMap::default();
    document.each_scalar(&mut |path, value| {
        let keys = keys_of(path);
        let text = value.text().map_or("", |text| text.as_str());
        if keys.first() == Some(&"sops") || value.is_null() || text.is_empty() {
            return;
        }

        if !selection.is_encrypted(&keys) {
            if is_ciphertext(text) {
                found.ciphertext.get_or_insert(value.span);
            }
            return;
        }

        let fault = match initialization_vector(text) {
            _ if !is_value(text) && !text.starts_with("ENC[") => eco_format!(
                "is in clear, but `{}: {}` selects it for encryption (\"does not match sops' data \
                 format\"); edit the file only with `sops`, and do not patch encrypted fields",
                selection.field,
                selection.pattern
            ),
            None if mac.is_some() => {
                eco_format!("is truncated or garbled (\"Could not decrypt value\"); {RESTORE}")
            }
            // SOPS authenticates the keys above a value, and draws a new vector for each path.
            Some(vector) if mac.is_some_and(|mac| mac != vector) => {
                let first = seen.entry(vector).or_insert_with(|| keys.clone());
                if *first == keys {
                    return;
                }
                eco_format!(
                    "has the ciphertext of `{}`, which is valid under one key only (\"message \
                     authentication failed\"); set the value with `sops`",
                    first.join(".")
                )
            }
            _ => return,
        };
        found.damage.get_or_insert_with(|| Damage {
            message: eco_format!("`{}` {fault}", yaml::display_path(path)),
            span: value.span,
        });
    });

    found
}

/// Finds an encrypted value that kustomize took from a file with another data key than the
/// object's. A file that was copied and then edited keeps its data key.
pub(super) fn merged_value(object: &Node, sources: &SourceMap) -> Option<Damage> {
    let mut data_keys = Vec::new();
    object.get("sops")?.each_scalar(&mut |path, value| {
        if matches!(path.last(), Some(Step::Key("enc"))) {
            let lines = value.as_str().unwrap_or_default().lines();
            data_keys.extend(
                lines
                    .filter(|line| !line.contains(' '))
                    .max_by_key(|it| it.len()),
            );
        }
    });

    // Each inline patch is a virtual file, but those of one kustomization can belong together.
    let file_of = |node: &Node| sources.resolve(node.span).unwrap_or(node.span).file;
    let own = file_of(object.path(&["sops", "mac"])?);
    let mut is_foreign = FxHashMap::default();
    let mut found = None;
    object.each_scalar(&mut |path, value| {
        let file = file_of(value);
        let lacks_key = || {
            let text = sources.get(file).map(|file| file.text.clone());
            text.is_some_and(|text| !data_keys.iter().any(|key| text.contains(key)))
        };
        if file != own
            && !data_keys.is_empty()
            && value.as_str().is_some_and(is_ciphertext)
            && *is_foreign.entry(file).or_insert_with(lacks_key)
        {
            found.get_or_insert_with(|| Damage {
                message: eco_format!(
                    "`{}` is from a file with another data key (\"message authentication \
                     failed\"); keep the values of one object in one encrypted file",
                    yaml::display_path(path)
                ),
                span: value.span,
            });
        }
    });

    found
}

/// Whether a string is a value that SOPS has encrypted, rather than some other `ENC[…]`.
pub(super) fn is_ciphertext(text: &str) -> bool {
    text.starts_with("ENC[AES256_GCM,data:") && is_value(text)
}

/// Returns the initialization vector of a well-formed encrypted value.
fn initialization_vector(text: &str) -> Option<&str> {
    let (data, rest) = text
        .strip_prefix("ENC[AES256_GCM,data:")?
        .split_once(",iv:")?;
    let (vector, rest) = rest.split_once(",tag:")?;
    let (tag, rest) = rest.split_once(",type:")?;
    let (kind, _) = rest.split_once(']')?;
    let length = |part: &str| STANDARD.decode(part).map_or(0, |bytes| bytes.len());
    let is_valid = length(data) > 0
        && length(vector) > 0
        && length(tag) == 16
        && ["str", "int", "float", "bytes", "bool", "time", "comment"].contains(&kind);
    is_valid.then_some(vector)
}
