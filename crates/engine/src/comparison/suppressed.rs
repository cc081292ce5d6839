//! The new findings of a change that comments and `ignore` entries hide.

use lint::internal::Suppressed;
use lint::{EntrypointResult, Finding};

use super::status::{self, Earlier};
use crate::analysis::map_suppressed;
use crate::{Analysis, AnalysisOptions, Comparison, review};

impl Comparison {
    /// Takes the suppressed findings of each entrypoint of the head, and returns those that the
    /// base does not have. Call it before the reported findings are classified.
    pub(super) fn take_new_suppressed(
        &self,
        base: &Analysis,
        head: &mut Analysis,
    ) -> Vec<Vec<Suppressed>> {
        let mut all = std::mem::take(&mut head.suppressed);
        for (index, suppressed) in all.iter_mut().enumerate() {
            if suppressed.is_empty() {
                continue;
            }

            let base_index = self.pairings[index].base_index;
            let old = match base_index {
                Some(old) => together(&base.results[old], &base.suppressed[old]),
                None => Vec::new(),
            };
            let earlier = base_index.map(|index| Earlier {
                graph: &base.graphs()[index],
                findings: &old,
            });

            // Each finding of the base accounts for one of the head. The reported ones take
            // theirs first, so that a suppressed copy of an old finding is new.
            let reported = &head.results[index];
            let mut new = together(reported, suppressed);
            status::classify(&mut new, &head.graphs()[index], earlier);

            replace_findings(suppressed, new.split_off(reported.findings.len()));
            suppressed.retain(|it| !it.finding.is_existing());
        }
        all
    }

    /// Redacts the suppressed findings of each entrypoint, and places them on changed lines.
    pub(super) fn present_suppressed(
        &self,
        by_entrypoint: Vec<Vec<Suppressed>>,
        options: &AnalysisOptions,
    ) -> Vec<Suppressed> {
        if by_entrypoint.iter().all(Vec::is_empty) {
            return Vec::new();
        }

        let source_map = self.head.source_map();
        let mut redacted = Vec::new();
        for (mut suppressed, compared) in by_entrypoint.into_iter().zip(self.entrypoints()) {
            // Placement depends on whether a finding has a fix.
            if options.skips_fixes {
                for Suppressed { finding, .. } in &mut suppressed {
                    lint::internal::complete_fixes(finding, source_map, self.head.redactor());
                }
            }
            let redactor = self.base.redactor_beside(&self.head, compared.head);
            redacted.push(map_suppressed(suppressed, |findings| {
                redactor.findings(findings, source_map)
            }));
        }

        let as_result = |suppressed: &Vec<Suppressed>| EntrypointResult {
            findings: suppressed.iter().map(|it| it.finding.clone()).collect(),
            ..EntrypointResult::default()
        };
        let mut placed: Vec<_> = redacted.iter().map(as_result).collect();
        review::place_findings(self, &mut placed);

        for (suppressed, result) in redacted.iter_mut().zip(placed) {
            replace_findings(suppressed, result.findings);
        }
        redacted.into_iter().flatten().collect()
    }
}

/// Returns the reported findings of an entrypoint, followed by the suppressed ones.
fn together(reported: &EntrypointResult, suppressed: &[Suppressed]) -> Vec<Finding> {
    let suppressed = suppressed.iter().map(|it| &it.finding);
    reported
        .findings
        .iter()
        .chain(suppressed)
        .cloned()
        .collect()
}

fn replace_findings(suppressed: &mut [Suppressed], findings: Vec<Finding>) {
    for (one, finding) in suppressed.iter_mut().zip(findings) {
        one.finding = finding;
    }
}
