//! Controllers, and the API versions that their releases require.

use std::collections::BTreeMap;

use config::internal::Many;
use helm::semver::{Constraint, Version};
use serde::Deserialize;
use yaml::Node;

use crate::catalog::Catalog;
use crate::expression::{Expression, Scope, Use};
use crate::features::Feature;
use crate::format::{Group, KindName};
use crate::options::NamedOption;
use crate::refusals::Refusal;
use crate::reloads::Reloads;

/// A controller, its features, and what its releases require of one API group.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Controller {
    /// The name for messages.
    pub name: String,
    /// The ConfigMap in its namespace that conditions can read.
    pub config_map: Option<String>,
    /// The flag that names that ConfigMap instead, as `namespace/name`.
    pub config_map_flag: Option<String>,
    #[serde(default)]
    images: Many<String>,
    #[serde(default)]
    charts: Many<String>,
    /// The flag that names its configuration file.
    pub file_flag: Option<String>,
    /// The paths at which it looks for that file without the flag.
    #[serde(default)]
    pub files: Many<String>,
    /// The subcommands with which its image runs another program.
    #[serde(default)]
    pub other_commands: Many<String>,
    /// The flags whose values accumulate if they are repeated.
    #[serde(default)]
    pub list_flags: Many<String>,
    #[serde(default)]
    pub(crate) options: BTreeMap<String, NamedOption>,
    /// The conditions under which it restarts workloads.
    pub reloads: Option<Reloads>,
    /// What it does only with certain settings.
    #[serde(default)]
    pub features: Vec<Feature>,
    /// The values that it refuses.
    #[serde(default)]
    pub refuses: Vec<Refusal>,
    pub(crate) serves: Option<Expression>,
    pub(crate) unknown: Option<Expression>,
    group: Option<Group>,
    when: Option<Expression>,
    #[serde(default)]
    releases: Vec<Releases>,
}

/// Kinds by API version.
type Apis = BTreeMap<String, Many<KindName>>;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Releases {
    versions: Range,
    chart_versions: Option<Range>,
    when: Option<Expression>,
    #[serde(default)]
    requires: Apis,
    #[serde(default)]
    watches: Apis,
    #[serde(default)]
    reads: Apis,
    effect: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Range(Constraint);

impl TryFrom<String> for Range {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Constraint::parse(&text).map(Range).map_err(|_| {
            format!("invalid range of versions `{text}`: write it as in \">=1.17 <1.20\"")
        })
    }
}

impl Range {
    /// Whether it includes all future versions.
    pub fn is_open_ended(&self) -> bool {
        Version::parse("999999.0.0").is_ok_and(|future| self.0.check(&future))
    }
}

/// The version of an installed controller.
#[derive(Clone, Debug)]
pub struct Release {
    version: Version,
    is_chart: bool,
}

impl Release {
    /// Reads the tag of an image. A suffix such as `-distroless` is ignored.
    pub fn of_image(tag: &str) -> Option<Release> {
        Self::parse(tag, false)
    }

    /// Reads the version of a chart. Returns `None` for a range.
    pub fn of_chart(version: &str) -> Option<Release> {
        Self::parse(version, true).filter(|_| !version.contains([' ', '|', ',']))
    }

    pub(crate) fn is_in(&self, versions: &Range, chart_versions: Option<&Range>) -> bool {
        let Range(range) = chart_versions.filter(|_| self.is_chart).unwrap_or(versions);
        range.check(&self.version)
    }

    fn parse(text: &str, is_chart: bool) -> Option<Release> {
        let numbers = text.split(['-', '+', '_']).next()?;
        // A lone number is a floating tag, or a commit.
        let version = Version::parse(numbers)
            .ok()
            .filter(|_| numbers.contains('.'))?;
        Some(Release { version, is_chart })
    }
}

impl std::fmt::Display for Release {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let prefix = if self.is_chart { "chart " } else { "" };
        write!(
            f,
            "{prefix}{}",
            self.version.original.trim_start_matches('v')
        )
    }
}

