//! Derives the other revisions of a review from its head.

use super::checkout::Checkout;
use super::config_file::ConfigFile;
use super::{fetch, revision};
use crate::{Error, Project};

/// Gives a base the rule levels and the access to sources of the head. Otherwise a finding or an
/// object could differ only because the revisions are checked differently.
pub fn align_base(base: &mut Project, head: &Project) {
    base.config.rules = head.config.rules.clone();
    base.config.extensions.rebuild = head.config.extensions.rebuild;
    base.config.schemas = head.config.schemas.clone();
    base.config.sources = head.config.sources.clone();
    base.config.strict = head.config.strict;
}

/// Sets the edits that a comparison with this head must explain as updates.
pub fn gate_updates(head: &mut Project, gated: config::internal::Gated) {
    head.config.extensions.updates.gated = gated;
}

/// Returns a project with the files of another commit, and its own configuration and records.
///
/// # Errors
///
/// Fails if the project is not in Git, or the commit is unreadable.
pub fn at_commit(project: &Project, commit: &str) -> Result<Project, Error> {
    if let Some(parts) = &project.parts {
        return Ok(project.with_tenant(parts, &at_commit(&parts.own, commit)?));
    }

    let root = project.resolve("");
    let (tree, _) = revision::tree(&root, commit, fetch(project.fetches_objects))?;
    Ok(Project {
        tree,
        revision: Some(commit.into()),
        merge: None,
        records: Some(project.record_tree().clone()),
        ..project.clone()
    })
}

/// Whether the configuration is the repository's own, and so can differ between revisions.
pub fn has_own_config(project: &Project) -> bool {
    project.has_own_config || project.root.is_none()
}

/// Returns the text of the configuration in the files of a project. A base whose own is invalid
/// uses that of the head instead, so this can differ from [`Project::config_text`].
pub fn own_config_text(project: &Project) -> Option<String> {
    if let Ok((file, _)) = ConfigFile::find(&Checkout::of_tree(project.tree.clone())) {
        return file.map(|file| file.text.to_string());
    }

    // The file has an unknown encoding, or is a link to another directory of the Git repository.
    let mut names = config::FILE_NAMES.into_iter();
    match names.find_map(|name| project.tree.read(name).ok()) {
        Some(bytes) => Some(String::from_utf8_lossy(&bytes).into_owned()),
        None => project.config_text().map(String::from),
    }
}
