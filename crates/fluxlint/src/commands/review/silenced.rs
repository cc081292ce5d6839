//! The findings that a change hides by editing the settings.

use std::collections::BTreeSet;

use ecow::EcoString;
use engine::internal::Focus;
use engine::{AnalysisOptions, Error, Project};
use lint::{Finding, Selection, Severity};
use report::internal::review::Part;

use super::outcome::{self, Findings};
use super::settings::EditedSettings;
use super::{Reviewer, base};
use crate::commands::baseline;
use crate::{output, project};

impl Reviewer<'_> {
    /// Records what the edits to the settings hide, and returns the notice that names them.
    pub(super) fn edited_settings(
        &self,
        projects: [&Project; 2],
        changed: &[EcoString],
        reported: &Findings<'_>,
        parts: &mut [Part],
    ) -> Result<Option<String>, Error> {
        let is_own_config = self.args.repo.config.is_none();
        let edits = EditedSettings::find(projects, changed, &self.baseline(), is_own_config)?;
        if edits.is_empty() {
            return Ok(None);
        }
        let start = edits.describe();
        // A change must be able to repair invalid settings.
        let Ok(unedited) = self.findings_without(&edits, projects) else {
            return Ok(Some(format!("{start}, which can hide its own findings")));
        };
        let known: BTreeSet<_> = reported
            .all()
            .iter()
            .map(|it| (outcome::identity(it), it.severity))
            .collect();
        let mut existing = BTreeSet::new();
        for finding in &unedited {
            let id = outcome::identity(finding);
            let is_reported = [finding.severity, Severity::Error]
                .iter()
                .any(|it| known.contains(&(id.clone(), *it)));
            // The change may have left the finding's cluster out of `entrypoints`.
            let at = parts
                .iter()
                .position(|part| part.is_of(&finding.entrypoint));
            match parts.get_mut(at.unwrap_or(0)) {
                Some(_) if is_reported => {}
                Some(_) if finding.is_existing() => {
                    existing.extend(edits.is_exact().then_some((id.1, id.2)))
                }
                Some(part) => part.add_silenced(finding),
                None => {}
            }
        }
        // Each shard sees other findings, and `merge` keeps only the notices that all of them have.
        if existing.is_empty() || self.args.shard.is_some() {
            return Ok(Some(format!("{start}, which can hide its own findings")));
        }
        let count = output::count(existing.len(), "existing finding", "existing findings");
        Ok(Some(format!("{start}, which silences {count}")))
    }

    /// Returns the errors and warnings that the change has without its edits to the settings.
    fn findings_without(
        &self,
        edits: &EditedSettings,
        projects: [&Project; 2],
    ) -> Result<Vec<Finding>, Error> {
        let ([base, mut head], baseline) = edits.undo(projects, &self.baseline())?;
        base::upgrade(self.args, &mut head)?;
        let mut options = self.render_options.clone();
        Focus::select(&head, &mut options)?;
        let comparison = project::compare_with(&head, &base, options, true)?;
        let mut analysis = comparison.analyse(&AnalysisOptions::default());
        baseline::apply(&baseline, &head, &mut analysis, &Selection::default())?;
        let is_upgrade = base::is_upgrade(self.args);
        Ok(Findings::new((&comparison, &analysis), &head, &baseline, is_upgrade)?.all())
    }
}
