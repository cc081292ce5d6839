//! Finds the data that a change may delete.

use std::collections::BTreeMap;

use link::Linked;
use model::ObjectId;
use transition::internal::{deleted_with, hides_data, may_hold_data};
use transition::{Compared, Fate};
use yaml::Node;

use crate::changes::Version;
use crate::{Changes, Consequence};

impl Changes<'_> {
    pub(crate) fn data_at_risk(&self, linked: &Linked<'_>) -> Vec<Consequence> {
        let Compared {
            base, transition, ..
        } = self.compared;
        let mut reasons: BTreeMap<ObjectId, String> = BTreeMap::new();
        let mut scaled_down = Vec::new();
        let verb = |id| match transition.doubts.contains_key(&id) {
            true => "may be deleted",
            false => "deleted",
        };
        for edit in self.edits.values().flatten() {
            match (&edit.old, &edit.new, edit.fate) {
                (Some(old), None, Some(Fate::Deleted)) => {
                    reasons.insert(old.id, verb(old.id).into());
                }
                (Some(old), Some(new), Some(Fate::Deleted))
                    if old.object.identity.name == new.object.identity.name =>
                {
                    reasons.insert(old.id, "may be deleted while it changes owner".into());
                }
                (Some(old), Some(new), _) if deletes_claims(old, new) => {
                    scaled_down.push((old.id, "scaled down with `whenScaled: Delete`".into()))
                }
                _ => {}
            }
        }
        let forced = validation::internal::forced_deletions(self.compared, linked.config);
        let with_forced = deleted_with(self.compared, &forced);
        let possible = (with_forced.iter().chain(&transition.endangered))
            .map(|cascade| (cascade, "may be deleted"));
        let cascaded = (transition.cascaded.iter()).map(|cascade| (cascade, verb(cascade.object)));
        reasons.extend(possible.chain(cascaded).filter_map(|(cascade, verb)| {
            let with = &base.object(cascade.with)?.identity;
            Some((cascade.object, format!("{verb} with `{with}`")))
        }));
        let reason = "`force` may delete it to apply a rejected update";
        reasons.extend(forced.into_iter().map(|id| (id, reason.into())));
        reasons.retain(|id, _| {
            (base.object(*id))
                .is_some_and(|it| may_hold_data(&transition.catalog, it) || hides_data(base, it))
        });
        reasons.extend(scaled_down);
        // A shortened list must show volumes and databases.
        let mut reasons = Vec::from_iter(reasons);
        reasons.sort_by_key(
            |(id, _)| match base.object(*id).map(|it| &*it.identity.kind) {
                Some("PersistentVolume" | "PersistentVolumeClaim") => 0,
                Some("Secret") => 2,
                _ => 1,
            },
        );
        let inactive = transition.inactive.iter().filter(|one| one.holds_data);
        reasons
            .iter()
            .filter_map(|(id, reason)| Some(self.consequence(&self.in_base(*id)?, reason)))
            .chain(inactive.map(|one| Consequence {
                object: self.redact(&one.object),
                component: self.redact(&one.owner),
                reason: match one.is_postponed {
                    true => self.redact(format!("may be deleted when `{}` is resumed", one.cause)),
                    false => "may be deleted".into(),
                },
            }))
            .collect()
    }
}

/// Whether a StatefulSet loses replicas together with their PersistentVolumeClaims.
fn deletes_claims(old: &Version<'_>, new: &Version<'_>) -> bool {
    let [before, after] = [old, new].map(|version| {
        version
            .node
            .path(&["spec", "replicas"])
            .and_then(Node::as_i64)
            .unwrap_or(1)
    });
    after < before
        && new
            .node
            .str_at(&["spec", "persistentVolumeClaimRetentionPolicy", "whenScaled"])
            == Some("Delete")
}
