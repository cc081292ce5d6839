//! Finds a new setting that names a file where the container does not mount it.

use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use kubeapi::internal::workload::{Mount, absolute, below};
use link::internal::{Channel, LinkedContainer, Setting};
use link::{is_literal, is_typo};

use crate::checks::facts::{self, Basis, Violation, describe};
use crate::message::message;
use crate::query::added_strings::spelt_out;
use crate::query::setting;
use crate::{ChangeSet, Sink, words};

pub(super) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let moved: BTreeSet<_> = change
        .removed()
        .flat_map(|old| LinkedContainer::all(change.base, old))
        .flat_map(|old| named_paths(&old.settings()))
        .collect();

    for workload in facts::running(change.head).filter(|it| change.is_edited(*it)) {
        // FL-D015 follows the settings that the base has.
        let mut old_keys = BTreeSet::new();
        for old in change
            .earlier(workload)
            .into_iter()
            .flat_map(|old| LinkedContainer::all(change.base, old))
        {
            for setting in old.settings() {
                old_keys.extend(setting::paths(&setting).map(|(key, _)| EcoString::from(key)));
            }
        }

        let is_new = |key: &str, path: &str| !old_keys.contains(key) && !moved.contains(path);
        for container in LinkedContainer::all(change.head, workload) {
            check_container(&container, is_new, sink);
        }
    }
}

fn named_paths(settings: &[Setting<'_>]) -> BTreeSet<EcoString> {
    let paths = settings.iter().flat_map(|setting| setting::paths(setting));
    paths.map(|(_, path)| absolute(path)).collect()
}

fn check_container(
    it: &LinkedContainer<'_>,
    is_new: impl Fn(&str, &str) -> bool,
    sink: &mut Sink<'_>,
) {
    let mounts = &it.container.mounts;
    if mounts.is_empty() || !mounts.iter().all(|mount| is_literal(&mount.path)) {
        return;
    }

    // A mount that a setting names has its own purpose, such as being copied to the other path.
    let settings = it.settings();
    let named = named_paths(&settings);
    let unnamed: Vec<_> = mounts
        .iter()
        .filter(|mount| !named.iter().any(|path| below(path, &mount.path).is_some()))
        .collect();

    let mut reported = BTreeSet::new();
    for setting in &settings {
        // A script may create the file, and a mounted file may have the path of a URL.
        if setting.channel == Channel::File
            || setting::text(setting).trim().contains(char::is_whitespace)
        {
            continue;
        }

        for (key, written) in setting::paths(setting) {
            let path = absolute(written);
            if is_new(key, &path)
                && it.container.mount_of(&path).is_none()
                && !words::PROVIDED_PATHS.matches(&path)
                && let Some(mount) = unnamed.iter().find(|mount| is_meant(it, mount, &path))
                && let Some(sources) = sink.source_map
                && let Some(value) = spelt_out(it.owner, setting.value, written, sources)
                && reported.insert(path.clone())
            {
                let message = message!(
                    "{} names `{written}`, which is on none of its volumes",
                    describe(it)
                );
                let violation = Violation::new(Basis::Inferred, value, message)
                    .word(written)
                    .note_at(
                        eco_format!(
                            "the volume `{}` is mounted at `{}`",
                            mount.volume,
                            mount.path
                        ),
                        mount.span(),
                    )
                    .help("use the same path in the setting and in `mountPath`");
                facts::report(
                    sink,
                    it.owner,
                    &format!("{}/unmounted{path}", it.container.name),
                    violation,
                );
            }
        }
    }
}

/// Whether a mount has a file of the same name as a path, or is one typo from its start.
fn is_meant(it: &LinkedContainer<'_>, mount: &Mount, path: &str) -> bool {
    let name = &path[path.rfind('/').unwrap_or_default()..];
    let has_file = it.files(mount).is_some_and(|files| match mount.sub_path() {
        Some(_) => mount.path.ends_with(name),
        None => files.list.iter().any(|file| file.path == name),
    });
    if has_file && name.contains('.') {
        return true;
    }

    // `/backup.sh` is not a misspelling of `/backups`.
    let mut different = mount
        .path
        .split('/')
        .zip(path.split('/'))
        .filter(|(own, other)| own != other);
    mount.path.split('/').count() <= path.split('/').count()
        && different.next().is_some_and(|(own, other)| {
            own.len() > 3 && other.len() > 3 && !other.contains('.') && is_typo(own, other)
        })
        && different.next().is_none()
}
