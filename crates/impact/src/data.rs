//! Finds the data that a change may delete.

use std::collections::BTreeMap;

use link::Linked;
use model::ObjectId;
use rustc_hash::FxHashMap;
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
        for edit in self.edits.values().flatten() {
            match (&edit.old, &edit.new, edit.fate) {
                (Some(old), None, Some(Fate::Deleted)) => {
                    reasons.insert(old.id, "deleted".into());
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
        for (cascades, verb) in [
            (&transition.endangered, "may be deleted"),
            (&transition.cascaded, "deleted"),
        ] {
            reasons.extend(cascades.iter().filter_map(|cascade| {
                Some((
                    cascade.object,
                    format!("{verb} with `{}`", base.object(cascade.with)?.identity),
                ))
            }));
        }
        reasons.extend(self.recreated(linked).into_iter().map(|id| {
            (
                id,
                "`force` may recreate it to apply a rejected update".into(),
            )
        }));
        reasons.retain(|id, _| self.holds_data(*id));
        reasons.extend(scaled_down);
        reasons
            .iter()
            .filter_map(|(id, reason)| Some(self.consequence(&self.in_base(*id)?, reason)))
            .collect()
    }

    fn holds_data(&self, id: ObjectId) -> bool {
        self.compared
            .base
            .object(id)
            .is_some_and(|object| transition::holds_data(&object.identity))
    }

    /// Returns the objects with data whose update is rejected and then forced.
    fn recreated(&self, linked: &Linked<'_>) -> Vec<ObjectId> {
        let forced: FxHashMap<_, _> = (self.compared.transition.paired.iter())
            .filter(|pair| {
                pair.is_changed && self.holds_data(pair.base) && self.compared.recreates(pair)
            })
            .map(|pair| (pair.head, pair.base))
            .collect();
        if forced.is_empty() {
            return Vec::new();
        }
        validation::check_updates(self.compared, linked.config)
            .iter()
            .filter(|diagnostic| matches!(diagnostic.rule.id, "FL-D002" | "FL-D005"))
            .filter(|diagnostic| diagnostic.level != config::Level::Info)
            .filter_map(|diagnostic| forced.get(&diagnostic.object?).copied())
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
