//! Replaces the installations of the releases that a change touches with what a running cluster gets.

use std::collections::HashMap;
use std::sync::Arc;

use flux::internal::{LivePair, LiveRelease, ReleaseVersion, RunningCluster};
use model::{Component, Object, RenderedEntrypoint};
use rayon::prelude::*;
use transition::internal::{Sides, may_hold_data};

use super::Revision;
use crate::{Error, Snapshot, pool};

/// A release in the revisions that have it, and whose chart is available there.
type Versions<'a> = Sides<Option<ReleaseVersion<'a>>>;

/// A release that was rendered for a running cluster.
struct Rendered<'a> {
    entrypoint: &'a RenderedEntrypoint,
    release: &'a Component,
    live: LiveRelease,
}

/// Renders the upgrades, and then each revision in which one differs from the installation.
pub(super) fn render(revisions: &mut Sides<Revision<'_>>) -> Result<(), Error> {
    let snapshots = revisions.as_ref().map(|revision| revision.snapshot.clone());
    let (mut in_base, mut in_head) = (Vec::new(), Vec::new());

    for head in snapshots.head.entrypoints() {
        let Some(base) = snapshots.base.entrypoint(&head.entrypoint) else {
            continue;
        };
        let rendered = |version: Option<_>, live: Option<_>| {
            let ReleaseVersion { component, .. } = version?;
            Some(Rendered {
                entrypoint: head,
                release: component,
                live: live?,
            })
        };

        for (versions, pair) in of_entrypoint(snapshots.as_ref(), Sides { base, head }) {
            in_base.extend(rendered(versions.base, pair.base));
            in_head.extend(rendered(versions.head, pair.head));
        }
    }

    adopt(&mut revisions.base, in_base)?;
    adopt(&mut revisions.head, in_head)
}

fn of_entrypoint<'a>(
    snapshots: Sides<&'a Snapshot>,
    entrypoints: Sides<&'a RenderedEntrypoint>,
) -> Vec<(Versions<'a>, LivePair)> {
    let mut releases = pair_releases(snapshots, entrypoints);
    releases.retain(|versions| {
        let mut versions = versions.base.iter().chain(&versions.head);
        versions.any(|version| version.probe.needs_cluster())
    });

    if releases.is_empty() {
        return Vec::new();
    }

    // The redactors do not know the values that only a chart puts into a Secret.
    let components = entrypoints
        .base
        .components
        .iter()
        .chain(&entrypoints.head.components);
    let of_charts = Vec::from_iter(components.flat_map(validation::internal::chart_secrets));

    let catalog = snapshots.head.catalog();
    let holds_data = |it: &Object| it.identity.kind != "Secret" && may_hold_data(catalog, it);
    let Sides { base, head } = snapshots.map(|snapshot| snapshot.redactor().clone());
    let is_secret = move |text: &str| {
        base.contains_secret(text)
            || head.contains_secret(text)
            || of_charts.iter().any(|it| text.contains(it.as_str()))
    };
    let cluster = RunningCluster::new(
        entrypoints.base,
        entrypoints.head,
        &holds_data,
        Arc::new(is_secret),
    );

    pool::install(|| {
        releases
            .into_par_iter()
            .map(|versions| (versions, of_release(&cluster, versions)))
            .collect()
    })
}

fn pair_releases<'a>(
    snapshots: Sides<&'a Snapshot>,
    entrypoints: Sides<&'a RenderedEntrypoint>,
) -> Vec<Versions<'a>> {
    let releases = |snapshot: &'a Snapshot, rendered: &'a RenderedEntrypoint| {
        rendered.iter().filter_map(move |(id, component)| {
            let probe = snapshot.probe(rendered, id)?;
            let version = ReleaseVersion { component, probe };
            Some(((&component.home, &component.key), version))
        })
    };
    let mut old: HashMap<_, _> = releases(snapshots.base, entrypoints.base).collect();

    let mut pairs = Vec::new();
    for (name, new) in releases(snapshots.head, entrypoints.head) {
        pairs.push(Sides {
            base: old.remove(&name),
            head: Some(new),
        });
    }
    pairs.extend(old.into_values().map(|removed| Sides {
        base: Some(removed),
        head: None,
    }));
    pairs
}

fn of_release(cluster: &RunningCluster<'_>, Sides { base, head }: Versions<'_>) -> LivePair {
    let in_place = base
        .zip(head)
        .filter(|(old, new)| transition::reinstall_reason(old.component, new.component).is_none());
    let Some((old, new)) = in_place else {
        return LivePair {
            base: base.and_then(|old| cluster.installed(old)),
            head: head.and_then(|new| cluster.install(new)),
        };
    };

    if new.probe.has_new_version(&old.probe) || new.probe.has_new_settings(&old.probe) {
        return cluster.upgrade(old, new);
    }

    // Helm does nothing, but a review must account for each release that is edited.
    if old.component.field(&["spec"]) == new.component.field(&["spec"]) {
        return LivePair::default();
    }
    LivePair {
        base: cluster.installed(old),
        head: cluster.installed(new),
    }
}

/// Makes the results a part of this and all later renders of a revision.
fn adopt(revision: &mut Revision<'_>, results: Vec<Rendered<'_>>) -> Result<(), Error> {
    let options = &mut revision.options;
    let has_replacement = results.iter().any(|it| it.live.replaces_installation());
    for Rendered {
        entrypoint,
        release,
        live,
    } in results
    {
        options
            .live_releases
            .insert(&entrypoint.entrypoint, release, live);
    }

    if has_replacement {
        return revision.render_again();
    }

    revision.snapshot = revision
        .snapshot
        .clone()
        .with_live_releases(&options.live_releases);
    Ok(())
}
