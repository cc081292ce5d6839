//! One side of a comparison, indexed for lookups from the other.

use std::collections::{BTreeMap, VecDeque};

use kubeapi::Scope;
use model::{Component, ComponentId, Object, ObjectId, RenderedEntrypoint, State};
use rustc_hash::FxHashMap;

use crate::policy::{is_chart_crd, is_stale};

/// The identity of an object across revisions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Key<'a> {
    pub cluster: &'a str,
    pub group: &'a str,
    pub kind: &'a str,
    pub namespace: &'a str,
    pub name: &'a str,
    pub is_hook: bool,
}

impl<'a> Key<'a> {
    pub fn new(cluster: &'a str, object: &'a Object) -> Self {
        let identity = &object.identity;
        let is_global = kubeapi::scope(&identity.group, &identity.kind) == Some(Scope::Cluster);
        Key {
            cluster,
            group: &identity.group,
            kind: &identity.kind,
            namespace: if is_global { "" } else { &identity.namespace },
            name: &identity.name,
            is_hook: object.hook().is_some(),
        }
    }
}

/// An object with its owner.
#[derive(Clone, Copy)]
pub(crate) struct Item<'a> {
    pub id: ObjectId,
    pub key: Key<'a>,
    pub owner: &'a Component,
    pub object: &'a Object,
}

pub(crate) struct Revision<'a> {
    pub entrypoint: &'a RenderedEntrypoint,
    pub items: Vec<Item<'a>>,
    /// The ID and content of each component in the other revision.
    counterparts: FxHashMap<ComponentId, (ComponentId, &'a Component)>,
    anchors: FxHashMap<ComponentId, ComponentId>,
    /// Indices into `items`, by owner and for any owner.
    by_key: FxHashMap<(Key<'a>, Option<ComponentId>), usize>,
    /// Indices into `items` of the objects that one owner renders more than once.
    copies: BTreeMap<(Key<'a>, ComponentId), Vec<usize>>,
}

impl<'a> Revision<'a> {
    pub fn new(entrypoint: &'a RenderedEntrypoint, other: &'a RenderedEntrypoint) -> Self {
        let others: FxHashMap<_, _> = other
            .iter()
            .map(|(id, c)| ((&c.home, &c.key), (id, c)))
            .collect();
        let mut revision = Revision {
            entrypoint,
            items: Vec::new(),
            counterparts: entrypoint
                .iter()
                .filter_map(|(id, c)| Some((id, *others.get(&(&c.home, &c.key))?)))
                .collect(),
            anchors: FxHashMap::default(),
            by_key: FxHashMap::default(),
            copies: BTreeMap::new(),
        };

        for (id, owner) in entrypoint.iter() {
            for (index, object) in owner.objects().iter().enumerate() {
                revision.add(Item {
                    id: id.object(index),
                    key: Key::new(&owner.cluster, object),
                    owner,
                    object,
                });
            }
        }
        revision.find_anchors();
        revision
    }

    fn add(&mut self, item: Item<'a>) {
        let index = self.items.len();
        self.items.push(item);
        for owner in [None, Some(item.id.component())] {
            let known = self.by_key.entry((item.key, owner)).or_insert(index);
            if let Some(owner) = owner
                && *known != index
            {
                let copies = self.copies.entry((item.key, owner));
                copies.or_insert_with(|| vec![*known]).push(index);
            }

            // Any other manifest overwrites the copy in `crds/`.
            if is_chart_crd(self.items[*known].object) {
                *known = index;
            }
        }
    }

    fn find_anchors(&mut self) {
        let mut children: FxHashMap<usize, Vec<ComponentId>> = FxHashMap::default();
        let mut pending = VecDeque::new();
        for (id, component) in self.entrypoint.iter() {
            if self.counterpart(id).is_some() {
                pending.push_back((id, id));
                continue;
            }
            for parent in &component.parents {
                children.entry(*parent).or_default().push(id);
            }
        }

        while let Some((id, anchor)) = pending.pop_front() {
            self.anchors.entry(id).or_insert(anchor);
            let children = children.remove(&id.index()).into_iter().flatten();
            pending.extend(children.map(|child| (child, anchor)));
        }
    }

    /// Returns the same component in the other revision.
    pub fn counterpart(&self, id: ComponentId) -> Option<(ComponentId, &'a Component)> {
        self.counterparts.get(&id).copied()
    }

    /// Returns the nearest of a component and its ancestors that both revisions have, or else itself.
    pub fn anchor(&self, id: ComponentId) -> ComponentId {
        self.anchors.get(&id).copied().unwrap_or(id)
    }

    /// Finds an item's object in the other revision, preferably under the same owner.
    pub fn partner(&self, item: &Item<'a>, other: &Revision<'a>) -> Option<Item<'a>> {
        let owner = self.counterpart(item.id.component()).map(|(id, _)| id);
        let index = [owner, None]
            .into_iter()
            .find_map(|owner| other.by_key.get(&(item.key, owner)))?;
        other.items.get(*index).copied()
    }

    /// Pairs the copies of each object that its owner renders several times, and in the same way in
    /// both revisions. A chart and its subchart often have different copies of a CRD.
    pub fn unchanged_copies(&self, other: &Revision<'a>) -> FxHashMap<ObjectId, Item<'a>> {
        let mut partners = FxHashMap::default();
        for (&(key, owner), own) in &self.copies {
            let counterpart = self.counterpart(owner);
            let Some(others) = counterpart.and_then(|(id, _)| other.copies.get(&(key, id))) else {
                continue;
            };

            // After any edit, even of their order, another copy may take effect.
            let pairs = own
                .iter()
                .zip(others)
                .map(|(old, new)| (self.items[*old], other.items[*new]));
            let is_unchanged = own.len() == others.len()
                && pairs.clone().all(|(old, new)| {
                    is_chart_crd(old.object) == is_chart_crd(new.object)
                        && old.object.node == new.object.node
                });
            if is_unchanged {
                partners.extend(pairs.map(|(old, new)| (old.id, new)));
            }
        }
        partners
    }

    /// Whether a component renders an object.
    pub fn renders(&self, id: ComponentId, key: Key<'a>) -> bool {
        self.by_key.contains_key(&(key, Some(id)))
    }

    /// Whether the cluster may have an older `spec` of a component, because its manifest is not
    /// applied.
    pub fn is_stale(&self, component: &Component) -> bool {
        is_stale(self.entrypoint, component)
    }

    /// Whether an object that this component has on only one side is really added or removed.
    pub fn is_comparable(&self, id: ComponentId) -> bool {
        [id, self.anchor(id)].into_iter().all(|id| {
            let own = self
                .entrypoint
                .component(id)
                .map(|component| &component.state);
            match (own, self.counterpart(id).map(|(_, other)| &other.state)) {
                (Some(State::Rendered(_)), None | Some(State::Rendered(_)))
                | (Some(State::Partial(..)), None) => true,
                // The same part is missing on both sides.
                (Some(State::Partial(_, own)), Some(State::Partial(_, other))) => own == other,
                _ => false,
            }
        })
    }
}
