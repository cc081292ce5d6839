//! SOPS values whose ciphertext the base has under other keys.
//!
//! SOPS authenticates the keys above a value, so only one of the two can be decrypted. Git does not
//! show which: the change may also undo an earlier move.

use std::collections::BTreeSet;

use ecow::eco_format;
use rustc_hash::FxHashMap;

use super::recipients::encrypted;
use crate::message::message;
use crate::{ChangeSet, Evidence, Severity, Sink, Status};

pub(crate) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let mut known: FxHashMap<_, BTreeSet<_>> = FxHashMap::default();
    for (vector, path) in encrypted(change.base).flat_map(|file| &file.recipients.values) {
        known.entry(vector).or_default().insert(path);
    }

    for file in encrypted(change.head) {
        // A copy within one file fails the build, and is reported as that.
        let values = BTreeSet::from_iter(&file.recipients.values);
        let vectors = BTreeSet::from_iter(values.iter().map(|(vector, _)| vector));
        if vectors.len() < values.len() {
            continue;
        }

        let moved = file.recipients.values.iter().filter_map(|(vector, path)| {
            let paths = known.get(vector).filter(|paths| !paths.contains(path))?;
            Some((path, *paths.first()?))
        });
        let Some((path, former)) = moved.min() else {
            continue;
        };

        let name = &file.input.name;
        let message =
            message!("`{path}` of `{name}` has a ciphertext that was encrypted for `{former}`");
        sink.report([file.id.index()], message)
            .key(name)
            .key(path)
            .severity(Severity::Warning)
            .evidence(Evidence::Heuristic)
            .known_status(Some(Status::New))
            .at(file.input.span)
            .detail(
                "SOPS authenticates the keys above a value, so the Kustomization applies nothing \
                 (\"message authentication failed\")",
            )
            .help(eco_format!(
                "restore the file, and set `{path}` with `sops edit`"
            ))
            .done();
    }
}
