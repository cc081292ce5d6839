//! The identities that findings had in earlier releases, where they differ from today's.
//!
//! Baselines of that time are matched with them. They are only hashed, and never stored or shown.

use std::cmp::Reverse;
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use kubeapi::internal::redact::MASK;
use model::internal::former_root;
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

/// A root that earlier releases assumed, or knew by another name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RenamedRoot {
    current: ComponentKey,
    former: ComponentKey,
    /// Its `targetNamespace`, which the assumed root did not give to its objects.
    target: Option<EcoString>,
}

/// Records in each finding of an entrypoint that its root had another name, if it had one.
pub(crate) fn record_renamed_root(findings: &mut [Finding], rendered: &RenderedEntrypoint) {
    let Some(root) = rendered.components.first() else {
        return;
    };
    let Some(former) = former_root(rendered, &root.key) else {
        return;
    };

    let renamed = Arc::new(RenamedRoot {
        current: root.key.clone(),
        former,
        target: root.namespace_override().cloned(),
    });
    for member in findings.iter_mut().flat_map(|it| &mut it.members) {
        member.record.renamed_root = Some(renamed.clone());
    }
}

/// Returns the forms that a finding may have had while its root had another name.
pub fn with_former_root(finding: &Finding) -> Vec<Finding> {
    let mut members = finding.members.iter();
    let Some(root) = members.find_map(|member| member.record.renamed_root.as_ref()) else {
        return Vec::new();
    };

    let mut forms = vec![root.restore(finding, None)];
    if let Some(target) = &root.target {
        forms.push(root.restore(finding, Some(target)));
    }
    forms
}

impl RenamedRoot {
    /// Returns a finding with the root's former name, and without the namespace `unset`.
    fn restore(&self, finding: &Finding, unset: Option<&EcoString>) -> Finding {
        let restore_component = |key: &mut ComponentKey| {
            if *key == self.current {
                *key = self.former.clone();
            } else if Some(&key.namespace) == unset {
                key.namespace.clear();
            }
        };
        let restore_object = |object: &mut Identity| {
            if Some(&object.namespace) == unset {
                object.namespace.clear();
            }
        };

        let mut former = finding.clone();
        former.components.iter_mut().for_each(restore_component);
        former.object.iter_mut().for_each(restore_object);

        for member in &mut former.members {
            member.component.iter_mut().for_each(restore_component);
            member.object.iter_mut().for_each(restore_object);
            let names = member
                .key
                .split('\n')
                .map(|name| self.restore_name(name, unset));
            member.key = names.collect::<Vec<_>>().join("\n").into();
        }
        former
    }

    fn restore_name(&self, name: &str, unset: Option<&EcoString>) -> String {
        if name == self.current.to_string() {
            return self.former.to_string();
        }
        let Some(namespace) = unset else {
            return name.to_owned();
        };

        // An object is written as `namespace/name`, and a release as `Kind/namespace/name`.
        match name.strip_prefix(&format!("{namespace}/")) {
            Some(bare) => bare.to_owned(),
            None => name.replacen(&format!("/{namespace}/"), "//", 1),
        }
    }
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
        names.extend(former_root(rendered, key).map(|former| former.to_string()));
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
