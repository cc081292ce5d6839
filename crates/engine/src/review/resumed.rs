//! The effects of a change on suspended components, once they are resumed.

use model::{Component, ComponentId};
use transition::Side;
use transition::internal::is_inactive;

use crate::{Analysis, AnalysisOptions, Comparison, Snapshot};

/// Whether an ordinary rendering has none of a component's objects because of a suspension.
fn is_hidden(ordinary: &Snapshot, entrypoint: &str, component: &Component) -> bool {
    ordinary
        .counterpart(entrypoint, component)
        .is_none_or(is_inactive)
}

/// Analyses the change as if nothing were suspended, if it affects what is. Otherwise an
/// application that was switched off would keep others from changing.
pub(crate) fn analyse_resumed(
    comparison: &Comparison,
    options: &AnalysisOptions,
    touches_all: bool,
) -> Option<(Comparison, Analysis)> {
    let resumed = comparison.resumed.as_deref()?;
    (touches_all || affects_hidden(comparison, resumed))
        .then(|| (resumed.clone(), resumed.analyse(options)))
}

/// Whether a change concerns a component that only the `resumed` comparison renders.
pub(crate) fn affects_hidden(comparison: &Comparison, resumed: &Comparison) -> bool {
    resumed.entrypoints().any(|compared| {
        let transition = compared.transition;
        let changed = transition.edited().chain(transition.deleted_by_move());
        let new = changed
            .map(|pair| pair.head)
            .chain(transition.added.clone());

        let old = transition.removed.iter().map(|removal| removal.object);
        let mut touched: Vec<(Side, ComponentId)> =
            new.map(|id| (Side::Head, id.component())).collect();
        touched.extend(old.map(|id| (Side::Base, id.component())));
        touched.extend(
            transition
                .uncompared
                .iter()
                .map(|gap| (gap.side, gap.component)),
        );

        // An edit without effect changes no object.
        let edits = transition.effects.edited_values();
        touched.extend(edits.iter().map(|(id, _)| (Side::Head, *id)));
        if let Some(updates) = transition.effects.updates() {
            touched.extend(updates.components().map(|id| (Side::Head, id)));
        }
        touched.dedup();

        let path = &compared.head.entrypoint;
        touched.into_iter().any(|(side, id)| {
            let (own, other) = match side {
                Side::Base => (compared.base, resumed.head()),
                Side::Head => (compared.head, resumed.base()),
            };
            own.component(id).is_some_and(|component| {
                let is_paired = other.counterpart(path, component).is_some();
                let hides = |snapshot| is_hidden(snapshot, path, component);
                (is_paired || side == Side::Base) && hides(comparison.base())
                    || (is_paired || side == Side::Head) && hides(comparison.head())
            })
        })
    })
}
