//! The Helm action that a release is rendered for, and what its chart reads of the cluster's state.

use std::collections::BTreeSet;
use std::sync::Arc;

use helm::Data;
use helm::internal::{Cluster, Query};

use crate::release::chart::LoadedChart;

/// The revision of an installation.
pub(super) const FIRST_REVISION: i64 = 1;

/// An installation or upgrade in a running cluster. Without one, a release is installed into an
/// empty cluster, and only that result is cached.
#[derive(Clone)]
pub(crate) struct Action {
    /// `.Release.Revision`. Every one but the first is an upgrade.
    pub revision: i64,
    /// Whether the clock and the random values differ from those of other renders.
    pub is_later: bool,
    /// The objects that `lookup` finds.
    pub cluster: Option<Arc<dyn Cluster>>,
    /// What `upgrade.preserveValues` takes from the installed release.
    pub preserved: Option<Arc<Preserved>>,
}

impl Action {
    /// An upgrade in a cluster of which nothing is known.
    pub const UPGRADE: Action = Action {
        revision: FIRST_REVISION + 1,
        is_later: false,
        cluster: None,
        preserved: None,
    };

    pub fn is_upgrade(&self) -> bool {
        self.revision > FIRST_REVISION
    }
}

/// The values of an installed release.
pub(crate) struct Preserved {
    /// The values that the HelmRelease supplied.
    pub supplied: Data,
    /// The same with the defaults of its chart.
    pub coalesced: Data,
}

impl Preserved {
    /// Returns the chart as Helm renders it: the old values replace all its defaults.
    pub fn apply_to(&self, loaded: &LoadedChart) -> LoadedChart {
        let mut chart = loaded.package.chart().clone();
        chart.values = self.coalesced.clone();
        LoadedChart::new(Arc::new(helm::Package::new(chart)), None)
    }
}

/// The inputs that a render has read, and that differ in a running cluster.
#[derive(Clone, Default)]
pub(crate) struct StateReads {
    /// Whether it read `.Release.IsInstall` or `.Release.IsUpgrade`.
    pub action: bool,
    /// Whether it read `.Release.Revision`.
    pub revision: bool,
    /// Its calls of `lookup`.
    pub lookups: BTreeSet<Query>,
}

impl StateReads {
    /// Whether it read a field of `.Release` that an upgrade changes.
    pub fn has_release(&self) -> bool {
        self.action || self.revision
    }
}
