//! The API groups and namespaces that well-known charts and manifest bundles provide.

use crate::catalog::Catalog;
use crate::format::Installation;

/// Labels of API groups that do not identify a project.
const GENERIC_LABELS: &[&str] = &[
    "apps",
    "cluster",
    "config",
    "core",
    "example",
    "extensions",
    "fluxcd",
    "gateway",
    "github",
    "helm",
    "infra",
    "install",
    "kubernetes",
    "monitoring",
    "networking",
    "operator",
    "secrets",
    "security",
    "storage",
];

impl Catalog {
    /// Iterates over the installations of a group or of a domain above it.
    fn installations(&self, group: &str) -> impl Iterator<Item = &Installation> {
        let all = self.layers().flat_map(|layer| &layer.installs);
        all.filter(move |installation| {
            let mut rests = (installation.groups.iter()).filter_map(|it| group.strip_suffix(&it.0));
            rests.any(|rest| rest.is_empty() || rest.ends_with('.'))
        })
    }

    /// Whether a chart name, component name or URL suggests a project that installs CRDs of `group`.
    pub fn installs_group(&self, name: &str, group: &str) -> bool {
        let listed = self.installations(group).flat_map(|it| it.projects.iter());
        let labels = (group.rsplit('.').skip(1))
            .filter(|label| label.len() >= 4 && !GENERIC_LABELS.contains(label));
        (listed.map(String::as_str).chain(labels)).any(|project| contains_words(name, project))
    }

    /// Whether a group belongs to a network plugin or distribution, which a cluster has before Flux.
    pub fn is_platform_group(&self, group: &str) -> bool {
        self.installations(group).any(|it| it.platform)
    }

    /// Iterates over the projects whose operators create a namespace at run time.
    pub fn namespace_creators(&self, namespace: &str) -> impl Iterator<Item = &str> {
        (self.layers().flat_map(|layer| &layer.installs))
            .filter(move |it| it.namespaces.iter().any(|own| own == namespace))
            .flat_map(|it| it.projects.iter().map(String::as_str))
    }
}

/// Whether `words` occurs in `text` between word boundaries.
pub fn contains_words(text: &str, words: &str) -> bool {
    text.match_indices(words).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + words.len()..].starts_with(char::is_alphanumeric)
    })
}
