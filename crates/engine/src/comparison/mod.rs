//! Two revisions of a project, and the effect of the change between them.

mod adopted;
mod analysis;
pub(crate) mod changes;
pub(crate) mod inactive;
mod order;
mod releases;
mod states;
mod status;
mod suppressed;
pub(crate) mod touched;
mod unbroken;
mod uncompared;
mod upgrades;
pub(crate) mod values;

use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use model::{Component, Object, RenderedEntrypoint};
use rayon::prelude::*;
use transition::internal::{Edits, InactiveDeletion, Rollout, Sides};
use transition::{Compared, Transition};
use vfs::{Kind, Tree};
use yaml::SourceMap;

use crate::{Error, Project, RenderOptions, Snapshot, pool, review};

/// The snapshots before and after a change, with their objects paired.
///
/// The snapshots have separate source maps, and output must pass the redactors of both.
#[derive(Clone)]
pub struct Comparison {
    base: Snapshot,
    head: Snapshot,
    /// One for each entrypoint of the head, in their order.
    pairings: Vec<Pairing>,
    /// The base of a new entrypoint.
    empty: RenderedEntrypoint,
    /// The files of the base and the head, if they are known.
    trees: Option<Arc<AssertUnwindSafe<Sides<Tree>>>>,
    /// In a review, the same comparison with every suspended component resumed, if there is one.
    pub(crate) resumed: Option<Arc<Comparison>>,
    /// The same comparison with the objects that newly failing builds lack, if there are any.
    unbroken: Option<Arc<Comparison>>,
    /// The entrypoints that are known to have the same inputs in both revisions.
    pub(crate) unreached: std::collections::BTreeSet<ecow::EcoString>,
    /// The effects of the edits, for the merge of shards.
    edit_evidence: crate::shard::EditEvidence,
}

/// The relation of an entrypoint of the head to the base.
#[derive(Clone)]
struct Pairing {
    /// Its index in the base, unless it is new.
    base_index: Option<usize>,
    transition: Transition,
}

impl Project {
    /// Renders this project and an earlier revision of it, usually [`Project::base`].
    ///
    /// # Errors
    ///
    /// Fails like [`Project::render`], except that the base may lack entrypoints.
    pub fn compare(
        &self,
        base: &Project,
        options: &RenderOptions<'_>,
    ) -> Result<Comparison, Error> {
        Comparison::complete(self.render_both(base, options)?)
    }

    /// Renders the head, and then the base with what the head has built and fetched.
    pub(crate) fn render_both<'a>(
        &self,
        base: &Project,
        options: &RenderOptions<'a>,
    ) -> Result<Sides<Revision<'a>>, Error> {
        let mut options = options.clone();
        options.cache.get_or_insert_default();
        options.is_comparison = true;
        let mut head = Revision::render(self.clone(), options.clone())?;

        // The base can have other entrypoints, and would then divide them differently.
        if let Some(shard) = head.snapshot.shard() {
            options.head_entrypoints.clone_from(&shard.entrypoints);
        }
        if let Some(network) = &mut options.network {
            network.earlier.clone_from(&head.options.fetcher);
        }
        options.fetcher = None;
        let base = base.as_base_of(self, &mut options.entrypoints);
        let base = Revision::render(base, options)?;
        adopted::forget_deleted(&base.snapshot, &mut head)?;

        Ok(Sides { base, head })
    }
}

/// One side of a comparison, with the means to render it again.
#[derive(Clone)]
pub(crate) struct Revision<'a> {
    pub project: Project,
    pub options: RenderOptions<'a>,
    pub snapshot: Snapshot,
}

impl<'a> Revision<'a> {
    pub fn render(project: Project, mut options: RenderOptions<'a>) -> Result<Self, Error> {
        options.fetcher = project.fetcher(&options);
        let snapshot = project.render(&options)?;

        // Further renders reuse nearly all builds.
        options.progress = None;
        Ok(Revision {
            project,
            options,
            snapshot,
        })
    }

    pub fn render_again(&mut self) -> Result<(), Error> {
        self.snapshot = self.project.render(&self.options)?;
        Ok(())
    }
}

impl Comparison {
    /// Pairs the entrypoints of two snapshots by their directory, and compares them.
    ///
    /// Snapshots lack the files and the means to render again. So unlike [`Project::compare`], this
    /// finds no edits without effect, no updates of charts and images, no intermediate states of
    /// Kustomizations, and no deletions below suspended components.
    pub fn new(base: Snapshot, head: Snapshot) -> Self {
        Self::of_trees(base, head, None)
    }

    /// Compares two rendered revisions, and adds every effect that needs further renders.
    pub(crate) fn complete(revisions: Sides<Revision<'_>>) -> Result<Self, Error> {
        let mut unbroken = None;
        if let Some(head) = unbroken::render(&revisions)? {
            let base = revisions.base.clone();
            unbroken = Some(Arc::new(Self::with_effects(Sides { base, head }, None)?));
        }
        Self::with_effects(revisions, unbroken)
    }

