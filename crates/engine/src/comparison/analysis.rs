//! Analyses both revisions, and decides which findings the change causes.

use std::collections::BTreeSet;

use lint::Notice;
use rayon::prelude::*;
use transition::internal::Sides;

use super::status::{self, Earlier};
use crate::analysis::validation;
use crate::analysis::{Base, Control};
use crate::{Analysis, AnalysisOptions, Comparison, DependencyGraph, pool, review};

impl Comparison {
    /// Analyses the head and the transition, and sets the [`Status`](lint::Status) of every finding.
    /// Existing findings do not fail the analysis.
    pub fn analyse(&self, options: &AnalysisOptions) -> Analysis {
        let Sides {
            base: mut before,
            head: mut analysis,
        } = self.analyse_both(options);
        review::drop_borrowed_findings(&mut before);
        review::drop_borrowed_findings(&mut analysis);

        // Findings are matched one by one, so this precedes grouping.
        let suppressed = self.take_new_suppressed(&before, &mut analysis);
        self.classify(&before, &mut analysis);
        self.drop_consequences_of_failures(&mut analysis, options);
        if options.skips_fixes {
            self.complete_new_fixes(&mut analysis);
        }

        self.redact_analysis(&mut analysis);
        analysis.group();
        review::place_findings(self, &mut analysis.results);
        analysis.new_suppressed = self.present_suppressed(suppressed, options);

        for message in self.describe_uncompared(&analysis.results) {
            analysis.notices.push(Notice {
                message: message.into(),
                span: None,
            });
        }
        analysis.edit_evidence = self.edit_evidence.clone();
        analysis.base_graphs = before.graphs().to_vec();
        analysis.impacts = self.impacts(&analysis);

        analysis
    }

    /// Runs the rules on both revisions. The findings are neither classified nor grouped.
    fn analyse_both(&self, options: &AnalysisOptions) -> Sides<Analysis> {
        let control = &Control {
            keeps_suppressed: true,
            ..options.control()
        };

        // An entrypoint that the change does not reach has one graph, and is checked once.
        let durations = options.observations.durations();
        let is_reached = |it: &model::RenderedEntrypoint| !self.unreached.contains(&it.entrypoint);
        let link_base = |(index, old)| {
            let mut pairings = self.pairings.iter();
            let (snapshot, index) = match pairings.position(|it| it.base_index == Some(index)) {
                Some(in_head) if !is_reached(old) => (&self.head, in_head),
                _ => (&self.base, index),
            };
            let validate = || validation::run(snapshot, &snapshot.entrypoints()[index], control);
            snapshot.link_one(index, validate, durations, &[])
        };
        let validate_head =
            |new| is_reached(new).then(|| validation::run(&self.head, new, control));

        // The head is linked against the graph of the base; the other steps overlap.
        let (old_graphs, validations): (Vec<_>, Vec<_>) = pool::install(|| {
            rayon::join(
                || {
                    self.base
                        .entrypoints()
                        .par_iter()
                        .enumerate()
                        .map(link_base)
                        .collect()
                },
                || {
                    self.head
                        .entrypoints()
                        .par_iter()
                        .map(validate_head)
                        .collect()
                },
            )
        });
        let bases = self.bases(&old_graphs);
        let link_head = |(index, validation): (usize, Option<_>)| match validation {
            Some(done) => Some(self.head.link_one(index, || done, durations, &bases)),
            None => bases[index].map(|(graph, _)| graph.clone()),
        };

        let reached = Vec::from_iter(
            old_graphs
                .iter()
                .filter(|it| is_reached(it.entrypoint()))
                .cloned(),
        );
        let (mut base, mut head) = pool::install(|| {
            rayon::join(
                || self.base.analyse_after(reached, &[], options, control),
                || {
                    let graphs = validations
                        .into_par_iter()
                        .enumerate()
                        .filter_map(link_head)
                        .collect();
                    self.head.analyse_after(graphs, &bases, options, control)
                },
            )
        });

        for (index, old) in self.base.entrypoints().iter().enumerate() {
            if !is_reached(old)
                && let Some(in_head) = self
                    .pairings
                    .iter()
                    .position(|it| it.base_index == Some(index))
            {
                base.insert_from(index, &head, in_head);
            }
        }

        head.new_assumptions = new_assumptions(&head, &bases);

        Sides { base, head }
    }

