//! Recognises the documented ways to change a version that cannot open the old data.

use catalog::internal::{DataDirectory, matches_pattern};
use ecow::{EcoString, eco_format};
use kubeapi::internal::workload::{Mount, absolute, below, known};
use link::internal::{Channel, LinkedContainer};
use transition::internal::Sides;
use yaml::Node;

use crate::ChangeSet;
use crate::checks::updates::kept_mounts;
use crate::query::setting;

/// Whether a container has a setting, or a tool of that name runs on its volume. A `word` of the
/// form `NAME=value` requires that value.
pub(super) fn mentions(change: &ChangeSet<'_>, server: &LinkedContainer<'_>, word: &str) -> bool {
    if let Some((name, value)) = word.split_once('=')
        && let Some(actual) = setting::value(server, name)
    {
        return known(&actual) == Some(value);
    }
    if let Some(value) = setting::value(server, word) {
        return known(&value).is_some_and(|it| !it.is_empty() && !it.eq_ignore_ascii_case("false"));
    }
    if LinkedContainer::all(change.head, server.owner).any(|it| runs(&it, word)) {
        return true;
    }

    // A Job that the base has too belongs to an earlier upgrade.
    let jobs = change.edited().filter(|job| {
        job.identity().kind == "Job"
            && job.cluster() == server.owner.cluster()
            && job.namespace() == server.owner.namespace()
    });
    jobs.flat_map(|job| LinkedContainer::all(change.head, job))
        .any(|helper| shares_data(&helper, server) && runs(&helper, word))
}

/// Whether the image, the command or a script of a container has a word outside comments.
fn runs(container: &LinkedContainer<'_>, word: &str) -> bool {
    let has_word = |node: &Node| {
        let mut lines = node.as_str().unwrap_or_default().lines();
        lines.any(|line| line.contains(word) && !line.trim_start().starts_with('#'))
    };
    let settings = container.settings();
    let mut commands = settings.iter().filter(|it| it.channel != Channel::Handler);
    container.container.node.get("image").is_some_and(has_word)
        || commands.any(|it| has_word(it.value))
}

fn shares_data(helper: &LinkedContainer<'_>, server: &LinkedContainer<'_>) -> bool {
    // The claims of a StatefulSet are named after its templates and pods.
    let is_generated = |claim: &str| {
        server.container.mounts.iter().any(|mount| {
            let prefix = eco_format!("{}-{}-", mount.volume, server.owner.identity().name);
            claim.starts_with(prefix.as_str())
        })
    };
    let mounts = helper.container.mounts.iter();
    mounts.filter_map(|it| store(helper, it)).any(is_generated)
        || !kept_mounts(helper, server).is_empty()
}

/// Returns the data directory of the new container, if the change points it away from the old data.
pub(super) fn new_directory(
    change: &ChangeSet<'_>,
    containers: Sides<&LinkedContainer<'_>>,
    images: Sides<&str>,
) -> Option<EcoString> {
    let rules = images.map(|it| change.catalog.data_directory(it)).both()?;
    let old = directory(containers.base, rules.base)?;
    let new = directory(containers.head, rules.head)?;

    // Outside a volume, the default is wrong for this image, or the new data would not last.
    let old_location = locate(containers.base, &old.path)?;
    locate(containers.head, &new.path)?;

    let is_searched = |path: &str| {
        rules
            .head
            .searches
            .iter()
            .any(|it| matches_pattern(it, path))
    };
    let finds_old_data = paths_of(containers.head, &old_location).iter().any(|path| {
        // Dropping the setting alone is more likely a mistake than a migration.
        *path == new.path
            || *path == old.path && !new.is_explicit
            || is_searched(path) && is_searched(&new.path)
    });
    (!finds_old_data).then_some(new.path)
}

/// The directory in which a container has its data.
struct Directory {
    path: EcoString,
    /// Whether a setting names it.
    is_explicit: bool,
}

/// Returns `None` if Git does not show the directory.
fn directory(container: &LinkedContainer<'_>, rule: &DataDirectory) -> Option<Directory> {
    for name in rule.settings.iter() {
        if let Some(value) = setting::value(container, name) {
            let path = known(&value).filter(|it| it.starts_with('/') && !it.contains('$'))?;
            return Some(Directory {
                path: absolute(path),
                is_explicit: true,
            });
        }
        if container.has_variable(name) == Some(true) {
            return None;
        }
    }

    Some(Directory {
        path: absolute(&rule.default),
        is_explicit: false,
    })
}

/// Returns the claim or the path of the persistent volume behind a mount.
fn store<'a>(container: &LinkedContainer<'a>, mount: &'a Mount) -> Option<&'a str> {
    // A mount without a volume refers to one of `volumeClaimTemplates`.
    let Some(volume) = container.pod.volume(mount) else {
        return Some(&mount.volume);
    };
    let path = |kind| volume.node.path(&[kind, "path"]);
    known(volume.claim().or(path("hostPath")).or(path("nfs"))?)
}

/// Returns the name of a mount's storage, followed by the directory in it.
fn root<'a>(container: &LinkedContainer<'a>, mount: &'a Mount) -> Option<EcoString> {
    let inner = mount.node.str_at(&["subPath"]).unwrap_or_default();
    Some(absolute(&eco_format!(
        "{}/{inner}",
        store(container, mount)?
    )))
}

/// Converts a path in a container to a location below a [`root`].
fn locate(container: &LinkedContainer<'_>, path: &str) -> Option<EcoString> {
    let (mount, rest) = container.container.mount_of(path)?;
    Some(eco_format!("{}{rest}", root(container, mount)?))
}

/// Returns the paths at which a container has a location.
fn paths_of(container: &LinkedContainer<'_>, location: &str) -> Vec<EcoString> {
    let mounts = container.container.mounts.iter();
    mounts
        .filter_map(|mount| {
            let rest = below(location, &root(container, mount)?)?;
            Some(eco_format!("{}{rest}", mount.path))
        })
        .collect()
}
