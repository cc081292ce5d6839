//! Loads a chart from its source, then applies `valuesFiles` and the version's build metadata.

use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use ecow::{EcoString, eco_format};
use helm::semver::Version;
use helm::{Chart, Data, Package};
use memchr::memmem;
use rustc_hash::FxHashMap;
use vfs::{Kind, Tree};
use yaml::{FileId, Limits, Node};

use super::{
    BuildMetadata, ChartLocation, ChartRequest, Revision, UNKNOWN_HASH, dependencies,
    registry_reference,
};
use crate::Settings;
use crate::chart::data;
use crate::chart::used_values::UsedValues;
use crate::memo::{Digest, Memo};
use crate::mirror::{
    Certainty, ChartContent, ChartDirectory, SourceRequest, lookup_failure, select_tag,
};
use crate::version_range::{TagSelector, is_exact, select_chart_version, select_registry_version};

/// Charts by their content. Versions and tags are resolved again in each render.
#[derive(Default)]
pub(crate) struct ChartCache {
    archives: Memo<Option<Result<Chart, LoadError>>>,
    loaded: Memo<Option<Arc<LoadedChart>>>,
}

/// A loaded chart, shared between releases.
pub(crate) struct LoadedChart {
    pub package: Package,
    /// The digest of the content.
    pub digest: Digest,
    /// The chart name.
    pub name: EcoString,
    /// The chart version, including build metadata added by Flux.
    pub version: EcoString,
    /// Whether the templates use `.Capabilities.APIVersions` other than through `Has`.
    pub lists_apis: bool,
    /// The parsed files of `crds/`, by file name.
    crds: Mutex<FxHashMap<String, ParsedCrds>>,
    /// The values that the chart uses, computed on demand.
    used_values: OnceLock<UsedValues>,
}

type ParsedCrds = Result<Arc<[Node]>, EcoString>;

impl LoadedChart {
    /// Returns the values that the chart uses.
    pub fn used_values(&self) -> &UsedValues {
        self.used_values
            .get_or_init(|| UsedValues::from_chart(self.package.chart()))
    }

    /// Parses and caches the CRDs in a file of `crds/`. Other kinds are ignored.
    pub fn crds(&self, file: &helm::chart::File) -> ParsedCrds {
        let cached =
            |map: MutexGuard<'_, FxHashMap<String, ParsedCrds>>| map.get(&file.name).cloned();
        let lock = || match self.crds.lock() {
            Ok(map) => map,
            Err(poisoned) => poisoned.into_inner(),
        };
        if let Some(parsed) = cached(lock()) {
            return parsed;
        }
        // Parse outside the lock: CRDs are large, and duplicate work is harmless.
        let parsed = parse_crds(&file.data).map_err(|error| {
            eco_format!(
                "failed to parse CustomResourceDefinitions from {}: {error}",
                file.name
            )
        });
        lock().insert(file.name.clone(), parsed.clone());
        parsed
    }
}

fn parse_crds(text: &[u8]) -> ParsedCrds {
    let failed = |error: yaml::Error| eco_format!("{error}");
    let text = String::from_utf8_lossy(text);
    let documents = yaml::parse(&text, FileId::NONE, &Limits::MANIFEST).map_err(failed)?;
    let crds = documents
        .iter()
        .filter(|node| kubeapi::Crd::read(node).is_some())
        .map(|node| yaml::canonical(node).map_err(failed));
    crds.collect()
}

/// An error loading a chart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LoadError {
    /// The chart is not available locally and was not requested from its source.
    Unavailable(EcoString),
    /// The request to its source failed.
    Failed(EcoString),
    /// The source confirmed that the chart does not exist.
    Absent(EcoString),
    /// Flux also rejects the chart, with this message.
    Rejected(EcoString),
}

/// Loads a chart.
pub(crate) fn load(
    settings: &Settings,
    cache: &ChartCache,
    request: &ChartRequest,
) -> Result<Arc<LoadedChart>, LoadError> {
    let mut found = find(settings, cache, &request.location)?;
    if let Some(merged) = default_values(&found, request)? {
        found.chart.values = merged;
    }
    let metadata_suffix = match &request.metadata {
        BuildMetadata::None => None,
        BuildMetadata::Packaged(metadata) => Some(metadata.clone()),
        BuildMetadata::Digest => Some(digest_prefix(settings, &found, &request.location)?),
    };
    if let Some(metadata_suffix) = metadata_suffix {
        let original = found.chart.metadata.text_at("Version");
        let mut version = Version::parse(&original).map_err(|error| {
            LoadError::Rejected(eco_format!(
                "failed to parse version from chart metadata as SemVer: {error}"
            ))
        })?;
        version.metadata = metadata_suffix.into();
        let version = version.to_string();
        found.chart.metadata.set("Version", Data::text(&version));
    }
    let digest = super::digest::of_chart(&found.chart, found.archive);
    Ok(cache.loaded.get_or_init(digest, || {
        Arc::new(LoadedChart {
            digest,
            name: found.chart.name().into(),
            version: found.chart.metadata.text_at("Version").into(),
            lists_apis: lists_apis(&found.chart),
            crds: Mutex::default(),
            used_values: OnceLock::new(),
            package: Package::new(found.chart),
        })
    }))
}

