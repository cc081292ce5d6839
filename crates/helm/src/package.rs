//! Renders a release from a chart and values.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, OnceLock, PoisonError, RwLock};

use gotmpl::Site;

use crate::chart::{Chart, File};
use crate::data::Data;
use crate::engine::{Compiled, Options, Rendered};
use crate::error::Error;
use crate::hook::Hook;
use crate::internal::{CapabilityReads, Reads};
use crate::manifest::{self, Documents, Manifest};
use crate::reads::{Labels, ValueReads, label_release, read_conditions};
use crate::release::{Capabilities, Release, TrackedCapabilities};
use crate::schema::Schemas;
use crate::schema::leaves::ValueViolation;
use crate::semver::{Constraint, Version};
use crate::{dependencies, funcs, values};

/// A chart shared between releases and threads. Templates are parsed once per set of enabled
/// subcharts.
#[derive(Debug)]
pub struct Package {
    chart: Chart,
    /// Whether values can affect which subcharts are enabled.
    has_conditions: bool,
    system_entropy: bool,
    parsed: RwLock<HashMap<String, Arc<Slot>>>,
}

/// Enough stack for Helm's maximum template nesting, even in unoptimised builds. Pages are only
/// committed when used.
const STACK: usize = 160 << 20;

/// A cache entry, initialised on first use without blocking other entries.
type Slot = OnceLock<Result<Enabled, Error>>;

/// A set of enabled charts.
#[derive(Debug)]
struct Enabled {
    /// The chart with imported values applied.
    chart: Arc<Chart>,
    /// Helm's warnings.
    warnings: Vec<String>,
    /// The values schemas.
    schemas: OnceLock<Schemas>,
    /// Its templates.
    compiled: OnceLock<Result<Compiled, Error>>,
}

impl Enabled {
    fn new(mut chart: Chart) -> Result<Self, Error> {
        let warnings = dependencies::import_values(&mut chart).map_err(of_dependencies)?;
        Ok(Enabled {
            chart: Arc::new(chart),
            warnings,
            schemas: OnceLock::new(),
            compiled: OnceLock::new(),
        })
    }
}

fn of_dependencies(message: String) -> Error {
    Error::plain(format!("chart dependencies processing failed: {message}"))
}

/// The inputs for rendering a release.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    /// The user's values, merged.
    pub values: &'a Data,
    /// The release.
    pub release: &'a Release,
    /// The cluster's capabilities.
    pub capabilities: &'a Capabilities,
    /// Render options.
    pub options: &'a Options,
    /// Whether to skip validation against `values.schema.json`.
    pub skip_schema: bool,
}

/// A rendered release.
#[derive(Clone, Debug, Default)]
pub struct Output {
    /// The `crds/` files of the chart and its subcharts in Helm's order, prefixed with their
    /// chart's path.
    pub crds: Vec<File>,
    /// Documents in the order of installation.
    pub manifests: Vec<Manifest>,
    /// Hooks, ordered by kind as manifests are; [`crate::hook::of_event`]
    /// gives the order in which they run.
    pub hooks: Vec<Hook>,
    /// The rendered `NOTES.txt` of the top-level chart.
    pub notes: String,
    /// Calls to nondeterministic functions, with their call sites.
    pub unstable: Vec<(&'static str, Site)>,
    /// APIs queried with `.Capabilities.APIVersions.Has`. Other reads of the list are not included.
    pub apis: BTreeSet<String>,
    /// Helm's non-fatal warnings.
    pub warnings: Vec<String>,
    /// The values schemas that could not be checked, with reasons.
    pub unjudged: Vec<String>,
}

/// The engine's output, with the warnings collected before it ran.
struct EngineOutput {
    chart: Arc<Chart>,
    rendered: Rendered,
    warnings: Vec<String>,
    unjudged: Vec<String>,
}

impl Package {
    /// Prepares a chart for rendering.
    pub fn new(chart: Chart) -> Self {
        Package {
            has_conditions: has_conditions(&chart),
            chart,
            system_entropy: false,
            parsed: RwLock::default(),
        }
    }

