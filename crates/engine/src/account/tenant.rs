//! Accounts for a change to a tenant: when it arrives, and what the fleet does not read of it.

use std::collections::BTreeSet;

use flux::internal::{Listings, TENANT_DIRECTORY, TenantUse, tenant_path};

use super::sources::short_revision;
use super::{Account, Gap, Reviewed, Weight, changed_files};
use crate::Error;
use crate::project::fleet::{has_tenant, readers, reviewed_repository};

/// Completes the account of a project that has a tenant.
pub(super) fn record(reviewed: &Reviewed<'_>, account: &mut Account) -> Result<(), Error> {
    if !has_tenant(reviewed.head) {
        return Ok(());
    }

    // The local copies of other sources are no concern of the tenant.
    for cluster in account.clusters.values_mut() {
        cluster
            .gaps
            .retain(|gap| gap.weight != Weight::Notice || !gap.files.is_empty());
    }

    add_references(reviewed, account);
    add_unread(reviewed, account)
}

/// Reports the sources that request another revision than the reviewed one.
fn add_references(reviewed: &Reviewed<'_>, account: &mut Account) {
    let comparison = reviewed.complete();
    let old = Vec::from_iter(readers(comparison.base()));

    for new in readers(comparison.head()) {
        let key = &new.component.key;
        let earlier = old
            .iter()
            .find(|it| it.entrypoint == new.entrypoint && it.component.key == *key);
        let mut read = new
            .files
            .read()
            .chain(earlier.iter().flat_map(|it| it.files.read()));
        let is_touched = read.any(|path| account.changed.binary_search(&path).is_ok());
        let cluster = account.cluster(new.entrypoint);

        let mut inputs = new
            .component
            .variable_sources()
            .iter()
            .chain(new.component.value_sources());
        if is_touched && inputs.any(|it| it.reference.kind == "Secret") {
            cluster
                .notices
                .push("values from the fleet's Secrets were not read or checked".into());
        }

        for used in new.files.tenant.iter().filter(|it| !it.follows_target) {
            let (name, revision) = (describe(used), short_revision(&used.reference));
            if earlier.is_some_and(|it| !it.files.tenant.contains(used)) {
                let reason = format!(
                    "it now requests `{revision}` of {name}, but was rendered from the reviewed files"
                );
                cluster
                    .gaps
                    .push(Gap::new(Weight::NotVerified, key, reason));
            }
        }
    }
}

pub(super) fn describe(used: &TenantUse) -> String {
    match &used.source {
        Some(source) => format!("`{source}`"),
        None => "a remote base".into(),
    }
}

/// Reports the changed manifests and links that no build reads. Unlike a file of the fleet, they
/// may reach a cluster through a source that was not recognised, or through another fleet.
fn add_unread(reviewed: &Reviewed<'_>, account: &mut Account) -> Result<(), Error> {
    let mut explained = BTreeSet::new();
    for cluster in account.clusters.values() {
        explained.extend(cluster.compared.iter().map(ToString::to_string));
        explained.extend(cluster.gaps.iter().flat_map(|gap| gap.files.clone()));
    }

    let own = reviewed.projects().map(reviewed_repository);
    let listings = own.map(|it| Listings::new(it.tree())).into_array();
    let regular: BTreeSet<&str> = account
        .changed
        .iter()
        .filter_map(|it| tenant_path(it))
        .collect();

    let reason = "no rendered source reads this part of the change";
    let mut gap = Gap::new(Weight::NotVerified, "the fleet", reason).with_help(
        "if a source is built from these files, name it with `--fleet-source SOURCE=DIR`",
    );
    for path in changed_files(own)? {
        let mounted = format!("{TENANT_DIRECTORY}/{path}");
        let is_link = !regular.contains(path.as_str());
        if !explained.contains(&mounted)
            && (is_link || listings.iter().any(|it| it.may_be_published(&path)))
        {
            gap.files.push(mounted);
        }
    }

    if !gap.files.is_empty() {
        account
            .changed
            .extend(gap.files.iter().map(|path| path.as_str().into()));
        account.changed.sort();
        account.changed.dedup();
        account.others.push(gap);
    }
    Ok(())
}
