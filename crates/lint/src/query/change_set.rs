//! The one view of a change that rules read.

use std::sync::OnceLock;

use ecow::{EcoString, eco_format};
use link::internal::Catalog;
use link::{Deployed, Linked};
use model::{Component, ComponentId, Object, ObjectId};
use rustc_hash::{FxHashMap, FxHashSet};
use transition::internal::{ChartUpdate, Effects, ImageUpdate, Sides};
use transition::{Compared, Pair, Transition};
use validation::{Blocks, Diagnostic};
use yaml::SourceMap;

use crate::message::Message;
use crate::phrases;
use crate::query::added_strings::{self, AddedString};
use crate::query::connections::{self, Connections};
use crate::query::counterparts::Counterparts;
use crate::query::dependents::Dependents;
use crate::query::rejected::Rejected;
use crate::query::services::{self, Services};

/// Everything that is known about the change to one entrypoint. It does not depend on which rules
/// run, and nothing is added after its construction.
pub(crate) struct ChangeSet<'a> {
    pub base: &'a Linked<'a>,
    pub head: &'a Linked<'a>,
    pub transition: &'a Transition,
    pub effects: &'a Effects,
    /// The catalog of both revisions.
    pub catalog: &'a Catalog,
    /// The deleted Namespaces by cluster and name.
    pub deleted_namespaces: FxHashMap<(&'a EcoString, &'a EcoString), ObjectId>,
    /// The problems of updates that the creation of the same objects does not have.
    pub diagnostics: Vec<Diagnostic>,
    /// The objects that the change makes invalid.
    pub rejected: Rejected,
    /// The clusters whose connections may differ.
    pub connections: Vec<Connections<'a>>,
    /// The typed words that it adds.
    pub strings: Vec<AddedString<'a>>,
    /// The files that the spans of the base refer to.
    pub base_sources: &'a SourceMap,
    deleted: FxHashSet<ObjectId>,
    counterparts: Counterparts<'a>,
    dependents: OnceLock<Dependents>,
}

/// The state of a fact in the base.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Before {
    /// There is no base.
    Unknown,
    Held,
    Failed,
    /// The change adds it.
    Absent,
}

impl<'a> ChangeSet<'a> {
    pub fn new(
        base: &'a Linked<'a>,
        head: &'a Linked<'a>,
        base_sources: &'a SourceMap,
        transition: &'a Transition,
    ) -> Self {
        let compared = Compared {
            base: base.world,
            head: head.world,
            transition,
        };
        let revisions = Sides { base, head };
        let diagnostics = update_diagnostics(revisions, compared);
        let counterparts = Counterparts::new(base, head, transition);

        let deleted_namespaces = transition
            .deleted()
            .filter_map(|id| base.deployed(id))
            .filter(|old| transition::is_namespace(old.identity()))
            .map(|old| ((&old.component.cluster, &old.object.identity.name), old.id))
            .collect();

        ChangeSet {
            base,
            head,
            transition,
            effects: &transition.effects,
            catalog: &transition.catalog,
            deleted_namespaces,
            rejected: newly_rejected(revisions, compared, &diagnostics),
            diagnostics,
            connections: connections::compare(base, head, &counterparts),
            strings: added_strings::collect(base, head, &counterparts),
            base_sources,
            deleted: transition.deleted().collect(),
            counterparts,
            dependents: OnceLock::new(),
        }
    }

