//! Reuses results in the analysis of one revision.

use std::collections::BTreeSet;

use flux::internal::Inputs;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Reuse;
use crate::analysis::notices::UsedSuppressions;
use crate::project::{catalog, line_endings};
use crate::{Analysis, Error, Project, RenderOptions, Snapshot};

/// What the notices and the fixes of a check need to know about a skipped entrypoint.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Facts {
    used_ignores: Vec<bool>,
    used_comments: Vec<(String, u32)>,
    /// The groups and kinds of its objects and CRDs.
    kinds: Vec<(String, String)>,
    /// The files that its fixes edit.
    fixed_files: BTreeSet<String>,
}

impl Facts {
    /// Whether the offsets of the fixes are also those in the files on disk.
    pub fn holds(&self, project: &Project) -> bool {
        let mut paths = self.fixed_files.iter();
        !paths.any(|it| {
            line_endings::is_converted(project, it) || line_endings::is_skipped(project, it)
        })
    }
}

impl Reuse {
    /// Renders the entrypoints that have no valid result.
    ///
    /// # Errors
    ///
    /// Fails like [`Project::render`].
    pub fn render(&mut self, options: &RenderOptions<'_>) -> Result<Snapshot, Error> {
        loop {
            let snapshot = self.revisions[0].project.render(&self.options(options))?;
            if !self.confirm(&[&snapshot], |_| true) {
                continue;
            }

            let facts = self.skipped.values().map(|it| &it.entry.check);
            let used = facts.map(|it| UsedSuppressions {
                ignores: it.used_ignores.clone(),
                comments: it
                    .used_comments
                    .iter()
                    .map(|(file, line)| (file.into(), *line))
                    .collect(),
            });
            return Ok(snapshot.with_used_suppressions(used.collect()));
        }
    }

    /// Stores the `result` of each analysed entrypoint, by its index.
    pub fn save_check(&self, analysis: &Analysis, result: impl Fn(usize) -> Option<Value> + Sync) {
        let snapshot = analysis.snapshot();
        self.save(&[snapshot], |index, rendered| {
            let mut entry = self.entry(&[snapshot], rendered, &Inputs::default())?;
            let used = &analysis.used[index];
            let fixes = analysis.results[index]
                .findings
                .iter()
                .flat_map(|it| &it.fix);

            entry.check = Facts {
                used_ignores: used.ignores.clone(),
                used_comments: used
                    .comments
                    .iter()
                    .map(|(file, line)| (file.into(), *line))
                    .collect(),
                kinds: catalog::kinds(rendered)
                    .into_iter()
                    .map(|(group, kind)| (group.into(), kind.into()))
                    .collect(),
                fixed_files: fixes
                    .filter_map(|it| Some(snapshot.source_map().location(it.span)?.file.into()))
                    .collect(),
            };
            entry.result = result(index)?;
            entry
                .check
                .holds(&self.revisions[0].project)
                .then_some(entry)
        });
    }

    /// Returns the groups and kinds in an entrypoint, if it is skipped.
    pub(crate) fn kinds(&self, entrypoint: &str) -> &[(String, String)] {
        self.skipped
            .get(entrypoint)
            .map_or(&[], |it| &it.entry.check.kinds)
    }
}
