//! The keys that components read from Secrets and ConfigMaps.

use ecow::EcoString;
use model::Component;
use yaml::{Node, Span};

use crate::types::import::Import;

/// A key that an import reads.
pub struct KeyUse<'a> {
    /// The import of the Secret or ConfigMap.
    pub import: &'a Import,
    /// The key.
    pub key: EcoString,
    /// The location of the key, or else of the reference.
    pub span: Span,
}

/// A key that a change starts to need from outside Git.
pub struct NewKey<'a> {
    /// The key and its reader.
    pub used: KeyUse<'a>,
    /// A key that is one edit away, and that the base reads from the same object.
    pub intended: Option<EcoString>,
    /// Whether the change removes it from a manifest, so that only `externals` provides it.
    pub leaves_git: bool,
}

/// A required entry of `valuesFrom`.
pub(crate) struct ValuesKey<'a> {
    pub kind: &'a str,
    pub name: &'a str,
    pub key: &'a str,
    /// The location of `valuesKey`, or else of the entry.
    pub span: Span,
}

/// Iterates over the required entries of a release's `valuesFrom`.
pub(crate) fn values_keys(release: &Component) -> impl Iterator<Item = ValuesKey<'_>> {
    let entries = release.field(&["spec", "valuesFrom"]);
    entries
        .into_iter()
        .flat_map(Node::items)
        .filter_map(|entry| {
            let kind = entry.str_at(&["kind"])?;
            let is_optional = entry.get("optional").and_then(Node::as_bool) == Some(true);
            if is_optional || !matches!(kind, "Secret" | "ConfigMap") {
                return None;
            }

            let field = entry.get("valuesKey");
            let key = field.and_then(Node::as_str).filter(|key| !key.is_empty());
            Some(ValuesKey {
                kind,
                name: entry.str_at(&["name"])?,
                key: key.unwrap_or("values.yaml"),
                span: field.unwrap_or(entry).span,
            })
        })
}
