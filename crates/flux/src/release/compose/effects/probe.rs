//! Keeps the inputs of releases, so that they can be rendered again after the walk.

use std::cell::RefCell;
use std::sync::Arc;

use ecow::EcoString;
use helm::Data;
use helm::internal::Reads;
use model::internal::{ValueFault, display_path};
use model::{ComponentId, ComponentKey, HelmReleaseSpec, Problem};
use rustc_hash::FxHashMap;
use yaml::{Node, SourceMap, Span};

use super::layers::{Layers, Setting, file_values};
use super::{Experiment, LiveRelease, path};
use crate::Settings;
use crate::objects::values::ValuesSource;
use crate::release::chart::{ChartLocation, ChartRequest, LazyChart, data};
use crate::release::compose::{self, Action, Release, Request};
use crate::support::usage::Usage;

/// The number of a release's problems that get a location of their own.
const MAX_LOCATED: usize = 200;

/// Everything that one release is rendered from.
#[derive(Clone)]
pub(crate) struct Inputs {
    pub key: ComponentKey,
    pub object: Node,
    pub spec: HelmReleaseSpec,
    pub request: Arc<ChartRequest>,
    pub chart: Arc<LazyChart>,
    pub provided: Vec<ValuesSource>,
    pub capabilities: Arc<helm::Capabilities>,
    pub helm3: bool,
    /// The result of installing it into an empty cluster.
    pub installation: Arc<Release>,
}

impl Inputs {
    pub(super) fn layers<'a>(&self, source_map: &'a SourceMap) -> Layers<'a> {
        Layers::new(
            &self.object,
            &self.provided,
            Some(&self.request),
            source_map,
        )
    }

    /// Finds the keys of the problems with values. A stored build has only their paths.
    pub fn locate_problems(
        &self,
        usage: &mut Usage,
        problems: &mut Vec<Problem>,
        source_map: &SourceMap,
    ) {
        if usage.value_problems.is_empty() {
            return;
        }

        let (layers, mut top_level) = (self.layers(source_map), Vec::new());
        usage.value_problems.retain(|problem| {
            if let Some(&last) = usage.value_spans.get(MAX_LOCATED) {
                usage.value_spans.push(last);
                return true;
            }

            let setting = layers.nearest(&problem.path);
            let span = match (&problem.fault, setting) {
                (ValueFault::Unread, _) if layers.is_anchor_holder(problem) => {
                    return false;
                }
                (ValueFault::Renumbered | ValueFault::Truthy, Some(setting)) => setting.value,
                (_, Some(setting)) => setting.key,
                (_, None) => Span::NONE,
            };

            let span = source_map
                .resolve(span)
                .map_or(compose::chart_span(&self.object), |_| span);
            if problem.fault == ValueFault::Unread && problem.path.len() == 1 {
                top_level.push((display_path(&problem.path), span));
            }

            usage.value_spans.push(span);
            true
        });

        problems.retain_mut(|problem| match problem {
            Problem::UnreadValues { keys, .. } => {
                keys.clone_from(&top_level);
                !keys.is_empty()
            }
            _ => true,
        });
    }
}

/// The inputs of releases, by the path of their entrypoint and their ID in it.
pub(crate) type ReleaseLog = FxHashMap<(EcoString, ComponentId), Arc<Inputs>>;

/// The releases of a rendered repository whose chart is available.
#[derive(Default)]
pub struct Charts {
    releases: ReleaseLog,
    settings: Settings,
    source_map: Option<Arc<SourceMap>>,
}

impl Charts {
    pub(crate) fn new(
        releases: ReleaseLog,
        settings: &Settings,
        source_map: &Arc<SourceMap>,
    ) -> Self {
        Charts {
            releases,
            settings: Settings {
                substitutions: settings.substitutions.clone(),
                ..Settings::default()
            },
            source_map: Some(source_map.clone()),
        }
    }

    pub(crate) fn inputs(&self, entrypoint: &EcoString, id: ComponentId) -> Option<Arc<Inputs>> {
        self.releases.get(&(entrypoint.clone(), id)).cloned()
    }

    /// Returns a release of an entrypoint.
    pub fn release(&self, entrypoint: &EcoString, id: ComponentId) -> Option<Probe<'_>> {
        Some(Probe {
            inputs: self.releases.get(&(entrypoint.clone(), id))?,
            settings: &self.settings,
            source_map: self.source_map.as_ref()?,
            live: None,
            action: None,
        })
    }
}

/// A release that can be rendered again.
#[derive(Clone, Copy)]
pub struct Probe<'a> {
    pub(super) inputs: &'a Inputs,
    pub(super) settings: &'a Settings,
    pub(super) source_map: &'a Arc<SourceMap>,
    /// How it is rendered in a running cluster, if the change touches it.
    pub(super) live: Option<&'a LiveRelease>,
    /// The action of this probe's renders. By default they are installations.
    pub(super) action: Option<&'a Action>,
}

