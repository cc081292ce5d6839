//! Finds the updates in the latest commits that the API server has rejected.
//!
//! Such a commit is valid by itself, so its base looks healthy. To spare healthy bases a render,
//! an object is followed only on a sign: the change itself has a forbidden update of it, which may
//! undo another, or a recent commit has one in the text of its manifest.

use std::collections::BTreeSet;

use ecow::EcoString;
use model::{Identity, Object};
use transition::{Compared, Transition};
use yaml::Node;

use super::components::{Components, Name};
use super::history::History;
use super::inventory::ObjectKey;
use super::stops::{Stop, Stops};

/// The number of commits after which somebody is taken to have replaced the object by hand.
const MAX_AGE: usize = 16;

/// The number of commits whose versions of an object are compared. It exceeds [`MAX_AGE`], because
/// the revert of a rejected update looks like another one without the version before both.
const MAX_COMPARED: usize = 64;

/// The maximum number of versions of one object that are rendered.
const MAX_VERSIONS: usize = 8;

/// The size in bytes of the largest manifest whose text is compared.
const MAX_MANIFEST: u64 = 64 << 10;

/// Objects with their owners.
pub(super) type Suspects = BTreeSet<(Name, Identity)>;

/// An object whose version in the base cannot replace the one that the cluster has.
pub(super) struct RejectedUpdate {
    pub owner: Name,
    pub object: Identity,
    /// The distance of the last commit with a version that the API server accepts.
    pub last_accepted: usize,
    /// Whether it rejects the version of the head too.
    pub persists: bool,
    /// Whether the change takes the update back, which suggests that nobody has forced it.
    pub is_undone: bool,
}

impl RejectedUpdate {
    /// Returns the stops that some updates cause in a revision.
    pub fn stops<'a>(updates: impl Iterator<Item = &'a Self>, components: &Components) -> Stops {
        let stop = |update: &Self| {
            Some(Stop::of_update(
                components.get(&update.owner)?,
                &update.object,
            ))
        };
        updates
            .filter_map(|update| Some((update.owner.clone(), stop(update)?)))
            .collect()
    }
}

/// Returns the rejected updates that concern the `touched` components. `forbidden` has the objects
/// that cannot be updated from the base to the head.
pub(super) fn find(
    history: &mut History<'_>,
    base: &Components,
    head: &Components,
    touched: &BTreeSet<Name>,
    forbidden: &Suspects,
) -> Vec<RejectedUpdate> {
    let mut suspects = forbidden.clone();
    for name in with_prerequisites(base, touched) {
        let objects = in_manifests(history, base, &name);
        suspects.extend(objects.into_iter().map(|object| (name.clone(), object)));
    }

    suspects
        .iter()
        .filter_map(|suspect| follow(history, 0, head, suspect, forbidden.contains(suspect)))
        .collect()
}

/// Returns the rejected updates that the change undoes, and that a failed build has hidden since the
/// commit at `distance`.
pub(super) fn find_hidden(
    history: &mut History<'_>,
    distance: usize,
    name: &Name,
    head: &Components,
) -> Vec<RejectedUpdate> {
    let Some(commit) = history.commit(distance) else {
        return Vec::new();
    };

    forbidden(history, &commit.components, head, name)
        .into_iter()
        .filter_map(|object| follow(history, distance, head, &(name.clone(), object), true))
        .filter(|update| update.is_undone)
        .collect()
}

/// Returns the rejected update that an object has in the commit at `start`. `is_forbidden` tells
/// whether that version could not be updated to the head's.
fn follow(
    history: &mut History<'_>,
    start: usize,
    head: &Components,
    suspect: &(Name, Identity),
    is_forbidden: bool,
) -> Option<RejectedUpdate> {
    let (owner, object) = suspect.clone();
    let newest = history.commit(start)?;
    let last_accepted = last_accepted(history, start, suspect)?;
    let live = history.commit(last_accepted)?;

    let persists = is_rejected(history, &live.components, head, suspect);
    let is_undone = is_forbidden && !persists;
    let is_pending = if is_undone {
        // Nobody goes on editing a component that applies nothing.
        count_edits(history, &newest.components, &owner, last_accepted) <= MAX_AGE
    } else {
        // Whoever accepts the error plans to replace the object.
        last_accepted <= MAX_AGE
            && !history.accepts(last_accepted - 1, lint::internal::IMMUTABLE_CHANGE)
    };

    is_pending.then_some(RejectedUpdate {
        owner,
        object,
        last_accepted,
        persists,
        is_undone,
    })
}