    /// Like [`Package::new`], but templates use the system's random source and clock instead of
    /// placeholders. Use this if the output may be applied to a cluster.
    pub fn with_system_entropy(chart: Chart) -> Self {
        Package {
            system_entropy: true,
            ..Package::new(chart)
        }
    }

    /// The chart as it was loaded.
    pub fn chart(&self) -> &Chart {
        &self.chart
    }

    /// Renders a release.
    ///
    /// # Errors
    ///
    /// Returns Helm's error if it rejects the release.
    pub fn render(&self, request: &Request<'_>) -> Result<Output, Error> {
        self.render_recording(request, &mut Reads::default())
    }

    pub(crate) fn render_recording(
        &self,
        request: &Request<'_>,
        reads: &mut Reads,
    ) -> Result<Output, Error> {
        let EngineOutput {
            chart,
            rendered,
            mut warnings,
            unjudged,
        } = self.rendered(request, reads)?;
        let mut texts = as_texts(rendered.texts).map_err(|e| e.with_rendered(BTreeMap::new()))?;
        let notes = take_notes(&chart, &mut texts);

        let documents = manifest::documents(&texts).map_err(|e| e.with_rendered(texts.clone()));
        if let Some(values) = &mut reads.values {
            values.texts = texts
                .into_iter()
                .map(|(path, text)| (path, text.into_bytes()))
                .collect();
        }
        let Documents {
            manifests,
            hooks,
            warnings: dropped,
        } = documents?;
        warnings.extend(dropped);

        Ok(Output {
            crds: crds(&chart, &chart.name()),
            manifests,
            hooks,
            notes,
            unstable: rendered.unstable,
            apis: rendered.apis,
            warnings,
            unjudged,
        })
    }

    /// Returns the raw output of each template.
    ///
    /// # Errors
    ///
    /// Returns Helm's error if it fails before or while executing templates.
    pub fn texts(&self, request: &Request<'_>) -> Result<BTreeMap<String, Vec<u8>>, Error> {
        self.texts_recording(request, &mut Reads::default())
    }

    pub(crate) fn texts_recording(
        &self,
        request: &Request<'_>,
        reads: &mut Reads,
    ) -> Result<BTreeMap<String, Vec<u8>>, Error> {
        let texts = self.rendered(request, reads)?.rendered.texts;
        if let Some(values) = &mut reads.values {
            values.texts.clone_from(&texts);
            values.texts.retain(|path, _| !path.ends_with(NOTES));
        }
        Ok(texts)
    }

    /// Returns the values with the defaults of the chart and its enabled subcharts.
    pub(crate) fn coalesced(&self, values: &Data) -> Option<Data> {
        let (slot, _) = self.enabled(values).ok()?;
        let chart = &slot.get()?.as_ref().ok()?.chart;
        let values = values::coalesce(chart, values, &mut Vec::new()).ok()?;
        Some(Data::of(&values.into()))
    }

    /// See [`crate::internal::violations`].
    pub(crate) fn violations(&self, values: &Data, is_open: bool) -> Option<Vec<ValueViolation>> {
        let (slot, _) = self.enabled(values).ok()?;
        let enabled = slot.get()?.as_ref().ok()?;
        let schemas = enabled.schemas.get_or_init(|| Schemas::new(&enabled.chart));
        schemas.violations(&self.coalesced(values)?, is_open)
    }

    /// Renders on this thread, retrying on a larger stack for the few charts that need it.
    fn rendered(&self, request: &Request<'_>, reads: &mut Reads) -> Result<EngineOutput, Error> {
        let error = match self.rendered_here(request, reads) {
            Err(error) if error.is_stack_limit() => error,
            result => return result,
        };
        let mut options = request.options.clone();
        options.limits.stack = STACK - (8 << 20);

        let request = Request {
            options: &options,
            ..*request
        };

        let thread = std::thread::Builder::new().stack_size(STACK);
        std::thread::scope(|scope| {
            let thread = thread.spawn_scoped(scope, || self.rendered_here(&request, reads));
            match thread.map(std::thread::ScopedJoinHandle::join) {
                Ok(Ok(result)) => result,
                _ => Err(error),
            }
        })
    }

