//! Recovers the names that a message quotes in backticks.
//!
//! The released types have messages as strings, many come from other crates, and released
//! fingerprints hash what lies between backticks, even if a name contains one. No other module of
//! this crate takes a message apart at its backticks.

use std::collections::HashMap;

use ecow::{EcoString, eco_format};
use model::internal::message::{self, Part};

use crate::Finding;
use crate::message::{Message, PartKind};

/// Infers the parts of a string. A last quotation that was cut off counts too.
impl<T: Into<EcoString>> From<T> for Message {
    fn from(text: T) -> Self {
        let text: EcoString = text.into();
        let kinds = [PartKind::Prose, PartKind::Quoted].into_iter().cycle();

        let mut message = Message::default();
        for (index, (kind, part)) in kinds.zip(text.split('`')).enumerate() {
            if index > 0 {
                message.push(PartKind::Prose, '`');
            }
            message.push(kind, part);
        }
        message
    }
}

/// Returns what a message quotes, including a last quotation that was cut off.
pub(crate) fn quoted(text: &str) -> Vec<&str> {
    message::quoted(text).collect()
}

/// Returns the names that a phrase quotes, one per line, or else the whole phrase.
pub(crate) fn names_in(phrase: &str) -> EcoString {
    if phrase.contains('`') {
        quoted(phrase).join("\n").into()
    } else {
        phrase.into()
    }
}

/// Iterates over the names and values that a finding shows or hashes. A long value is cut off.
pub(crate) fn quotations(finding: &Finding) -> impl Iterator<Item = &str> {
    let notes = finding.details.iter().map(|note| &note.message);
    let texts = notes.chain([&finding.message]).chain(&finding.help);
    texts
        .flat_map(|text| message::quoted(text))
        .chain(finding.key_names())
        .map(|quotation| quotation.trim_end_matches('…'))
}

/// Replaces each Kustomization that a message names with its phrase, if `phrases` has one.
pub fn rename_kustomizations(text: &str, phrases: &HashMap<String, String>) -> EcoString {
    let mut result = EcoString::new();
    let mut wording = "";
    for part in message::parts(text) {
        let name = match part {
            Part::Wording(text) => {
                wording = text;
                continue;
            }
            Part::Quoted(name) => name,
        };
        let before = std::mem::take(&mut wording);

        // Flux's source has the same name as the root Kustomization. Only its kind tells them apart.
        let is_source = before.ends_with("Repository ");
        match phrases.get(name) {
            Some(phrase) if !is_source => {
                result.push_str(before.trim_end_matches("Kustomization "));
                result.push_str(phrase);
            }
            _ => result.push_str(&eco_format!("{before}`{name}`")),
        }
    }
    result.push_str(wording);
    result
}
