//! Renders a revision in which stopped components have the objects that they have applied.

use std::sync::Arc;

use model::internal::{FetchCause, unfetched};
use model::{Component, Object, State};

use super::backlog::{Backlog, Behind};
use super::components::Name;
use super::inventory::Inventory;
use super::stops::Reach;
use crate::Error;
use crate::comparison::Revision;

/// The fields of a HelmRelease that identify its release. helm-controller compares them with those
/// of the installed one.
const RELEASE_TARGET: [&str; 3] = ["releaseName", "storageNamespace", "targetNamespace"];

/// Returns a revision in which the selected components are as they are in the cluster.
pub(super) fn running<'a>(
    backlog: &Backlog,
    revision: &Revision<'a>,
    selects: impl Fn(&Behind) -> bool,
) -> Result<Revision<'a>, Error> {
    let mut revision = revision.clone();
    revision.options.builds_inactive = true;

    for (name, behind) in backlog.behind.iter().filter(|(_, it)| selects(it)) {
        if let (Some(component), Some(inventory)) = (backlog.running.get(name), &behind.inventory) {
            pin_whole(&mut revision, name, component, behind, inventory);
        }
    }

    revision.render_again()?;
    Ok(revision)
}

/// Returns the old side of a review, unless that is the base.
pub(super) fn old_side<'a>(
    backlog: &Backlog,
    base: &Revision<'a>,
) -> Result<Option<Revision<'a>>, Error> {
    let mut revision = base.clone();
    let mut differs = false;
    for (name, behind) in &backlog.behind {
        differs |= pin_old_side(&mut revision, backlog, name, behind);
    }
    if !differs {
        return Ok(None);
    }

    revision.render_again()?;
    Ok(Some(revision))
}

/// Gives one component its old side. Returns whether that differs from the base.
fn pin_old_side(
    revision: &mut Revision<'_>,
    backlog: &Backlog,
    name: &Name,
    behind: &Behind,
) -> bool {
    let (base, head) = (&backlog.committed.base, &backlog.committed.head);
    let Some(component) = backlog.running.get(name) else {
        return false;
    };
    // A failed build has no objects to compare.
    if head.get(name).is_some_and(has_failed) {
        return false;
    }

    let Some(inventory) = &behind.inventory else {
        // The objects that the failed build has found are the best that is known.
        let (true, State::Failed(known)) = (is_unbuilt(backlog, name), &component.state) else {
            return false;
        };
        let state = State::Rendered(known.clone());
        revision
            .options
            .stand_ins
            .pin(&name.entrypoint, component, state, None);
        revision
            .options
            .earlier
            .push(backlog.running.snapshot.clone());
        return true;
    };

    if base.snapshot.packages().file.is_some() {
        // A cluster file is compiled as a whole.
        revision.project = revision.project.with_tree(inventory.commit.tree.clone());
    } else if !behind.stays_stopped || base.get(name).is_none_or(has_failed) {
        pin_whole(revision, name, component, behind, inventory);
        if head.get(name).is_some() {
            keep_release_target(revision, name, component, inventory);
        }
    } else if base.has_same_objects(head, name) {
        return false;
    } else {
        let in_head = backlog.stops.head.get(name).into_iter();
        let still_rejected = in_head.flat_map(|it| it.rejected.intersection(&behind.stop.rejected));
        let state = inventory.touched_state(name, base, head, &still_rejected.cloned().collect());

        revision
            .options
            .stand_ins
            .pin(&name.entrypoint, component, state, None);
        keep_sources(revision, inventory);
    }
    true
}

fn pin_whole(
    revision: &mut Revision<'_>,
    name: &Name,
    component: &Component,
    behind: &Behind,
    inventory: &Inventory,
) {
    // A release that has applied its valid objects has the values of the base.
    let earlier = &inventory.commit.components;
    let build = match behind.stop.reach {
        Reach::ValidObjects => None,
        _ => earlier
            .id(name)
            .and_then(|id| earlier.snapshot.build(&name.entrypoint, id)),
    };

    revision
        .options
        .stand_ins
        .pin(&name.entrypoint, component, inventory.state(name), build);
    keep_sources(revision, inventory);
}

/// Keeps the files of an inventory's commits alive, and redacts their secrets.
fn keep_sources(revision: &mut Revision<'_>, inventory: &Inventory) {
    let earlier = &mut revision.options.earlier;
    for commit in inventory.later.iter().chain([&inventory.commit]) {
        let snapshot = &commit.components.snapshot;
        if !earlier
            .iter()
            .any(|it| std::ptr::eq(it.source_map(), snapshot.source_map()))
        {
            earlier.push(snapshot.clone());
        }
    }
}

/// Gives a HelmRelease the name and the namespaces with which it is installed.
fn keep_release_target(
    revision: &mut Revision<'_>,
    name: &Name,
    release: &Component,
    inventory: &Inventory,
) {
    let (Some(object), Some(installed)) = (&release.object, inventory.commit.components.get(name))
    else {
        return;
    };
    let is_same = |key: &&str| release.field(&["spec", key]) == installed.field(&["spec", key]);
    if release.release().is_none() || RELEASE_TARGET.iter().all(is_same) {
        return;
    }

    let mut old = Object::clone(object);
    let Some(spec) = Arc::make_mut(&mut old.node).get_mut("spec") else {
        return;
    };
    for key in RELEASE_TARGET {
        spec.remove(key);
        if let Some(value) = installed.field(&["spec", key]) {
            spec.insert(key, value.clone());
        }
    }
    revision
        .options
        .stand_ins
        .delay(&name.entrypoint, &release.home, Some(&old), object);
}

pub(super) fn has_failed(component: &Component) -> bool {
    matches!(component.state, State::Failed(_))
}

/// Whether the change repairs or removes a failed build, for which no earlier result was found.
pub(super) fn is_unbuilt(backlog: &Backlog, name: &Name) -> bool {
    let running = &backlog.running;

    // A repository that is gone fails every commit, while the cluster still runs its content.
    let mut failures = running
        .snapshot
        .entrypoint(&name.entrypoint)
        .into_iter()
        .flat_map(unfetched);
    let is_gone = failures
        .any(|it| Some(it.component) == running.id(name) && it.error.cause == FetchCause::NotFound);

    running.get(name).is_some_and(has_failed)
        && !backlog.committed.head.get(name).is_some_and(has_failed)
        && backlog.inventory_of(name).is_none()
        && !is_gone
}
