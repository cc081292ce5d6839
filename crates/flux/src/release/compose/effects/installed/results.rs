//! The results of releases in a running cluster, which a walk uses instead of their installations.

use std::sync::Arc;

use ecow::EcoString;
use model::{Component, ComponentKey};
use rustc_hash::FxHashMap;
use yaml::SourceMap;

use crate::release::compose::effects::{Inputs, Probe};
use crate::release::compose::{Action, Release};

/// How one revision of a release is rendered in a running cluster.
pub struct LiveRelease {
    pub(crate) action: Action,
    /// The result, unless the installation can stand for it.
    pub(crate) result: Option<Release>,
    /// Whether the upgrade needs something that is not in Git, and could not be rendered.
    pub(crate) is_unknown: bool,
    /// The files that the spans of the result refer to.
    pub(crate) source_map: Arc<SourceMap>,
    inputs: Inputs,
}

impl LiveRelease {
    pub(super) fn new(probe: &Probe<'_>, action: Action, result: Option<Release>) -> Self {
        LiveRelease {
            action,
            result,
            is_unknown: false,
            source_map: probe.source_map.clone(),
            inputs: probe.inputs.clone(),
        }
    }

    /// Whether the revision must be rendered again to get this result.
    pub fn replaces_installation(&self) -> bool {
        self.result.is_some()
    }

    /// Whether it was rendered from these inputs. Early rounds of a walk can have others.
    pub(crate) fn has_inputs(&self, inputs: &Inputs) -> bool {
        self.inputs.chart.digest == inputs.chart.digest
            && self.inputs.object == inputs.object
            && self.inputs.provided == inputs.provided
    }
}

/// The [`LiveRelease`]s of a revision, by entrypoint, cluster and key.
#[derive(Clone, Default)]
pub struct LiveReleases(FxHashMap<(EcoString, EcoString, ComponentKey), Arc<LiveRelease>>);

impl LiveReleases {
    /// Whether any of them replaces an installation.
    pub fn has_results(&self) -> bool {
        self.0.values().any(|live| live.replaces_installation())
    }

    /// Adds a release of an entrypoint.
    pub fn insert(&mut self, entrypoint: &EcoString, release: &Component, live: LiveRelease) {
        let id = (
            entrypoint.clone(),
            release.home.clone(),
            release.key.clone(),
        );
        self.0.insert(id, Arc::new(live));
    }

    /// Looks up a release by the cluster that contains its HelmRelease.
    pub fn get(
        &self,
        entrypoint: &EcoString,
        cluster: &EcoString,
        key: &ComponentKey,
    ) -> Option<&LiveRelease> {
        let id = (entrypoint.clone(), cluster.clone(), key.clone());
        self.0.get(&id).map(Arc::as_ref)
    }
}