/// A chart and its origin.
struct LocatedChart {
    chart: Chart,
    /// The source's files, if the chart is at a path in them.
    files: Option<Tree>,
    /// The tag, if the chart is an OCI artifact.
    tag: Option<EcoString>,
    /// The digest of the archive, if the chart was read from one.
    archive: Option<Digest>,
}

impl From<Chart> for LocatedChart {
    fn from(chart: Chart) -> Self {
        LocatedChart {
            chart,
            files: None,
            tag: None,
            archive: None,
        }
    }
}

fn find(
    settings: &Settings,
    cache: &ChartCache,
    location: &ChartLocation,
) -> Result<LocatedChart, LoadError> {
    match location {
        ChartLocation::Repository {
            url,
            chart,
            version,
        } => {
            let (content, _) = from_repository(settings, url, chart, version)?;
            read(cache, &content)
        }
        ChartLocation::Override {
            tree,
            chart,
            version,
        } => {
            let charts = ChartDirectory {
                tree: tree.tree(),
                path: "",
            };
            let content = select_chart_version(&charts.versions(chart), version)
                .and_then(|version| charts.chart(chart, &version));
            let content = content.ok_or_else(|| {
                LoadError::Unavailable(eco_format!(
                    "the override directory for its source does not contain chart {chart} {version}"
                ))
            })?;
            read(cache, &content)
        }
        ChartLocation::Artifact { url, revision } => artifact(settings, cache, url, revision),
        ChartLocation::Files { files, path } => from_path(settings, cache, files.tree(), path),
        ChartLocation::Single(files) => single_chart(files.tree()).map(Into::into),
    }
}

/// Returns a Helm repository's chart and its version, from the first mirror with a matching
/// version.
pub(super) fn from_repository(
    settings: &Settings,
    url: &str,
    chart: &str,
    version: &str,
) -> Result<(ChartContent, EcoString), LoadError> {
    let mirrors = &settings.mirrors;
    if url.starts_with("oci://") {
        let url = eco_format!("{}/{chart}", url.trim_end_matches('/'));
        let found = mirrors.iter().find_map(|mirror| {
            let version = match is_exact(version) {
                true => version.into(),
                false => mirror.choose_tag(&url, &|tags| select_registry_version(tags, version))?,
            };
            // OCI tags cannot contain `+`.
            let tag = version.replace("+", "_");
            Some((mirror.oci_chart(&url, &tag)?, version))
        });
        let tag = registry_reference(version);
        return found.ok_or_else(|| lookup_error(settings, &SourceRequest::Oci(&url, &tag)));
    }
    let found = mirrors.iter().find_map(|mirror| {
        let choose = |versions: &[EcoString]| select_chart_version(versions, version);
        let version = mirror.choose_version(url, chart, &choose)?;
        Some((mirror.chart(url, chart, &version)?, version))
    });
    found.ok_or_else(|| lookup_error(settings, &SourceRequest::Chart(url, chart, version)))
}

/// Returns the error for a chart that no mirror has.
fn lookup_error(settings: &Settings, request: &SourceRequest<'_>) -> LoadError {
    if let Some(failure) = lookup_failure(&settings.mirrors, request) {
        let reason = failure.reason;
        return match failure.grounds {
            Certainty::Missing => LoadError::Absent(reason),
            Certainty::Nothing | Certainty::Failed => LoadError::Failed(reason),
            Certainty::NotAsked => LoadError::Unavailable(reason),
        };
    }
    let (chart, url) = match request {
        SourceRequest::Chart(url, chart, version) => {
            (eco_format!("{chart} {version}"), EcoString::from(*url))
        }
        SourceRequest::Oci(url, reference) | SourceRequest::Layer(url, reference, _) => {
            let reference = reference.strip_prefix("semver:").unwrap_or(reference);
            (reference.into(), EcoString::from(*url))
        }
        SourceRequest::Git(url, _)
        | SourceRequest::Checkout(url, ..)
        | SourceRequest::File(url) => (EcoString::new(), EcoString::from(*url)),
        SourceRequest::Bucket(bucket) => (EcoString::new(), bucket.address()),
    };
    LoadError::Unavailable(eco_format!(
        "chart {} of {url} is not available offline: add a directory that contains it to \
         `sources.mirrors`",
        chart.trim()
    ))
}

