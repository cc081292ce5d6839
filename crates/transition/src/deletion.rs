//! Follows deletions through Flux objects, Namespaces and CRDs.

use std::collections::{BTreeMap, VecDeque};

use model::{ComponentId, ObjectId};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::revision::{Item, Key, Revision};
use crate::{Fate, is_crd, is_namespace, policy};

/// A set of objects that are deleted together.
#[derive(PartialEq, Eq, Hash)]
enum Container<'a> {
    Inventory(ComponentId),
    Namespace {
        cluster: &'a str,
        name: &'a str,
    },
    Kind {
        cluster: &'a str,
        group: &'a str,
        kind: &'a str,
    },
}

/// The objects of the base that deleting another takes with it.
pub(crate) struct Deletions<'a> {
    contents: FxHashMap<Container<'a>, Vec<Item<'a>>>,
    components: FxHashMap<Key<'a>, ComponentId>,
    visited: FxHashSet<ObjectId>,
    /// The components whose Flux object is deleted.
    pub torn_down: FxHashSet<ComponentId>,
}

impl<'a> Deletions<'a> {
    pub fn new(base: &Revision<'a>, head: &Revision<'a>) -> Self {
        let mut contents: FxHashMap<_, Vec<_>> = FxHashMap::default();
        for item in &base.items {
            let Key {
                cluster,
                group,
                kind,
                namespace,
                is_hook,
                ..
            } = item.key;
            let owner = item.id.component();
            if is_hook || !base.is_comparable(owner) {
                continue;
            }
            // The new owner of a moved object may adopt it in time.
            let is_moved = base.counterpart(owner).is_none() && base.partner(item, head).is_some();
            let is_pruned =
                !is_moved && policy::on_teardown(item.owner, item.object) == Fate::Deleted;
            let containers = [
                Container::Namespace {
                    cluster,
                    name: namespace,
                },
                Container::Kind {
                    cluster,
                    group,
                    kind,
                },
            ];
            for container in containers
                .into_iter()
                .chain(is_pruned.then_some(Container::Inventory(owner)))
            {
                contents.entry(container).or_default().push(*item);
            }
        }
        // A root that remains without its manifest is managed by the bootstrap.
        let components = (base.entrypoint.iter())
            .filter(|(id, component)| {
                !component.parents.is_empty() || base.counterpart(*id).is_none()
            })
            .filter_map(|(id, component)| {
                Some((Key::new(&component.home, component.object.as_ref()?), id))
            });
        Deletions {
            contents,
            components: components.collect(),
            visited: FxHashSet::default(),
            torn_down: FxHashSet::default(),
        }
    }

    /// Deletes objects. Returns each further deleted object with its direct and its first cause.
    pub fn delete(
        &mut self,
        items: impl Iterator<Item = Item<'a>>,
    ) -> BTreeMap<ObjectId, (ObjectId, ObjectId)> {
        let mut pending: VecDeque<_> = items.map(|item| (item, item.id)).collect();
        self.visited.extend(pending.iter().map(|(_, id)| *id));
        let mut causes = BTreeMap::new();
        while let Some((item, first)) = pending.pop_front() {
            let Some(container) = self.container(&item) else {
                continue;
            };
            if let Container::Inventory(component) = container {
                self.torn_down.insert(component);
            }
            for content in self.contents.remove(&container).unwrap_or_default() {
                if self.visited.insert(content.id) {
                    causes.insert(content.id, (item.id, first));
                    pending.push_back((content, first));
                }
            }
        }
        causes
    }

    fn container(&self, item: &Item<'a>) -> Option<Container<'a>> {
        let (Key { cluster, name, .. }, object) = (item.key, item.object);
        Some(if is_namespace(&object.identity) {
            Container::Namespace { cluster, name }
        } else if is_crd(&object.identity) {
            Container::Kind {
                cluster,
                group: object.node.str_at(&["spec", "group"])?,
                kind: object.node.str_at(&["spec", "names", "kind"])?,
            }
        } else {
            Container::Inventory(*self.components.get(&item.key)?)
        })
    }
}
