//! Infers from names what a component that is not rendered may create.

use catalog::SOURCE_GROUP;
use ecow::EcoString;
use model::{Component, Fault, Problem, State};

use crate::build::linked::Linked;
use crate::types::{ClusterResourceRef, ResourceRef, component_key, resource};

/// Words that do not relate one name to another.
const GENERIC_WORDS: &[&str] = &[
    "app",
    "apps",
    "base",
    "charts",
    "cluster",
    "com",
    "config",
    "controller",
    "crd",
    "crds",
    "flux",
    "github",
    "infra",
    "kube",
    "kubernetes",
    "main",
    "operator",
    "system",
];

/// Words that mark an artifact as the installation manifests of a single project.
const BUNDLE_WORDS: &[&str] = &["api", "controller", "crd", "crds", "manifests", "operator"];

impl Linked<'_> {
    /// Whether the unknown objects of a component plausibly include a resource.
    pub(crate) fn could_create(&self, component: &Component, item: &ResourceRef) -> bool {
        let (namespace, name) = item.namespaced_name();
        if component.key.kind.installs_chart() {
            let target = component.default_namespace().map_or("", EcoString::as_str);
            return match item {
                ResourceRef::Namespace(_) => name == target,
                _ if item.is_flux() || namespace.is_empty() => self.is_related(component, item),
                _ => namespace == target,
            };
        }
        if component
            .namespace_override()
            .is_some_and(|target| !namespace.is_empty() && target != namespace)
        {
            return false;
        }
        if template_could_create(component, item) {
            return true;
        }
        // A file that does not exist defines nothing, and removing its entry leaves the reference.
        if component_key(item).is_some() && lacks_only_missing_entries(component) {
            return false;
        }
        // The local files are rendered, so only a remote base can define a further component.
        if component_key(item).is_some()
            && matches!(component.state, State::Partial(..))
            && has_missing_base(component)
            && component.key.name != name
            && !missing_bases(component).any(|url| base_could_define(url, name))
        {
            return false;
        }
        let is_bundle = has_missing_base(component)
            || self
                .names(component)
                .flat_map(words)
                .any(|word| BUNDLE_WORDS.contains(&word));
        self.is_related(component, item)
            || match component.state {
                // It applies a generator of arbitrary objects.
                State::Rendered(_) => true,
                // Below the top level, a Kustomization usually deploys a single application.
                State::Failed(_)
                    if component_key(item).is_some()
                        && component
                            .parents
                            .first()
                            .is_some_and(|parent| !self.is_root(*parent)) =>
                {
                    false
                }
                // Its own error is the cause of whatever is missing.
                State::Failed(_) => component.objects().is_empty() || !item.is_flux(),
                State::Opaque(_) | State::Partial(..) => {
                    !is_bundle && component_key(item).is_none()
                }
            }
    }

    /// Whether the names of a component suggest that it concerns a resource.
    pub(crate) fn is_related(&self, component: &Component, item: &ResourceRef) -> bool {
        if let Some(group) = item.defined_group() {
            return self
                .names(component)
                .any(|name| catalog::installs_group(name, group));
        }
        let (namespace, name) = item.namespaced_name();
        let namespace = if item.is_flux() { "" } else { namespace };
        let is_shared = |word: &str| self.names(component).flat_map(words).any(|own| own == word);
        // Siblings such as `core-dns` and `core-storage` only share a naming convention.
        let is_sibling = component_key(item).is_some()
            && !words(name).filter(is_distinctive).all(is_shared)
            && !words(&component.key.name)
                .filter(is_distinctive)
                .all(|own| words(name).any(|word| word == own));
        !is_sibling
            && words(name)
                .chain(words(namespace))
                .filter(is_distinctive)
                .any(is_shared)
    }

    /// Returns the names of a component, its chart or path, its source and the entries it lacks.
    pub(crate) fn names<'s>(&'s self, component: &'s Component) -> impl Iterator<Item = &'s str> {
        let bases = component
            .problems
            .iter()
            .filter_map(|problem| match problem {
                Problem::RemoteBase {
                    url,
                    available: false,
                    ..
                } => Some(url),
                // The message names the entry that fails.
                Problem::Build { message, .. } if !component.key.kind.installs_chart() => {
                    Some(message)
                }
                _ => None,
            });
        [
            Some(&component.key.name),
            component.chart(),
            component.path(),
        ]
        .into_iter()
        .flatten()
        .chain(bases)
        .map(EcoString::as_str)
        .chain(self.artifact_name(component))
    }

    /// Returns the last segment of the source's URL, unless the source serves unrelated content.
    fn artifact_name(&self, component: &Component) -> Option<&str> {
        let source = component.spec.source().filter(|source| {
            source.kind != "HelmRepository"
                && component.source != self.component(0).and_then(|root| root.source.clone())
        })?;
        let resource = ClusterResourceRef {
            cluster: component.home.clone(),
            item: ResourceRef::referenced(SOURCE_GROUP, source),
        };
        let export = *self.exports.producers(&resource).first()?;
        let object = self
            .component(export.component)?
            .objects()
            .get(export.object?)?;
        object
            .node
            .str_at(&["spec", "url"])?
            .trim_end_matches('/')
            .rsplit('/')
            .next()
    }
}

