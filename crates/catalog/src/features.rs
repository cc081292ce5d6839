//! The features that the flags, configuration file or Helm values of a controller switch on.

use config::internal::Many;
use ecow::EcoString;
use kubeapi::internal::words::OFF_VALUES;
use serde::Deserialize;
use yaml::Node;

use crate::controllers::{Controller, Range, Release, scope};
use crate::expression::Expression;

/// Something that a controller does only with certain settings.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Feature {
    /// The name by which `without` refers to it.
    pub name: String,
    /// The edit that switches it on.
    pub help: String,
    versions: Option<Range>,
    chart_versions: Option<Range>,
    #[serde(default)]
    flags: Many<String>,
    #[serde(default)]
    file: Many<String>,
    #[serde(default)]
    values: Many<String>,
    #[serde(default)]
    default: bool,
    pub(crate) when: Option<Expression>,
    pub(crate) namespaces: Option<Expression>,
}

/// The namespaces in which an installation may have a feature.
#[derive(Clone, Debug)]
pub enum Coverage {
    /// It is on, or that is unknown.
    Any,
    /// It is certainly off in all others.
    Only(Vec<EcoString>),
}

impl Coverage {
    /// Whether the feature may be on for an object. A cluster-scoped one has an empty namespace.
    pub fn may_include(&self, namespace: &str) -> bool {
        match self {
            Coverage::Any => true,
            Coverage::Only(names) => {
                let is_open = namespace.is_empty() || yaml::unknown::contains(namespace);
                names.iter().any(|name| is_open || name.trim() == namespace)
            }
        }
    }
}

impl Controller {
    /// Evaluates a feature for one installation. `object` is its workload or HelmRelease, and
    /// `settings` is `self` in conditions.
    pub fn coverage(
        &self,
        feature: &Feature,
        release: Option<&Release>,
        object: &Node,
        settings: &Node,
    ) -> Coverage {
        let scope = scope(object, settings);
        let may_hold = |it: &Expression| it.holds(scope) != Some(false);
        if !feature.describes(release)
            || feature.may_be_set(settings)
            || feature.when.iter().chain(&self.unknown).any(may_hold)
        {
            return Coverage::Any;
        }

        match &feature.namespaces {
            Some(expression) => {
                let names = expression.unchecked_strings(scope);
                let names = names.filter(|names| names.iter().any(|name| !name.is_empty()));
                names.map_or(Coverage::Any, Coverage::Only)
            }
            None => Coverage::Only(Vec::new()),
        }
    }
}

impl Feature {
    /// Whether its `when` certainly holds for an installation.
    pub fn is_certain(&self, release: Option<&Release>, object: &Node, settings: &Node) -> bool {
        let holds = |when: &Expression| when.holds(scope(object, settings)) == Some(true);
        self.describes(release) && self.when.as_ref().is_some_and(holds)
    }

    fn describes(&self, release: Option<&Release>) -> bool {
        match (&self.versions, release) {
            (None, _) => true,
            (Some(range), Some(release)) => release.is_in(range, self.chart_versions.as_ref()),
            (Some(_), None) => false,
        }
    }

    /// Whether any of its settings may switch it on. Controllers differ in which takes precedence.
    fn may_be_set(&self, settings: &Node) -> bool {
        let mut found = Vec::new();
        for flag in self.flags.iter() {
            found.extend(setting(settings, ["flags", flag.as_str()]));
        }

        for (source, paths) in [("file", &self.file), ("values", &self.values)] {
            for path in paths.iter() {
                found.extend(setting(
                    settings,
                    [source].into_iter().chain(path.split('.')),
                ));
            }
        }

        let is_off = |node: &&Node| {
            let text = node.text().filter(|_| !node.unknown);
            text.is_some_and(|it| OFF_VALUES.matches(it))
        };

        if found.is_empty() {
            self.default
        } else {
            !found.iter().all(is_off)
        }
    }
}

/// Returns the value at a path, whose keys match in any case, or the unknown value that hides it.
pub(crate) fn setting<'a, 'b>(
    mut node: &'a Node,
    path: impl IntoIterator<Item = &'b str>,
) -> Option<&'a Node> {
    for key in path {
        if node.unknown || node.text().is_some_and(|it| yaml::unknown::contains(it)) {
            break;
        }
        let is_key = |own: &Node| own.text().is_some_and(|it| it.eq_ignore_ascii_case(key));
        node = &node.entries().iter().rfind(|it| is_key(&it.key))?.value;
    }
    Some(node).filter(|it| !it.is_null())
}
