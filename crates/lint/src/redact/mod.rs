//! Removes Secret values from output: by origin with [`Redactor`], and by location with
//! [`SecretMask`] and [`redact_findings`].

mod mask;
mod names;
mod origins;
mod package_config;
mod redactor;

use std::borrow::Cow;

use ecow::EcoString;
use kubeapi::internal::redact::{MASK, MIN_LEN, Matcher, is_variable};
use yaml::{SourceMap, Span};

use crate::Finding;
use crate::advice::fix;
use crate::compat::message::{message_of, quotations};
pub use mask::{SecretMask, is_untyped_document};
pub use redactor::{Redactor, matcher, with_names_of, written_secrets};

/// Returns the mask of a file's lines, which is computed once.
pub fn mask_of(file: &yaml::SourceFile) -> std::sync::Arc<SecretMask> {
    // The type identifies the derived value, and others derive a mask too.
    struct Lines(std::sync::Arc<SecretMask>);

    let derive = || Lines(SecretMask::new(&file.name, &file.text).into());
    yaml::internal::derived(file, derive).0.clone()
}

/// Replaces the Secret values that the findings point at with asterisks.
/// [`Redactor::findings`] also covers values from other locations.
///
/// A plain variable reference such as `${name}` is kept, because users need it to find the
/// problem.
pub fn redact_findings(mut findings: Vec<Finding>, source_map: &SourceMap) -> Vec<Finding> {
    for finding in &mut findings {
        let spans = finding.details.iter().filter_map(|detail| detail.span);
        let spans: Vec<Span> = spans.chain(finding.span).collect();
        for span in spans {
            if let Some(secret_span) = secret_span(span, source_map) {
                redact(finding, &secret_span);
            }
        }
    }

    findings
}

/// Derives [`Finding::fix`] for a finding that has been redacted without it.
pub fn complete_fixes(finding: &mut Finding, source_map: &SourceMap, redactor: &Redactor) {
    fix::complete(finding, source_map);
    fix::drop_secret(finding, |text| redactor.contains_secret(text));
}

/// Returns the strings to redact: the text of the span, and each quoted name or value
/// that occurs in the masked part of the span's line.
fn secrets<'a>(quoted: impl Iterator<Item = &'a str>, secret_span: &'a SecretSpan) -> Vec<String> {
    // A long value is cut off.
    let quoted = quoted
        .map(|text| text.trim_end_matches('…'))
        .filter(|text| secret_span.line.contains(text));
    let whole = secret_span.text.trim();
    let variants = [whole, whole.trim_matches(['"', '\''])];
    let variants = variants
        .into_iter()
        .chain(secret_span.text.lines().map(str::trim));
    variants
        .chain(quoted)
        .filter(|text| text.len() >= MIN_LEN && !is_variable(text))
        .map(ToOwned::to_owned)
        .collect()
}

/// Returns the names that a report prints beside a finding. [`Redactor`] masks the secret ones.
fn subjects(finding: &Finding) -> Vec<String> {
    let components = finding.components.iter().map(ToString::to_string);
    let object = finding.object.iter().map(crate::finding::key::object_name);
    components.chain(object.map(String::from)).collect()
}

fn redact(finding: &mut Finding, secret_span: &SecretSpan) {
    // Keys hash a value with a backtick in pieces, but the text must not show any piece of it.
    let in_keys = secrets(quotations(finding), secret_span);
    let mut in_text = secrets(message_of(finding).quoted(), secret_span);
    in_text.extend_from_slice(&in_keys);

    for member in &mut finding.members {
        crate::compat::former::redact(member, &in_keys);
    }
    let in_keys = Matcher::exact(in_keys, MASK).sparing(subjects(finding));
    let members = finding.members.iter_mut().map(|member| &mut member.key);
    replace(members.chain(finding.key.texts_mut()), &in_keys);

    let in_text = Matcher::exact(in_text, MASK).sparing(subjects(finding));
    let texts = crate::compat::record::texts_mut(finding);
    replace(texts, &in_text);
    fix::drop_secret(finding, |text| in_text.is_match(text));
}

fn replace<'a>(texts: impl Iterator<Item = &'a mut EcoString>, secrets: &Matcher) {
    for text in texts {
        if let Cow::Owned(redacted) = secrets.message(text) {
            *text = redacted.into();
        }
    }
}

/// A span inside a Secret's value.
struct SecretSpan {
    /// The source text of the span.
    text: String,
    /// The masked part of the span's first line.
    line: String,
}

/// The result of [`SecretMask::for_keys`], which is kept with the file.
struct KeyMask(SecretMask);

fn secret_span(span: Span, source_map: &SourceMap) -> Option<SecretSpan> {
    let location = source_map.location(span)?;
    let file = source_map.get(location.span.file)?;
    let mask = yaml::internal::derived(&file, || {
        KeyMask(SecretMask::for_keys(&file.name, &file.text))
    });
    let line = (location.line as usize).checked_sub(1)?;
    let raw = file.line(location.line)?;
    let hidden = mask.0.column(line).filter(|column| *column < raw.len());
    let (hidden, start) = (hidden?, *file.line_starts().get(line)?);
    if hidden > location.span.start.saturating_sub(start) as usize {
        return None;
    }

    let range = location.span.start as usize..location.span.end as usize;
    Some(SecretSpan {
        text: file.text.get(range)?.into(),
        line: raw.get(hidden..)?.into(),
    })
}
