//! Turns a changed line into a span that reports may quote.

use std::cell::OnceCell;

use kubeapi::internal::redact::{MASK, MIN_LEN, secret_data};
use kubeapi::internal::words::CREDENTIAL_KEYS;
use lint::SecretMask;
use model::Component;
use yaml::{SourceMap, Span};

use super::edits::{BASE, Edits, HEAD, Line};
use crate::Comparison;

/// The source of spans in the source map of the head.
pub(super) struct Quoter<'a> {
    comparison: &'a Comparison,
    /// The values of Secrets that another line of Git can have in clear.
    secrets: OnceCell<Vec<String>>,
}

impl<'a> Quoter<'a> {
    pub fn new(comparison: &'a Comparison) -> Self {
        Quoter {
            comparison,
            secrets: OnceCell::new(),
        }
    }

    /// Returns the span of a line. A removed line is at the position that it would have in the
    /// head. Such a line, and one whose value can reach a Secret, is copied to a file of its own.
    pub fn span(&self, line: Line, edits: &Edits<'_>) -> Option<Span> {
        let maps: [&SourceMap; 2] =
            [self.comparison.base(), self.comparison.head()].map(|it| it.source_map());
        let (at, file) = (
            maps[line.side].location(line.span)?,
            maps[line.side].get(line.span.file)?,
        );
        let raw = file.line(at.line)?;
        if line.side == HEAD && self.without_secret(raw).is_none() {
            return Some(line.span);
        }

        let mask = SecretMask::new(&file.name, &file.text);
        let text = mask.apply(at.line as usize - 1, raw).0;
        let text = self.without_secret(&text).unwrap_or(text);
        let before = match line.side {
            BASE => edits.position_in_head(&at.file, at.line as usize - 1),
            _ => at.line as usize - 1,
        };

        // Without the end marker, the line would be a document of unknown type, which is not quoted.
        let id = maps[HEAD].add(at.file, format!("{}{text}\n...\n", "\n".repeat(before)));
        let indent = text.len() - text.trim_start().len();
        Some(Span::new(
            id,
            before + indent,
            before + text.trim_end().len(),
        ))
    }

    /// Masks everything after the first key of a line, if a value in it may be secret.
    fn without_secret(&self, line: &str) -> Option<String> {
        let indent = line.len() - line.trim_start_matches([' ', '-']).len();
        // In a block scalar, the text before a colon need not be a key.
        let colon = line
            .find(": ")
            .filter(|at| *at >= indent && !line[indent..*at].contains(' '));
        let start = colon.map_or(indent, |colon| colon + 2);
        let (key, value) = line.split_at(start);
        let key = key.to_ascii_lowercase().replace(['_', '-'], "");

        let value = value.trim().trim_matches(['"', '\'']);
        // Such a value is hidden even if no rendered Secret has it.
        let is_credential = key
            .strip_suffix(": ")
            .is_some_and(|key| CREDENTIAL_KEYS.matches(key));
        let is_related = |secret: &String| {
            secret.len() >= MIN_LEN && (secret.contains(value) || value.contains(secret.as_str()))
        };
        let is_literal = value.len() >= MIN_LEN && !matches!(value, "true" | "false");
        (is_literal && (is_credential || self.secrets().iter().any(is_related)))
            .then(|| format!("{}{MASK}", &line[..start]))
    }

    fn secrets(&self) -> &[String] {
        self.secrets.get_or_init(|| {
            let snapshots = [self.comparison.base(), self.comparison.head()].into_iter();
            let entrypoints = self.comparison.entrypoints();
            let installations = entrypoints.flat_map(|it| it.transition.effects.installations());
            snapshots
                .flat_map(|snapshot| snapshot.entrypoints())
                .flat_map(|entrypoint| &entrypoint.components)
                .chain(installations)
                .flat_map(unrecognised_values)
                .collect()
        })
    }
}

/// Returns the values of a component's Secrets that come from Helm values, variables or whole files.
/// The redactor recognises the others.
pub(crate) fn unrecognised_values(component: &Component) -> impl Iterator<Item = String> {
    let is_derived =
        component.release().is_some() || component.field(&["spec", "postBuild"]).is_some();
    component
        .objects()
        .iter()
        .filter(|object| object.identity.kind == "Secret")
        .flat_map(|object| secret_data(&object.node))
        .filter(move |value| is_derived || value.contains('\n'))
}
