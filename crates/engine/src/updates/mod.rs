//! Finds the updates in a change, and collects the evidence of their publishers.

mod charts;
mod edits;
mod images;
mod markdown;
mod notes;
mod registries;

use std::sync::Arc;

use model::{Component, Identity};
use transition::Compared;
use transition::internal::{ChartUpdate, Sides, Updates, VersionUpdate};
use yaml::Step;

pub use notes::{VersionRange, upgrade_notes};
pub use registries::describe_images;

use crate::comparison::Revision;
use crate::comparison::touched::{Touched, touched_objects};
use crate::{Comparison, Error, pool};

/// Returns the updates of each entrypoint. Only a review requests anything for them.
pub(crate) fn find(
    comparison: &Comparison,
    revisions: &Sides<Revision<'_>>,
) -> Result<Vec<Updates>, Error> {
    let Revision {
        project, options, ..
    } = &revisions.head;
    let mirrors = if options.is_review {
        project.mirrors(options, options.fetcher.clone())?
    } else {
        Vec::new()
    };

    let mut all = Vec::new();
    for compared in comparison.entrypoints() {
        let charts = pool::install(|| charts::updates(comparison, compared, &mirrors));
        all.push(Updates {
            images: images::updates(compared),
            versions: versions(compared, &charts),
            charts,
            unexplained: Vec::new(),
            lookups: Arc::default(),
        });
    }

    // Clusters often update the same images, and share one limit of requests.
    let lookups = Arc::new(registries::look_up(comparison, revisions, &all)?);
    for updates in &mut all {
        updates.lookups = lookups.clone();
    }

    Ok(all)
}

/// Returns the changed tags of sources and versions of custom resources, besides those of `charts`.
fn versions(compared: Compared<'_>, charts: &[ChartUpdate]) -> Vec<VersionUpdate> {
    let mut found = Vec::new();

    for Touched { id, old, new, .. } in touched_objects(compared) {
        let Some(old) = old else {
            continue;
        };

        // The versions of built-in kinds are in their images, and a chart's is reported once.
        let mut releases = charts
            .iter()
            .map(|chart| &compared.head.components[chart.release.index()]);
        if kubeapi::is_builtin(&new.identity.group)
            || releases.any(|release| selects_chart(&new.identity, release))
        {
            continue;
        }

        new.node.each_scalar(&mut |path, value| {
            let keys = Vec::from_iter(path.iter().map(key_of));
            if is_version_field(&keys)
                && let Some(from) = old.node.path(&keys).and_then(|node| node.text())
                && let Some(to) = value.text()
                && from != to
            {
                found.push(VersionUpdate {
                    component: id.component(),
                    name: ecow::eco_format!("{}", new.identity),
                    object: Some(id),
                    versions: [from.clone(), to.clone()],
                    span: value.span,
                });
            }
        });
    }

    found
}

/// Whether an object has the version of a release's chart.
fn selects_chart(object: &Identity, release: &Component) -> bool {
    if release
        .object
        .as_ref()
        .is_some_and(|own| own.identity == *object)
    {
        return true;
    }

    // The tag of a Git repository is the version of more than the chart in it.
    release.source.as_ref().is_some_and(|source| {
        source.kind != "GitRepository"
            && source.kind == object.kind
            && source.namespace == object.namespace
            && source.name == object.name
    })
}

/// Returns the key of a step. That of a list item is empty, and so is not found in the base.
fn key_of<'a>(step: &Step<'a>) -> &'a str {
    if let Step::Key(key) = step { key } else { "" }
}

fn is_version_field(keys: &[&str]) -> bool {
    match keys {
        // The effect of Helm values shows in the rendered objects.
        ["spec", "values", ..] | [.., "apiVersion"] => false,
        ["spec", .., "ref" | "image", "tag" | "semver"] => true,
        ["spec", .., last] => matches!(*last, "version" | "major") || last.ends_with("Version"),
        _ => false,
    }
}
