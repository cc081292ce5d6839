//! Determines the Flux version that a FluxInstance installs.

use ecow::{EcoString, eco_format};
use helm::semver::{Constraint, Version};
use kubeapi::internal::image::ImageParts;
use model::Versions;
use yaml::Node;

use crate::objects::controllers::table::{Release, parse_release};
use crate::objects::spec::text;

/// Pairs `(M, N)` where Flux Operator `0.M` is the first to ship Flux `2.N`. Derived from
/// `config/data/flux` at the operator's tags.
const OPERATOR_VERSIONS: [(u32, u32); 7] =
    [(1, 3), (10, 4), (15, 5), (21, 6), (30, 7), (42, 8), (53, 9)];
/// The last minor version of the operator that [`OPERATOR_VERSIONS`] covers.
const NEWEST_OPERATOR: u32 = 59;
/// The first operator that takes only the minor releases from an artifact which it ships itself.
const LIMITS_ARTIFACT_SINCE: Release = [0, 54, 0];

/// A minor and patch number beyond all real ones. A range that includes it is open.
const FAR_FUTURE: u32 = 30;

/// The fields of `spec.distribution` that select the version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Distribution {
    pub range: EcoString,
    artifact: Option<EcoString>,
}

/// Returns the version that the `spec` of a FluxInstance selects, or else its range.
pub(crate) fn version(spec: &Node) -> Option<EcoString> {
    let selected = Distribution::read(spec, false).select(None);
    selected.or_else(|| text(spec.path(&["distribution", "version"])))
}

/// Returns the oldest minor release of Flux 2 in a range.
pub(crate) fn oldest_minor(range: &str) -> Option<u16> {
    let distribution = Distribution {
        range: range.into(),
        artifact: None,
    };
    let [_, minor, _] = *distribution.matches()?.first()?;
    minor.try_into().ok()
}

impl Distribution {
    /// Reads the `spec` of a FluxInstance, or the values of its chart with that chart's defaults.
    pub fn read(spec: &Node, is_values: bool) -> Self {
        let field = |name| text(spec.path(&["distribution", name]));
        let latest = is_values.then(|| "flux-operator-manifests:latest".into());
        Distribution {
            range: field("version").unwrap_or_else(|| "2.x".into()),
            artifact: field("artifact").or(latest),
        }
    }

    /// Returns the version that the operator selects, such as `2.7.1` or `2.7.x`. That is unknown
    /// for an open range, unless the version of the artifact or of the `operator` limits it.
    pub fn select(&self, operator: Option<Release>) -> Option<EcoString> {
        if crate::support::version_range::is_exact(&self.range) {
            return Some(self.range.clone());
        }

        // If nothing is available, the rest of the analysis follows what the user asks for.
        let limit = self.newest_available(operator).unwrap_or(FAR_FUTURE);
        let matches = self.matches()?;
        let available = matches.iter().rfind(|[_, minor, _]| *minor <= limit);
        let [_, minor, patch] = *available.or(matches.last())?;

        // `<2.20` does not say that 2.19 exists.
        let is_single = matches.first().is_some_and(|first| first[1] == minor);
        if minor > Versions::NEWEST_FLUX.into() && !is_single {
            return None;
        }
        Some(match patch {
            FAR_FUTURE => eco_format!("2.{minor}.x"),
            _ => eco_format!("2.{minor}.{patch}"),
        })
    }

    /// Returns the highest match in each minor release of Flux 2, or `None` for an invalid range.
    pub fn matches(&self) -> Option<Vec<Release>> {
        let range = Constraint::parse(&self.range).ok()?;
        let mut version = Version::parse("2.0.0").ok()?;
        let highest = (0..=FAR_FUTURE).filter_map(|minor| {
            let patch = (0..=FAR_FUTURE).rfind(|patch| {
                (version.minor, version.patch) = (minor.into(), (*patch).into());
                range.check(&version)
            })?;
            Some([2, minor, patch])
        });
        Some(highest.collect())
    }

    /// Returns the newest minor release whose manifests the operator can use, if that is known.
    pub fn newest_available(&self, operator: Option<Release>) -> Option<u32> {
        self.limits(operator)
            .into_iter()
            .filter_map(newest_shipped)
            .min()
    }

    /// Narrows an open range whose operator is newer than [`OPERATOR_VERSIONS`], and so has at least
    /// the last release in there.
    pub fn open_range(&self, operator: Option<Release>) -> Option<EcoString> {
        let mut oldest = u32::from(oldest_minor(&self.range)?);
        if !self.limits(operator).is_empty() {
            oldest = oldest.max(newest_shipped([0, NEWEST_OPERATOR, 0])?);
        }
        (oldest > 0).then(|| eco_format!(">=2.{oldest}"))
    }

    /// Returns the versions of the artifact and of the operator that limit the available releases.
    fn limits(&self, operator: Option<Release>) -> Vec<Release> {
        let Some(artifact) = &self.artifact else {
            return Vec::from_iter(operator);
        };

        // Another artifact may have any releases.
        let parts = ImageParts::new(artifact);
        if !parts.repository.ends_with("flux-operator-manifests") {
            return Vec::new();
        }
        let operator = operator.filter(|version| *version >= LIMITS_ARTIFACT_SINCE);
        parts
            .tag
            .and_then(parse_release)
            .into_iter()
            .chain(operator)
            .collect()
    }
}

/// Returns the newest minor release of Flux in a version of the operator or of its manifests.
fn newest_shipped([major, minor, _]: Release) -> Option<u32> {
    if major != 0 || minor > NEWEST_OPERATOR {
        return None;
    }
    let (_, flux) = OPERATOR_VERSIONS
        .iter()
        .rfind(|(since, _)| *since <= minor)?;
    Some(*flux)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manifests_and_the_operator_bound_a_range() {
        for (range, artifact, operator, expected) in [
            ("2.x", "flux-operator-manifests:v0.37.0", "", Some("2.7.x")),
            (
                "2.x",
                "flux-operator-manifests:v0.45.1@sha256:0a",
                "",
                Some("2.8.x"),
            ),
            ("2.x", "flux-operator-manifests:v0.60.0", "", None),
            ("2.x", "flux-operator-manifests:latest", "0.40.0", None),
            (
                "2.x",
                "flux-operator-manifests:latest",
                "0.55.0",
                Some("2.9.x"),
            ),
            ("2.x", "mine:v0.37.0", "", None),
            (
                "<=2.6.2",
                "flux-operator-manifests:v0.53.0",
                "",
                Some("2.6.2"),
            ),
        ] {
            let distribution = Distribution {
                range: range.into(),
                artifact: Some(eco_format!("oci://registry.example.org/{artifact}")),
            };
            let selected = distribution.select(parse_release(operator));
            assert_eq!(
                selected.as_deref(),
                expected,
                "{range} {artifact} {operator}"
            );
        }
    }
}
