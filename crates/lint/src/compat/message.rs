//! Converts between a [`Message`] and the strings of the released types and of other crates.
//!
//! No other module of this crate takes a text apart at its backticks. Fingerprints always do, even
//! if a name contains one, because released baselines must keep matching.

use std::collections::HashMap;
use std::fmt;

use ecow::{EcoString, eco_format};
use model::internal::message::{self, Part};

use crate::Finding;
use crate::message::{Message, PartKind};

/// The message of the diagnostic from which a finding was converted.
///
/// It travels in the finding's key, as its [secrets](super::secrets) do. It is not redacted, so it
/// is never printed, and it takes no part in comparisons.
#[derive(Clone, Default)]
pub(crate) struct Original(pub(super) Message);

impl fmt::Debug for Original {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("..")
    }
}

impl PartialEq for Original {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Original {}

/// Returns the message of a finding with the parts that its rule has given it. They are inferred
/// if the text has been replaced since, for example by redaction.
pub fn message_of(finding: &Finding) -> Message {
    let Original(original) = &finding.key.original;
    if original.text() == finding.message {
        original.clone()
    } else {
        finding.message.clone().into()
    }
}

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

/// Returns what fingerprints hash of a text: everything between its backticks.
pub(crate) fn hashed_names(text: &str) -> Vec<&str> {
    message::quoted(text).collect()
}

/// Returns the names that a phrase quotes, one per line, or else the whole phrase.
pub(crate) fn names_in(phrase: &str) -> EcoString {
    if phrase.contains('`') {
        hashed_names(phrase).join("\n").into()
    } else {
        phrase.into()
    }
}

/// Iterates over what a finding hashes, and what its strings have between backticks.
pub(crate) fn quotations(finding: &Finding) -> impl Iterator<Item = &str> {
    let notes = finding.details.iter().map(|note| &note.message);
    let texts = notes.chain([&finding.message]).chain(&finding.help);
    texts
        .flat_map(|text| message::quoted(text))
        .chain(finding.key_names())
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
