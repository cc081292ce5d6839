//! Keeps a record from restoring a Kustomization or source that the change deletes.
//!
//! An object that was applied by hand and has since moved into Git stays in the record until that
//! is refreshed. Flux prunes it like any other.

use model::{Identity, RenderedEntrypoint};
use transition::internal::Sides;

use super::Revision;
use crate::project::records::is_manifest_of;
use crate::{Error, Snapshot};

/// Renders the head again without the recorded objects that Flux deletes.
pub(super) fn forget_deleted(base: &Snapshot, head: &mut Revision<'_>) -> Result<(), Error> {
    // A deleted Kustomization may have applied further ones. Each round shortens a record.
    loop {
        let known = &mut head.options.deleted_roots;
        let before = known.len();

        for new in head.snapshot.entrypoints() {
            let Some(old) = base.entrypoint(&new.entrypoint) else {
                continue;
            };
            for identity in deleted_roots(Sides {
                base: old,
                head: new,
            }) {
                let root = (new.entrypoint.clone(), identity);
                if !known.contains(&root) {
                    known.push(root);
                }
            }
        }

        if known.len() == before {
            return Ok(());
        }
        head.render_again()?;
    }
}

fn deleted_roots(Sides { base, head }: Sides<&RenderedEntrypoint>) -> Vec<Identity> {
    let Some(record) = model::internal::record(head) else {
        return Vec::new();
    };
    let is_recorded =
        |identity: &Identity| record.roots.iter().any(|it| is_manifest_of(it, identity));

    // A current record has nothing that Git applies, which saves the comparison.
    let mut applied = base.components.iter().flat_map(|it| it.objects());
    if !applied.any(|object| is_recorded(&object.identity)) {
        return Vec::new();
    }

    let transition = transition::internal::compare(base, head, &|_, _| false);
    let deleted = transition.deleted().filter_map(|id| base.object(id));
    deleted
        .map(|object| object.identity.clone())
        .filter(is_recorded)
        .collect()
}