fn read(cache: &ChartCache, content: &ChartContent) -> Result<LocatedChart, LoadError> {
    let parse = || {
        read_content(content)
            .map_err(|error| LoadError::Rejected(eco_format!("Could not load chart: {error}")))
    };
    let ChartContent::Archive(bytes) = content else {
        return parse().map(Into::into);
    };
    let digest = Digest::of(bytes);
    Ok(LocatedChart {
        archive: Some(digest),
        ..cache.archives.get_or_init(digest, parse)?.into()
    })
}

pub(super) fn read_content(content: &ChartContent) -> Result<Chart, EcoString> {
    match content {
        ChartContent::Archive(bytes) => helm::load::archive(bytes),
        ChartContent::Directory(tree) => helm::load::directory(tree, ""),
    }
    .map_err(|error| eco_format!("{error}"))
}

fn artifact(
    settings: &Settings,
    cache: &ChartCache,
    url: &str,
    revision: &Revision,
) -> Result<LocatedChart, LoadError> {
    let ranged = revision
        .range
        .as_ref()
        .filter(|_| revision.digest.is_none());
    let tag = match ranged {
        Some(range) => {
            let is_chart = revision.layer.is_some() && revision.other_layer().is_none();
            let selector = TagSelector::new(range, revision.filter.as_deref(), is_chart)
                .map_err(LoadError::Rejected)?;
            select_tag(&settings.mirrors, url, &selector).map_err(LoadError::Failed)?
        }
        None => Some(revision.tag.clone().unwrap_or_else(|| "latest".into())),
    };
    // If both a digest and a tag are set, assume that they refer to the same artifact.
    let references = [revision.digest.as_ref(), tag.as_ref()];
    let chart = references
        .into_iter()
        .flatten()
        .find_map(|reference| from_layer(settings, cache, url, reference, revision));
    let Some(chart) = chart else {
        let reference = revision.reference();
        return Err(lookup_error(settings, &revision.request(url, &reference)));
    };
    Ok(LocatedChart {
        tag: tag.filter(|_| revision.digest.is_none()),
        ..chart?
    })
}

/// Loads the chart from the selected layer, if a mirror has it.
fn from_layer(
    settings: &Settings,
    cache: &ChartCache,
    url: &str,
    reference: &str,
    revision: &Revision,
) -> Option<Result<LocatedChart, LoadError>> {
    let mut mirrors = settings.mirrors.iter();
    match revision.other_layer() {
        Some(layer) => mirrors
            .find_map(|mirror| mirror.oci_layer(url, reference, layer))
            .map(|tree| single_chart(&tree).map(Into::into)),
        None => mirrors
            .find_map(|mirror| mirror.oci_chart(url, reference))
            .map(|content| read(cache, &content)),
    }
}

/// Returns the digest prefix that helm-controller appends to the version of an OCI chart. Fails
/// if the tag is a version that differs from the chart's.
fn digest_prefix(
    settings: &Settings,
    found: &LocatedChart,
    location: &ChartLocation,
) -> Result<EcoString, LoadError> {
    let ChartLocation::Artifact { url, revision } = location else {
        return Ok(UNKNOWN_HASH.into());
    };
    let prefix = |digest: &str| {
        let hex = digest.split_once(':').map_or(digest, |(_, hex)| hex);
        hex.get(..12).map(EcoString::from)
    };
    if let Some(digest) = &revision.digest {
        return Ok(prefix(digest).unwrap_or_else(|| UNKNOWN_HASH.into()));
    }
    let tag = found.tag.clone().unwrap_or_default();
    let chart_version = found.chart.metadata.text_at("Version");
    let versions = (
        Version::parse(&tag.replace("_", "+")),
        Version::parse(&chart_version),
    );
    if let (Ok(tag_version), Ok(parsed_version)) = versions
        && tag_version.compare(&parsed_version).is_ne()
    {
        return Err(LoadError::Rejected(eco_format!(
            "artifact revision {tag} does not match chart version {chart_version}"
        )));
    }
    let mut mirrors = settings.mirrors.iter();
    let digest = mirrors.find_map(|mirror| mirror.digest(url, &tag));
    Ok(digest
        .and_then(|digest| prefix(&digest))
        .unwrap_or_else(|| UNKNOWN_HASH.into()))
}

