//! Merges a change that is behind into the newest commit of its target.

use std::sync::Arc;

use config::internal::Configuration;
use ecow::EcoString;
use transition::internal::Sides;
use vfs::internal::{MergeError, Merged, Versions, merge_bases, merge_lines};
use vfs::{GitRepository, Tree};
use yaml::SourceMap;

use super::config_file::ConfigFile;
use super::{fetch, revision};
use crate::{Error, Project};

/// The maximum number of merge bases that are merged to find the ancestor.
const MAX_MERGED_BASES: usize = 16;

/// The relation of a change to a target that has newer commits.
#[derive(Clone)]
pub struct Merge {
    /// The hash of the merge base.
    pub merge_base: String,
    /// The hash of the newest commit of the target.
    pub target: String,
    /// The merged files, or else the paths that conflict.
    pub result: Result<Arc<Merged>, Vec<EcoString>>,
    pub(crate) trees: Versions<Tree>,
}

/// Returns the newest commit of `reference`, and `change` merged into it. After a conflict, returns
/// their merge base and `change`.
///
/// # Errors
///
/// Fails like [`Project::base`], or if the merged configuration is invalid.
pub fn merge_into(change: Project, reference: &str) -> Result<Sides<Project>, Error> {
    let ancestor = change.merge_base(reference)?;
    let repository = GitRepository::around(&change.resolve("")).map_err(unmergeable)?;
    let id = |revision| vfs::internal::commit_id(&repository, revision);

    // A commit that the target contains has been merged already.
    let is_merged = change.revision().and_then(id).as_ref() == Some(&ancestor.hash);
    let Some(target) = id(reference).filter(|it| *it != ancestor.hash && !is_merged) else {
        let base = change.base_at(&ancestor)?;
        return Ok(Sides { base, head: change });
    };
    let target = change.stored(&target)?;

    let own = change.revision().unwrap_or("HEAD");
    let bases = merge_bases(&repository, &target.hash, own);
    let mut budget = MAX_MERGED_BASES;
    let combined = if bases.len() > 1 {
        combine(&change, &repository, &bases, &mut budget)
    } else {
        None
    };
    let trees = Versions {
        ancestor: combined.as_ref().unwrap_or(&ancestor.tree),
        change: &change.tree,
        target: &target.tree,
    };

    let mut head = change.clone();
    let mut result = merge_trees(trees)?;
    if let Ok(merged) = &result {
        match merge_config(&change, &ancestor, &target)? {
            Some(configured) => head = configured.with_tree(merged.tree()),
            None => result = Err(vec![config::FILE_NAME.into()]),
        }
    }

    let base = head.base_at(if result.is_ok() { &target } else { &ancestor })?;
    head.merge = Some(Arc::new(Merge {
        merge_base: ancestor.hash.clone(),
        target: target.hash.clone(),
        result,
        trees: trees.map(Tree::clone),
    }));
    Ok(Sides { base, head })
}

/// Returns how a head from [`merge_into`] relates to its target, if it was behind.
pub fn merge_of(head: &Project) -> Option<&Merge> {
    head.merge.as_deref()
}

/// Returns the files of the change itself, without those that were merged into `head`.
pub fn own_tree(head: &Project) -> &Tree {
    merge_of(head).map_or(&head.tree, |merge| &merge.trees.change)
}

impl Project {
    /// Returns the merge that the files of this project are the result of.
    pub(crate) fn merged(&self) -> Option<&Merged> {
        self.merge.as_ref()?.result.as_deref().ok()
    }

    /// Opens a commit of this project's repository by its hash.
    fn stored(&self, hash: &str) -> Result<revision::Stored, Error> {
        let commit = revision::stored(&self.resolve(""), hash, fetch(self.fetches_objects))?;
        Ok(self.with_smudged_files(commit))
    }
}

impl Merge {
    /// Merges the files of a later state of the change into the same target.
    pub(crate) fn repeat(&self, change: &Project) -> Result<Project, Error> {
        let trees = Versions {
            ancestor: &self.trees.ancestor,
            change: &change.tree,
            target: &self.trees.target,
        };
        let merged = merge_trees(trees)?.map_err(|paths| {
            let paths = paths.join(", ");
            Error::new(format!("the change conflicts with its target in {paths}"))
        })?;

        let mut head = change.with_tree(merged.tree());
        head.merge = Some(Arc::new(Merge {
            result: Ok(merged),
            trees: trees.map(Tree::clone),
            ..self.clone()
        }));
        Ok(head)
    }
}

fn merge_trees(trees: Versions<&Tree>) -> Result<Result<Arc<Merged>, Vec<EcoString>>, Error> {
    match vfs::internal::merge(trees) {
        Ok(merged) => Ok(Ok(Arc::new(merged))),
        Err(MergeError::Conflicts(paths)) => Ok(Err(paths)),
        Err(MergeError::Files(cause)) => Err(unmergeable(cause)),
    }
}

/// Merges several merge bases, unless they conflict. Branches that have merged each other have more
/// than one, and with any single one a later revert could get lost.
fn combine(
    project: &Project,
    repository: &GitRepository,
    bases: &[String],
    budget: &mut usize,
) -> Option<Tree> {
    let Some((first, others)) = bases.split_first() else {
        return Some(revision::empty_tree());
    };

    let mut combined = project.stored(first).ok()?.tree;
    for other in others {
        *budget = budget.checked_sub(1)?;
        let earlier = merge_bases(repository, first, other);
        let merged = vfs::internal::merge(Versions {
            ancestor: &combine(project, repository, &earlier, budget)?,
            change: &combined,
            target: &project.stored(other).ok()?.tree,
        });
        combined = Tree::new(merged.ok()?);
    }
    Some(combined)
}

/// Returns the change with the merged configuration, or `None` for a conflict. The file can be
/// behind a link, and outside the project's tree.
fn merge_config(
    change: &Project,
    ancestor: &revision::Stored,
    target: &revision::Stored,
) -> Result<Option<Project>, Error> {
    let (old, new) = (ancestor.config_file(), target.config_file());
    let files = Versions {
        ancestor: old.as_ref(),
        change: change.config_file.as_ref(),
        target: new.as_ref(),
    };
    let texts = files.map(|file| file.map_or("", |file| &file.text).as_bytes());
    if !change.has_own_config || texts.ancestor == texts.target {
        return Ok(Some(change.clone()));
    }

    let Some(text) = merge_lines(texts) else {
        return Ok(None);
    };
    let file = files.change.or(files.target).filter(|_| !text.is_empty());
    let file = file.map(|file| ConfigFile {
        text: String::from_utf8_lossy(&text).into(),
        ..file.clone()
    });

    let unconfigured = Project {
        config: Configuration::default(),
        source_map: SourceMap::new(),
        ..change.clone()
    };
    let configured = unconfigured.configure(file).map_err(|error| {
        error.because("this is the configuration after the change is merged into its target")
    })?;
    Ok(Some(configured))
}

fn unmergeable(cause: impl std::fmt::Display) -> Error {
    Error::new("cannot merge the change into its target").because(cause)
}
