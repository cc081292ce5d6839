//! The state of the running cluster, according to the base revision.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use model::{ObjectId, State};
use rustc_hash::FxHashSet;
use transition::Transition;
use transition::internal::Doubt;
use yaml::Span;

use crate::collect::recorded::InRecord;
use crate::lookup::linked::Linked;
use crate::types::{
    ClusterResourceRef, Export, Missing, Need, ProducedBy, ProviderEvidence, has_value, resource,
};

/// What a cluster ran before the revision that is linked.
#[derive(Clone, Copy)]
pub enum History<'a, 'b> {
    /// There is no base revision.
    Unknown,
    /// The change adds the cluster.
    NewCluster,
    /// The cluster has applied this revision.
    Applied(&'b Base<'a>),
}

impl<'a, 'b> History<'a, 'b> {
    pub(crate) fn base(self) -> Option<&'b Base<'a>> {
        match self {
            History::Applied(base) => Some(base),
            History::Unknown | History::NewCluster => None,
        }
    }
}

/// The revision that the cluster has applied.
pub struct Base<'a> {
    pub(crate) linked: &'a Linked<'a>,
    deleted: FxHashSet<ObjectId>,
    doubts: BTreeMap<ObjectId, Doubt>,
    changed: FxHashSet<ObjectId>,
}

/// The state in the base of a resource that the head does not provide.
pub(crate) enum InBase {
    /// It is neither needed nor provided.
    Absent,
    /// The component of this name provides it, and Flux deletes it. Has the reason to doubt that.
    Deleted(EcoString, Option<EcoString>),
    /// It is provided, and stays in the cluster.
    Kept,
    /// It is needed and not provided.
    Missing(Missing),
    /// Its provider cannot be read, and the change does not remove that.
    Assumed(ProviderEvidence),
}

impl<'a> Base<'a> {
    /// Combines the graph of the base with the transition to the head.
    pub fn new(linked: &'a Linked<'a>, transition: &Transition) -> Self {
        let changed = transition.edited();
        Base {
            linked,
            deleted: transition.deleted().collect(),
            doubts: transition.doubts.clone(),
            changed: changed.map(|pair| pair.base).collect(),
        }
    }

    pub(crate) fn lookup(&self, resource: &ClusterResourceRef, head: &Linked<'_>) -> InBase {
        let exports = self.linked.exports.producers(resource);
        let Some(first) = exports.first() else {
            return self
                .dropped_by_producer(resource, head)
                .unwrap_or_else(|| self.lookup_without_producer(resource));
        };

        if exports.iter().all(|export| self.deletes(export)) {
            let doubt = first.id().and_then(|id| self.doubts.get(&id));
            let doubt = doubt.map(|doubt| eco_format!("{doubt}"));
            return InBase::Deleted(self.linked.name(first.component), doubt);
        }

        // A provider that the head cannot render probably still creates the resource.
        let owner = &self.linked.world.components[first.component];
        if let Some(at) = head.find(&owner.home, &owner.key)
            && matches!(
                head.world.components[at].state,
                State::Opaque(_) | State::Partial(..)
            )
        {
            return InBase::Assumed(head.evidence_of(at, "provides it in the base"));
        }

        InBase::Kept
    }

    fn lookup_without_producer(&self, resource: &ClusterResourceRef) -> InBase {
        if let Some(missing) = self.linked.missing.get(resource) {
            return InBase::Missing(missing.clone());
        }
        let Some(evidence) = self.linked.assumed.get(resource) else {
            return self.lookup_in_record(resource);
        };

        // A change to Git does not remove what was created outside it.
        if !evidence.is_in_git() {
            let reason = "the base revision relies on it too";
            return InBase::Assumed(evidence.basis.because(reason, Span::NONE));
        }

        match evidence.producer {
            Some(producer) if self.removes(producer) => {
                let doubt = "that provider is assumed, because it is not rendered";
                InBase::Deleted(self.linked.name(producer), Some(doubt.into()))
            }
            _ => InBase::Absent,
        }
    }

    /// Recognises an edit that removes the name of a recorded object from its producer.
    fn dropped_by_producer(
        &self,
        resource: &ClusterResourceRef,
        head: &Linked<'_>,
    ) -> Option<InBase> {
        let producer = |linked: &Linked<'_>| {
            let InRecord::Derived(id, _) = linked.given.recorded.lookup(resource) else {
                return None;
            };
            let spec = linked.world.object(id)?.node.get("spec");
            let name = resource.item.namespaced_name().1;
            Some((id, spec.is_some_and(|spec| has_value(spec, name))))
        };

