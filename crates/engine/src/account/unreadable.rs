//! Accounts for the files whose Git objects are missing or corrupt.

use std::collections::BTreeMap;

use transition::internal::{Gap, Weight};
use vfs::internal::{is_yaml, missing_objects};

use super::{Account, Reviewed};
use crate::{Error, Project};

/// Names the unreadable files. To every other step, they look like files that list nothing.
///
/// # Errors
///
/// Fails if a build of either revision reads one.
pub(super) fn record(reviewed: &Reviewed<'_>, account: &mut Account) -> Result<(), Error> {
    // A base that cannot read the root of a cluster does not have that cluster's builds.
    let is_compared = |path: &str| {
        let mut compared = account.clusters.values().flat_map(|own| &own.compared);
        compared.any(|file| file == path)
    };

    let mut commands = BTreeMap::new();
    for project in [reviewed.base, reviewed.head] {
        project.require_objects_if(is_compared)?;
        let missing = missing_objects(project.tree()).into_iter();
        commands.extend(missing.map(|missing| (missing.path, missing.command)));
    }

    let mut harmless = Vec::new();
    for (path, command) in commands {
        let is_lost =
            |project: &Project| matches!(project.tree().read(&path), Err(vfs::Error::Io(..)));
        let may_hide_cluster = is_yaml(&path) && (is_lost(reviewed.base) || is_lost(reviewed.head));
        if !may_hide_cluster {
            harmless.push(path);
            continue;
        }

        let reason = "its Git object is missing or corrupt, and it may define a cluster";
        let help = format!("run `{}`", command.as_deref().unwrap_or("git fsck"));
        let gap = Gap::new(Weight::NotProven, &path, reason).with_help(&help);
        account.others.push(gap);
    }

    let cluster = crate::reuse::all_entrypoints(reviewed.comparison.head())
        .first()
        .copied();
    if let (Some(cluster), [first, others @ ..]) = (cluster, &harmless[..]) {
        let more = match others.len() {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        account.cluster(cluster).notices.push(format!(
            "Git objects are missing or corrupt, but no build reads them: `{first}`{more}"
        ));
    }
    Ok(())
}