    fn with_effects(
        mut revisions: Sides<Revision<'_>>,
        unbroken: Option<Arc<Comparison>>,
    ) -> Result<Self, Error> {
        let mut comparison = Comparison::of_revisions(&mut revisions)?;
        comparison.unbroken = unbroken;
        comparison.add_edits();
        comparison.add_rollout(&revisions)?;

        if inactive::exists(&revisions.base.snapshot) || inactive::exists(&revisions.head.snapshot)
        {
            comparison.compare_inactive(&mut revisions)?;
        } else {
            comparison.add_inactive(Vec::new());
        }

        // Both revisions share the cache, and only its last owner frees it.
        drop(revisions.head);
        if let Some(cache) = revisions.base.options.cache {
            cache.drop_in_background();
        }

        Ok(comparison)
    }

    pub(crate) fn of_revisions(revisions: &mut Sides<Revision<'_>>) -> Result<Self, Error> {
        review::restore_secret_values(revisions)?;
        upgrades::render(revisions)?;

        if revisions.head.options.is_review {
            review::carry_unavailable(revisions)?;
            // These steps can render again, which can make other digests differ.
            review::restore_secret_values(revisions)?;
        }

        let trees = revisions.as_ref().map(|revision| revision.project.tree());
        let Sides { base, head } = revisions.as_ref().map(|revision| revision.snapshot.clone());
        Ok(Self::of_trees(base, head, Some(trees)))
    }

    /// Renders the revisions again with their suspended and unapplied components, and adds what
    /// only that shows.
    fn compare_inactive(&mut self, revisions: &mut Sides<Revision<'_>>) -> Result<(), Error> {
        for revision in [&mut revisions.base, &mut revisions.head] {
            revision.options.builds_inactive = true;
            if inactive::exists(&revision.snapshot) {
                revision.render_again()?;
            }
        }

        let complete = Comparison::of_revisions(revisions)?;
        self.add_inactive(inactive::deletions(self, &complete));

        // Only a review reports what the change does after a component is resumed.
        if !revisions.head.options.is_review {
            return Ok(());
        }

        let mut resumed = complete.resume();
        resumed.unbroken = self.unbroken.as_ref().and_then(|it| it.resumed.clone());
        resumed.add_edits();
        self.edit_evidence.pair(&mut resumed.edit_evidence);

        // Otherwise the rollout is that of the ordinary comparison, which reports it. But an update
        // that must be explained need not change any object.
        if review::affects_hidden(self, &resumed)
            || crate::updates::is_gated(&revisions.head.project)
        {
            resumed.add_rollout(revisions)?;
        }

        self.resumed = Some(Arc::new(resumed));
        Ok(())
    }

    /// Adds the edits that lack the effect which they appear to have, if the files are known.
    fn add_edits(&mut self) {
        let Some(trees) = self.trees() else {
            return;
        };
        let trees = trees.into_array();

        let (values, edit_evidence) = pool::install(|| review::edited_values(self));
        let unlisted: Vec<_> = pool::install(|| {
            let entrypoints = self.head.entrypoints().par_iter();
            entrypoints
                .map(|rendered| review::unlisted_files(trees, rendered, self.base.source_map()))
                .collect()
        });

        self.edit_evidence = edit_evidence;
        let mut values = values.into_iter();
        for (pairing, unlisted) in self.pairings.iter_mut().zip(unlisted) {
            // Without an edited file, there is no list for any entrypoint.
            let values = values.next().unwrap_or_default();
            pairing.transition.effects.edits = Some(Edits { values, unlisted });
        }
    }

    /// Adds the intermediate states of Kustomizations and the updates, which need further renders
    /// and requests.
    fn add_rollout(&mut self, revisions: &Sides<Revision<'_>>) -> Result<(), Error> {
        let states = states::of_kustomizations(self, &revisions.head)?;
        let updates = crate::updates::find(self, revisions)?;

        let rollouts = states.into_iter().zip(updates);
        for (pairing, (state, updates)) in self.pairings.iter_mut().zip(rollouts) {
            let state = state.map(Box::new);
            pairing.transition.effects.rollout = Some(Rollout { updates, state });
        }
        Ok(())
    }

    /// Adds the deletions below suspended components, given a list for each entrypoint, or none.
    fn add_inactive(&mut self, deletions: Vec<Vec<InactiveDeletion>>) {
        let mut deletions = deletions.into_iter();
        for pairing in &mut self.pairings {
            pairing.transition.effects.inactive = Some(deletions.next().unwrap_or_default());
        }
    }

    /// Returns the possible deletions among the objects that an entrypoint does not render.
    pub(crate) fn inactive_deletions(
        &mut self,
        entrypoint: &str,
    ) -> Option<&mut Vec<InactiveDeletion>> {
        let mut entrypoints = self.head.entrypoints().iter();
        let index = entrypoints.position(|it| it.entrypoint == entrypoint)?;
        self.pairings[index].transition.effects.inactive.as_mut()
    }

