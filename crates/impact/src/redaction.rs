//! Collects the secrets of both revisions that can reach a changed object.

use std::fmt::Display;

use kubeapi::internal::redact::{MASK, Matcher, credentials, decode, is_trivial, secret_data};
use lint::internal::matcher;
use model::{Component, Identity, RenderedEntrypoint};
use rustc_hash::{FxHashMap, FxHashSet};
use transition::Compared;
use validation::internal::{chart_secrets, is_in_names};
use yaml::Node;

use crate::Changes;
use crate::changes::{Revision, Version};

/// The lengths of SHA-256 and SHA-512 digests in hexadecimal. SHA-1 would match Git commits.
const DIGEST_LENGTHS: [usize; 2] = [64, 128];

/// The Secret values that can reach some objects, beyond those that the redactors recognise.
#[derive(Default)]
pub(crate) struct Nearby {
    /// The values that hide a scalar which equals them, including short and common ones.
    values: FxHashSet<String>,
    /// The values of a chart's Secrets.
    from_charts: Matcher,
    /// Whether a checksum can confirm a guess of a value from Git.
    hides_digests: bool,
}

impl Nearby {
    /// Collects the values for the objects of a component.
    pub fn of_component<'a>(
        versions: [Option<&'a Component>; 2],
        secrets: &[Secrets<'a>; 2],
    ) -> Self {
        let mut nearby = Nearby::default();
        for (component, secrets) in versions.into_iter().zip(secrets) {
            nearby
                .values
                .extend(component.into_iter().flat_map(|it| secrets.read_by(it)));
        }
        nearby.hides_digests = !nearby.values.is_empty();
        nearby.with_releases(versions, secrets, |release, value| {
            !is_trivial(value) && !is_in_names(release, value)
        })
    }

    /// Adds the values for an object that has another owner in the base, or is a HelmRelease.
    pub fn of_object<'a>(
        &self,
        versions: [Option<&Version<'a>>; 2],
        secrets: &[Secrets<'a>; 2],
        is_moved: bool,
    ) -> Option<Self> {
        if is_moved {
            let owners = Nearby::of_component(versions.map(|it| Some(it?.owner)), secrets);
            return owners.of_object(versions, secrets, false).or(Some(owners));
        }

        let releases = [0, 1].map(|side| {
            let identity = &versions[side]?.object.identity;
            secrets[side].releases.get(identity).copied()
        });
        releases.iter().flatten().next()?;

        let own = Nearby {
            values: self.values.clone(),
            from_charts: Matcher::default(),
            hides_digests: true,
        };
        Some(own.with_releases(releases, secrets, |release, value| {
            release.key.name != value && release.key.namespace != value
        }))
    }

    fn with_releases(
        mut self,
        releases: [Option<&Component>; 2],
        secrets: &[Secrets<'_>; 2],
        keep: fn(&Component, &str) -> bool,
    ) -> Self {
        let mut all = Vec::new();
        for (release, secrets) in releases.into_iter().zip(secrets) {
            all.extend(release.into_iter().flat_map(|it| secrets.renderings(it)));
        }

        for release in &all {
            let values = rendered_secrets(release).flat_map(secret_data);
            self.values
                .extend(values.filter(|value| keep(release, value)));
        }
        let parts = all.into_iter().flat_map(chart_secrets);
        self.from_charts = Matcher::exact(parts, MASK);
        self
    }

    /// Whether a scalar is one of the values, or is derived from a secret or unknown value.
    pub fn is_secret(&self, text: &str) -> bool {
        let is_digest =
            DIGEST_LENGTHS.contains(&text.len()) && text.chars().all(|c| c.is_ascii_hexdigit());
        let is_value = |text: &str| {
            self.values.contains(text.trim())
                || text
                    .rsplit_once('=')
                    .is_some_and(|(_, value)| self.values.contains(value))
        };

        is_digest && self.hides_digests
            || is_value(text)
            || decode(text).is_some_and(|plain| {
                is_value(&plain)
                    || yaml::unknown::contains(&plain)
                    || !credentials(&plain).is_empty()
            })
    }
}

impl Changes<'_> {
    /// Removes the secrets of both revisions from a text.
    pub(crate) fn redact(&self, text: impl Display) -> String {
        self.redact_near(&text.to_string(), &Nearby::default())
    }

    /// Like [`Changes::redact`], for a text in an object.
    pub(crate) fn redact_near(&self, text: &str, nearby: &Nearby) -> String {
        let [base, head] = [self.base, self.head].map(|side| matcher(side.redactor));
        Matcher::message_of_all(&[base, head, &nearby.from_charts], text).into_owned()
    }

    /// Whether a scalar of an object is a name that Git shows in clear, and only happens to equal a secret.
    pub(crate) fn is_public_name(&self, node: &Node, versions: [Option<&Version<'_>>; 2]) -> bool {
        let Some(text) = node.as_str() else {
            return false;
        };

        let sides = [self.base, self.head];
        let is_literal = |side: &Revision<'_>| {
            let span = side.source_map.resolve(node.span)?;
            let file = side.source_map.get(span.file)?;
            let source = file.text.get(span.start as usize..span.end as usize)?;
            Some(source.trim_matches(['"', '\'']) == text)
        };

        let mut identifying = versions
            .into_iter()
            .flatten()
            .filter_map(|version| version.node.get("metadata"))
            .flat_map(|metadata| ["name", "namespace"].map(|key| metadata.get(key)));
        sides.iter().any(|side| matcher(side.redactor).spares(text))
            && self.redact(text) == text
            && (identifying.any(|field| field.is_some_and(|field| std::ptr::eq(field, node)))
                || sides.iter().any(|side| is_literal(side) == Some(true)))
    }
}

/// The Secrets of one revision.
pub(crate) struct Secrets<'a> {
    entrypoint: &'a RenderedEntrypoint,
    by_name: FxHashMap<[&'a str; 2], Vec<&'a Node>>,
    /// The HelmReleases whose chart renders a Secret.
    releases: FxHashMap<&'a Identity, &'a Component>,
    /// The installations of the releases that are rendered as upgrades, in either revision.
    installations: &'a [Component],
}

impl<'a> Secrets<'a> {
    /// Returns the Secrets of the base and of the head.
    pub fn of_both(compared: Compared<'a>) -> [Self; 2] {
        let installations = compared.transition.effects.installations();
        [compared.base, compared.head].map(|entrypoint| Secrets::new(entrypoint, installations))
    }

    fn new(entrypoint: &'a RenderedEntrypoint, installations: &'a [Component]) -> Self {
        let mut secrets = Secrets {
            entrypoint,
            by_name: FxHashMap::default(),
            releases: FxHashMap::default(),
            installations,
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
            }

            if let Some(release) = &component.object
                && secrets
                    .renderings(component)
                    .flat_map(rendered_secrets)
                    .flat_map(secret_data)
                    .next()
                    .is_some()
            {
                secrets.releases.insert(&release.identity, component);
            }
        }

        secrets
    }

    /// Iterates over a release and its installations.
    fn renderings<'s>(
        &'s self,
        release: &'s Component,
    ) -> impl Iterator<Item = &'s Component> + use<'s> {
        let installations: &'s [Component] = self.installations;
        let own = installations.iter().filter(|it| it.key == release.key);
        std::iter::once(release).chain(own)
    }

    /// Returns the plaintext values of the Secrets that a component or its ancestors read.
    fn read_by(&self, component: &'a Component) -> impl Iterator<Item = String> {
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
            .flat_map(|secret| secret_data(secret))
    }
}

/// Returns the Secrets that a chart renders.
fn rendered_secrets(release: &Component) -> impl Iterator<Item = &Node> {
    release
        .objects()
        .iter()
        .filter(|object| object.template.is_some() && object.identity.kind == "Secret")
        .map(|secret| &*secret.node)
}
