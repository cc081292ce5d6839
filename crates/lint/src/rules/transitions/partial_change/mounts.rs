//! Finds a path on which the settings and the mounts of a container no longer agree.

use ecow::eco_format;
use kubeapi::internal::workload::{Mount, below};
use link::internal::{Channel, LinkedContainer};
use link::{is_literal, is_typo};
use yaml::Node;

use super::Revision;
use crate::checks::facts::{Basis, Violation, describe};
use crate::message::message;
use crate::words;

/// Whether a mount may provide a path, or a file in that directory.
fn is_provided(revision: &Revision<'_>, path: &str) -> bool {
    let container = revision.linked.container;
    let may_provide = |mount: &Mount| {
        let is_child = below(&mount.path, path).is_some_and(|rest| rest.rfind('/') == Some(0));
        is_child || !is_literal(&mount.path)
    };
    container.mount_of(path).is_some() || container.mounts.iter().any(may_provide)
}

/// Iterates over the mounts at paths where the old container has none.
fn new_mounts<'a>(old: &Revision<'_>, new: &Revision<'a>) -> impl Iterator<Item = &'a Mount> {
    let old_mounts = &old.linked.container.mounts;
    let mounts = new.linked.container.mounts.iter();
    mounts.filter(move |mount| old_mounts.iter().all(|old| old.path != mount.path))
}

/// Finds a path in the settings whose mount has moved away or is gone.
pub(super) fn moved_mount(old: &Revision<'_>, new: &Revision<'_>) -> Option<Violation> {
    if !new
        .linked
        .container
        .has_known_items("volumeMounts", "mountPath")
    {
        return None;
    }

    for (key @ (path, place), setting) in &new.paths {
        if !old.paths.contains_key(key) || is_provided(new, path) {
            continue;
        }
        let Some((before, _)) = old.linked.container.mount_of(path) else {
            continue;
        };

        // A program starts without its scratch directory or its claim, but not without its files.
        let moved = new_mounts(old, new).find(|mount| mount.volume == before.volume);
        let is_needed = old.linked.files(before).is_some() || is_shared(old, before);
        if moved.is_none() && !is_needed {
            continue;
        }

        let message = message!(
            "{} no longer mounts `{path}`, which {} still names",
            describe(&new.linked),
            place.setting
        );
        let violation = Violation::new(Basis::Guessed, setting.value, message)
            .word(path)
            .help("use the same path in the setting and in `mountPath`");
        return Some(match moved {
            Some(mount) => violation.note_at(
                eco_format!("the volume `{}` is now at `{}`", mount.volume, mount.path),
                mount.span(),
            ),
            None => violation.note(eco_format!(
                "the base mounts the volume `{}` there",
                before.volume
            )),
        });
    }
    None
}

/// Whether an `emptyDir` passes files between containers, or is the only place to write to.
fn is_shared(revision: &Revision<'_>, mount: &Mount) -> bool {
    let LinkedContainer { pod, container, .. } = revision.linked;
    let is_empty_dir = pod
        .volume(mount)
        .is_some_and(|volume| volume.node.get("emptyDir").is_some());

    let containers = pod.containers.iter();
    let users = containers.filter(|user| user.mounts.iter().any(|own| own.volume == mount.volume));
    let read_only_root = pod.security(container, "readOnlyRootFilesystem");
    is_empty_dir && (users.count() > 1 || read_only_root.and_then(Node::as_bool) == Some(true))
}

/// Finds a setting that leaves its mount, although the mount stays.
pub(super) fn moved_path(old: &Revision<'_>, new: &Revision<'_>) -> Option<Violation> {
    for gone @ (before, place) in old.paths.keys() {
        if new.paths.contains_key(gone) || old.linked.container.mount_of(before).is_none() {
            continue;
        }
        let Some((mount, _)) = new.linked.container.mount_of(before) else {
            continue;
        };

        // Only a key that occurs once shows which path replaces which.
        let mut successors = new.paths.iter().filter(|((_, own), _)| own == place);
        let (Some((key @ (path, _), setting)), None) = (successors.next(), successors.next())
        else {
            continue;
        };
        if old.paths.contains_key(key) || is_provided(new, path) || path.starts_with("/dev/") {
            continue;
        }

        // A command that becomes a script starts with a shell of the image.
        if words::SHELLS.matches(path.rsplit('/').next().unwrap_or_default()) {
            continue;
        }

        // A configuration file has many paths, and one of them may deliberately leave the volume.
        let is_still_used = new
            .paths
            .keys()
            .any(|(path, _)| below(path, &mount.path).is_some());
        if is_still_used && setting.channel == Channel::File {
            continue;
        }

        let message = message!(
            "{} of {} now names `{path}`, where nothing is mounted",
            place.setting,
            describe(&new.linked)
        );
        let note = eco_format!(
            "it named `{before}`, and the volume `{}` is still there",
            mount.volume
        );
        let violation = Violation::new(Basis::Guessed, setting.value, message)
            .word(path)
            .note_at(note, mount.span())
            .help("change `mountPath` too, or restore the path");
        return Some(violation);
    }
    None
}

/// Finds a claim that moves by a typo, although the same image decides where its data is.
pub(super) fn misspelt_mount(old: &Revision<'_>, new: &Revision<'_>) -> Option<Violation> {
    let (before, after) = (old.linked.container, new.linked.container);
    if before.node.str_at(&["image"]) != after.node.str_at(&["image"]) {
        return None;
    }
    let is_named = |path: &str| new.paths.keys().any(|(own, _)| below(own, path).is_some());

    for mount in new_mounts(old, new) {
        let is_former =
            |old: &&Mount| old.volume == mount.volume && is_typo(&old.path, &mount.path);
        let (Some(former), Some(field)) = (
            before.mounts.iter().find(is_former),
            mount.node.get("mountPath"),
        ) else {
            continue;
        };

        // A mount without a volume refers to one of `volumeClaimTemplates`.
        let is_claim = new
            .linked
            .pod
            .volume(mount)
            .is_none_or(|volume| volume.claim().is_some());
        if !is_claim
            || after.mount_of(&former.path).is_some()
            || is_named(&mount.path)
            || is_named(&former.path)
        {
            continue;
        }

        let message = message!(
            "{} now mounts its data at `{}`, but no setting moves it from `{}`",
            describe(&new.linked),
            mount.path,
            former.path
        );
        let violation = Violation::new(Basis::Guessed, field, message)
            .note("unless the old path was wrong, the program starts without its data")
            .help("restore the path");
        return Some(violation);
    }
    None
}
