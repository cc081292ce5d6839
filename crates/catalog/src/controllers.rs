//! The API versions that the releases of a controller require.

use std::collections::BTreeMap;

use config::internal::Many;
use helm::semver::{Constraint, Version};
use serde::Deserialize;
use yaml::Node;

use crate::catalog::Catalog;
use crate::expression::{Expression, Scope};
use crate::format::{Group, KindName};

/// A controller, and what its releases require of one API group.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Controller {
    /// The name for messages.
    pub name: String,
    /// The ConfigMap in its namespace that conditions can read.
    pub config_map: Option<String>,
    #[serde(default)]
    images: Many<String>,
    #[serde(default)]
    charts: Many<String>,
    group: Group,
    when: Option<Expression>,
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
struct Range(Constraint);

impl TryFrom<String> for Range {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Constraint::parse(&text).map(Range).map_err(|_| {
            format!("invalid range of versions `{text}`: write it as in \">=1.17 <1.20\"")
        })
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
        &self.group.0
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

    /// Returns the APIs that a release uses. `object` is its workload or HelmRelease, and
    /// `settings` is `self` in conditions.
    pub fn apis(&self, release: &Release, object: &Node, settings: &Node) -> Vec<RequiredApi<'_>> {
        let scope = Scope {
            object,
            current: settings,
            key: "",
            kind: object.str_at(&["kind"]).unwrap_or_default(),
            target: None,
        };
        let holds = |when: &Option<Expression>| when.iter().all(|it| it.holds(scope) == Some(true));
        let mut found = Vec::new();
        if !holds(&self.when) {
            return found;
        }
        for releases in &self.releases {
            let of_chart = releases
                .chart_versions
                .as_ref()
                .filter(|_| release.is_chart);
            let Range(range) = of_chart.unwrap_or(&releases.versions);
            if !range.check(&release.version) || !holds(&releases.when) {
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

    pub(crate) fn conditions(&self) -> impl Iterator<Item = &Expression> {
        (self.when.iter()).chain(self.releases.iter().flat_map(|it| &it.when))
    }
}
