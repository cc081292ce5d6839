//! The Flux version of an entrypoint, and the behaviour that depends on it.

use std::ops::RangeInclusive;

use ecow::{EcoString, eco_format};

/// The newest supported Flux version, which has kustomize-controller 1.10.
pub(crate) const NEWEST: &str = "2.10";

/// The first version that fails on undefined variables by default.
const STRICT_SINCE: (u32, u32) = (2, 9);

/// The configured or detected Flux version and feature gates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FluxHints {
    /// The version, possibly a range.
    pub version: Option<EcoString>,
    /// The feature gate `StrictPostBuildSubstitutions`.
    pub strict: Option<bool>,
}

impl FluxHints {
    /// Fills unset fields from `other`.
    pub fn or(&mut self, other: &FluxHints) {
        self.version = self.version.take().or_else(|| other.version.clone());
        self.strict = self.strict.or(other.strict);
    }
}

/// Whether undefined variables fail a component.
pub(crate) fn is_strict(hints: &FluxHints) -> bool {
    hints
        .strict
        .unwrap_or_else(|| major_minor(hints.version.as_deref()) >= STRICT_SINCE)
}

/// The first version whose helm-controller uses Helm 4.
const HELM4_SINCE: (u32, u32) = (2, 8);

/// Whether post-renderers skip hooks by default. They do with Helm 3, and again in the patch
/// releases of Flux 2.8 from 2.8.6 on.
pub(crate) fn post_render_skips_hooks(hints: &FluxHints) -> bool {
    let version = hints.version.as_deref();
    if major_minor(version) != HELM4_SINCE {
        return major_minor(version) < HELM4_SINCE;
    }
    let patch = version.and_then(|version| version.split(['.', '-', '+']).nth(2));
    // A wildcard selects the newest patch release.
    patch.is_some_and(|patch| patch.parse::<u32>().ok().is_none_or(|patch| patch >= 6))
}

/// Returns the oldest and newest release that a cluster may run, each as major, minor and patch
/// number. `guessed` has the possible minor releases of Flux 2, in case `hints` specifies none.
pub(crate) fn possible_releases(
    hints: &FluxHints,
    guessed: RangeInclusive<u16>,
) -> RangeInclusive<[u32; 3]> {
    let version = hints.version.as_deref().unwrap_or_default();
    let Some((major, minor)) = parse(version) else {
        let (oldest, newest) = guessed.into_inner();
        // The operator selects the newest patch release in a range.
        let patch = if version.starts_with(">=") {
            u32::MAX
        } else {
            0
        };
        return [2, oldest.into(), patch]..=[2, newest.into(), u32::MAX];
    };
    let (oldest, newest) = match version.split(['.', '-', '+']).nth(2).map(str::parse) {
        Some(Ok(patch)) => (patch, patch),
        // A wildcard selects the newest patch release.
        Some(Err(_)) => (u32::MAX, u32::MAX),
        None => (0, u32::MAX),
    };
    [major, minor, oldest]..=[major, minor, newest]
}

/// Returns the version to report: the specified one, or [`NEWEST`] if no minor version is
/// specified.
pub(crate) fn display_version(hints: &FluxHints) -> EcoString {
    match hints.version.as_deref() {
        Some(version) if parse(version).is_some() => version.trim_start_matches('v').into(),
        _ => NEWEST.into(),
    }
}

/// Explains the choice of version.
pub(crate) fn reason(hints: &FluxHints) -> EcoString {
    match hints.version.as_deref() {
        Some(version) if parse(version).is_some() => {
            eco_format!(
                "Flux {}, as specified in the repository or configuration",
                display_version(hints)
            )
        }
        Some(range) => eco_format!("Flux {NEWEST}, the newest supported version, for {range:?}"),
        None => {
            eco_format!(
                "Flux {NEWEST}, the newest supported version: the repository specifies none"
            )
        }
    }
}

/// Whether `version` identifies a single minor version.
pub(crate) fn is_exact(version: &str) -> bool {
    parse(version).is_some()
}

fn major_minor(version: Option<&str>) -> (u32, u32) {
    version
        .and_then(parse)
        .or_else(|| parse(NEWEST))
        .unwrap_or(STRICT_SINCE)
}

/// Parses the major and minor version of `2.6`, `v2.6.1` or `2.6.x`. Returns `None` for a range
/// of minor versions.
fn parse(version: &str) -> Option<(u32, u32)> {
    let mut parts = version.trim_start_matches('v').split('.');
    let major = parts.next()?.parse().ok()?;
    let minor = parts.next()?.parse().ok()?;
    Some((major, minor))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hints(version: Option<&str>, strict: Option<bool>) -> FluxHints {
        FluxHints {
            version: version.map(EcoString::from),
            strict,
        }
    }

    #[test]
    fn feature_gate_overrides_version_default() {
        assert_eq!(NEWEST, format!("2.{}", model::Versions::NEWEST_FLUX));
        assert!(is_strict(&hints(None, None)));
        assert!(is_strict(&hints(Some("2.x"), None)));
        assert!(is_strict(&hints(Some("v2.9.0"), None)));
        assert!(!is_strict(&hints(Some("v2.8.3"), None)));
        assert!(!is_strict(&hints(Some("2.6.x"), None)));
        assert!(is_strict(&hints(Some("2.6.x"), Some(true))));
        assert!(!is_strict(&hints(None, Some(false))));
        assert_eq!(display_version(&hints(Some("2.x"), None)), NEWEST);
        assert_eq!(display_version(&hints(Some("v2.6.1"), None)), "2.6.1");
    }
}
