//! The remediation that helm-controller performs after a failed upgrade.

use model::{Component, ObjectId};
use rustc_hash::FxHashSet;
use yaml::Node;

use crate::policy::on_teardown;
use crate::upgrade::Upgrade;
use crate::{Compared, Fate};

/// The remediation of a failed upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remediation {
    /// Helm applies the manifests of the last successful release again.
    Rollback,
    /// Helm deletes the objects of the release.
    Uninstall,
}

impl Remediation {
    /// Returns the remediation of a HelmRelease, if it has one.
    pub fn of(release: &Component) -> Option<Self> {
        let spec = release.release()?;
        let last = release.field(&["spec", "upgrade", "remediation", "remediateLastFailure"]);
        let is_enabled = spec.upgrade.retries != 0 || last.and_then(Node::as_bool) == Some(true);

        if !is_enabled || spec.upgrade.retry_on_failure {
            None
        } else if spec.uninstalls_failed_upgrade {
            Some(Remediation::Uninstall)
        } else {
            Some(Remediation::Rollback)
        }
    }
}

/// Returns the objects of the base that the head keeps, but that a remediation uninstalls.
/// `fails` tells whether the API server rejects an object of a component in the head.
pub(crate) fn uninstalled(
    compared: Compared<'_>,
    fails: impl Fn(&Component) -> bool,
) -> FxHashSet<ObjectId> {
    let Compared {
        head, transition, ..
    } = compared;
    let mut deleted = FxHashSet::default();

    for (id, release) in head.iter() {
        if Remediation::of(release) != Some(Remediation::Uninstall)
            || transition.effects.upgrade(id) != Some(Upgrade::Regular)
            || !fails(release)
        {
            continue;
        }

        // Helm reads the resource policy from the manifests of the failed release.
        for pair in &transition.paired {
            if pair.head.component() == id
                && let Some(object) = head.object(pair.head)
                && on_teardown(release, false, object).fate() == Fate::Deleted
            {
                deleted.insert(pair.base);
            }
        }
    }

    deleted
}
