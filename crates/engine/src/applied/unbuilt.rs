//! Estimates what a repair deletes if no commit in the clone builds the component.

use std::collections::BTreeSet;

use flux::internal::Listings;
use model::Object;
use transition::internal::{InactiveDeletion, may_hold_data, unbuilt_deletion};
use vfs::Tree;

use super::backlog::Backlog;
use super::components::Name;

/// Returns the objects with data in the files of a failed build, which it did not get to and the
/// head does not have. `tree` has the files of the base.
pub(super) fn dropped_manifests(
    backlog: &Backlog,
    name: &Name,
    tree: &Tree,
) -> Vec<InactiveDeletion> {
    let (base, head) = (&backlog.running, &backlog.committed.head);
    let (Some(component), Some(files)) = (base.get(name), base.files(name)) else {
        return Vec::new();
    };
    if !component.prunes() || component.path().is_none() {
        return Vec::new();
    }

    let known = head
        .all_objects(&name.entrypoint)
        .chain(base.all_objects(&name.entrypoint))
        .map(|it| &it.identity);
    let known: BTreeSet<_> = known.map(|it| (&*it.kind, &*it.name)).collect();
    // kustomize may add a prefix and a suffix.
    let is_known = |object: &Object| {
        let wanted = &object.identity;
        let mut all = known.iter();
        all.any(|(kind, name)| *kind == wanted.kind && name.contains(wanted.name.as_str()))
    };

    let catalog = base.snapshot.catalog().union(head.snapshot.catalog());
    let mut lost = Vec::new();
    for path in BTreeSet::from_iter(Listings::of_unfinished(files, &[])) {
        for object in parse_objects(&tree.read(&path).unwrap_or_default()) {
            if may_hold_data(&catalog, &object)
                && !object.is_marked("kustomize.toolkit.fluxcd.io/prune", "disabled")
                && !object.identity.name.contains("${")
                && !is_known(&object)
            {
                lost.push(unbuilt_deletion(object.identity, component));
            }
        }
    }

    lost
}

/// Returns the objects of a file as they are written, or none if it is not YAML.
pub(super) fn parse_objects(bytes: &[u8]) -> Vec<Object> {
    let text = config::decode_text(bytes).unwrap_or_default();
    let nodes = yaml::parse(&text, yaml::FileId::NONE, &yaml::Limits::MANIFEST);
    nodes
        .into_iter()
        .flatten()
        .filter_map(Object::new)
        .collect()
}
