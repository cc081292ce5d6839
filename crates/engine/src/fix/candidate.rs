//! The distinct fixes of an analysis.

use std::collections::{HashMap, HashSet};

use ecow::EcoString;
use lint::internal::{Editors, Proposal, proposals, resolve_edit};
use lint::{Finding, Selection};
use model::ComponentKey;
use validation::internal::is_typo;
use yaml::internal::{Hop, Operation};

use super::{Decision, State, files};
use crate::Analysis;

/// Identifies a fix across analyses, in which its lines may move.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) struct Id {
    files: Vec<EcoString>,
    rule: &'static str,
    title: EcoString,
    component: Option<ComponentKey>,
    key: EcoString,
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
            if let Some(same) = (similar.iter()).find(|at| candidates[**at].proposal.edits == edits)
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
        let mut added = (candidate.proposal.edits.iter())
            .filter_map(|edit| Some((edit.anchor.file, edit.path.last()?.clone())));
        !added.any(|key| misspelt.contains(&key))
    });
    candidates
}

/// Reduces an analysis to the findings of some rules, with one finding for each member of a group.
pub fn select_findings(analysis: &mut Analysis, rules: &Selection) {
    for result in &mut analysis.results {
        rules.retain(&mut result.findings);
        let groups = (result.findings).extract_if(.., |it| it.merged_notes().count() > 1);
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
    /// Returns the reason if the edits cannot be made or written.
    pub fn check(&self, state: &State, busy: &[EcoString]) -> Result<(), String> {
        let (source_map, mut editors) = (
            state.analyses.selected.snapshot().source_map(),
            Editors::default(),
        );
        for edit in &self.proposal.edits {
            files::on_disk(&state.project, source_map, edit.anchor.file)?;
        }
        for file in &self.decision.files {
            if busy.contains(file) {
                return Err(format!("{file} changed while it was checked"));
            }
            let metadata = state.project.resolve(file).metadata();
            if metadata.is_ok_and(|it| it.permissions().readonly()) {
                return Err(format!("{file} is read-only"));
            }
        }
        super::plan::require_no_bystander(self, &state.analyses)?;
        Ok(editors.apply(&self.proposal, source_map)?)
    }

    /// Returns the position in the order of guesses. A fix that adds a missing key must not precede
    /// the one that corrects its spelling.
    pub fn stage(&self) -> u8 {
        match self.proposal.edits.first().map(|edit| &edit.operation) {
            _ if self.proposal.is_safe => 2,
            Some(Operation::Rename(..)) => 0,
            Some(Operation::Replace(..) | Operation::Respell(..)) => 1,
            _ => 2,
        }
    }

    /// Whether the fix is for one of these components.
    pub fn concerns(&self, entrypoint: &str, components: &[ComponentKey]) -> bool {
        self.findings.iter().any(|own| {
            own.entrypoint == entrypoint && own.components.iter().any(|it| components.contains(it))
        })
    }

    /// Whether one of the findings has the rule and a component of this fix.
    pub fn resolves_one_of(&self, findings: &[Finding]) -> bool {
        (findings.iter())
            .any(|it| it.rule == self.id.rule && self.concerns(&it.entrypoint, &it.components))
    }
}
