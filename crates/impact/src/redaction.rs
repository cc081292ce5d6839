//! Keeps the secrets of both revisions out of the results.

use std::fmt::Display;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use model::{Component, Identity, RenderedEntrypoint};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use crate::Changes;

/// The lengths of SHA-256 and SHA-512 digests in hexadecimal. SHA-1 would match Git commits.
const DIGEST_LENGTHS: [usize; 2] = [64, 128];

impl Changes<'_> {
    /// Redacts a text. A secret of one revision can be a part of a secret of the other, which is
    /// then recognised in only one order.
    pub(crate) fn redact(&self, text: impl Display) -> String {
        let (text, base, head) = (text.to_string(), self.base.redactor, self.head.redactor);
        let [one, other] = [(base, head), (head, base)]
            .map(|(first, second)| second.message(&first.message(&text)).into_owned());
        std::cmp::min_by_key(one, other, String::len)
    }

    /// Whether a scalar reveals a secret in a form that redaction misses. `nearby` are the Secret
    /// values that can reach its object, including those that are too common to search for.
    pub(crate) fn is_secret(&self, text: &str, nearby: &FxHashSet<String>) -> bool {
        let is_digest =
            DIGEST_LENGTHS.contains(&text.len()) && text.chars().all(|c| c.is_ascii_hexdigit());
        let is_nearby = |text: &str| {
            nearby.contains(text.trim())
                || text
                    .rsplit_once('=')
                    .is_some_and(|(_, value)| nearby.contains(value))
        };
        is_digest && !nearby.is_empty()
            || is_nearby(text)
            || decode(text).is_some_and(|plain| {
                is_nearby(&plain) || yaml::unknown::contains(&plain) || self.redact(&plain) != plain
            })
    }
}

/// The Secrets of one revision.
pub(crate) struct Secrets<'a> {
    entrypoint: &'a RenderedEntrypoint,
    by_name: FxHashMap<[&'a str; 2], Vec<&'a Node>>,
    /// The Secrets that the chart of each HelmRelease renders.
    by_release: FxHashMap<&'a Identity, Vec<&'a Node>>,
}

impl<'a> Secrets<'a> {
    pub fn new(entrypoint: &'a RenderedEntrypoint) -> Self {
        let mut secrets = Secrets {
            entrypoint,
            by_name: FxHashMap::default(),
            by_release: FxHashMap::default(),
        };
        for component in &entrypoint.components {
            for secret in component
                .objects()
                .iter()
                .filter(|object| object.identity.kind == "Secret")
            {
                secrets
                    .by_name
                    .entry([&secret.identity.namespace, &secret.identity.name])
                    .or_default()
                    .push(&secret.node);
                if let (Some(release), Some(_)) = (&component.object, &secret.template) {
                    secrets
                        .by_release
                        .entry(&release.identity)
                        .or_default()
                        .push(&secret.node);
                }
            }
        }
        secrets
    }

    /// Returns the plaintext values of the Secrets that a component or its ancestors read.
    pub fn read_by(&self, component: &'a Component) -> impl Iterator<Item = String> {
        let all = &self.entrypoint.components;
        std::iter::successors(Some(component), |child| all.get(*child.parents.first()?))
            .take(all.len())
            .flat_map(|reader| {
                reader
                    .variable_sources()
                    .iter()
                    .chain(reader.value_sources())
            })
            .filter(|source| source.reference.kind == "Secret")
            .filter_map(|source| {
                self.by_name.get(&[
                    source.reference.namespace.as_str(),
                    source.reference.name.as_str(),
                ])
            })
            .flatten()
            .flat_map(|secret| values(secret))
    }

    /// Returns the values that a HelmRelease puts into Secrets.
    pub fn written_by(&self, release: &'a Identity) -> impl Iterator<Item = String> {
        let secrets = self.by_release.get(release).into_iter().flatten();
        secrets
            .flat_map(|secret| values(secret))
            .filter(|value| release.name != **value && release.namespace != **value)
    }
}

fn values(secret: &Node) -> impl Iterator<Item = String> {
    let texts = |field| {
        secret
            .get(field)
            .into_iter()
            .flat_map(Node::entries)
            .filter_map(|entry| entry.value.text())
    };
    texts("data")
        .filter_map(|text| decode(text))
        .chain(texts("stringData").map(ToString::to_string))
        .map(|text| text.trim().to_owned())
        .filter(|text| !text.is_empty() && !yaml::unknown::contains(text))
}

fn decode(text: &str) -> Option<String> {
    String::from_utf8(BASE64.decode(text.trim()).ok()?).ok()
}