impl Probe<'_> {
    /// Renders the release and passes it to `work`. Returns `None` if it does not render.
    pub(super) fn experiment<T>(
        &self,
        work: impl FnOnce(&Experiment<'_>) -> Option<T>,
    ) -> Option<T> {
        self.with_experiment(|experiment| work(&experiment))
    }

    /// Like [`Probe::experiment`], and lets `work` keep the record.
    pub(super) fn with_experiment<T>(
        &self,
        work: impl FnOnce(Experiment<'_>) -> Option<T>,
    ) -> Option<T> {
        let release = compose::release(&self.inputs.key, &self.inputs.spec, self.action);
        self.with_values(|request, values| work(Experiment::new(request, &release, &values, None)?))
    }

    /// Returns the values of all layers.
    pub(super) fn merged(&self) -> Option<Data> {
        self.with_values(|request, values| {
            let mut all = file_values(request.chart).unwrap_or_else(Data::map);
            data::merge(&mut all, &values);
            Some(all)
        })
    }

    pub(super) fn with_values<T>(
        &self,
        work: impl FnOnce(&Request<'_>, Data) -> Option<T>,
    ) -> Option<T> {
        let inputs = self.inputs;
        let (loaded, usage) = (inputs.chart.load().ok()?, RefCell::default());
        let preserved = self.action.and_then(|action| action.preserved.as_ref());
        let with_old_defaults = preserved.map(|preserved| preserved.apply_to(&loaded));
        let mut reads = Reads::default();
        reads.lookups.cluster = self.action.and_then(|action| action.cluster.clone());

        let request = Request {
            key: &inputs.key,
            object: &inputs.object,
            spec: &inputs.spec,
            loaded: with_old_defaults.as_ref().unwrap_or(&loaded),
            chart: Some(&inputs.request),
            provided: &inputs.provided,
            capabilities: &inputs.capabilities,
            helm3: inputs.helm3,
            action: self.action,
            settings: self.settings,
            source_map: self.source_map,
            usage: &usage,
            reads: RefCell::new(reads),
        };
        work(&request, compose::values::merge(&request).ok()?.values)
    }

    /// Like [`Probe::experiment`], with the chart of another release and the values of this one.
    pub(super) fn experiment_with_chart_of<T>(
        &self,
        other: &Probe<'_>,
        work: impl FnOnce(&Experiment<'_>) -> Option<T>,
    ) -> Option<T> {
        let inputs = &Inputs {
            request: other.inputs.request.clone(),
            chart: other.inputs.chart.clone(),
            ..self.inputs.clone()
        };
        Probe { inputs, ..*self }.experiment(work)
    }

    /// Returns the layers that set a value, the strongest first.
    pub fn settings(&self, key: &[EcoString]) -> Vec<Setting> {
        self.inputs.layers(self.source_map).with_targets(key)
    }

    /// Returns the values of each layer, the strongest first. Their spans may be of no file.
    pub fn layers(&self) -> Vec<Node> {
        let layers = self.inputs.layers(self.source_map);
        layers.documents().cloned().collect()
    }

    /// Returns for each key whether a layer sets it, in any item of the lists on its path.
    pub fn sets(&self, keys: &[&[EcoString]]) -> Vec<bool> {
        let layers = self.inputs.layers(self.source_map);
        let values = Vec::from_iter(layers.documents().map(data::from_node));
        let is_set = |key: &&[EcoString]| values.iter().any(|it| !path::all(it, key).is_empty());
        keys.iter().map(is_set).collect()
    }

    /// Whether another release has a chart with the same content.
    pub fn has_chart_of(&self, other: &Probe<'_>) -> bool {
        self.inputs.chart.digest == other.inputs.chart.digest
    }

    /// Returns the chart's version if its files have an edit since `base` that Flux ignores, because
    /// it packages a chart from Git or a bucket again only for a new version.
    pub fn stale_version(&self, base: &Probe<'_>) -> Option<EcoString> {
        let (old, new) = (&base.inputs.request, &self.inputs.request);
        let (ChartLocation::Files { path: from, .. }, ChartLocation::Files { path: to, .. }) =
            (&old.location, &new.location)
        else {
            return None;
        };

        if self.follows_revision()
            || new.metadata == crate::release::chart::BuildMetadata::Unpublished
            || (from, &old.values_files, &old.metadata) != (to, &new.values_files, &new.metadata)
            || base.inputs.spec.source.as_ref().map(|it| &it.name)
                != self.inputs.spec.source.as_ref().map(|it| &it.name)
        {
            return None;
        }

        self.version_if_edited(base)
            .or_else(|| self.as_upgrade()?.version_if_edited(base))
    }

    /// Returns the chart's version if `base` has the same one, but renders differently.
    fn version_if_edited(&self, base: &Probe<'_>) -> Option<EcoString> {
        self.experiment(|new| {
            let version = &new.request.loaded.version;
            let is_stale = self.experiment_with_chart_of(base, |old| {
                Some(old.request.loaded.version == *version && old.reads.texts != new.reads.texts)
            });
            is_stale?.then(|| version.split('+').next().unwrap_or_default().into())
        })
    }
}