/// Loads the chart directory or archive at `path`.
fn from_path(
    settings: &Settings,
    cache: &ChartCache,
    tree: &Tree,
    path: &str,
) -> Result<LocatedChart, LoadError> {
    let rejected = |error: EcoString| LoadError::Rejected(error);
    let path = vfs::normalize(path.trim_start_matches('/'))
        .map_err(|error| rejected(eco_format!("chart reference '{path}': {error}")))?;
    let chart = match tree.probe(&path) {
        Some(Kind::File) => {
            let bytes = tree.read(&path);
            let bytes = bytes.map_err(|error| rejected(eco_format!("{error}")))?;
            read(cache, &ChartContent::Archive(bytes))?
        }
        Some(Kind::Directory) => {
            let mut chart = helm::load::directory(tree, &path)
                .map_err(|error| rejected(eco_format!("Could not load chart: {error}")))?;
            dependencies::add_missing(&mut chart, tree, &path, settings)?;
            chart.into()
        }
        None => {
            return Err(rejected(eco_format!(
                "chart metadata load error: /{path}: no such file or directory"
            )));
        }
    };
    Ok(LocatedChart {
        files: Some(tree.clone()),
        ..chart
    })
}

/// Loads the chart at the root of `tree`, or else from its first chart directory or archive.
fn single_chart(tree: &Tree) -> Result<Chart, LoadError> {
    let listed = tree.list("").unwrap_or_default();
    let is_chart = |path: &str| {
        let file = vfs::join(path, "Chart.yaml").ok();
        file.is_some_and(|file| tree.probe(&file) == Some(Kind::File))
    };
    let subdirectories = listed
        .iter()
        .filter(|entry| entry.directory && is_chart(&entry.name))
        .map(|entry| entry.name.as_str());
    let path = is_chart("")
        .then_some("")
        .into_iter()
        .chain(subdirectories)
        .next();
    let archive = listed
        .iter()
        .find(|entry| !entry.directory && entry.name.ends_with(".tgz"));
    let loaded = match (path, archive) {
        (Some(path), _) => helm::load::directory(tree, path).map_err(|e| eco_format!("{e}")),
        (None, Some(entry)) => match tree.read(&entry.name) {
            Ok(bytes) => read_content(&ChartContent::Archive(bytes)),
            Err(error) => Err(eco_format!("{error}")),
        },
        (None, None) => Err("Chart.yaml file is missing".into()),
    };
    loaded.map_err(|error| LoadError::Rejected(eco_format!("Could not load chart: {error}")))
}

/// Merges `valuesFiles` into new default values. Paths are relative to the source, or to the
/// chart if it comes from a Helm repository.
fn default_values(found: &LocatedChart, request: &ChartRequest) -> Result<Option<Data>, LoadError> {
    if request.values_files.is_empty() {
        return Ok(None);
    }
    let rejected =
        |error: EcoString| LoadError::Rejected(eco_format!("values files merge error: {error}"));
    let mut merged = Data::map();
    for path in &request.values_files {
        let clean = vfs::normalize(path).map_err(|error| rejected(eco_format!("{error}")))?;
        if found.files.is_none() && clean == "values.yaml" {
            data::merge(&mut merged, &found.chart.values);
            continue;
        }
        let Some(bytes) = file(found, &clean) else {
            if request.ignore_missing {
                continue;
            }
            return Err(rejected(eco_format!(
                "no values file found at path '{path}'"
            )));
        };
        let text =
            yaml::decode(&bytes, FileId::NONE).unwrap_or_else(|_| String::from_utf8_lossy(&bytes));
        let values = data::from_yaml(&text).map_err(|error| {
            rejected(eco_format!(
                "unmarshaling values from '{path}' failed: {error}"
            ))
        })?;
        data::merge(&mut merged, &values);
    }
    Ok(Some(merged))
}

fn file(found: &LocatedChart, path: &str) -> Option<Arc<[u8]>> {
    if let Some(tree) = &found.files {
        return tree.read(path).ok();
    }
    let mut files = found.chart.files.iter();
    let file = files.find(|file| file.name == path)?;
    Some(file.data.as_slice().into())
}

/// Whether any template uses `APIVersions` other than through `Has`.
fn lists_apis(chart: &Chart) -> bool {
    const LIST: &str = "APIVersions";
    let finder = memmem::Finder::new(LIST);
    let lists = |chart: &Chart| {
        let mut templates = chart.templates.iter();
        templates.any(|template| {
            let mut offsets = finder.find_iter(&template.data);
            offsets.any(|position| {
                let rest = template.data.get(position + LIST.len()..);
                !rest.is_some_and(|rest| rest.starts_with(b".Has"))
            })
        })
    };
    lists(chart) || chart.dependencies.iter().any(lists_apis)
}
