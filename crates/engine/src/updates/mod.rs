//! Finds the updates in a change, and collects the evidence of their publishers.

mod charts;
mod edits;
mod images;
mod markdown;
mod named_images;
mod notes;
mod registries;
mod resources;

use std::sync::Arc;

use config::internal::Gated;
use transition::internal::{Sides, Updates};

pub use edits::versions::replaced_versions;
pub use notes::{VersionRange, upgrade_notes};
pub use registries::describe_images;

use crate::comparison::Revision;
use crate::{Comparison, Error, Project, pool};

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
        let mut updates = Updates {
            charts: pool::install(|| charts::updates(comparison, compared, &mirrors)),
            images: images::updates(compared),
            ..Updates::default()
        };
        updates.versions = resources::versions(compared, &updates);
        all.push(updates);
    }

    if is_gated(project) {
        let projects = revisions.as_ref().map(|revision| &revision.project);
        let files = edits::ChangedFiles::new(comparison, projects)?;
        for (compared, updates) in comparison.entrypoints().zip(&mut all) {
            files.explain(compared, updates);
        }
    }

    // Clusters often update the same images, and share one limit of requests.
    let lookups = Arc::new(registries::look_up(comparison, revisions, &all)?);
    for updates in &mut all {
        updates.lookups = lookups.clone();
    }

    Ok(all)
}

/// Whether anything reads the explanation of the edited files, which a plain review does without.
pub(crate) fn is_gated(project: &Project) -> bool {
    let rule = lint::find(lint::internal::NEEDS_APPROVAL);
    project.extensions().updates.gated != Gated::Nothing
        || rule.is_some_and(|rule| project.configuration().names_rule(rule.id, rule.name))
}
