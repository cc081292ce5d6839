//! Finds the permissions that the ServiceAccounts on the path lose.

use link::items_at;
use model::Object;
use transition::internal::Sides;
use yaml::{Node, Span};

use super::members::{Member, Name, Role, SyncPath, subjects};
use super::{Hazard, controller};
use crate::ChangeSet;
use crate::message::message;
use crate::query::rbac::{MAX_COMPARED, permissions};

/// Returns the bindings and roles through which an account had permissions that it now lacks.
pub(super) fn losses<'a>(
    change: &ChangeSet<'a>,
    paths: Sides<&SyncPath<'a>>,
) -> Vec<(Member<'a>, Vec<Hazard>)> {
    let mut found: Vec<(Member<'a>, Vec<Hazard>)> = Vec::new();

    for binding in paths.base.with_role(Role::Permissions) {
        for account in subjects(binding.object).filter(|it| paths.head.accounts.contains(it)) {
            let Some((member, hazard)) = loss(binding.object, account, change, paths) else {
                continue;
            };
            match found
                .iter_mut()
                .find(|(known, _)| known.object.identity == member.object.identity)
            {
                Some((_, hazards)) => hazards.push(hazard),
                None => found.push((member, vec![hazard])),
            }
        }
    }
    found
}

/// Checks what a binding of the base grants to one account.
fn loss<'a>(
    binding: &Object,
    account: Name<'_>,
    change: &ChangeSet<'a>,
    paths: Sides<&SyncPath<'a>>,
) -> Option<(Member<'a>, Hazard)> {
    let remaining: Vec<&Object> = paths
        .head
        .with_role(Role::Permissions)
        .map(|member| member.object)
        .filter(|other| subjects(other).any(|subject| subject == account))
        .filter(|other| {
            other.identity.kind == "ClusterRoleBinding"
                || other.identity.namespace == binding.identity.namespace
        })
        .collect();
    if remaining
        .iter()
        .any(|other| role_name(other) == Some("cluster-admin"))
    {
        return None;
    }

    let is_still_bound = remaining
        .iter()
        .any(|other| role_name(other) == role_name(binding));
    let roles = remaining
        .iter()
        .filter_map(|other| paths.head.role_of(other));
    let rules: Vec<&Node> = roles.flat_map(|role| role.items(&["rules"])).collect();

    let culprit = match paths.base.role_of(binding) {
        Some(role) if is_covered(role.object, &rules) => return None,
        // Each release comes with the roles that it needs.
        Some(_) if !rules.is_empty() && is_upgrade(paths) => return None,
        Some(role) if is_still_bound => role,
        None if is_still_bound => return None,
        _ => paths.base.rendered(&binding.identity)?,
    };

    // An object that is orphaned, or merely not rendered, stays in the cluster.
    let (object, span) = match paths.head.rendered(culprit.identity()) {
        Some(edited) => (edited, edited.object.node.span),
        None if change.is_deleted(culprit.id) => (culprit, Span::NONE),
        None => return None,
    };
    let action = message!("takes permissions from `{}`", account.1);
    Some((
        Member::new(Role::Permissions, object),
        Hazard::new(action, span),
    ))
}

fn role_name(binding: &Object) -> Option<&str> {
    binding.node.str_at(&["roleRef", "name"])
}

/// Whether `rules` grant everything that a role does.
fn is_covered(role: &Object, rules: &[&Node]) -> bool {
    items_at(&role.node, &["rules"])
        .iter()
        .filter(|rule| !rules.contains(rule))
        .flat_map(permissions)
        .enumerate()
        .all(|(index, needed)| {
            index < MAX_COMPARED && rules.iter().any(|rule| needed.is_granted_by(rule))
        })
}

fn is_upgrade(paths: Sides<&SyncPath<'_>>) -> bool {
    paths.head.with_role(Role::Controller).any(|new| {
        let old = paths.base.find(&new.object.identity);
        old.is_some_and(|old| {
            controller::is_upgrade(Sides {
                base: old.object,
                head: new.object,
            })
        })
    })
}
