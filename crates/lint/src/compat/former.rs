//! The identities that findings had in earlier releases, where they differ from today's.
//!
//! Baselines of that time are matched with them. They are only hashed, and never stored or shown.

use std::cmp::Reverse;

use ecow::{EcoString, eco_format};
use kubeapi::internal::redact::MASK;
use model::internal::{FORMER_ROOT, RENAMED_ROOTS, is_renamed_root};
use model::{Component, ComponentKey, Identity, Problem, RenderedEntrypoint};
use yaml::Span;

use super::message::hashed_names;
use crate::finding::key::object_name;
use crate::{Finding, Member};

/// Shorter secrets were replaced only as whole words.
const MIN_SUBSTRING_LEN: usize = 4;

/// The former identity of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Former {
    /// Its key, which had asterisks for anything that equals a secret, even in a public name.
    Key(EcoString),
    /// The first error of its build, which stood for all errors.
    Build(Box<FirstError>),
}

/// What the fingerprint of a failed build hashed, besides its component.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FirstError {
    /// The location of the error.
    pub span: Option<Span>,
    /// The affected object.
    pub object: Option<Identity>,
    /// The names of the key.
    pub names: Vec<EcoString>,
}

/// Returns the former identity of a member, if it had another.
pub fn former(member: &Member) -> Option<&Former> {
    member.record.former.as_ref()
}

/// Returns what identified all errors of a build when they were one finding without members.
pub(crate) fn former_build(component: &Component, first: &Problem) -> Option<Former> {
    let name = eco_format!("{}", component.key);
    let (span, object, mut names, message) = match first {
        Problem::PathMissing { path, span, .. } => {
            (Some(*span), None, vec![path.clone(), name], "")
        }
        Problem::Build { message, span, .. } => {
            let own = component.object.as_ref().map(|object| object.node.span);
            (span.or(own), None, vec![name], message.as_str())
        }
        Problem::SubstitutedTextInvalid {
            message,
            object,
            span,
        } => (
            *span,
            Some(object.clone()),
            vec![object_name(object), name],
            message.as_str(),
        ),
        _ => return None,
    };
    names.extend(hashed_names(message).into_iter().map(EcoString::from));

    Some(Former::Build(Box::new(FirstError {
        span,
        object,
        names,
    })))
}

/// Returns a finding with the name that an implied root once always had, if it involves one with
/// another name. An ordinary Kustomization with such a name counts as renamed too.
pub fn with_former_root(finding: &Finding) -> Option<Finding> {
    let is_renamed = |key: &ComponentKey| RENAMED_ROOTS.contains(&key.to_string().as_str());
    if !finding.components.iter().any(is_renamed) {
        return None;
    }

    let restore = |key: &mut ComponentKey| {
        if is_renamed(key) {
            key.name = "flux-system".into();
        }
    };
    let mut former = finding.clone();
    former.components.iter_mut().for_each(restore);

    for member in &mut former.members {
        member.component.iter_mut().for_each(restore);
        let mut names: Vec<&str> = member.key.split('\n').collect();
        for name in names.iter_mut().filter(|it| RENAMED_ROOTS.contains(it)) {
            *name = FORMER_ROOT;
        }
        member.key = names.join("\n").into();
    }

    Some(former)
}

/// Returns the names by which configuration can refer to some components: their own, and the former
/// one of an implied root.
pub(crate) fn component_names<'a>(
    rendered: &RenderedEntrypoint,
    keys: impl IntoIterator<Item = &'a ComponentKey>,
) -> Vec<String> {
    let mut names = Vec::new();
    for key in keys {
        names.push(key.to_string());
        if is_renamed_root(rendered, key) {
            names.push(FORMER_ROOT.into());
        }
    }
    names
}

/// Returns the former key of a diagnostic that can quote `secrets`, if it had another.
pub(crate) fn of_diagnostic<'a>(
    key: &[String],
    secrets: impl Iterator<Item = &'a String>,
) -> Option<Former> {
    // The escaped form of a secret has a backslash.
    let may_occur = |secret: &&String| {
        key.iter()
            .any(|name| name.contains(secret.trim()) || name.contains('\\'))
    };
    let mut secrets: Vec<_> = secrets.filter(may_occur).collect();
    secrets.sort_by_key(|secret| Reverse(secret.len()));
    let mut masked = key.to_vec();
    for name in &mut masked {
        for secret in &secrets {
            mask(name, secret.trim());
        }
    }
    (masked != key).then(|| Former::Key(masked.join("\n").into()))
}

/// Replaces a secret, as written and as escaped in a quotation.
fn mask(text: &mut String, secret: &str) {
    if secret.is_empty() {
        return;
    }

    let quoted = format!("{secret:?}");
    for form in [quoted.get(1..quoted.len() - 1).unwrap_or(secret), secret] {
        let starts: Vec<_> = text.match_indices(form).map(|(start, _)| start).collect();
        for start in starts.into_iter().rev() {
            let end = start + form.len();
            let is_word = !text[..start].ends_with(|c: char| c.is_alphanumeric() || c == '[')
                && !text[end..].starts_with(char::is_alphanumeric);
            if is_word || form.len() >= MIN_SUBSTRING_LEN {
                text.replace_range(start..end, "***");
            }
        }
    }
}

/// Masks the secrets that a member's finding points at in its former identity. Call it before they
/// are redacted from its key.
pub(crate) fn redact(member: &mut Member, secrets: &[String]) {
    let mut secrets: Vec<_> = secrets.iter().collect();
    secrets.sort_by_key(|secret| Reverse(secret.len()));

    let texts = match member
        .record
        .former
        .get_or_insert_with(|| Former::Key(member.key.clone()))
    {
        Former::Key(key) => std::slice::from_mut(key),
        Former::Build(first) => &mut first.names,
    };

    for text in texts {
        for secret in &secrets {
            *text = text.replace(secret, MASK);
        }
    }
}