    fn rendered_here(
        &self,
        request: &Request<'_>,
        reads: &mut Reads,
    ) -> Result<EngineOutput, Error> {
        let (slot, mut warnings) = self.enabled(request.values)?;
        let enabled = match slot.get() {
            Some(enabled) => enabled.as_ref().map_err(Error::clone)?,
            None => return Err(Error::plain("the chart's dependencies are not there")),
        };
        warnings.extend(enabled.warnings.iter().cloned());

        let chart = enabled.chart.clone();
        let depends = matches!(self.chart.metadata.get("Dependencies"), Some(Data::List(_)));
        let values = values::coalesce(&chart, request.values, &mut warnings);
        let values = values.map_err(|e| {
            if depends {
                of_dependencies(e)
            } else {
                Error::plain(e)
            }
        })?;

        let mut unjudged = Vec::new();
        if !request.skip_schema {
            let schemas = enabled.schemas.get_or_init(|| Schemas::new(&chart));
            schemas.remote_references(&mut reads.remote_schemas);
            unjudged = schemas.check(&values).map_err(Error::schema_violation)?;
        }

        let capabilities = TrackedCapabilities::new(request.capabilities);
        let top = request.release.top_with(&values, &capabilities);
        fits_cluster(&chart, request.capabilities, &mut reads.capabilities)
            .map_err(|e| e.with_rendered(BTreeMap::new()))?;

        let compiled = enabled.compiled.get_or_init(|| {
            Ok(Compiled::new(chart.clone())?.with_system_entropy(self.system_entropy))
        });
        let compiled = compiled
            .as_ref()
            .map_err(|e| e.clone().with_rendered(BTreeMap::new()))?;
        let host = compiled.host(request.options);
        host.trace
            .replace(reads.calls.is_some().then(Default::default));
        host.lookups.replace(std::mem::take(&mut reads.lookups));

        let render = || compiled.render_with(&top, request.options, &host);
        let rendered = match &mut reads.values {
            None => render(),
            Some(value_reads) => {
                let labels = Labels::assign(&values);
                label_release(&top);
                host.parsed_keys.replace(Some(Default::default()));

                let (rendered, record) = gotmpl::internal::record(|| {
                    read_conditions(&self.chart, &values, &values);
                    render()
                });
                let parsed_keys = host.parsed_keys.take().unwrap_or_default();
                *value_reads = ValueReads::new(labels, record, parsed_keys);
                rendered
            }
        };

        capabilities.record(&host, &mut reads.capabilities);
        reads.lookups = host.lookups.take();
        reads.calls = host.trace.take().map(|trace| trace.calls);

        let rendered = rendered.map_err(|e| e.with_rendered(BTreeMap::new()))?;
        Ok(EngineOutput {
            chart,
            rendered,
            warnings,
            unjudged,
        })
    }

    /// Returns the initialised cache entry for the subcharts that `values` enable, and Helm's
    /// warnings.
    fn enabled(&self, values: &Data) -> Result<(Arc<Slot>, Vec<String>), Error> {
        let enable = |values: &Data| {
            let mut chart = self.chart.clone();
            let warnings = dependencies::enable(&mut chart, values).map_err(of_dependencies)?;
            Ok((chart, warnings))
        };
        if !self.has_conditions {
            // The same for all values.
            let slot = self.slot(String::new());
            slot.get_or_init(|| Enabled::new(enable(&Data::map())?.0));
            return Ok((slot, Vec::new()));
        }

        let (chart, warnings) = enable(values)?;
        let mut key = String::new();
        shape(&chart, &mut key);

        let slot = self.slot(key);
        slot.get_or_init(|| Enabled::new(chart));
        Ok((slot, warnings))
    }

