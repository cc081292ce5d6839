//! The effects of a change that two renderings alone do not show.

use std::collections::{BTreeMap, BTreeSet};

use ecow::EcoString;
use model::internal::{EditedValue, ValueChange};
use model::{Component, ComponentId, ObjectId};

use crate::InactiveDeletion;
use crate::intermediate::Intermediate;
use crate::update::Updates;
use crate::upgrade::Upgrade;

/// The parts of a change that need further inputs, grouped by the input that they need.
///
/// `None` means that a part was not computed, and an empty part that the change has no such effect.
/// The methods return what is known, for callers that treat both alike.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// Needs the charts of both revisions.
    pub releases: Option<Releases>,
    /// Needs the files of both revisions.
    pub edits: Option<Edits>,
    /// Needs further renderings, and requests to registries.
    pub rollout: Option<Rollout>,
    /// Possible deletions among the objects that are not rendered, such as suspended ones. Needs
    /// a rendering that includes them.
    pub inactive: Option<Vec<InactiveDeletion>>,
}

/// What helm-controller does with the releases.
#[derive(Clone, Debug)]
pub struct Releases {
    /// The changes to the values and charts of the head's releases.
    pub values: Vec<(ComponentId, ValueChange)>,
    /// The action for each release that both revisions render.
    pub upgrades: BTreeMap<ComponentId, Upgrade>,
    /// The releases that would use an API which the change adds, but are not upgraded.
    pub missing_new_apis: Vec<ComponentId>,
    /// The installations that upgrades have replaced in either revision. A password in the values
    /// may reach a Secret only there, and must still be masked.
    pub installations: Vec<Component>,
    /// The workloads whose pod template has the revision of their release or of its source.
    pub revised: BTreeSet<ObjectId>,
    /// The states in which releases have only a part of the change.
    pub states: Vec<Intermediate>,
}

/// The edits to files that lack the effect which they appear to have.
#[derive(Clone, Debug)]
pub struct Edits {
    /// The edited values that have no effect, or an unexpected one.
    pub values: Vec<(ComponentId, EditedValue)>,
    /// The manifests that the change adds and nothing applies, each with the kustomization file that
    /// could list it.
    pub unlisted: BTreeMap<EcoString, Option<EcoString>>,
}

/// How the change reaches the cluster.
#[derive(Clone, Debug)]
pub struct Rollout {
    /// The new versions of charts and images.
    pub updates: Updates,
    /// The state in which Kustomizations have their new files and their old settings, if any can.
    pub state: Option<Box<Intermediate>>,
}

impl Effects {
    /// Returns [`Releases::values`].
    pub fn value_changes(&self) -> &[(ComponentId, ValueChange)] {
        self.releases.as_ref().map_or(&[], |it| &it.values)
    }

    /// Returns the action of helm-controller for a release of the head.
    pub fn upgrade(&self, release: ComponentId) -> Option<Upgrade> {
        self.releases.as_ref()?.upgrades.get(&release).copied()
    }

    /// Returns [`Releases::installations`].
    pub fn installations(&self) -> &[Component] {
        self.releases.as_ref().map_or(&[], |it| &it.installations)
    }

    /// Whether a workload is among [`Releases::revised`].
    pub fn is_revised(&self, workload: ObjectId) -> bool {
        let releases = self.releases.as_ref();
        releases.is_some_and(|it| it.revised.contains(&workload))
    }

    /// Returns [`Edits::values`].
    pub fn edited_values(&self) -> &[(ComponentId, EditedValue)] {
        self.edits.as_ref().map_or(&[], |it| &it.values)
    }

    /// Returns [`Edits::unlisted`].
    pub fn unlisted(&self) -> Option<&BTreeMap<EcoString, Option<EcoString>>> {
        Some(&self.edits.as_ref()?.unlisted)
    }

    /// Returns [`Rollout::updates`].
    pub fn updates(&self) -> Option<&Updates> {
        Some(&self.rollout.as_ref()?.updates)
    }

    /// Iterates over the states that the cluster can pass through.
    pub fn states(&self) -> impl Iterator<Item = &Intermediate> {
        let of_releases = self.releases.iter().flat_map(|it| &it.states);
        of_releases.chain(self.rollout.iter().filter_map(|it| it.state.as_deref()))
    }

    /// Returns the possible deletions among the objects that are not rendered.
    pub fn inactive_deletions(&self) -> &[InactiveDeletion] {
        self.inactive.as_deref().unwrap_or_default()
    }
}
