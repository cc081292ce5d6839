//! Accounts for the directories that both revisions read in place of remote content.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use ecow::EcoString;
use flux::internal::{CopyOrigin, LocalCopy};
use model::{ComponentId, RenderedEntrypoint};
use transition::Compared;
use vfs::internal::Submodule;

use super::sources::short_revision;
use super::{Gap, Reviewed, Weight};
use crate::render::settings::tracked_directory;
use crate::{Comparison, Project, Snapshot};

/// The overrides and mirrors of a change.
pub(super) struct LocalCopies<'a> {
    base: &'a Project,
    comparison: &'a Comparison,
    /// The files that differ.
    changed: Vec<EcoString>,
    submodules: Vec<Submodule>,
    is_upgrade: bool,
}

impl<'a> LocalCopies<'a> {
    pub fn new(reviewed: &Reviewed<'a>, comparison: &'a Comparison, changed: &[EcoString]) -> Self {
        let base = reviewed.base;
        LocalCopies {
            base,
            comparison,
            changed: changed.to_vec(),
            submodules: vfs::internal::submodules(base.tree()),
            is_upgrade: reviewed.touches_all,
        }
    }

    /// Adds the gaps of an entrypoint, unless `gaps` has one for the same source.
    pub fn add_gaps(&self, compared: Compared<'_>, gaps: &mut Vec<Gap>) {
        let Compared {
            base,
            head,
            transition,
        } = compared;
        let old_copies = |id| copies(self.comparison.base(), base, id);
        let all_old = Vec::from_iter(base.iter().flat_map(|(id, _)| old_copies(id)));
        let mut uncompared: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();

        for (id, _) in head.iter() {
            let old_id = transition.component(id).and_then(|pair| pair.base);
            for new in copies(self.comparison.head(), head, id) {
                let name = name(new);
                if gaps.iter().any(|gap| gap.subject == name) {
                    continue;
                }

                // A new or renamed component is compared with the others that read the directory.
                let is_related =
                    |old: &&LocalCopy| (&old.origin, &old.url) == (&new.origin, &new.url);
                let mut old =
                    Vec::from_iter(old_id.into_iter().flat_map(old_copies).filter(is_related));
                if old.is_empty() {
                    old.extend(all_old.iter().copied().filter(is_related));
                }

                if let Some(gap) = self.replaced(&old, new) {
                    gaps.push(gap);
                    continue;
                }

                // An upgrade changes no file, and each revision has its own committed directory.
                let path = self.path(new);
                if self.is_upgrade || tracked_directory(self.base, path).is_some() {
                    continue;
                }

                match self.submodule_around(path) {
                    Some(submodule) => gaps.extend(self.updated_submodule(submodule, name)),
                    None => {
                        uncompared.entry(path).or_default().insert(name);
                    }
                }
            }
        }

        gaps.extend(
            uncompared
                .iter()
                .map(|(path, names)| not_compared(path, names)),
        );
    }

    /// Returns the directory of a copy as the configuration names it.
    fn path(&self, copy: &'a LocalCopy) -> &'a str {
        match &copy.origin {
            CopyOrigin::Mirror { path, .. } => path,
            CopyOrigin::Override(index) => {
                let entry = self.base.config().sources.overrides.get(*index);
                entry.map_or("", |entry| &entry.path)
            }
        }
    }

    /// Returns the gap of a copy that the head reads for another revision than the base does.
    fn replaced(&self, old: &[&LocalCopy], new: &'a LocalCopy) -> Option<Gap> {
        let previous = old.first()?;
        let revision = short_revision(&new.reference);
        let was_read = old
            .iter()
            .any(|copy| short_revision(&copy.reference) == revision);
        if was_read || self.is_updated(new) {
            return None;
        }

        let reason = format!(
            "the change points it at `{revision}` instead of `{}`, but both are read from `{}`",
            short_revision(&previous.reference),
            self.path(new)
        );
        let help = "provide both revisions, with `--clone DIR` for Git, with `fluxlint vendor`, or by letting fluxlint fetch the source";
        Some(Gap::new(Weight::NotProven, name(new), reason).with_help(help))
    }

    /// Whether the change edits the files of a committed mirror, so that each revision has its own.
    fn is_updated(&self, copy: &'a LocalCopy) -> bool {
        // An override replaces a source in every revision, whatever its manifest requests.
        let CopyOrigin::Mirror { path, subdirectory } = &copy.origin else {
            return false;
        };
        let Some(mirror) = tracked_directory(self.base, path) else {
            return false;
        };

        let directory = Path::new(mirror.as_str()).join(subdirectory.as_str());
        self.changed
            .iter()
            .any(|file| Path::new(file.as_str()).starts_with(&directory))
    }

    fn submodule_around(&self, path: &str) -> Option<&Submodule> {
        let directory = vfs::normalize(path).ok()?;
        self.submodules.iter().find(|it| it.contains(&directory))
    }

    /// Returns the gap of the source `name`, if the change updates the submodule that replaces it.
    fn updated_submodule(&self, submodule: &Submodule, name: String) -> Option<Gap> {
        if !self.changed.iter().any(|path| submodule.contains(path)) {
            return None;
        }

        let reason = format!(
            "the change updates the submodule `{}`, but both revisions read its checkout",
            submodule.path
        );
        Some(Gap::new(Weight::NotProven, name, reason))
    }
}

fn copies<'a>(
    snapshot: &'a Snapshot,
    rendered: &RenderedEntrypoint,
    id: ComponentId,
) -> &'a [LocalCopy] {
    let files = snapshot.files(&rendered.entrypoint, id);
    files.map_or(&[], |files| &files.copies)
}

/// Names the source or the remote base of a copy.
fn name(copy: &LocalCopy) -> String {
    match &copy.source {
        Some(source) => source.to_string(),
        None => copy.url.to_string(),
    }
}

/// Returns the notice for a directory that Git does not track, and that replaces the sources `names`.
fn not_compared(path: &str, names: &BTreeSet<String>) -> Gap {
    let first = names.first().map_or("", String::as_str);
    let others = match names.len() {
        ..=1 => String::new(),
        count => format!(" and {} more", count - 1),
    };

    let reason = format!(
        "both revisions read this directory for `{first}`{others}, so changes in it are not compared"
    );
    Gap::new(Weight::Notice, path, reason)
}
