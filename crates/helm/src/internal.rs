//! Items for the other crates of fluxlint. They are not part of the supported API.

use std::collections::{BTreeMap, BTreeSet};

pub use crate::funcs::crypto::certificates::validity;
pub use crate::funcs::lookup::{Cluster, Lookups, Query};
pub use crate::funcs::trace::{Call, Class, classify, evaluate};
pub use crate::reads::{MapReads, ValueReads};
pub use crate::schema::leaves::ValueViolation;
pub use crate::unconditional::unconditional_error;
use crate::{Chart, Data, Error, Output, Package, Request};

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

/// The inputs that renders have read.
#[derive(Debug, Default)]
pub struct Reads {
    /// The reads of all renders.
    pub capabilities: CapabilityReads,
    /// The reads of the last render. They are recorded only if this is set.
    pub values: Option<ValueReads>,
    /// The calls of the last render that may produce or transform random values. They are
    /// recorded only if this is set, and each random value is then a distinct marker.
    pub calls: Option<Vec<Call>>,
    /// The URLs that the validated schemas refer to. Helm 4.3.3 rejects such a schema, and earlier
    /// versions fetch the URL.
    pub remote_schemas: BTreeSet<String>,
    /// The calls of `lookup` in all renders.
    pub lookups: Lookups,
}

/// Like [`Package::render`], and adds to `reads` even if the render fails.
///
/// # Errors
///
/// As [`Package::render`].
pub fn render(
    package: &Package,
    request: &Request<'_>,
    reads: &mut Reads,
) -> Result<Output, Error> {
    package.render_recording(request, reads)
}

/// Like [`render`], and returns the output of each template except the notes, or `None` on failure.
pub fn texts(
    package: &Package,
    request: &Request<'_>,
    reads: &mut Reads,
) -> Option<BTreeMap<String, Vec<u8>>> {
    let mut texts = package.texts_recording(request, reads).ok()?;
    texts.retain(|path, _| !path.ends_with(crate::package::NOTES));
    Some(texts)
}

/// Returns values with the defaults of a chart and its enabled subcharts.
pub fn coalesced(package: &Package, values: &Data) -> Option<Data> {
    package.coalesced(values)
}

/// Returns the violations of the chart's schemas that hold whatever the markers in `values` stand
/// for. With `is_open`, further values may be set. Returns `None` if a schema itself is invalid.
pub fn violations(package: &Package, values: &Data, is_open: bool) -> Option<Vec<ValueViolation>> {
    package.violations(values, is_open)
}

/// Returns the files of a chart archive, or nothing if it is invalid.
pub fn unpack(archive: &[u8]) -> Vec<crate::chart::File> {
    crate::load::unpack(archive)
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
