//! Identifies the chart of a HelmRelease and loads it as source-controller 1.9 serves it to
//! helm-controller.

mod contract;
pub(crate) mod data;
mod dependencies;
mod digest;
mod find;
mod load;
mod manual;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use kustomize::Documents;
use vfs::Tree;

pub(crate) use contract::{contract_file, with_contracts};
pub(crate) use load::{ChartCache, LazyChart, LoadError, LoadedChart, locate};
pub use manual::{ChartFile, ChartPart, Manual};
pub(crate) use model::internal::UNKNOWN_HASH;

use crate::inputs::mirror::{Mirror, SourceRequest, prefetch};
use crate::support::version_range;

/// A request for a chart. Equal requests share one loaded chart.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ChartRequest {
    /// The location of the chart.
    pub location: ChartLocation,
    /// Files that are merged in order and replace the default values.
    pub values_files: Vec<EcoString>,
    /// Whether missing values files are skipped.
    pub ignore_missing: bool,
    /// The build metadata to set in the chart version.
    pub metadata: BuildMetadata,
}

impl ChartRequest {
    /// Lets the mirrors start fetching the chart.
    pub fn prefetch(&self, mirrors: &[Arc<dyn Mirror>]) {
        match &self.location {
            ChartLocation::Repository {
                url,
                chart,
                version,
            } => {
                if url.starts_with("oci://") {
                    let url = eco_format!("{}/{chart}", url.trim_end_matches('/'));
                    let reference = registry_reference(version);
                    prefetch(mirrors, &SourceRequest::Oci(&url, &reference));
                } else {
                    prefetch(mirrors, &SourceRequest::Chart(url, chart, version));
                }
            }
            // A request for the range would fetch a tag that the filter may exclude.
            ChartLocation::Artifact { revision, .. } if revision.filter.is_some() => {}
            ChartLocation::Artifact { url, revision } => {
                prefetch(mirrors, &revision.request(url, &revision.reference()));
            }
            ChartLocation::Override { .. }
            | ChartLocation::Files { .. }
            | ChartLocation::Single(_) => {}
        }
    }
}

/// Converts a chart version or range to an OCI reference.
fn registry_reference(version: &str) -> EcoString {
    match version_range::is_exact(version) {
        // OCI tags cannot contain `+`.
        true => version.replace('+', "_").into(),
        false if version.is_empty() => "semver:*".into(),
        false => eco_format!("semver:{version}"),
    }
}

/// The location of a chart.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ChartLocation {
    /// A chart in an HTTP or OCI Helm repository. `version` may be a range, or empty for the
    /// latest.
    Repository {
        url: EcoString,
        chart: EcoString,
        version: EcoString,
    },
    /// A local directory that overrides a Helm repository.
    Override {
        tree: SharedTree,
        chart: EcoString,
        version: EcoString,
    },
    /// An OCI artifact that is a chart.
    Artifact { url: EcoString, revision: Revision },
    /// A chart directory or archive in a source's artifact.
    Files { files: SharedTree, path: EcoString },
    /// A source whose artifact contains a single chart.
    Single(SharedTree),
}

impl ChartLocation {
    /// Returns the files that contain the chart, unless it is in a registry.
    pub fn files_mut(&mut self) -> Option<&mut SharedTree> {
        match self {
            Self::Override { tree: files, .. }
            | Self::Files { files, .. }
            | Self::Single(files) => Some(files),
            Self::Repository { .. } | Self::Artifact { .. } => None,
        }
    }
}

/// The revision of an OCI artifact. `digest` takes precedence over `range`, and `range` over
/// `tag`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Revision {
    pub digest: Option<EcoString>,
    pub range: Option<EcoString>,
    /// `semverFilter`: a regular expression that the tags in `range` must match.
    pub filter: Option<EcoString>,
    pub tag: Option<EcoString>,
    /// The media type from `spec.layerSelector`, if set.
    pub layer: Option<EcoString>,
}

impl Revision {
    /// Returns the selected media type, unless it is that of a Helm chart.
    pub fn other_layer(&self) -> Option<&EcoString> {
        const CHART: &str = "application/vnd.cncf.helm.chart.content.v1.tar+gzip";
        self.layer.as_ref().filter(|layer| *layer != CHART)
    }

    fn request<'a>(&'a self, url: &'a str, reference: &'a str) -> SourceRequest<'a> {
        match self.other_layer() {
            Some(layer) => SourceRequest::Layer(url, reference, layer),
            None => SourceRequest::Oci(url, reference),
        }
    }

    /// Returns the reference to request: a digest, a range (`semver:…`) or a tag.
    pub fn reference(&self) -> EcoString {
        match (&self.digest, &self.range, &self.tag) {
            (Some(digest), ..) => digest.clone(),
            (None, Some(range), _) => eco_format!("semver:{range}"),
            (None, None, Some(tag)) => tag.clone(),
            (None, None, None) => "latest".into(),
        }
    }
}

/// Build metadata of a chart's version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum BuildMetadata {
    /// Unchanged.
    #[default]
    None,
    /// Unchanged. The chart is a tenant's, whose pipeline publishes each edit under a new version.
    Unpublished,
    /// Set when the chart is packaged.
    Packaged(EcoString),
    /// The digest prefix, set by helm-controller. A tag that is a version must then match the
    /// chart version.
    Digest,
}

/// A tree that is compared and hashed by pointer identity.
#[derive(Clone)]
pub(crate) struct SharedTree(pub Arc<Documents>);

impl SharedTree {
    pub fn tree(&self) -> &Tree {
        self.0.tree()
    }
}

impl std::fmt::Debug for SharedTree {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SameTree")
    }
}

impl PartialEq for SharedTree {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for SharedTree {}

impl Hash for SharedTree {
    fn hash<H: Hasher>(&self, state: &mut H) {
        Arc::as_ptr(&self.0).hash(state);
    }
}
