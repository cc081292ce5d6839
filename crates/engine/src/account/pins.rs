//! The revisions of a tenant that clusters run instead of its target branch.

use std::collections::{BTreeMap, BTreeSet};

use ecow::EcoString;
use flux::internal::TenantUse;
use source::internal::LocalClone;

use super::sources::short_revision;
use super::tenant::describe;
use crate::project::fleet::{readers, reviewed_repository};
use crate::{Project, Snapshot};

/// A revision that is requested by components which read a changed file.
#[derive(Default)]
pub struct Pin {
    /// The tag, branch or version.
    pub revision: String,
    /// Its commit, if the tenant's clone has it.
    pub commit: Option<EcoString>,
    /// The descriptions of the sources that request it.
    pub sources: BTreeSet<String>,
    /// The entrypoints that have such components.
    pub clusters: BTreeMap<EcoString, PinnedCluster>,
}

/// The use of a [`Pin`] in one entrypoint.
#[derive(Default)]
pub struct PinnedCluster {
    /// The components that read another revision of the tenant.
    pub others: BTreeSet<String>,
    /// Whether all components read the tenant from Git at the pinned revision.
    pub is_exact: bool,
}

/// Finds the pins that a change concerns. `snapshots` are renders of its two revisions.
pub fn pins(base: &Project, head: &Project, snapshots: &[&Snapshot]) -> Vec<Pin> {
    let all = Vec::from_iter(snapshots.iter().flat_map(|it| readers(it)));
    let changed = vfs::internal::changed_paths(base.tree(), head.tree())
        .ok()
        .map(BTreeSet::from_iter);
    let is_changed = |path: EcoString| {
        flux::internal::tenant_path(&path).is_some()
            && changed.as_ref().is_none_or(|it| it.contains(&path))
    };

    let mut pins: BTreeMap<_, Pin> = BTreeMap::new();
    for reader in all.iter().filter(|it| it.files.read().any(is_changed)) {
        for used in reader.files.tenant.iter().filter(|it| !it.follows_target) {
            let pin = pins
                .entry((&used.git_reference, &used.reference))
                .or_default();
            pin.sources.insert(describe(used));
            pin.clusters.entry(reader.entrypoint.clone()).or_default();
        }
    }
    if pins.is_empty() {
        return Vec::new();
    }

    let clone = reviewed_repository(head)
        .root()
        .and_then(|root| LocalClone::open(root).ok());
    for (&(git_reference, reference), pin) in &mut pins {
        pin.revision = short_revision(reference).into();
        if let (Some(clone), Some(reference)) = (&clone, git_reference) {
            let remote = clone.remotes().first().map_or("origin", |it| &it.name);
            pin.commit = clone.commit(remote, reference, &flux::artifact_tag).ok();
        }

        for (entrypoint, cluster) in &mut pin.clusters {
            cluster.is_exact = true;
            for reader in all.iter().filter(|it| it.entrypoint == entrypoint) {
                let uses = &reader.files.tenant;
                let is_pinned = uses.iter().all(|it| it.git_reference == *git_reference);
                cluster.is_exact &= is_pinned && uses.iter().all(is_git);
                if !is_pinned {
                    cluster.others.insert(reader.component.key.to_string());
                }
            }
        }
    }
    pins.into_values().collect()
}

fn is_git(used: &TenantUse) -> bool {
    used.source
        .as_ref()
        .is_none_or(|it| it.kind == "GitRepository")
}
