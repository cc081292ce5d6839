//! Loads a chart on demand, and applies `valuesFiles` and the version's build metadata.

use std::sync::{Arc, Mutex};

use ecow::{EcoString, eco_format};
use helm::semver::Version;
use helm::{Chart, Data, Package};
use model::internal::{Lease, Summaries};
use rustc_hash::FxHashMap;
use yaml::{FileId, Limits, Node, Span};

use super::find::{Content, digest_prefix, find, unloadable};
use super::manual::ManualCache;
use super::{BuildMetadata, ChartRequest};
use crate::Settings;
use crate::release::chart::data;
use crate::release::sharing::Interner;
use crate::support::memo::{Digest, Memo, lock};

/// Charts by their content. Versions and tags are resolved again in each render.
pub(crate) type ChartCache = Memo<Option<Arc<LazyChart>>>;

/// A chart that is loaded only if a release has to be rendered.
pub(crate) struct LazyChart {
    /// The digest of the content and the adjustments.
    pub digest: Digest,
    /// The description of its values, once an editor has asked for it.
    pub manual: ManualCache,
    content: Content,
    adjustments: Adjustments,
    state: Mutex<LoadState>,
}

#[derive(Default)]
struct LoadState {
    loaded: Option<Result<Arc<LoadedChart>, LoadError>>,
    /// The number of times that the chart was requested.
    requests: usize,
    /// The lifetime of `loaded`. Every render finds the chart, but few have to load it.
    lease: Lease,
}

/// The changes that Flux makes to a chart.
#[derive(Hash)]
struct Adjustments {
    values_files: Vec<EcoString>,
    /// The content of each values file, if the chart is at a path in a source's files.
    source_values: Option<Vec<Option<Arc<[u8]>>>>,
    ignore_missing: bool,
    /// The build metadata of the version.
    metadata: Option<EcoString>,
    /// The tag of an OCI artifact. If it is a version, it must be that of the chart.
    tag: Option<EcoString>,
}

/// A loaded chart, shared between releases.
pub(crate) struct LoadedChart {
    pub package: Arc<Package>,
    /// The chart name.
    pub name: EcoString,
    /// The chart version, including build metadata added by Flux.
    pub version: EcoString,
    /// The parsed files of `crds/`, by file name.
    crds: Mutex<FxHashMap<String, ParsedCrds>>,
    /// The chart's own `values.yaml`, if `valuesFiles` replace it.
    pub replaced_values: Option<Data>,
}

type ParsedCrds = Result<Arc<[Node]>, EcoString>;

impl LoadedChart {
    pub fn new(package: Arc<Package>, replaced_values: Option<Data>) -> Self {
        LoadedChart {
            name: package.chart().name().into(),
            version: package.chart().metadata.text_at("Version").into(),
            crds: Mutex::default(),
            replaced_values,
            package,
        }
    }

    /// Parses and caches the CRDs in a file of `crds/`. Other kinds are ignored. All their nodes
    /// have the `span` of the first call, so that one release can share them without a copy.
    pub fn crds(
        &self,
        file: &helm::chart::File,
        span: Span,
        interner: &mut Interner,
    ) -> ParsedCrds {
        if let Some(parsed) = lock(&self.crds).get(&file.name) {
            return parsed.clone();
        }
        // Parse outside the lock: CRDs are large, and duplicate work is harmless.
        let parsed = parse_crds(&file.data, span, interner).map_err(|error| {
            eco_format!(
                "failed to parse CustomResourceDefinitions from {}: {error}",
                file.name
            )
        });
        lock(&self.crds).insert(file.name.clone(), parsed.clone());
        parsed
    }
}

fn parse_crds(
    bytes: &[u8],
    span: Span,
    interner: &mut Interner,
) -> Result<Arc<[Node]>, yaml::Error> {
    // The lossy conversion is much slower, even for valid input.
    let text = str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes), Into::into);
    let documents = yaml::parse(&text, FileId::NONE, &Limits::MANIFEST)?;
    documents
        .into_iter()
        .filter(|node| kubeapi::Crd::read(node).is_some())
        .map(|node| {
            let mut node = yaml::into_canonical(node)?;
            node.each_span(&mut |own| *own = span);
            interner.share(&mut node);
            Ok(node)
        })
        .collect()
}

/// An error loading a chart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LoadError {
    /// The chart is unknown for another reason than a failed request.
    Unavailable(EcoString),
    /// No mirror has the chart.
    Unfetched(Box<crate::inputs::mirror::FailedRequest>),
    /// The source has tags in the range, but the filter excludes them all.
    Filtered(EcoString),
    /// Flux also rejects the chart, with this message.
    Rejected(EcoString),
}

