//! The commits before the base, which are rendered on demand.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use config::{Spanned, Version};
use ecow::EcoString;
use model::State;
use transition::internal::Sides;
use vfs::internal::Ancestry;
use vfs::{GitRepository, Tree};

use super::components::{Components, Name};
use super::stops::{self, Stop, Stops};
use super::updates::RejectedUpdate;
use crate::analysis::Control;
use crate::comparison::Revision;
use crate::project::sides::{at_commit, has_own_config, own_config_text};
use crate::{DependencyGraph, Project};

/// The first parents of the base by their distance from it. The base itself has the distance 0.
pub(super) struct History<'a> {
    revisions: Sides<&'a Revision<'a>>,
    pub control: Control,
    repository: GitRepository,
    pub ancestry: Ancestry,
    /// The updates that were rejected in the latest commits, which no single commit shows.
    pub updates: Vec<RejectedUpdate>,
    /// The components for which a missing dependency or source counts as a stop.
    pub repaired: BTreeSet<Name>,
    commits: BTreeMap<usize, Option<Rc<Commit>>>,
    graphs: BTreeMap<(usize, EcoString), Option<DependencyGraph>>,
}

/// A commit, rendered with its suspended components.
pub(super) struct Commit {
    pub hash: String,
    pub tree: Tree,
    pub components: Components,
}

impl<'a> History<'a> {
    /// Opens the history of the base, unless it is not in Git.
    pub fn open(
        revisions: Sides<&'a Revision<'a>>,
        base: &Components,
        control: &Control,
    ) -> Option<Self> {
        let project = &revisions.base.project;
        let reviewed = crate::project::fleet::reviewed_repository(project);
        let repository = GitRepository::around(reviewed.root()?).ok()?;
        let mut ancestry = Ancestry::new(&repository, reviewed.revision().unwrap_or("HEAD"));

        let own = Commit {
            hash: ancestry.hash(0)?,
            tree: project.tree().clone(),
            components: base.clone(),
        };
        Some(History {
            revisions,
            control: Control {
                today: control.today,
                // `kyverno` takes seconds for each commit.
                skips_programs: true,
                keeps_suppressed: false,
                cancellation: control.cancellation.clone(),
            },
            repository,
            ancestry,
            updates: Vec::new(),
            repaired: BTreeSet::new(),
            commits: BTreeMap::from([(0, Some(Rc::new(own)))]),
            graphs: BTreeMap::new(),
        })
    }

    /// Returns a commit, unless the clone lacks it or its files.
    pub fn commit(&mut self, distance: usize) -> Option<Rc<Commit>> {
        if !self.commits.contains_key(&distance) {
            let commit = self.render(distance).map(Rc::new);
            self.commits.insert(distance, commit);
        }
        self.commits[&distance].clone()
    }

    /// Renders a commit with the settings of the base, because those describe the cluster.
    fn render(&mut self, distance: usize) -> Option<Commit> {
        let Sides { base, head } = self.revisions;
        let hash = self.ancestry.hash(distance)?;
        let mut project = at_commit(&base.project, &hash).ok()?;
        use_own_versions(&mut project);

        let mut options = base.options.clone();
        options.builds_inactive = true;
        options.allow_secret_digests = false;
        let aligned = project.as_base_of(&head.project, &mut options.entrypoints);
        let snapshot = aligned.render(&options).ok()?.resuming(|_, _| true);

        Some(Commit {
            hash,
            tree: project.tree().clone(),
            components: Components::new(&snapshot),
        })
    }

    /// Whether a commit, or one that it merges, has an approval of a rule in its message.
    pub fn accepts(&mut self, distance: usize, rule: &str) -> bool {
        let (Some(own), Some(parent)) = (
            self.ancestry.hash(distance),
            self.ancestry.hash(distance + 1),
        ) else {
            return false;
        };
        let commits = vfs::internal::commits(&self.repository, &parent, &own).unwrap_or_default();
        commits
            .iter()
            .any(|commit| commit.message.contains(&format!("{rule}@")))
    }

    /// Returns the stops of an entrypoint in a commit.
    pub fn stops(&mut self, distance: usize, entrypoint: &EcoString) -> Stops {
        let Some(commit) = self.commit(distance) else {
            return Stops::new();
        };
        let link = || {
            commit
                .components
                .snapshot
                .graph_of(entrypoint, &self.control)
        };
        let Some(graph) = self
            .graphs
            .entry((distance, entrypoint.clone()))
            .or_insert_with(link)
        else {
            return Stops::new();
        };

        let updates = self.updates.iter().filter(|it| distance < it.last_accepted);
        let mut known = super::references::missing(&commit.components, &self.repaired);
        known.extend(RejectedUpdate::stops(updates, &commit.components));
        stops::of_graph(graph, &known, self.control.today)
    }

    /// Returns what keeps the objects that a commit has for a component from the cluster.
    /// `ancestors` are those that the component has today.
    pub fn stop(&mut self, distance: usize, name: &Name, ancestors: &[Name]) -> Option<Stop> {
        let components = &self.commit(distance)?.components;
        let mut stops = self.stops(distance, &name.entrypoint);

        let Some(component) = components.get(name) else {
            // A failed build hides the components that it defines.
            let nearest = ancestors.iter().find(|it| components.id(it).is_some())?;
            let has_failed = matches!(components.get(nearest)?.state, State::Failed(_));
            return stops.remove(nearest).filter(|_| has_failed);
        };

        // A Kustomization reads its own files, but a release gets its values through its parent.
        let parent = component.release().and_then(|_| components.parent(name));
        let inherited = parent.and_then(|parent| stops.remove(&parent));
        let inherited = inherited.map(|stop| Stop {
            reach: stops::Reach::Nothing,
            ..stop
        });
        inherited.or_else(|| stops.remove(name))
    }
}

/// Gives an earlier commit the versions that its own configuration states. Otherwise an API that an
/// upgrade has removed would count as rejected from the day on which it was first used.
fn use_own_versions(project: &mut Project) {
    let text = own_config_text(project);
    if !has_own_config(project) || text.as_deref() == project.config_text() {
        return;
    }
    let Ok(own) = project.with_config(text.as_deref().unwrap_or("{}")) else {
        return;
    };

    // Their spans are in another version of the file.
    let detached =
        |version: &Option<Spanned<Version>>| version.map(|it| Spanned::detached(it.value));
    let (own, config) = (own.config(), project.config_mut());
    config.kube_version = detached(&own.kube_version);
    config.flux_version = detached(&own.flux_version);
    for entrypoint in &mut config.entrypoints {
        let earlier = own.entrypoints.iter().find(|it| it.path == entrypoint.path);
        entrypoint.value.kube_version = earlier.and_then(|it| detached(&it.kube_version));
    }
}
