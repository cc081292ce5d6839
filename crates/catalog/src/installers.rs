//! The API groups and objects that well-known charts, manifest bundles and packages provide.

use kubeapi::internal::image::ImageParts;
use kubeapi::internal::words::LAYOUT_WORDS;

use crate::catalog::Catalog;
use crate::format::{Definition, Installation};
use crate::path::Template;
use crate::types::Resource;

/// Labels of API groups that do not identify a project, besides [`LAYOUT_WORDS`].
const GENERIC_LABELS: &[&str] = &[
    "core",
    "example",
    "extensions",
    "fluxcd",
    "gateway",
    "github",
    "helm",
    "infra",
    "install",
    "monitoring",
    "networking",
    "operator",
    "secrets",
    "security",
    "storage",
];

/// How well an object identifies a CRD that its controller creates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Defined {
    /// It installs a package whose name suggests the group.
    Likely,
    /// It names the group and the kind.
    Named,
}

impl Catalog {
    /// Iterates over the installations of a group or of a domain above it.
    fn installations(&self, group: &str) -> impl Iterator<Item = &Installation> {
        let all = self.layers().flat_map(|layer| &layer.installs);
        all.filter(move |it| it.groups.iter().any(|own| is_in_domain(group, &own.0)))
    }

    /// Whether a chart name, component name or URL suggests a project that installs CRDs of `group`.
    pub fn installs_group(&self, name: &str, group: &str) -> bool {
        let listed = self.installations(group).flat_map(|it| it.projects.iter());
        let labels = group
            .rsplit('.')
            .skip(1)
            .filter(|label| label.len() >= 4 && !GENERIC_LABELS.contains(label))
            .filter(|label| !LAYOUT_WORDS.matches(label));
        listed
            .map(String::as_str)
            .chain(labels)
            .any(|project| contains_words(name, project))
    }

    /// Whether objects of a kind can make a controller create CRDs.
    pub fn may_define(&self, group: &str, kind: &str) -> bool {
        self.entries_of(group, kind)
            .any(|it| !it.defines.is_empty())
    }

    /// Returns whether the controller of an object creates the CRD of a kind.
    pub fn defines(&self, object: Resource<'_>, group: &str, kind: &str) -> Option<Defined> {
        self.entries(object, true, |entry| !entry.defines.is_empty())
            .flat_map(|entry| &entry.defines)
            .filter_map(|definition| self.definition_match(definition, object, group, kind))
            .max()
    }

    fn definition_match(
        &self,
        definition: &Definition,
        object: Resource<'_>,
        group: &str,
        kind: &str,
    ) -> Option<Defined> {
        let expand = |template: &Template| Some(template.expand(object, object.node)?.0);
        let mut domains = definition.groups.iter().filter_map(expand);
        let domain = domains.find(|domain| is_in_domain(group, domain));
        if let Some(project) = &definition.project {
            // The registry and the publisher of a package say nothing about its groups.
            let address = expand(project)?;
            let name = ImageParts::new(&address).short_name();
            let is_suggested = match domain {
                Some(domain) if group != domain => {
                    let mut labels = group.strip_suffix(domain.as_str())?.split_terminator('.');
                    let mut aliases = self.installations(group).flat_map(|it| it.projects.iter());
                    labels.any(|label| contains_words(name, label))
                        || aliases.any(|alias| contains_words(name, alias))
                }
                _ => self.installs_group(name, group),
            };
            return is_suggested.then_some(Defined::Likely);
        }

        let domain = domain?;
        if definition.kinds.is_empty() {
            return Some(Defined::Likely);
        }

        let mut kinds = definition.kinds.iter().filter_map(expand);
        (domain == group && kinds.any(|own| own == kind)).then_some(Defined::Named)
    }

    /// Iterates over the projects whose programs create an object at run time.
    pub fn object_creators(
        &self,
        group: &str,
        kind: &str,
        namespace: &str,
        name: &str,
    ) -> impl Iterator<Item = &str> {
        self.layers()
            .flat_map(|layer| &layer.installs)
            .filter(move |it| {
                it.objects
                    .iter()
                    .any(|own| own.includes(group, kind, namespace, name))
            })
            .flat_map(|it| it.projects.iter().map(String::as_str))
    }

    /// Iterates over the projects whose operators create a namespace at run time.
    pub fn namespace_creators(&self, namespace: &str) -> impl Iterator<Item = &str> {
        self.layers()
            .flat_map(|layer| &layer.installs)
            .filter(move |it| it.namespaces.iter().any(|own| own == namespace))
            .flat_map(|it| it.projects.iter().map(String::as_str))
    }
}

/// Whether an API group is `domain` or below it.
pub(crate) fn is_in_domain(group: &str, domain: &str) -> bool {
    group
        .strip_suffix(domain)
        .is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

/// Whether `words` occurs in `text` between word boundaries.
pub fn contains_words(text: &str, words: &str) -> bool {
    text.match_indices(words).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + words.len()..].starts_with(char::is_alphanumeric)
    })
}
