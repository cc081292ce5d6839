//! Lists the data that a change may delete.

use link::Linked;
use rustc_hash::FxHashSet;
use transition::internal::{Risk, data_at_risk_with_failures};

use crate::{Changes, Consequence};

impl Changes<'_> {
    pub(crate) fn data_at_risk(&self, linked: &Linked<'_>) -> Vec<Consequence> {
        let removals = self
            .edits
            .values()
            .flatten()
            .filter(|edit| edit.new.is_none());
        let removed: FxHashSet<_> = removals
            .filter_map(|edit| Some(edit.old.as_ref()?.id))
            .collect();

        let forced = validation::internal::forced_deletions(self.compared, linked.config);
        let inactive = self.compared.transition.effects.inactive_deletions().iter();
        data_at_risk_with_failures(self.compared, &forced, |it| self.rejected.has_component(it))
            .into_iter()
            // An object with a generated name is replaced by its successor.
            .filter(|(id, risk)| {
                !matches!(risk, Risk::Deleted { with: None, .. }) || removed.contains(id)
            })
            .filter_map(|(id, risk)| {
                Some(self.consequence(&self.in_base(id)?, &risk.reason(self.compared.base)))
            })
            .chain(
                inactive
                    .filter(|one| one.holds_data)
                    .map(|one| Consequence {
                        object: self.redact(&one.object),
                        component: self.redact(&one.owner),
                        reason: self.redact(transition::internal::inactive_risk(one)),
                    }),
            )
            .collect()
    }
}
