//! Reads the keys that a `sops` block lists in clear.

use std::collections::BTreeMap;

use ecow::EcoString;
use model::internal::Recipients;
use yaml::{FileId, Limits, Node, Step};

use super::format::{Format, dotenv_document};
use super::integrity::authenticated_paths;

/// The fields that identify a key of each type. Azure grants access to all versions of a key.
const IDENTIFIERS: [(&str, &[&str]); 7] = [
    ("age", &["recipient"]),
    ("azure_kv", &["vault_url", "name"]),
    ("gcp_kms", &["resource_id"]),
    ("hc_vault", &["vault_address", "engine_path", "key_name"]),
    ("hckms", &["key_id"]),
    ("kms", &["arn"]),
    ("pgp", &["fp"]),
];

/// The number of digits in a long OpenPGP key ID, which is the end of the fingerprint.
const KEY_ID_LENGTH: usize = 16;

/// Returns the recipients of a document, or `None` if it lists none.
pub(super) fn of_document(document: &Node) -> Option<Recipients> {
    let mut block = Block::default();
    document.get("sops")?.each_scalar(&mut |path, value| {
        block.add(path, value.text().map_or("", |text| text.as_str()));
    });
    Some(Recipients {
        values: authenticated_paths(document),
        ..block.finish()?
    })
}

/// Like [`of_document`], for an encrypted file.
pub(super) fn of_file(format: Format, text: &str) -> Option<Recipients> {
    match format {
        Format::Yaml => {
            let documents = yaml::parse(text, FileId::NONE, &Limits::MANIFEST).ok()?;
            of_document(documents.first()?)
        }
        Format::Json | Format::Binary => of_document(&yaml::from_json(text, FileId::NONE).ok()?),
        Format::Dotenv => Some(Recipients {
            values: authenticated_paths(&dotenv_document(text)),
            ..of_lines(text.lines().filter_map(|line| line.strip_prefix("sops_")))?
        }),
        Format::Ini => of_lines(text.lines().skip_while(|line| line.trim() != "[sops]")),
    }
}

/// Reads a flattened block, with lines such as `age__list_0__map_recipient=age1…`.
fn of_lines<'a>(lines: impl Iterator<Item = &'a str>) -> Option<Recipients> {
    let mut block = Block::default();
    for (key, value) in lines.filter_map(|line| line.split_once('=')) {
        let path: Vec<_> = key.trim().split("__").map(flattened_step).collect();
        block.add(&path, value);
    }
    block.finish()
}

fn flattened_step(text: &str) -> Step<'_> {
    match text.strip_prefix("list_").map(str::parse) {
        Some(Ok(index)) => Step::Index(index),
        _ => Step::Key(text.strip_prefix("map_").unwrap_or(text)),
    }
}

/// The fields of one key.
type Fields<'a> = BTreeMap<&'a str, &'a str>;

/// The keys of a group, by type and index.
type Group<'a> = BTreeMap<(&'a str, usize), Fields<'a>>;

#[derive(Default)]
struct Block<'a> {
    ungrouped: Group<'a>,
    groups: BTreeMap<usize, Group<'a>>,
    threshold: Option<usize>,
}

impl<'a> Block<'a> {
    fn add(&mut self, path: &[Step<'a>], value: &'a str) {
        let (group, rest) = match path {
            [Step::Key("shamir_threshold")] => {
                self.threshold = value.trim().parse().ok();
                return;
            }
            [Step::Key("key_groups"), Step::Index(index), rest @ ..] => {
                (self.groups.entry(*index).or_default(), rest)
            }
            _ => (&mut self.ungrouped, path),
        };

        if let [Step::Key(kind), Step::Index(index), Step::Key(field)] = *rest {
            let fields = group.entry((kind, index)).or_default();
            fields.insert(field, value.trim());
        }
    }

    fn finish(self) -> Option<Recipients> {
        // SOPS reads `key_groups` only if the block has no keys of its own.
        let groups: Vec<_> = if self.ungrouped.is_empty() {
            self.groups
                .values()
                .map(identifiers)
                .collect::<Option<_>>()?
        } else {
            vec![identifiers(&self.ungrouped)?]
        };
        if groups.is_empty() {
            return None;
        }

        let threshold = self.threshold.filter(|it| (1..groups.len()).contains(it));
        Some(Recipients {
            threshold: threshold.unwrap_or(groups.len()),
            groups,
            values: Vec::new(),
        })
    }
}

/// Returns `None` if any key cannot be identified, because it may be the one that the cluster has.
fn identifiers(group: &Group<'_>) -> Option<Vec<EcoString>> {
    let mut found = Vec::new();
    for ((kind, _), fields) in group {
        let (_, names) = IDENTIFIERS.iter().find(|(known, _)| known == kind)?;
        let mut parts = Vec::new();
        for name in *names {
            parts.push(fields.get(name)?.trim_matches('/'));
        }
        found.push(normalize(kind, &parts.join("/")));
    }

    found.sort();
    Some(found)
}

/// Removes the differences between two spellings of one key.
fn normalize(kind: &str, identifier: &str) -> EcoString {
    match kind {
        "pgp" => {
            let digits = identifier.replace([' ', '!'], "").to_uppercase();
            let start = digits.len().saturating_sub(KEY_ID_LENGTH);
            digits.get(start..).unwrap_or(&digits).into()
        }
        // An SSH key has its type, its data and an optional comment.
        "age" => Vec::from_iter(identifier.split_whitespace().take(2))
            .join(" ")
            .into(),
        "azure_kv" => identifier.to_lowercase().into(),
        _ => identifier.into(),
    }
}
