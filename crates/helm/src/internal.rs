//! Items for the other crates of fluxlint. They are not part of the supported API.

use std::collections::BTreeSet;

pub use crate::unconditional::unconditional_error;
use crate::{Chart, Error, Output, Package, Request};

/// The parts of `.Capabilities` that renders have read. Clusters that agree on them render the
/// same release, or fail in the same way.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CapabilityReads {
    /// The arguments of `.APIVersions.Has`.
    pub tested_apis: BTreeSet<String>,
    /// Whether `.APIVersions` was read in any other way.
    pub api_list: bool,
    /// Whether `.KubeVersion` was read, or compared with the chart's `kubeVersion`.
    pub kube_version: bool,
}

/// Like [`Package::render`], and adds to `reads` even if the render fails.
///
/// # Errors
///
/// As [`Package::render`].
pub fn render(
    package: &Package,
    request: &Request<'_>,
    reads: &mut CapabilityReads,
) -> Result<Output, Error> {
    package.render_recording(request, reads)
}

/// Returns the output of a release without its templates and subcharts.
pub fn own_crds(chart: &Chart) -> Output {
    let mut own = chart.clone();
    own.dependencies.clear();
    Output {
        crds: crate::package::crds(&own, &own.name()),
        ..Output::default()
    }
}

/// Whether the values violate the chart's schema.
pub fn is_schema_violation(error: &Error) -> bool {
    error.is_schema_violation
}
