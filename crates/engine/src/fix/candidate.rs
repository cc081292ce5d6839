//! The distinct fixes of an analysis.

use std::collections::{HashMap, HashSet};

use ecow::EcoString;
use lint::internal::{Editors, Proposal, proposals, resolve_edit};
use lint::{Finding, Selection, Severity};
use model::{ComponentKey, Identity};
use validation::internal::is_typo;
use yaml::internal::{Hop, Operation};

use super::{Decision, FixOptions, State};
use crate::Analysis;

/// Identifies a fix across analyses, in which its lines may move.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Id {
    files: Vec<EcoString>,
    rule: &'static str,
    title: EcoString,
    component: Option<ComponentKey>,
    key: EcoString,
    object: Option<Identity>,
    /// The number of earlier fixes that agree in everything else, as for the items of a list.
    repetition: usize,
}

/// A fix with all the findings that propose it, as in each cluster that uses a base.
pub(super) struct Candidate {
    pub id: Id,
    pub proposal: Proposal,
    pub decision: Decision,
    /// The findings, each reduced to the member that has the fix.
    pub findings: Vec<Finding>,
}

/// Returns the fixes of an analysis, except those of findings that its base has too.
pub(super) fn collect(analysis: &Analysis) -> Vec<Candidate> {
    let source_map = analysis.snapshot().source_map();
    let mut candidates: Vec<Candidate> = Vec::new();
    let mut by_anchor: HashMap<_, Vec<usize>> = HashMap::new();
    for finding in analysis.findings().filter(|it| !it.is_existing()) {
        let members = finding.members.iter();
        for (member, proposal) in
            members.flat_map(|it| proposals(it).iter().map(move |fix| (it, fix)))
        {
            // A value that a chart or a generator computes has no line to edit.
            let edits = proposal.edits.iter().map(|it| resolve_edit(it, source_map));
            let Some(edits) = edits.collect::<Option<Vec<_>>>() else {
                continue;
            };

            let own = super::proof::single(finding, member);
            let anchors = Vec::from_iter(edits.iter().map(|edit| edit.anchor));
            let similar = by_anchor.entry(anchors.clone()).or_default();
            if let Some(same) = similar
                .iter()
                .find(|at| candidates[**at].proposal.edits == edits)
            {
                candidates[*same].findings.push(own);
                continue;
            }

            similar.push(candidates.len());
            let locations =
                Vec::from_iter(anchors.iter().filter_map(|it| source_map.location(*it)));
            let mut files = Vec::from_iter(locations.iter().map(|at| at.file.clone()));
            files.sort();
            files.dedup();

            candidates.push(Candidate {
                id: Id {
                    files: files.clone(),
                    rule: finding.rule,
                    title: proposal.title.clone(),
                    component: member.component.clone(),
                    key: member.key.clone(),
                    object: member.object.clone(),
                    repetition: 0,
                },
                decision: Decision {
                    rule: finding.rule,
                    title: proposal.title.clone(),
                    is_safe: proposal.is_safe,
                    location: locations.first().map(|at| (at.file.clone(), at.line)),
                    files,
                    refusal: None,
                },
                proposal: Proposal {
                    edits,
                    ..proposal.clone()
                },
                findings: vec![own],
            });
        }
    }

    let mut repetitions: HashMap<Id, usize> = HashMap::new();
    for candidate in &mut candidates {
        let count = repetitions.entry(candidate.id.clone()).or_default();
        candidate.id.repetition = *count;
        *count += 1;
    }

    // A key that is only misspelt must not be added beside the user's own value.
    let edits = candidates.iter().flat_map(|it| &it.proposal.edits);
    let misspelt: HashSet<_> = edits
        .filter_map(|edit| match &edit.operation {
            Operation::Rename(old, new) if is_typo(old, new) => {
                Some((edit.anchor.file, Hop::Key(new.clone())))
            }
            _ => None,
        })
        .collect();

    candidates.retain(|candidate| {
        let mut added = candidate
            .proposal
            .edits
            .iter()
            .filter_map(|edit| Some((edit.anchor.file, edit.path.last()?.clone())));
        !added.any(|key| misspelt.contains(&key))
    });

    candidates
}

/// Reduces an analysis to the findings of some rules, with one finding for each member of a group.
pub fn select_findings(analysis: &mut Analysis, rules: &Selection) {
    for result in &mut analysis.results {
        rules.retain(&mut result.findings);
        let groups = result
            .findings
            .extract_if(.., |it| it.merged_notes().count() > 1);
        for group in groups.collect::<Vec<_>>() {
            result
                .findings
                .extend(group.members.iter().map(|member| Finding {
                    span: member.span,
                    object: member.object.clone(),
                    status: group.status,
                    ..super::proof::single(&group, member)
                }));
        }
    }
}

impl Candidate {
    pub fn is_allowed(&self, options: &FixOptions<'_>) -> bool {
        options.allows_unsafe || self.proposal.is_safe
    }

    /// Returns the reason if the files must not be edited.
    pub fn check(&self, state: &State) -> Result<(), String> {
        let source_map = state.analyses.selected.snapshot().source_map();
        super::files::require_own_lines(&state.project, source_map, &self.proposal)?;

        let mut edits = self.proposal.edits.iter();
        match edits.find_map(|edit| state.unwritable.get(&edit.anchor.file)) {
            Some(reason) => Err(reason.clone()),
            None => super::plan::require_no_bystander(self, &state.analyses),
        }
    }

    /// Like [`Candidate::check`], and also makes the edits without those of other fixes.
    pub fn check_alone(&self, state: &State) -> Result<(), String> {
        self.check(state)?;
        let source_map = state.analyses.selected.snapshot().source_map();
        Ok(Editors::default().apply(&self.proposal, source_map)?)
    }

    /// Returns the position in the order of batches. Guesses come first, and of those the misspelt
    /// keys and then words, because an error that they correct can be the reason for other findings.
    /// A guess for a warning is never tried with one for an error, which may add objects.
    pub fn stage(&self) -> (u8, bool) {
        let stage = match self.proposal.edits.first().map(|edit| &edit.operation) {
            _ if self.proposal.is_safe => return (3, false),
            Some(Operation::Rename(..)) => 0,
            Some(Operation::Replace(..) | Operation::Respell(..)) => 1,
            _ => 2,
        };
        (stage, !self.is_for_error())
    }

    pub fn is_for_error(&self) -> bool {
        self.findings
            .iter()
            .any(|it| it.severity == Severity::Error)
    }

    pub fn only_quotes(&self) -> bool {
        self.proposal
            .edits
            .iter()
            .all(|it| it.operation == Operation::Quote)
    }

    /// Whether the fix is for one of these components.
    pub fn concerns(&self, entrypoint: &str, components: &[ComponentKey]) -> bool {
        self.findings.iter().any(|own| {
            own.entrypoint == entrypoint && own.components.iter().any(|it| components.contains(it))
        })
    }
}