fn is_distinctive(word: &&str) -> bool {
    word.len() > 2 && !GENERIC_WORDS.contains(word)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric())
}

/// Whether a build fails on paths that do not exist, and all its other objects are known.
pub(crate) fn lacks_only_missing_entries(component: &Component) -> bool {
    let mut faults = component
        .problems
        .iter()
        .filter_map(|problem| match problem {
            Problem::Build { fault, .. } => Some(*fault),
            _ => None,
        })
        .peekable();
    faults.peek().is_some()
        && faults.all(|fault| fault == Fault::MissingEntry)
        && !has_missing_base(component)
        && !component
            .objects()
            .iter()
            .any(|object| catalog::creates_unknown_objects(resource(object)))
}

/// Whether a remote base of the component could not be fetched.
pub(crate) fn has_missing_base(component: &Component) -> bool {
    missing_bases(component).next().is_some()
}

/// Returns the URLs of the remote bases that could not be fetched.
fn missing_bases(component: &Component) -> impl Iterator<Item = &str> {
    component
        .problems
        .iter()
        .filter_map(|problem| match problem {
            Problem::RemoteBase {
                url,
                available: false,
                ..
            } => Some(url.as_str()),
            _ => None,
        })
}

/// Whether the URL of a remote base suggests that it defines a component of this name. Installation
/// manifests rarely contain Flux objects, so their URL must have every word of the name.
fn base_could_define(url: &str, name: &str) -> bool {
    let path = url.split_once('?').map_or(url, |(path, _)| path);
    let last = path
        .trim_end_matches('/')
        .rsplit('/')
        .next()
        .unwrap_or(path);
    let is_bundle = words(last).any(|word| BUNDLE_WORDS.contains(&word));
    let is_shared = |word: &str| words(path).any(|own| own == word);
    words(name).all(is_shared) || (!is_bundle && words(name).filter(is_distinctive).any(is_shared))
}

/// Whether the templates of an unrendered ResourceSet have an object's kind and a name that may
/// expand to its name.
fn template_could_create(component: &Component, item: &ResourceRef) -> bool {
    let (ResourceRef::Object { kind, name, .. }, Some(_), Some(spec)) =
        (item, component.resource_set(), component.field(&["spec"]))
    else {
        return false;
    };
    let text = yaml::emit_v2(spec);
    let mut patterns = text
        .lines()
        .filter_map(|line| line.trim_start().strip_prefix("name: "));
    text.contains(&format!("kind: {kind}"))
        && patterns.any(|pattern| {
            let pattern = pattern.trim_matches(['"', '\'']);
            let suffix = pattern.rsplit_once(">>").map_or("", |(_, suffix)| suffix);
            pattern
                .split_once("<<")
                .map_or(name == pattern, |(prefix, _)| {
                    name.starts_with(prefix) && name.ends_with(suffix)
                })
        })
}