    fn slot(&self, key: String) -> Arc<Slot> {
        let read = self.parsed.read().unwrap_or_else(PoisonError::into_inner);
        if let Some(slot) = read.get(&key) {
            return slot.clone();
        }
        drop(read);
        let mut write = self.parsed.write().unwrap_or_else(PoisonError::into_inner);
        write.entry(key).or_default().clone()
    }
}

/// Whether the chart or a subchart has dependencies with tags or conditions.
fn has_conditions(chart: &Chart) -> bool {
    let mut listed = chart.metadata.items_at("Dependencies").iter();
    listed.any(is_conditional) || chart.dependencies.iter().any(has_conditions)
}

/// Whether values can disable an entry of `dependencies`.
pub(crate) fn is_conditional(dependency: &Data) -> bool {
    !dependency.text_at("Condition").is_empty() || !dependency.items_at("Tags").is_empty()
}

/// Builds a cache key from the enabled subcharts, the only difference between releases apart
/// from values.
fn shape(chart: &Chart, key: &mut String) {
    let listed = chart.metadata.items_at("Dependencies").iter();
    for dependency in listed {
        key.push_str(&dependency.text_at("Name"));
        key.push('\n');
    }
    key.push('{');
    for dependency in &chart.dependencies {
        key.push_str(&dependency.name());
        shape(dependency, key);
    }
    key.push('}');
}

pub(crate) fn fits_cluster(
    chart: &Chart,
    capabilities: &Capabilities,
    reads: &mut CapabilityReads,
) -> Result<(), Error> {
    let range = chart.metadata.text_at("KubeVersion");
    reads.kube_version |= !range.is_empty();
    let (version, full_version) = (capabilities.normalized(), &capabilities.kube_version);
    let fits = || match (Version::parse(&version), Constraint::parse(&range)) {
        (Ok(version), Ok(range)) => range.check(&version),
        _ => false,
    };
    if range.is_empty() || fits() {
        Ok(())
    } else {
        Err(Error::plain(format!(
            "chart requires kubeVersion: {range} which is incompatible with Kubernetes {full_version}"
        )))
    }
}

/// Decodes template output to strings for YAML parsing.
fn as_texts(texts: BTreeMap<String, Vec<u8>>) -> Result<BTreeMap<String, String>, Error> {
    let text = |(path, bytes): (String, Vec<u8>)| match String::from_utf8(bytes) {
        Ok(text) => Ok((path, text)),
        Err(error) if path.ends_with(NOTES) => {
            let text = String::from_utf8_lossy(error.as_bytes()).into_owned();
            Ok((path, text))
        }
        Err(_) => Err(Error::plain(format!(
            "YAML parse error on {path}: error converting YAML to JSON: yaml: invalid leading \
             UTF-8 octet"
        ))),
    };
    texts.into_iter().map(text).collect()
}

pub(crate) const NOTES: &str = "NOTES.txt";

/// Removes every `NOTES.txt` and returns the top-level chart's.
fn take_notes(chart: &Chart, texts: &mut BTreeMap<String, String>) -> String {
    let own = funcs::clean_path(&format!("{}/templates/{NOTES}", chart.name()));
    let notes = texts.remove(&own).unwrap_or_default();
    texts.retain(|path, _| !path.ends_with(NOTES));
    notes
}

/// Returns the `crds/` files of a chart, followed by those of its subcharts.
pub(crate) fn crds(chart: &Chart, path: &str) -> Vec<File> {
    let is_manifest = |name: &str| {
        let name = name.rsplit('/').next().unwrap_or_default();
        let suffix = name.rsplit_once('.').map(|(_, suffix)| suffix);
        suffix.is_some_and(|suffix| {
            ["yaml", "yml", "json"]
                .iter()
                .any(|known| suffix.eq_ignore_ascii_case(known))
        })
    };

    let own = chart
        .files
        .iter()
        .filter(|file| file.name.starts_with("crds/") && is_manifest(&file.name));
    let own = own.map(|file| File {
        name: funcs::clean_path(&format!("{path}/{}", file.name)),
        data: file.data.clone(),
    });
    let below = chart.dependencies.iter();
    let below = below.flat_map(|one| crds(one, &format!("{path}/charts/{}", one.name())));
    own.chain(below).collect()
}
