//! Keys that the schema accepts but this version does not implement.

use yaml::Span;

use crate::Config;

/// A key that is set but has no effect yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnimplementedKey {
    /// The dotted key.
    pub key: &'static str,
    /// A short explanation.
    pub why: &'static str,
    /// The span of the value.
    pub span: Span,
}

/// Returns the span of a key's value, or of its first item, if the key is set.
type FindSpan = fn(&Config) -> Option<Span>;

const REGISTRIES: &str = "image verification is not implemented";

/// All unimplemented keys. Remove an entry when its feature is implemented.
pub(crate) const KEYS: &[(&str, &str, FindSpan)] = &[
    (
        "externals.secrets[].keys",
        "Secret key checks are not implemented",
        |c| {
            let mut keys = c.externals.secrets.iter().filter_map(|s| s.keys.as_ref());
            Some(keys.next()?.span)
        },
    ),
    ("assertions", "CEL assertions are not implemented", |c| {
        Some(c.assertions.first()?.span)
    }),
    ("contracts.images", "contracts are not implemented", |c| {
        Some(c.contracts.images.first()?.span)
    }),
    ("images.verify", REGISTRIES, |c| {
        Some(c.images.verify.first()?.span)
    }),
    ("images.platforms", REGISTRIES, |c| {
        Some(c.images.platforms.first()?.span)
    }),
];

/// Returns the unimplemented keys that `config` sets, in source order.
pub(crate) fn find(config: &Config) -> Vec<UnimplementedKey> {
    let keys = KEYS.iter();
    let mut found: Vec<_> = keys
        .filter_map(|(key, why, find_span)| {
            let span = find_span(config)?;
            Some(UnimplementedKey { key, why, span })
        })
        .collect();
    found.sort_by_key(|entry| (entry.span.file, entry.span.start));
    found
}