    /// Returns the base of each entrypoint of the head, unless it is new.
    fn bases<'a>(&'a self, old_graphs: &'a [DependencyGraph]) -> Vec<Option<Base<'a>>> {
        let bases = self.pairings.iter().map(|pairing| {
            let graph = old_graphs.get(pairing.base_index?)?;
            Some((graph, &pairing.transition))
        });
        bases.collect()
    }

    /// Marks each finding of the head as new or existing, and says which of the new ones a revert
    /// would not repair.
    fn classify(&self, base: &Analysis, head: &mut Analysis) {
        for (index, pairing) in self.pairings.iter().enumerate() {
            let earlier = pairing.base_index.map(|old| Earlier {
                graph: &base.graphs()[old],
                findings: &base.results[old].findings,
            });

            let graph = head.graphs()[index].clone();
            let findings = &mut head.results[index].findings;
            status::classify(findings, &graph, earlier);

            if let Some(earlier) = earlier {
                lint::internal::explain_reverts(
                    findings,
                    earlier.graph.linked(),
                    graph.linked(),
                    self.head.source_map(),
                );
            }
        }
    }

    /// Removes the new findings that exist only because a failed build lacks objects.
    fn drop_consequences_of_failures(&self, analysis: &mut Analysis, options: &AnalysisOptions) {
        let Some(unbroken) = &self.unbroken else {
            return;
        };
        let Sides { base, mut head } = unbroken.analyse_both(options);
        unbroken.classify(&base, &mut head);

        // Both heads have the same files, and so the same entrypoints.
        let results = analysis.results.iter_mut().zip(&head.results);
        for (rendered, (own, other)) in self.head.entrypoints().iter().zip(results) {
            super::unbroken::drop_consequences(&mut own.findings, rendered, &other.findings);
        }
    }

    /// Derives the fixes that the options have skipped. Placement depends on whether a new finding
    /// has one.
    fn complete_new_fixes(&self, analysis: &mut Analysis) {
        let (source_map, redactor) = (self.head.source_map(), self.head.redactor());

        let results = analysis.results.iter_mut();
        for finding in results.flat_map(|result| &mut result.findings) {
            if !finding.is_existing() {
                lint::internal::complete_fixes(finding, source_map, redactor);
            }
        }
    }

    /// Removes the secrets of the base too, which a finding about the change can quote.
    fn redact_analysis(&self, analysis: &mut Analysis) {
        for (result, compared) in analysis.results.iter_mut().zip(self.entrypoints()) {
            let redactor = self.base.redactor_beside(&self.head, compared.head);
            let findings = std::mem::take(&mut result.findings);
            result.findings = redactor.findings(findings, self.head.source_map());
        }

        for connection in analysis.connections.iter_mut().flatten() {
            for port in &mut connection.ports {
                *port = self.redact(port);
            }
            for name in &mut connection.ends {
                let plain = model::internal::without_placeholders(name);
                *name = self.redact(&plain).into();
            }
        }
    }
}

/// Returns the assumptions of the head whose claims the base does not make.
fn new_assumptions(head: &Analysis, bases: &[Option<Base<'_>>]) -> Vec<link::Assumption> {
    let mut new = Vec::new();

    for (current, base) in head.assumptions().into_iter().zip(bases) {
        let old = base.iter().flat_map(|(old, _)| old.linked().assumptions());
        let old: BTreeSet<_> = old.map(|assumption| &assumption.claim).collect();
        let is_new = |assumption: &&link::Assumption| !old.contains(&assumption.claim);
        new.extend(current.iter().filter(is_new).cloned());
    }

    new
}
