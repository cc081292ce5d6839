//! What the base revision shows about the running cluster.

use ecow::{EcoString, eco_format};
use model::{ObjectId, State};
use rustc_hash::FxHashSet;
use transition::Transition;
use yaml::{SourceMap, Span};

use crate::build::linked::Linked;
use crate::types::{ClusterResourceRef, Export, Missing, ProducedBy, ProviderEvidence, object_id};

/// The kinds whose Secrets stay when they are deleted, because cert-manager sets no owner.
const LEAVE_SECRETS: [&str; 3] = ["Certificate", "Gateway", "Ingress"];

/// The revision that the cluster has applied.
pub struct Base<'a> {
    linked: &'a Linked<'a>,
    source_map: &'a SourceMap,
    deleted: FxHashSet<ObjectId>,
    changed: FxHashSet<ObjectId>,
}

/// The state in the base of a resource that the head does not provide.
pub(crate) enum InBase {
    /// It is neither needed nor provided.
    Absent,
    /// A component provides it from a file, and Flux deletes it.
    Deleted { owner: EcoString, file: EcoString },
    /// It is provided, and stays in the cluster.
    Kept,
    /// It is needed and not provided.
    Missing(Missing),
    /// Its provider cannot be read, and the change does not remove that.
    Assumed(ProviderEvidence),
}

impl<'a> Base<'a> {
    /// Combines the graph and source map of the base with the transition to the head.
    pub fn new(linked: &'a Linked<'a>, source_map: &'a SourceMap, transition: &Transition) -> Self {
        let changed = transition.paired.iter().filter(|pair| pair.is_changed);
        Base {
            linked,
            source_map,
            deleted: transition.deleted().collect(),
            changed: changed.map(|pair| pair.base).collect(),
        }
    }

    pub(crate) fn lookup(&self, resource: &ClusterResourceRef, head: &Linked<'_>) -> InBase {
        let exports = self.linked.exports.producers(resource);
        let Some(first) = exports.first() else {
            let assumed = self.linked.assumed.get(resource);
            return match (self.linked.missing.get(resource), assumed) {
                (Some(missing), _) => InBase::Missing(missing.clone()),
                (_, Some(old)) if !old.is_in_git() => InBase::Assumed(ProviderEvidence::new(
                    old.basis,
                    "the base revision relies on it too",
                    Span::NONE,
                )),
                _ => InBase::Absent,
            };
        };
        let owner = &self.linked.world.components[first.component];
        if exports.iter().all(|export| self.deletes(export)) {
            return InBase::Deleted {
                owner: eco_format!("{}", owner.key),
                file: self
                    .source_map
                    .location(first.span)
                    .map(|at| at.file)
                    .unwrap_or_default(),
            };
        }
        let unrendered = head.find(&owner.home, &owner.key).filter(|at| {
            let now = &head.world.components[*at];
            matches!(now.state, State::Opaque(_) | State::Partial(..))
        });
        match unrendered {
            Some(at) => InBase::Assumed(head.evidence_of(at, "provides it in the base")),
            None => InBase::Kept,
        }
    }

    fn deletes(&self, export: &Export) -> bool {
        let id = export.object.map(|at| object_id(export.component, at));
        id.is_some_and(|id| match &export.how {
            ProducedBy::Manifest => self.deleted.contains(&id),
            // The garbage collector deletes what the object owns, and operators what it no longer names.
            ProducedBy::Derived(kind) if !LEAVE_SECRETS.contains(&kind.as_str()) => {
                self.deleted.contains(&id) || self.changed.contains(&id)
            }
            _ => false,
        })
    }

    /// Returns the components and imported resources of `head` that the cluster does not have yet.
    pub(crate) fn additions(&self, head: &Linked<'_>) -> FxHashSet<ClusterResourceRef> {
        let base = self.linked;
        let is_unrendered = |export: &&Export| {
            let owner = &head.world.components[export.component];
            base.find(&owner.home, &owner.key)
                .is_some_and(|at| base.is_incomplete[at])
        };
        let components = head.world.components.iter();
        (components.map(ClusterResourceRef::of_component))
            .chain(head.imports.iter().map(|import| import.place.clone()))
            .filter(|resource| {
                base.exports.producers(resource).is_empty()
                    && !base.given.has(resource)
                    && !base.assumed.contains_key(resource)
                    && !base.missing.contains_key(resource)
                    && !head.exports.producers(resource).iter().any(is_unrendered)
            })
            .collect()
    }
}