/// Finds a chart in its source.
pub(crate) fn locate(
    settings: &Settings,
    cache: &ChartCache,
    summaries: &Summaries,
    request: &ChartRequest,
) -> Result<Arc<LazyChart>, LoadError> {
    let found = find(settings, &request.location)?;
    let adjustments = Adjustments {
        values_files: request.values_files.clone(),
        source_values: found.files.as_ref().map(|tree| {
            let read = |path: &EcoString| tree.read(&vfs::normalize(path).ok()?).ok();
            request.values_files.iter().map(read).collect()
        }),
        ignore_missing: request.ignore_missing,
        metadata: match &request.metadata {
            BuildMetadata::None | BuildMetadata::Unpublished => None,
            BuildMetadata::Packaged(metadata) => Some(metadata.clone()),
            BuildMetadata::Digest => Some(digest_prefix(settings, &found, &request.location)),
        },
        tag: found.tag,
    };

    let content_digest = match &found.content {
        Content::Archive(bytes) => {
            *summaries.of_shared(bytes, "archive", || Digest::of(("archive", bytes)))
        }
        Content::Parsed(chart) => super::digest::of_chart(chart),
    };
    let digest = Digest::of((content_digest, &adjustments));
    Ok(cache.get_or_init(digest, || {
        Arc::new(LazyChart {
            digest,
            manual: ManualCache::default(),
            content: found.content,
            adjustments,
            state: Mutex::default(),
        })
    }))
}

impl LazyChart {
    /// Loads the chart, unless it is in memory.
    pub fn load(&self) -> Result<Arc<LoadedChart>, LoadError> {
        let mut state = lock(&self.state);
        state.requests += 1;
        state.lease.renew();
        state.loaded.get_or_insert_with(|| self.parse()).clone()
    }

    /// Returns the size of the archive in bytes, or 0 if the chart is a directory.
    pub fn archive_size(&self) -> usize {
        match &self.content {
            Content::Archive(bytes) => bytes.len(),
            Content::Parsed(_) => 0,
        }
    }

    /// Returns the archive, unless the chart is a directory.
    pub fn archive(&self) -> Option<&[u8]> {
        match &self.content {
            Content::Archive(bytes) => Some(bytes),
            Content::Parsed(_) => None,
        }
    }

    /// Frees a chart that was used only once, so that the next one can have its memory.
    pub fn unload_if_used_once(&self) {
        let mut state = lock(&self.state);
        if state.requests == 1 {
            state.loaded = None;
        }
    }

    /// Frees the loaded chart if its [`Lease`] ends, unless it is being loaded.
    pub fn evict(&self, extension: u8) {
        if let Ok(mut state) = self.state.try_lock()
            && !state.lease.survives(extension)
        {
            state.loaded = None;
        }
    }

    fn parse(&self) -> Result<Arc<LoadedChart>, LoadError> {
        let mut chart = match &self.content {
            Content::Parsed(chart) => Chart::clone(chart),
            Content::Archive(bytes) => helm::load::archive(bytes).map_err(unloadable)?,
        };
        let has_files = !self.adjustments.values_files.is_empty();
        let replaced_values = has_files.then(|| chart.values.clone());
        self.adjustments.apply(&mut chart)?;
        let package = Arc::new(Package::new(chart));
        Ok(Arc::new(LoadedChart::new(package, replaced_values)))
    }
}

impl Adjustments {
    fn apply(&self, chart: &mut Chart) -> Result<(), LoadError> {
        if !self.values_files.is_empty() {
            chart.values = self.default_values(chart)?;
        }

        let Some(metadata) = &self.metadata else {
            return Ok(());
        };

        let original = chart.metadata.text_at("Version");
        let mut version = Version::parse(&original).map_err(|error| {
            LoadError::Rejected(eco_format!(
                "failed to parse version from chart metadata as SemVer: {error}"
            ))
        })?;
        if let Some(tag) = &self.tag
            && Version::parse(&tag.replace("_", "+")).is_ok_and(|tag| tag.compare(&version).is_ne())
        {
            return Err(LoadError::Rejected(eco_format!(
                "artifact revision {tag} does not match chart version {original}"
            )));
        }

        version.metadata = metadata.into();
        chart
            .metadata
            .set("Version", Data::text(&version.to_string()));
        Ok(())
    }

    /// Merges `valuesFiles` into new default values. Paths are relative to the source, or to the
    /// chart if it comes from a Helm repository.
    fn default_values(&self, chart: &Chart) -> Result<Data, LoadError> {
        let rejected = |error: EcoString| {
            LoadError::Rejected(eco_format!("values files merge error: {error}"))
        };
        let mut merged = Data::map();
        for (index, path) in self.values_files.iter().enumerate() {
            let clean = vfs::normalize(path).map_err(|error| rejected(eco_format!("{error}")))?;
            let bytes = match &self.source_values {
                Some(contents) => contents.get(index).and_then(Option::as_deref),
                None if clean == "values.yaml" => {
                    data::merge(&mut merged, &chart.values);
                    continue;
                }
                None => chart
                    .files
                    .iter()
                    .find(|file| file.name == clean.as_str())
                    .map(|file| file.data.as_slice()),
            };

            let Some(bytes) = bytes else {
                if self.ignore_missing {
                    continue;
                }
                return Err(rejected(eco_format!(
                    "no values file found at path '{path}'"
                )));
            };

            let text = yaml::decode(bytes, FileId::NONE)
                .unwrap_or_else(|_| String::from_utf8_lossy(bytes));
            let values = data::from_yaml(&text).map_err(|error| {
                rejected(eco_format!(
                    "unmarshaling values from '{path}' failed: {error}"
                ))
            })?;
            data::merge(&mut merged, &values);
        }

        Ok(merged)
    }
}
