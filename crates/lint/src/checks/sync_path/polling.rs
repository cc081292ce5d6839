//! Finds the edits after which a source notices a commit only much later.

use kubeapi::internal::selector;
use model::{Duration, Object};
use transition::internal::Sides;

use super::Hazard;
use super::members::{SyncPath, is_suspended};
use crate::message::message;

/// The longest harmless wait for a revert, in nanoseconds.
const HOUR: Duration = 3_600_000_000_000;

pub(super) fn hazard(source: Sides<&Object>, paths: Sides<&SyncPath<'_>>) -> Option<Hazard> {
    let interval = source.head.node.path(&["spec", "interval"])?;
    let accepted = delay(source.base, paths.base)?.max(HOUR);
    if source.head.identity.group != catalog::SOURCE_GROUP
        || delay(source.head, paths.head)? <= accepted
    {
        return None;
    }

    let action = message!("has no Receiver for a `spec.interval` above an hour");
    Some(Hazard::new(action, interval.span))
}

fn delay(source: &Object, path: &SyncPath<'_>) -> Option<Duration> {
    if has_receiver(source, path) {
        return Some(0);
    }
    model::duration(source.node.str_at(&["spec", "interval"])?)
}

fn has_receiver(source: &Object, path: &SyncPath<'_>) -> bool {
    let identity = &source.identity;
    let receivers = path
        .linked
        .local_objects("notification.toolkit.fluxcd.io", "Receiver");

    for receiver in receivers.filter(|it| !is_suspended(it.object)) {
        for target in receiver.items(&["spec", "resources"]) {
            let field = |name| target.str_at(&[name]);
            let is_selected = match (field("name"), target.get("matchLabels")) {
                (Some("*"), Some(_)) => selector::matches(target, &source.node) == Some(true),
                (name, _) => name == Some(identity.name.as_str()),
            };
            if is_selected
                && field("kind") == Some(identity.kind.as_str())
                && identity.namespace == field("namespace").unwrap_or(receiver.namespace())
            {
                return true;
            }
        }
    }
    false
}
