//! The findings of a comparison, including those that a suspension postpones.

use std::collections::BTreeSet;

use engine::{Analysis, AnalysisOptions, Comparison, Error, Project};
use lint::{Finding, Selection, Severity};

use crate::cli::BaselineArgs;
use crate::commands::baseline;
use crate::output;

/// An analysed comparison, after the baseline.
pub struct Findings<'a> {
    pub comparison: &'a Comparison,
    pub analysis: &'a Analysis,
    /// The same as if nothing were suspended, if the change affects what is.
    pub resumed: Option<(Comparison, Analysis)>,
}

impl<'a> Findings<'a> {
    /// Analyses the suspended components too. `analysis` must have passed the baseline.
    pub fn new(
        (comparison, analysis): (&'a Comparison, &'a Analysis),
        head: &Project,
        baseline: &BaselineArgs,
        is_upgrade: bool,
    ) -> Result<Self, Error> {
        let options = AnalysisOptions::default();
        let mut resumed = engine::internal::analyse_resumed(comparison, &options, is_upgrade);
        if let Some((comparison, analysis)) = &mut resumed {
            output::protect(comparison.base());
            output::protect(comparison.head());
            baseline::apply(baseline, head, analysis, &Selection::default())?;
            engine::internal::align_fixes(head, analysis);
        }
        Ok(Findings {
            comparison,
            analysis,
            resumed,
        })
    }

    /// Returns the most complete comparison with its analysis.
    pub fn complete(&self) -> (&Comparison, &Analysis) {
        match &self.resumed {
            Some((comparison, analysis)) => (comparison, analysis),
            None => (self.comparison, self.analysis),
        }
    }

    /// Returns the new findings that appear only when the suspended components are resumed. Their
    /// spans are those of [`Findings::complete`].
    pub fn postponed(&self) -> Vec<Finding> {
        let Some((_, resumed)) = &self.resumed else {
            return Vec::new();
        };
        // The two analyses word the deletion of an object differently.
        let subject = |it: &Finding| {
            let is_deletion = lint::find(it.rule).is_some_and(|rule| rule.needs_base());
            let names = if is_deletion && it.object.is_some() {
                String::new()
            } else {
                identity(it).2
            };
            (
                it.entrypoint.clone(),
                it.rule,
                it.severity,
                it.object.clone(),
                names,
            )
        };
        let known: BTreeSet<_> = self
            .analysis
            .findings()
            .filter(|it| !it.is_existing())
            .map(subject)
            .collect();
        let new = resumed
            .findings()
            .filter(|it| resumed.is_failure(it, Severity::Warning));
        let mut found: Vec<Finding> = new
            .filter(|it| !known.contains(&subject(it)))
            .cloned()
            .collect();
        for finding in &mut found {
            finding.prepend_note("this takes effect when the suspended components are resumed");
        }
        found
    }

    /// Returns the errors and warnings that count for the answer, and the existing ones.
    pub fn all(&self) -> Vec<Finding> {
        let findings = self.analysis.findings();
        let current = findings.filter(|it| counts(self.analysis, it)).cloned();
        current.chain(self.postponed()).collect()
    }
}

/// Returns whether a review lists or counts `finding`, new or existing. Timing advice counts only
/// if the configuration sets its severity.
pub fn counts(analysis: &Analysis, finding: &Finding) -> bool {
    let mut as_new = finding.clone();
    as_new.status = None;
    analysis.is_failure(&as_new, Severity::Warning)
}

/// Identifies a finding across analyses of the same files.
pub fn identity(finding: &Finding) -> (String, &'static str, String) {
    let components = finding.components.iter().map(ToString::to_string);
    let names = finding.key_names().into_iter().map(String::from);
    let names: Vec<String> = components.take(1).chain(names).collect();
    (
        finding.entrypoint.to_string(),
        finding.rule,
        names.join("\n"),
    )
}