/// The condition under which a controller uses an API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demand {
    /// Always.
    Always,
    /// If the CRD lists the version, even without serving it.
    IfListed,
    /// If there are objects of the kind.
    IfUsed,
}

/// A version of a kind that must be served.
#[derive(Clone, Copy, Debug)]
pub struct RequiredApi<'a> {
    /// Kind.
    pub kind: &'a str,
    /// API version without the group.
    pub version: &'a str,
    /// The condition.
    pub demand: Demand,
    /// The symptom in a cluster that does not serve it.
    pub effect: Option<&'a str>,
}

impl Catalog {
    /// Iterates over the controllers whose requirements are known.
    pub fn controllers(&self) -> impl Iterator<Item = &Controller> {
        self.layers().flat_map(|layer| &layer.controllers)
    }
}

impl Controller {
    /// Returns the API group that its requirements are about.
    pub fn group(&self) -> &str {
        self.group.as_ref().map_or("", |group| &group.0)
    }

    /// Whether an image, without its tag, is this controller in any registry.
    pub fn has_image(&self, repository: &str) -> bool {
        self.images.iter().any(|image| {
            let registry = repository.strip_suffix(image.as_str());
            registry.is_some_and(|it| it.is_empty() || it.ends_with('/'))
        })
    }

    /// Whether a chart of this name installs the controller.
    pub fn has_chart(&self, name: &str) -> bool {
        self.charts.iter().any(|chart| chart == name)
    }

    /// Whether the name of something that is not rendered contains that of one of its charts.
    pub fn is_suggested_by(&self, name: &str) -> bool {
        self.charts
            .iter()
            .any(|chart| name.contains(chart.as_str()))
    }

    /// Returns the APIs that a release uses. `object` is its workload or HelmRelease, and
    /// `settings` is `self` in conditions.
    pub fn apis(&self, release: &Release, object: &Node, settings: &Node) -> Vec<RequiredApi<'_>> {
        let scope = scope(object, settings);
        let holds = |when: &Option<Expression>| when.iter().all(|it| it.holds(scope) == Some(true));
        let mut found = Vec::new();
        if !holds(&self.when) {
            return found;
        }

        for releases in &self.releases {
            if !release.is_in(&releases.versions, releases.chart_versions.as_ref())
                || !holds(&releases.when)
            {
                continue;
            }

            for (demand, apis) in [
                (Demand::Always, &releases.requires),
                (Demand::IfListed, &releases.watches),
                (Demand::IfUsed, &releases.reads),
            ] {
                for (version, kinds) in apis {
                    found.extend(kinds.iter().map(|kind| RequiredApi {
                        kind: &kind.0,
                        version,
                        demand,
                        effect: releases.effect.as_deref(),
                    }));
                }
            }
        }

        found
    }

    pub(crate) fn expressions(&self) -> Vec<(&Expression, Use)> {
        let mut conditions = vec![&self.when, &self.unknown];
        conditions.extend(self.releases.iter().map(|it| &it.when));
        conditions.extend(self.features.iter().map(|it| &it.when));
        conditions.extend(self.refuses.iter().map(|it| &it.allowed_by));
        let conditions = conditions.into_iter().flatten();
        let lists = self.features.iter().flat_map(|it| &it.namespaces);
        conditions
            .map(|it| (it, Use::Condition))
            .chain(lists.map(|it| (it, Use::Keys)))
            .chain(self.refuses.iter().map(|it| (&it.when, Use::Failure)))
            .chain(self.reloads.iter().flat_map(Reloads::expressions))
            .chain(self.serves.iter().map(|it| (it, Use::Failure)))
            .collect()
    }

    /// Whether it has `releases` without the `group` that they are about.
    pub(crate) fn lacks_group(&self) -> bool {
        !self.releases.is_empty() && self.group.is_none()
    }
}

/// Returns the variables for the conditions of an installation.
pub(crate) fn scope<'a>(object: &'a Node, settings: &'a Node) -> Scope<'a> {
    Scope {
        object,
        current: settings,
        key: "",
        kind: object.str_at(&["kind"]).unwrap_or_default(),
        namespace: settings.str_at(&["namespace"]).unwrap_or_default(),
        target: None,
    }
}
