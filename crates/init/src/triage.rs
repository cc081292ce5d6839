//! Sorts the findings that remain after `init` by what they mean for a running cluster.

use std::collections::HashSet;

use engine::Analysis;
use lint::internal::{Scope, scope};
use lint::{Finding, Severity};

/// The errors and warnings of all entrypoints, without repetitions.
#[derive(Default)]
pub struct Triage<'a> {
    /// The errors that are proven, and affect a running cluster.
    pub defects: Vec<&'a Finding>,
    /// The errors that affect only the bootstrap of an empty cluster.
    pub rebuild_errors: Vec<&'a Finding>,
    /// The errors about something that a running cluster may have.
    pub doubts: Vec<&'a Finding>,
    /// The errors that only the configuration asks for.
    pub other_errors: Vec<&'a Finding>,
    /// The warnings.
    pub warnings: Vec<&'a Finding>,
}

impl<'a> Triage<'a> {
    /// Sorts the findings of an analysis.
    pub fn of(analysis: &'a Analysis) -> Self {
        let mut triage = Triage::default();
        let mut seen = HashSet::new();
        let source_map = analysis.snapshot().source_map();
        for result in analysis.results() {
            for finding in &result.findings {
                let list = match finding.severity {
                    Severity::Info => continue,
                    Severity::Warning => &mut triage.warnings,
                    Severity::Error => match scope(finding) {
                        Scope::Defect | Scope::OtherBranch => &mut triage.defects,
                        Scope::Rebuild => &mut triage.rebuild_errors,
                        Scope::Unproven | Scope::Outside => &mut triage.doubts,
                        Scope::Other | Scope::NotInRecord => &mut triage.other_errors,
                    },
                };

                // Reports merge the same findings, so that their counts agree.
                let location = finding.span.and_then(|span| source_map.location(span));
                let position = location.map(|at| (at.file, at.line, at.column));
                let subject = (finding.components.first(), finding.object.as_ref());
                let subject = position.is_none().then_some(subject);
                if seen.insert((
                    finding.severity,
                    finding.rule,
                    &finding.message,
                    position,
                    subject,
                )) {
                    list.push(finding);
                }
            }
        }

        triage
    }

    /// Returns the number of errors, as `check` counts them.
    pub fn errors(&self) -> usize {
        self.defects.len() + self.rebuild_errors.len() + self.doubts.len() + self.other_errors.len()
    }
}
