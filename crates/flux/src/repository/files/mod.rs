//! The files of the repository that each component reads.
//!
//! A build records what it reads. For a component that is not built to the end, [`Listings`]
//! follows the kustomization files instead.

mod listings;
mod published;

use std::sync::Arc;

use ecow::EcoString;
use model::{ComponentId, SourceKey};
use rustc_hash::FxHashMap;
use vfs::{Trace, Tree};
use yaml::Node;

pub use listings::Listings;
pub use published::{Publication, publications};

use crate::inputs::mirror::CopyOrigin;
use crate::repository::tenant::TenantUse;
use crate::support::usage::UsageLog;

/// The accesses of one build to the artifact of its source.
#[derive(Clone)]
pub(crate) struct Reads {
    pub artifact: Tree,
    pub accesses: Arc<Trace>,
}

/// The location of a source's content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// The normalised URL, without credentials. Empty if the source has no manifest.
    pub url: EcoString,
    /// The fully qualified revision. Empty for the default.
    pub reference: EcoString,
    /// The directory at the root of the artifact, if the source is this repository.
    pub directory: Option<EcoString>,
    /// Whether a configured directory is read in its place.
    pub is_overridden: bool,
}

/// A directory that is read in place of remote content, whichever revision is requested.
pub struct LocalCopy {
    /// The setting that names the directory.
    pub origin: CopyOrigin,
    /// The source, or `None` for a remote base.
    pub source: Option<SourceKey>,
    /// The normalised URL, without credentials. Empty if the source has no manifest.
    pub url: EcoString,
    /// The requested revision. Empty for the default.
    pub reference: EcoString,
}

/// What the artifact of a source is made of.
#[derive(Default)]
pub struct Ingredients {
    /// The source, those behind it, and the ArtifactGenerators that combine them.
    pub sources: Vec<SourceKey>,
    /// The files and directories of this repository that the generators copy.
    pub copied: Vec<EcoString>,
    /// The `spec` of the HelmChart among them.
    pub(crate) chart: Option<Node>,
}

impl Address {
    /// Whether the revision is a digest or a version, whose content is not expected to change.
    pub fn is_pinned(&self) -> bool {
        let tag = self.reference.trim_start_matches("refs/tags/");
        tag.starts_with("sha256:") || crate::support::version_range::is_exact(tag)
    }
}

/// The source and the recorded reads of one component.
pub struct ComponentFiles {
    /// The address of its source, unless that is undefined or has none.
    pub source: Option<Address>,
    /// What that source is made of.
    pub ingredients: Ingredients,
    /// The normalised addresses of its remote content, whether or not that was available.
    pub remotes: Vec<EcoString>,
    /// The directories that it reads in place of remote content.
    pub copies: Vec<LocalCopy>,
    /// The ways in which it reads the tenant of the fleet.
    pub tenant: Vec<TenantUse>,
    /// The address of its chart, if that has only its name in common with one of the tenant.
    pub namesakes: Vec<EcoString>,
    /// The files of the tenant that it includes as remote bases.
    pub(crate) base_files: Vec<EcoString>,
    /// Whether digests replace the values of its Secrets.
    pub has_digests: bool,
    /// The effective Flux object.
    pub(crate) node: Arc<Node>,
    pub(crate) reads: Option<Reads>,
}

impl ComponentFiles {
    /// Whether a build was started on the files of a source.
    pub fn has_record(&self) -> bool {
        self.reads.is_some()
    }

    /// Returns the files that the build read, by their original paths.
    pub fn read(&self) -> impl Iterator<Item = EcoString> {
        let own = self.reads.iter().flat_map(|reads| {
            let paths = reads.accesses.read.iter();
            paths.map(|path| reads.artifact.origin(path))
        });
        own.chain(self.base_files.iter().cloned())
    }

    /// Returns the paths that the build looked for without reading them. It may read them once
    /// it gets further.
    pub fn probed(&self) -> impl Iterator<Item = EcoString> {
        self.reads.iter().flat_map(|reads| {
            let paths = reads.accesses.probed.keys();
            paths.map(|path| reads.artifact.origin(path))
        })
    }

    /// Returns the name of the chart, if the release follows the newest version in a range.
    pub fn floating_chart(&self) -> Option<&str> {
        let template = self.node.path(&["spec", "chart", "spec"]);
        if let Some(spec) = template.or(self.ingredients.chart.as_ref()) {
            let version = spec.str_at(&["version"]).unwrap_or_default();
            let is_packaged = spec.str_at(&["sourceRef", "kind"]) == Some("HelmRepository");
            let floats = is_packaged && !crate::support::version_range::is_exact(version);
            return spec.str_at(&["chart"]).filter(|_| floats);
        }
        self.node.path(&["spec", "chartRef"])?;
        let source = self.source.as_ref().filter(|it| !it.is_pinned())?;
        source.url.rsplit('/').next()
    }
}

/// The files of each component, by entrypoint path.
#[derive(Default)]
pub struct FileLog {
    pub(crate) components: FxHashMap<EcoString, Vec<ComponentFiles>>,
    /// What the builds have used of their files. Only the revisions of a comparison keep that.
    pub(crate) usages: UsageLog,
    /// One for each entrypoint, whether it is rendered or skipped, if the caller asks for them.
    pub footprints: Vec<crate::footprint::Footprint>,
}

impl FileLog {
    /// Whether any build has read a file, or has a source that copies it.
    pub fn reads(&self, path: &str) -> bool {
        self.components.values().flatten().any(|files| {
            let mut copied = files.ingredients.copied.iter();
            files.read().any(|read| read == path)
                || copied.any(|directory| vfs::internal::below(path, directory).is_some())
        })
    }

    /// Returns the files of a component.
    pub fn of(&self, entrypoint: &str, id: ComponentId) -> Option<&ComponentFiles> {
        self.components.get(entrypoint)?.get(id.index())
    }
}