        let ((id, was_named), (_, is_named)) = (producer(self.linked)?, producer(head)?);
        let doubt = "its producer no longer names it, but the operator may keep it";
        (was_named && !is_named)
            .then(|| InBase::Deleted(self.linked.name(id.component().index()), Some(doubt.into())))
    }

    /// Decides whether the change deletes the producer of a resource that only the record shows.
    fn lookup_in_record(&self, resource: &ClusterResourceRef) -> InBase {
        let base = self.linked;
        match base.given.recorded.lookup(resource) {
            InRecord::Derived(id, _) if self.deleted.contains(&id) => {
                let doubt = self.doubts.get(&id).map(|doubt| eco_format!("{doubt}"));
                InBase::Deleted(base.name(id.component().index()), doubt)
            }
            InRecord::Derived(..) => InBase::Kept,
            // Discovery does not show whether an unavailable chart has installed a CRD.
            InRecord::Present(None) if !self.deleted.is_empty() => {
                match base.unrendered_provider(Need::new(resource, &[])) {
                    Some(at) if self.removes(at) => {
                        let doubt = "it is not rendered, so it may not be the installer";
                        InBase::Deleted(base.name(at), Some(doubt.into()))
                    }
                    _ => InBase::Absent,
                }
            }
            _ => InBase::Absent,
        }
    }

    /// Whether the change deletes a resource that the record lists, or that both revisions declare
    /// under `externals`. A record shows the cluster before the change, and such a declaration is
    /// meant for another cluster.
    pub(crate) fn belies(&self, resource: &ClusterResourceRef, head: &Linked<'_>) -> bool {
        if head.given.recorded.has(resource) && !head.given.has_without_record(resource) {
            return matches!(self.lookup(resource, head), InBase::Deleted(..));
        }

        self.linked.given.has_without_record(resource)
            && !head.given.has_bootstrap(resource)
            && head.exports.producers(resource).is_empty()
            && matches!(self.lookup(resource, head), InBase::Deleted(_, None))
    }

    /// Whether the change deletes the Flux object of a component.
    fn removes(&self, at: usize) -> bool {
        let own = ClusterResourceRef::of_component(&self.linked.world.components[at]);
        let manifests = self.linked.manifests(&own);
        manifests
            .iter()
            .any(|manifest| self.deleted.contains(&manifest.id))
    }

    fn deletes(&self, export: &Export) -> bool {
        let leaves_created = |object| self.linked.exports.catalog.leaves_created(resource(object));
        export.id().is_some_and(|id| match &export.how {
            ProducedBy::Manifest => self.deleted.contains(&id),
            // The garbage collector deletes what the object owns, and operators what it no longer names.
            ProducedBy::Derived(_) if !self.linked.exported(export).is_some_and(leaves_created) => {
                self.deleted.contains(&id) || self.changed.contains(&id)
            }
            _ => false,
        })
    }

    /// Returns the components and imported resources of `head` that the cluster does not have yet.
    pub(crate) fn additions(&self, head: &Linked<'_>) -> FxHashSet<ClusterResourceRef> {
        let base = self.linked;
        let components = head
            .world
            .components
            .iter()
            .map(ClusterResourceRef::of_component);
        let imported = head.imports.iter().map(|import| import.place.clone());

        components
            .chain(imported)
            .filter(|resource| {
                base.exports.producers(resource).is_empty()
                    && !base.given.has(resource)
                    && !base.given.recorded.has(resource)
                    && !base.assumed.contains_key(resource)
                    && !base.missing.contains_key(resource)
                    && !self.may_hide(resource, head)
            })
            .collect()
    }

    /// Whether a producer in the head is not fully rendered in the base, where it may have created
    /// the resource already.
    fn may_hide(&self, resource: &ClusterResourceRef, head: &Linked<'_>) -> bool {
        head.exports.producers(resource).iter().any(|export| {
            let owner = &head.world.components[export.component];
            let in_base = self.linked.find(&owner.home, &owner.key);
            in_base.is_some_and(|at| self.linked.is_incomplete[at])
        })
    }
}
