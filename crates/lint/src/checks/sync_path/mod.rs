//! The sync path: the objects through which the next commit reaches a cluster.
//!
//! `members` finds them. The modules for each kind list the edits that are harmless, and return all
//! others as hazards. `notes` tells the findings of other rules about the revert.

mod controller;
mod credentials;
mod edits;
mod flags;
mod installation;
mod instance;
mod members;
mod network;
pub(crate) mod notes;
mod objects;
mod permissions;
mod polling;
mod quota;
mod recovery;

use model::Object;
use transition::internal::Sides;
use yaml::{SourceMap, Span};

use crate::ChangeSet;
use crate::message::{Message, message};
use members::{Member, Role, SyncPath};

/// An edit that is not known to be harmless.
pub(crate) struct Hazard {
    /// What the object does, such as "loses `spec.secretRef`".
    pub action: Message,
    /// The location in the head.
    pub span: Span,
    /// The consequence, if it is certain.
    pub failure: Option<&'static str>,
}

impl Hazard {
    fn new(action: Message, span: Span) -> Self {
        Hazard {
            action,
            span,
            failure: None,
        }
    }

    fn certain(self, failure: &'static str) -> Self {
        Hazard {
            failure: Some(failure),
            ..self
        }
    }
}

/// An object of the path with its hazards.
pub(crate) struct Endangered<'a> {
    /// The object, from the base if the change deletes it.
    pub object: &'a Object,
    /// The component of the head to which it is attributed.
    pub owner: usize,
    pub hazards: Vec<Hazard>,
    /// The notes on the revert and the recovery.
    pub notes: Vec<recovery::Note>,
}

/// Returns the objects of the path whose edits may keep later commits from arriving.
pub(crate) fn endangered<'a>(
    change: &ChangeSet<'a>,
    source_map: Option<&SourceMap>,
) -> Vec<Endangered<'a>> {
    let sources = Sides {
        base: Some(change.base_sources),
        head: source_map,
    };
    let paths = Sides {
        base: &SyncPath::new(change.base),
        head: &SyncPath::new(change.head),
    };

    let mut found = Vec::new();
    for &member in &paths.head.members {
        let hazards = match paths.base.find(&member.object.identity) {
            Some(base) => {
                let sides = Sides { base, head: member };
                let mut hazards = of_edit(sides, paths, sources);
                hazards.extend(polling::hazard(sides.map(|it| it.object), paths));
                hazards
            }
            None => of_addition(member, change, paths.base),
        };
        found.push((member, hazards));
    }
    found.extend(deletions(change, paths));
    found.extend(permissions::losses(change, paths));
    found.extend(quota::shortages(change, paths.head));
    found.extend(network::denials(change, paths));

    let mut endangered = Vec::new();
    for (member, mut hazards) in found {
        // Merging does not apply the manifest, so nothing is certain.
        if recovery::is_applied_by_hand(member, paths) {
            hazards.iter_mut().for_each(|hazard| hazard.failure = None);
        }

        let is_certain = hazards.iter().any(|hazard| hazard.failure.is_some());
        hazards.retain(|hazard| hazard.failure.is_some() == is_certain);
        if hazards.is_empty() || paths.head.is_rejected(member.object) {
            continue;
        }

        let applied = paths.head.rendered(&member.object.identity);
        let notes = if applied.is_some_and(|it| change.rejected.updates.contains(&it.id)) {
            recovery::after_rejection()
        } else {
            recovery::notes(member, paths, is_certain)
        };

        let owner = change.head.find(&member.owner.home, &member.owner.key);
        endangered.push(Endangered {
            object: member.object,
            owner: owner.unwrap_or(0),
            hazards,
            notes,
        });
    }
    endangered
}

fn of_edit(
    member: Sides<Member<'_>>,
    paths: Sides<&SyncPath<'_>>,
    sources: Sides<Option<&SourceMap>>,
) -> Vec<Hazard> {
    let objects = Sides {
        base: member.base.object,
        head: member.head.object,
    };

    match member.head.role {
        Role::Release => instance::release_hazards(objects, paths),
        Role::Credentials | Role::Keys => credentials::hazards(member, paths, sources),
        _ if objects.base.node.same_value(&objects.head.node) => Vec::new(),
        // The manifest of a root that is not built lacks the patches of its directory.
        Role::Root if member.base.is_unbuilt => Vec::new(),
        Role::Root if member.head.is_unbuilt && !members::is_suspended(objects.head) => Vec::new(),
        // So does that of a source that is no longer rendered.
        Role::Source
            if paths.base.rendered(&objects.base.identity).is_some()
                && paths.head.rendered(&objects.head.identity).is_none() =>
        {
            Vec::new()
        }
        Role::Root | Role::Source | Role::Account | Role::Service => objects::hazards(objects),
        Role::Controller => controller::hazards(objects, paths.head),
        Role::Instance => instance::hazards(objects, paths.head),
        // These only have an effect together.
        Role::Permissions | Role::Policy => Vec::new(),
    }
}

/// Returns the hazards of a new manifest for something that the cluster already has.
fn of_addition(member: Member<'_>, change: &ChangeSet<'_>, base: &SyncPath<'_>) -> Vec<Hazard> {
    let object = member.object;
    let action = match member.role {
        Role::Credentials | Role::Keys if base.role_of_secret(object).is_some() => {
            message!("overwrites credentials that Flux already uses")
        }
        Role::Instance => message!("takes over the installation of Flux"),
        _ => return Vec::new(),
    };

    // The base may only have failed to render it.
    if change
        .added()
        .any(|added| *added.identity() == object.identity)
    {
        vec![Hazard::new(action, object.node.span)]
    } else {
        Vec::new()
    }
}

/// Returns the Secrets, ServiceAccounts and Services that go while the path still uses them. No
/// reference is reported as missing for them, because a bootstrap is assumed to create them.
fn deletions<'a>(
    change: &ChangeSet<'_>,
    paths: Sides<&SyncPath<'a>>,
) -> Vec<(Member<'a>, Vec<Hazard>)> {
    let mut found = Vec::new();
    for &member in &paths.base.members {
        let identity = &member.object.identity;
        let is_used = match member.role {
            Role::Credentials | Role::Keys => paths.head.role_of_secret(member.object).is_some(),
            Role::Account => paths
                .head
                .accounts
                .contains(&(identity.namespace.as_str(), identity.name.as_str())),
            Role::Service => paths
                .head
                .with_role(Role::Controller)
                .any(|it| it.object.identity.name == identity.name),
            _ => false,
        };
        if !is_used || paths.head.find(identity).is_some() {
            continue;
        }

        if let Some(kept) = paths.head.rendered(identity) {
            // An ExternalSecret has another target.
            let action = message!("no longer creates the Secret that Flux uses");
            let hazard = Hazard::new(action, kept.span(&["spec", "target", "name"]));
            found.push((Member::new(member.role, kept), vec![hazard]));
        } else if paths
            .base
            .rendered(identity)
            .is_some_and(|it| change.is_deleted(it.id))
        {
            let hazard = Hazard::new(message!("is deleted"), Span::NONE);
            found.push((member, vec![hazard]));
        }
    }
    found
}