/// Counts those of the latest `commits` that edit a file or the Flux object of a component.
fn count_edits(history: &mut History<'_>, base: &Components, name: &Name, commits: usize) -> usize {
    let mut paths = Vec::from_iter(base.files(name).into_iter().flat_map(|it| it.read()));
    let manifest = base
        .get(name)
        .and_then(|it| base.snapshot.source_map().location(it.span()));
    paths.extend(manifest.map(|at| at.file));

    let ancestry = &mut history.ancestry;
    (0..commits)
        .filter(|distance| paths.iter().any(|path| ancestry.changes(*distance, path)))
        .count()
}

/// Adds the parents and dependencies of some components, and theirs.
fn with_prerequisites(base: &Components, names: &BTreeSet<Name>) -> BTreeSet<Name> {
    let (mut all, mut pending) = (BTreeSet::new(), Vec::from_iter(names.iter().cloned()));
    while let Some(name) = pending.pop() {
        if let Some(component) = base.get(&name)
            && all.insert(name.clone())
        {
            pending.extend(base.parent(&name));
            pending.extend(
                component
                    .spec
                    .depends_on()
                    .iter()
                    .map(|it| name.dependency(it)),
            );
        }
    }
    all
}

/// Returns the objects of a Kustomization whose manifest has got a forbidden update of late.
fn in_manifests(history: &mut History<'_>, base: &Components, name: &Name) -> Vec<Identity> {
    let Some(rendered) = base.snapshot.entrypoint(&name.entrypoint) else {
        return Vec::new();
    };
    let options = schema::Options::new(rendered.versions.kubernetes);

    // Without their schemas, only built-in kinds are known to have immutable fields.
    let objects = base.objects(name).iter();
    let objects =
        objects.filter(|it| it.template.is_none() && kubeapi::is_builtin(&it.identity.group));
    let locations = objects
        .clone()
        .filter_map(|it| base.snapshot.source_map().location(it.node.span));
    let paths = BTreeSet::from_iter(locations.map(|at| at.file));

    let mut edited = Vec::new();
    for path in paths {
        let mut newer = None;
        for distance in 0..MAX_AGE {
            if !history.ancestry.changes(distance, &path) {
                continue;
            }

            let older = manifests(history, distance + 1, &path);
            for new in newer.unwrap_or_else(|| manifests(history, distance, &path)) {
                let old = older
                    .iter()
                    .find(|old| old.identity == new.identity && old.node != new.node);
                if old.is_some_and(|old| {
                    !apiserver::check_update(&new.node, &old.node, None, &options).is_empty()
                }) {
                    edited.push(new.identity);
                }
            }
            newer = Some(older);
        }
    }

    // kustomize may add a prefix and a suffix.
    let identities = objects.map(|object| &object.identity);
    identities
        .filter(|own| {
            edited
                .iter()
                .any(|it| it.kind == own.kind && own.name.contains(it.name.as_str()))
        })
        .cloned()
        .collect()
}

fn manifests(history: &mut History<'_>, distance: usize, path: &str) -> Vec<Object> {
    let bytes = history.ancestry.read(distance, path, MAX_MANIFEST);
    super::unbuilt::parse_objects(&bytes.unwrap_or_default())
}