    /// Returns the comparison that has the most builds, which includes suspended components.
    pub(crate) fn with_suspended(&self) -> &Self {
        self.resumed.as_deref().unwrap_or(self)
    }

    /// Compares the same snapshots as if nothing were suspended. A component that the change
    /// deletes is never resumed.
    pub(crate) fn resume(&self) -> Self {
        let remains =
            |entrypoint: &str, old: &Component| self.head.counterpart(entrypoint, old).is_some();
        let (base, head) = (self.base.resuming(remains), self.head.resuming(|_, _| true));
        Self::of_trees(base, head, self.trees())
    }

    fn of_trees(base: Snapshot, head: Snapshot, trees: Option<Sides<&Tree>>) -> Self {
        let head = head.with_new_addresses(&base);
        let empty = RenderedEntrypoint::default();

        let snapshots = Sides {
            base: &base,
            head: &head,
        };
        let pairings = pool::install(|| {
            let entrypoints = head.entrypoints().par_iter();
            entrypoints
                .map(|new| Pairing::new(snapshots, trees, new, &empty))
                .collect()
        });

        Comparison {
            base,
            head,
            pairings,
            empty,
            trees: trees.map(|trees| Arc::new(AssertUnwindSafe(trees.map(Tree::clone)))),
            resumed: None,
            unbroken: None,
            unreached: Default::default(),
            edit_evidence: Default::default(),
        }
    }

    pub(crate) fn trees(&self) -> Option<Sides<&Tree>> {
        let AssertUnwindSafe(trees) = self.trees.as_deref()?;
        Some(trees.as_ref())
    }

    /// Removes the secrets of both revisions from a text.
    pub(crate) fn redact(&self, text: &str) -> String {
        let text = self.base.redactor().message(text);
        self.head.redactor().message(&text).into_owned()
    }

    /// Returns the snapshot before the change. It may have no entrypoints.
    pub fn base(&self) -> &Snapshot {
        &self.base
    }

    /// Returns the snapshot after the change.
    pub fn head(&self) -> &Snapshot {
        &self.head
    }

    /// Iterates over the entrypoints of the head, in their order.
    pub fn entrypoints(&self) -> impl Iterator<Item = Compared<'_>> {
        let entrypoints = self.head.entrypoints().iter();
        entrypoints
            .zip(&self.pairings)
            .map(|(head, pairing)| Compared {
                base: pairing
                    .base_index
                    .map_or(&self.empty, |index| &self.base.entrypoints()[index]),
                head,
                transition: &pairing.transition,
            })
    }

    /// Iterates over the entrypoints that only the base has.
    pub fn removed_entrypoints(&self) -> impl Iterator<Item = &RenderedEntrypoint> {
        let current = self.head.entrypoints();
        self.base
            .entrypoints()
            .iter()
            .filter(|old| !current.iter().any(|new| new.entrypoint == old.entrypoint))
    }
}

impl Pairing {
    /// Compares an entrypoint of the head with that of the base, or else with `empty`.
    fn new(
        snapshots: Sides<&Snapshot>,
        trees: Option<Sides<&Tree>>,
        new: &RenderedEntrypoint,
        empty: &RenderedEntrypoint,
    ) -> Self {
        let Sides { base, head } = snapshots;
        let candidates = base.entrypoints();
        let base_index = candidates
            .iter()
            .position(|old| old.entrypoint == new.entrypoint);
        let old = base_index.map_or(empty, |index| &candidates[index]);

        let is_edited = |owner: &Component, object: &Object| {
            trees.is_some_and(|trees| has_edited_files(trees, base.source_map(), owner, object))
        };
        let mut transition = transition::internal::compare(old, new, &is_edited);
        transition.catalog = base.catalog().union(head.catalog());

        let compared = Compared {
            base: old,
            head: new,
            transition: &transition,
        };
        transition.effects.releases = Some(releases::predict(compared, snapshots));

        Pairing {
            base_index,
            transition,
        }
    }
}

/// Whether a change edits the manifest of an object of the base, or the `kustomization.yaml` of its
/// owner, while the owner's directory remains.
fn has_edited_files(
    trees: Sides<&Tree>,
    source_map: &SourceMap,
    owner: &Component,
    object: &Object,
) -> bool {
    let Some(Ok(directory)) = owner.path().map(|path| vfs::normalize(path)) else {
        return false;
    };
    if trees.head.probe(&directory) != Some(Kind::Directory) {
        return false;
    }

    let manifest = source_map.location(object.node.span).map(|at| at.file);
    let list = vfs::join(&directory, "kustomization.yaml").ok();
    let mut files = manifest.into_iter().chain(list);
    files.any(|file| trees.base.read(&file).ok() != trees.head.read(&file).ok())
}