    pub fn compared(&self) -> Compared<'a> {
        Compared {
            base: self.base.world,
            head: self.head.world,
            transition: self.transition,
        }
    }

    /// Iterates over the objects of the head that are new or differ.
    pub fn edited(&self) -> impl Iterator<Item = Deployed<'a>> {
        self.counterparts.edited.iter().copied()
    }

    /// Iterates over the objects of the head that have no version in the base.
    pub fn added(&self) -> impl Iterator<Item = Deployed<'a>> {
        self.edited().filter(|new| self.earlier(*new).is_none())
    }

    /// Iterates over the objects that only the base has, whether or not they are deleted.
    pub fn removed(&self) -> impl Iterator<Item = Deployed<'a>> {
        self.counterparts.removed.iter().copied()
    }

    /// Iterates over the objects of the base that are or may be deleted.
    pub fn deletions(&self) -> impl Iterator<Item = Deployed<'a>> {
        let ids = self.transition.deleted();
        ids.filter_map(|id| self.base.deployed(id))
    }

    /// Iterates over both versions of each edited object.
    pub fn edited_pairs(&self) -> impl Iterator<Item = Sides<Deployed<'a>>> {
        self.edited().filter_map(|head| {
            let base = self.earlier(head)?;
            Some(Sides { base, head })
        })
    }

    /// Iterates over both versions of each edited object that the API server accepts.
    pub fn accepted_edits(&self) -> impl Iterator<Item = Sides<Deployed<'a>>> {
        self.edited_pairs()
            .filter(|sides| !self.is_rejected(sides.head))
    }

    /// Like [`Self::edited_pairs`], but once per owner, with the objects that Flux skips, and
    /// without those that a generator renames.
    pub fn edited_manifests(&self) -> impl Iterator<Item = Sides<Deployed<'a>>> {
        self.transition.edited().filter_map(|pair| self.sides(pair))
    }

    /// Returns both versions of a paired object.
    pub fn sides(&self, pair: &Pair) -> Option<Sides<Deployed<'a>>> {
        Some(Sides {
            base: self.base.deployed(pair.base)?,
            head: self.head.deployed(pair.head)?,
        })
    }

    /// Returns the version in the base of an object of the head.
    pub fn earlier(&self, object: Deployed<'_>) -> Option<Deployed<'a>> {
        self.counterparts.of(object)
    }

    /// Returns the version in the base of a component of the head.
    pub fn earlier_component(&self, id: ComponentId) -> Option<&'a Component> {
        self.base
            .world
            .component(self.transition.component(id)?.base?)
    }

    /// Whether an object of the head is new or differs.
    pub fn is_edited(&self, object: Deployed<'_>) -> bool {
        self.counterparts.is_edited(object)
    }

    /// Whether the change touches anything that an object can refer to without a namespace.
    pub fn is_near(&self, object: Deployed<'_>) -> bool {
        self.counterparts.is_near(object)
    }

    /// Returns the Services of one revision in the namespaces that the change touches.
    pub fn services(&self, revision: &Linked<'a>) -> Services<'a> {
        services::by_workload(revision, |service| self.is_near(service))
    }

    /// Whether an object of the base is or may be deleted.
    pub fn is_deleted(&self, id: ObjectId) -> bool {
        self.deleted.contains(&id)
    }

    /// Whether an object of the head keeps its old version, because an apply is rejected.
    pub fn is_rejected(&self, object: Deployed<'_>) -> bool {
        self.rejected.contains(object.component, object.object)
    }

    /// Whether the update of an object of the head has a problem that its creation would not have.
    pub fn has_update_problem(&self, id: ObjectId) -> bool {
        self.diagnostics.iter().any(|it| it.object == Some(id))
    }

    /// Returns the new versions of charts.
    pub fn chart_updates(&self) -> &'a [ChartUpdate] {
        self.effects.updates().map_or(&[], |it| &it.charts)
    }

    /// Returns the new images.
    pub fn image_updates(&self) -> &'a [ImageUpdate] {
        self.effects.updates().map_or(&[], |it| &it.images)
    }

    /// Describes the components that a failed update of one keeps from becoming ready, if any.
    pub fn describe_dependents(&self, failed: usize) -> Option<Message> {
        self.dependents
            .get_or_init(|| Dependents::new(self.head))
            .describe(self.head, failed)
    }

    /// Describes objects of the base.
    pub fn names(&self, ids: impl IntoIterator<Item = ObjectId>) -> Vec<EcoString> {
        ids.into_iter()
            .filter_map(|id| self.base.world.object(id))
            .map(|object| phrases::object(&object.identity).text())
            .collect()
    }

    /// Explains why a component of the base deletes objects although the head has `prune: false`.
    pub fn late_protection(&self, owner: ComponentId) -> Option<EcoString> {
        let old = self.base.world.component(owner)?;
        let new = self.head.component(self.head.find(&old.home, &old.key)?)?;
        transition::prunes_with_old_spec(old, new).then(|| {
            eco_format!(
                "`{}` can reconcile this commit before it has `prune: false`; set that in an \
                 earlier change",
                old.key
            )
        })
    }

    /// Describes where the base defines an object.
    pub fn origin(&self, object: &Object) -> Option<EcoString> {
        if let Some(file) = &object.template {
            return Some(eco_format!(
                "the base renders it from `{}` of chart `{}`",
                file.path,
                model::internal::display_chart(&file.chart)
            ));
        }
        let at = self.base_sources.location(object.node.span)?;
        Some(eco_format!(
            "the base defines it at {}:{}",
            at.file,
            at.line
        ))
    }
}

/// Returns the problems of updates that the creation of the same objects does not have.
fn update_diagnostics(revisions: Sides<&Linked<'_>>, compared: Compared<'_>) -> Vec<Diagnostic> {
    let Sides { base, head } = revisions;
    let summaries = [base, head].map(link::internal::summaries);
    let mut diagnostics =
        validation::internal::check_summarised_updates(compared, head.config, summaries);

    let of_creation = head.validation.diagnostics.iter();
    let known: FxHashSet<_> = of_creation
        .map(|known| (known.rule.id, known.object, &known.key))
        .collect();
    diagnostics.retain(|new| !known.contains(&(new.rule.id, new.object, &new.key)));

    // The cluster does not contain a version that the API server has rejected.
    let is_rejection = |old: &&Diagnostic| {
        let blocked = old.blocked_event(base.config);
        matches!(blocked, Some(Blocks::Start | Blocks::Apply))
    };
    let rejections = base.validation.diagnostics.iter().filter(is_rejection);
    let rejected: FxHashSet<_> = rejections.filter_map(|old| old.object).collect();
    let pairs = compared.transition.paired.iter();
    let repaired: FxHashSet<_> = pairs
        .filter(|pair| rejected.contains(&pair.base))
        .map(|pair| pair.head)
        .collect();

    for diagnostic in &mut diagnostics {
        if diagnostic.object.is_some_and(|id| repaired.contains(&id)) {
            *diagnostic = diagnostic.clone().uncertain(
                "the object is invalid in the base, so the cluster may have another version",
            );
        }
    }
    diagnostics
}

/// Returns the objects that the change makes invalid, or whose `updates` are.
fn newly_rejected(
    Sides { base, head }: Sides<&Linked<'_>>,
    compared: Compared<'_>,
    updates: &[Diagnostic],
) -> Rejected {
    // An error that the base has too is evidently no obstacle.
    let old = base.validation.diagnostics.iter();
    let existing: FxHashSet<_> = old.map(|it| (it.rule.id, &it.key)).collect();

    let current = head.validation.diagnostics.iter();
    let new = current.filter(|it| !existing.contains(&(it.rule.id, &it.key)));
    Rejected::among(compared, head, new.chain(updates))
}