/// Applies the versions of an object in their order, and returns the distance of the last one that
/// the API server accepts, if it rejects the one at `start`. The oldest is taken to have arrived.
fn last_accepted(
    history: &mut History<'_>,
    start: usize,
    suspect: &(Name, Identity),
) -> Option<usize> {
    let base = &history.commit(start)?.components;
    let (name, identity) = suspect;
    let paths = inputs(base, name, find_object(base, name, identity)?);

    // Each version is represented by the newest commit that has it.
    let edits = (start..start + MAX_COMPARED).filter(|distance| {
        paths
            .iter()
            .any(|path| history.ancestry.changes(*distance, path))
    });
    let mut versions = vec![start];
    versions.extend(edits.map(|distance| distance + 1).take(MAX_VERSIONS));
    if versions.len() == 1 {
        return None;
    }

    let ancestors = base.ancestors(name);
    let mut live = None;
    for (index, &distance) in versions.iter().enumerate().rev() {
        let commit = history.commit(distance)?;
        let old = live.and_then(|live| history.commit(live));
        let fails = old
            .is_some_and(|old| is_rejected(history, &old.components, &commit.components, suspect));
        if distance == start && fails {
            return live;
        }
        if distance == start || fails {
            continue;
        }

        // A version that was behind another stop from its first commit to its last never arrived.
        let object = find_object(&commit.components, name, identity);
        let first = versions
            .get(index + 1)
            .map_or(distance + 1, |older| older - 1);
        let has_arrived = [distance, first].into_iter().any(|distance| {
            let stop = history.stop(distance, name, &ancestors);
            stop.is_none_or(|stop| object.is_some_and(|it| stop.lets_through(it)))
        });
        if has_arrived {
            live = object.map(|_| distance);
        }
    }
    None
}

fn find_object<'a>(
    components: &'a Components,
    name: &Name,
    identity: &Identity,
) -> Option<&'a Object> {
    let (mut objects, key) = (components.objects(name).iter(), ObjectKey::new(identity));
    objects
        .find(|it| ObjectKey::new(&it.identity) == key)
        .map(|it| &**it)
}

/// Returns the files that define an object, or that decide whether it is applied and replaced.
fn inputs(base: &Components, name: &Name, object: &Object) -> BTreeSet<EcoString> {
    let mut spans = Vec::from_iter(base.get(name).map(model::Component::span));
    object
        .node
        .each_scalar(&mut |_, value: &Node| spans.push(value.span));
    let locations = spans
        .into_iter()
        .filter_map(|span| base.snapshot.source_map().location(span));
    let mut paths = BTreeSet::from_iter(locations.map(|at| at.file));

    let read = base.files(name).into_iter().flat_map(|it| it.read());
    if object.template.is_none() {
        paths.extend(read.filter(|path| crate::review::is_kustomization(path)));
        return paths;
    }

    // The values of a release and the version of its chart are usually beside its manifest.
    let manifests = paths.clone();
    let is_beside = |path: &EcoString| {
        manifests
            .iter()
            .any(|it| crate::review::parent(it) == crate::review::parent(path))
    };
    let of_parent = base.parent(name).and_then(|parent| base.files(&parent));
    paths.extend(
        of_parent
            .into_iter()
            .flat_map(|it| it.read())
            .filter(is_beside),
    );
    paths.extend(read);
    paths
}

fn is_rejected(
    history: &History<'_>,
    old: &Components,
    new: &Components,
    (name, identity): &(Name, Identity),
) -> bool {
    let versions = find_object(old, name, identity).zip(find_object(new, name, identity));
    if versions.is_none_or(|(old, new)| super::components::is_same(old, new)) {
        return false;
    }

    let key = ObjectKey::new(identity);
    forbidden(history, old, new, name)
        .iter()
        .any(|it| ObjectKey::new(it) == key)
}

/// Returns the objects of a component that cannot be updated from one revision to another.
fn forbidden(
    history: &History<'_>,
    old: &Components,
    new: &Components,
    name: &Name,
) -> Vec<Identity> {
    let path = &name.entrypoint;
    let (Some(base), Some(head)) = (old.snapshot.entrypoint(path), new.snapshot.entrypoint(path))
    else {
        return Vec::new();
    };

    let transition = &Transition::new(base, head);
    let compared = Compared {
        base,
        head,
        transition,
    };
    let (config, source_map) = (new.snapshot.configs().of(path), new.snapshot.source_map());
    lint::internal::forbidden_updates(compared, config, source_map, history.control.today)
        .into_iter()
        .filter(|id| Some(id.component()) == new.id(name))
        .filter_map(|id| Some(head.object(id)?.identity.clone()))
        .collect()
}
