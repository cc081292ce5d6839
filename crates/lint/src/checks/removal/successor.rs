//! Finds the components that take the place of an orphaned one, which keeps reconciling.

use std::collections::BTreeMap;

use model::{Component, ComponentId, ObjectId};
use transition::internal::release_name;
use transition::{Fate, Pair, Retention};
use yaml::SourceMap;

use super::operator;
use crate::ChangeSet;

/// An orphaned Kustomization or release, and the component of the head that replaces it.
pub(crate) struct Rivals<'a> {
    pub old: &'a Component,
    pub new: ComponentId,
    /// The objects of the base that both apply, as far as they are rendered.
    pub contested: Vec<ObjectId>,
}

impl Rivals<'_> {
    /// Whether the successor installs a second release, and not the same objects.
    pub fn is_second_copy(&self, new: &Component) -> bool {
        self.contested.is_empty() && release_name(self.old) != release_name(new)
    }
}

/// Returns the removed components that would run beside a successor if they stay in the cluster,
/// by the ID of their Flux object in the base.
pub(crate) fn rivals<'a>(
    change: &ChangeSet<'a>,
    source_map: Option<&SourceMap>,
) -> BTreeMap<ObjectId, Rivals<'a>> {
    let mut moved: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for pair in &change.transition.paired {
        if pair.moved == Some(Fate::Orphaned(Retention::OwnerRemains))
            && is_still_applied(change, pair, source_map) == Some(true)
        {
            moved.entry(pair.base.component()).or_default().push(pair);
        }
    }

    let pairs = change.transition.components.iter();
    let added = pairs.clone().filter(|pair| pair.base.is_none());
    let added: Vec<_> = added.filter_map(|pair| pair.head).collect();

    let mut found = BTreeMap::new();
    for id in pairs
        .filter(|it| it.head.is_none())
        .filter_map(|it| it.base)
    {
        let Some(old) = change.base.world.component(id).filter(|it| !it.suspended) else {
            continue;
        };
        let Some(manifest) = operator::manifest(change, old).filter(|it| !change.is_deleted(*it))
        else {
            continue;
        };

        let moved = moved.remove(&id).unwrap_or_default();
        let adopter = moved.first().map(|pair| pair.head.component());
        let is_renamed = |id: &ComponentId| {
            let new = change.head.world.component(*id);
            new.is_some_and(|new| has_same_spec(old, new))
        };

        if let Some(new) = adopter.or_else(|| added.iter().copied().find(is_renamed)) {
            let shared = moved.iter().filter(|pair| pair.head.component() == new);
            let contested = shared.map(|pair| pair.base).collect();
            found.insert(
                manifest,
                Rivals {
                    old,
                    new,
                    contested,
                },
            );
        }
    }

    found
}

/// Whether the old owner of a moved object still renders it. A release keeps its chart and values,
/// but a Kustomization builds what the new commit has in its directory.
fn is_still_applied(
    change: &ChangeSet<'_>,
    pair: &Pair,
    source_map: Option<&SourceMap>,
) -> Option<bool> {
    let object = change.sides(pair)?;
    let (old, new) = (object.base.component, object.head.component);
    let Some(path) = old.path() else {
        return Some(true);
    };
    if old.source != new.source || Some(path) == new.path() {
        return Some(true);
    }

    let file = source_map?.location(object.head.object.node.span)?.file;
    let directory = path.trim_start_matches("./").trim_matches('/');
    Some(file.strip_prefix(directory)?.starts_with('/'))
}

fn has_same_spec(old: &Component, new: &Component) -> bool {
    let specs = old.field(&["spec"]).zip(new.field(&["spec"]));
    (&old.home, &old.key.namespace) == (&new.home, &new.key.namespace)
        && specs.is_some_and(|(old, new)| old.same_value(new))
}
