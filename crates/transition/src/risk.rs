//! The objects with data that a transition may delete.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use model::{Component, ComponentId, Object, ObjectId, RenderedEntrypoint};
use rustc_hash::FxHashSet;

use crate::deletion::deleted_with;
use crate::policy::{hides_data, may_hold_data, resource};
use crate::remediation::uninstalled;
use crate::upgrade::is_recreated;
use crate::{Compared, Fate};

/// The way in which the data of an object can be lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Risk {
    /// The object is deleted, by its owner or with a container.
    Deleted {
        /// The Namespace, CRD or Flux object whose deletion extends to it.
        with: Option<ObjectId>,
        /// Whether Git determines that it is deleted.
        is_certain: bool,
    },
    /// Its old owner can delete it before the new one has adopted it.
    Moved,
    /// `force` deletes it if its update is rejected.
    Forced,
    /// It is a StatefulSet that loses replicas together with their claims.
    ScaledDown,
    /// It is a hook, which an upgrade deletes before it runs it again.
    Hook,
    /// The upgrade of its release fails, and the remediation uninstalls that.
    Uninstalled,
    /// It gets a value for which its operator deletes data.
    Destroyed,
    /// Its data is lost only in a state between the revisions.
    InBetween {
        /// The index of the state.
        state: usize,
        /// The component of the base that lags.
        cause: ComponentId,
        /// Whether a value destroys the data, and not a deletion.
        is_edit: bool,
    },
}

impl Risk {
    /// Describes the risk as a clause without a subject.
    pub fn reason(self, base: &RenderedEntrypoint) -> EcoString {
        match self {
            Risk::Deleted { with, is_certain } => {
                let verb = if is_certain { "" } else { "may be " };
                match with.and_then(|id| base.object(id)) {
                    Some(with) => eco_format!("{verb}deleted with `{}`", with.identity),
                    None => eco_format!("{verb}deleted"),
                }
            }
            Risk::Moved => "may be deleted while it changes owner".into(),
            Risk::Forced => "`force` may delete it to apply a rejected update".into(),
            Risk::ScaledDown => "scaled down with `whenScaled: Delete`".into(),
            Risk::Hook => "deleted and created again, because it is a Helm hook".into(),
            Risk::Uninstalled => "may be deleted when the failed upgrade is uninstalled".into(),
            Risk::Destroyed => "a new value makes its operator delete data".into(),
            Risk::InBetween { .. } => {
                "may be deleted before all parts of the change have arrived".into()
            }
        }
    }
}

/// Returns the objects of the base whose data is at risk: volumes first, and Secrets last.
/// `forced` has the objects that `force` may delete.
pub fn data_at_risk(compared: Compared<'_>, forced: &FxHashSet<ObjectId>) -> Vec<(ObjectId, Risk)> {
    data_at_risk_with_failures(compared, forced, |_| false)
}

/// Like [`data_at_risk`], with the remediation of each release in the head whose upgrade `fails`.
pub fn data_at_risk_with_failures(
    compared: Compared<'_>,
    forced: &FxHashSet<ObjectId>,
    fails: impl Fn(&Component) -> bool,
) -> Vec<(ObjectId, Risk)> {
    let Compared {
        base,
        head,
        transition,
    } = compared;

    let deleted = |with, is_certain| Risk::Deleted { with, is_certain };
    let is_certain = |id| !transition.doubts.contains_key(&id);
    let mut risks = in_between(compared);

    let uninstalled = uninstalled(compared, fails);
    let contents = deleted_with(compared, &uninstalled).into_iter();
    for id in contents.map(|cascade| cascade.object).chain(uninstalled) {
        risks.insert(id, Risk::Uninstalled);
    }

    risks.extend(
        transition
            .deleted()
            .map(|id| (id, deleted(None, is_certain(id)))),
    );

    for pair in &transition.paired {
        if pair.moved == Some(Fate::Deleted) {
            risks.insert(pair.base, Risk::Moved);
        } else if is_recreated(compared, pair) {
            // Charts declare short-lived Secrets as hooks for their Jobs.
            let lasts = base
                .object(pair.base)
                .is_some_and(|it| it.identity.kind != "Secret");
            risks.extend(lasts.then_some((pair.base, Risk::Hook)));
        } else if pair.is_changed
            && let Some((old, new)) = base.object(pair.base).zip(head.object(pair.head))
        {
            if deletes_claims(old, new) {
                risks.insert(pair.base, Risk::ScaledDown);
            } else if transition
                .catalog
                .destruction(Some(resource(old)), resource(new))
                .is_some()
            {
                risks.insert(pair.base, Risk::Destroyed);
            }
        }
    }

    for one in deleted_with(compared, forced)
        .iter()
        .chain(&transition.endangered)
    {
        risks.insert(one.object, deleted(Some(one.with), false));
    }

    for one in &transition.cascaded {
        risks.insert(one.object, deleted(Some(one.with), is_certain(one.object)));
    }
    risks.extend(forced.iter().map(|id| (*id, Risk::Forced)));

    let mut risks = Vec::from_iter(risks.into_iter().filter_map(|(id, risk)| {
        let object = base.object(id)?;
        let rank = match &*object.identity.kind {
            "PersistentVolume" | "PersistentVolumeClaim" => 0,
            "CustomResourceDefinition" | "Namespace" => 2,
            "Secret" => 3,
            _ => 1,
        };
        let has_data = risk == Risk::Destroyed
            || may_hold_data(&transition.catalog, object)
            || hides_data(base, object);
        has_data.then_some((rank, id, risk))
    }));
    risks.sort_by_key(|(rank, ..)| *rank);
    risks.into_iter().map(|(_, id, risk)| (id, risk)).collect()
}

/// Returns the risks of the states between the revisions. Certain states take precedence.
fn in_between(compared: Compared<'_>) -> BTreeMap<ObjectId, Risk> {
    let mut risks = BTreeMap::new();
    for (index, state) in compared.transition.effects.states().enumerate() {
        let deleted = state.deleted.iter().map(|(id, cause)| (*id, *cause, false));
        let edited = data_at_risk(state.after(compared.base), &FxHashSet::default()).into_iter();
        let edited = edited
            .filter(|(_, risk)| matches!(risk, Risk::ScaledDown | Risk::Destroyed))
            .filter_map(|(id, _)| Some((id, state.cause(compared.base, id.component())?, true)));
        for (id, cause, is_edit) in deleted.chain(edited) {
            if !risks.contains_key(&id) || state.lags.get(&cause).is_some_and(|it| it.is_certain) {
                risks.insert(
                    id,
                    Risk::InBetween {
                        state: index,
                        cause,
                        is_edit,
                    },
                );
            }
        }
    }

    risks
}

/// Whether a StatefulSet loses replicas together with their PersistentVolumeClaims.
fn deletes_claims(old: &Object, new: &Object) -> bool {
    let [before, after] = [old, new].map(|it| {
        it.node
            .path(&["spec", "replicas"])
            .and_then(|node| node.as_i64())
            .unwrap_or(1)
    });
    let policy = ["spec", "persistentVolumeClaimRetentionPolicy", "whenScaled"];
    after < before && new.node.str_at(&policy) == Some("Delete")
}
