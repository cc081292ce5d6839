//! Applies the fixes of findings in memory, and keeps those that a new analysis confirms.

mod candidate;
mod files;
mod plan;
mod proof;

use std::collections::{BTreeMap, HashMap, HashSet};

use ecow::EcoString;
use lint::internal::Editors;

use crate::{Analysis, Error, Host, Project};
pub use candidate::select_findings;
use candidate::{Candidate, Id};
use files::Buffers;
pub use files::{ChangedFile, FileEdit, QuickFix, align_fixes, fixes};
use proof::Objection;

/// The maximum number of analyses in one run.
const MAX_TRIALS: usize = 500;

/// The maximum number of times in a row that fixes may reveal further fixable errors.
const MAX_REVEALED: usize = 8;

/// The analyses of one state of a project.
pub struct Analyses {
    /// The findings to fix.
    pub selected: Analysis,
    /// All findings in all clusters, without a baseline.
    pub complete: Vec<Analysis>,
}

/// Returns the project without the settings that lower or hide findings, if it has any. Such an
/// error still breaks the cluster, so [`Analyses::complete`] must include this project.
pub fn unfiltered(project: &Project) -> Option<Project> {
    let mut unfiltered = project.clone();
    let config = unfiltered.config_mut();
    let settings = config.ignore.len() + config.rules.0.len();
    config.ignore.clear();
    (config.rules.0).retain(|(_, level)| level.value == config::Level::Error);
    (config.rules.0.len() < settings).then_some(unfiltered)
}

/// Options of [`fix`].
pub struct FixOptions<'a> {
    /// Whether to apply guesses too.
    pub allows_unsafe: bool,
    /// The files that something else is editing. Their fixes are refused.
    pub busy: &'a [EcoString],
    /// Analyses a state of the host's project.
    pub analyse: &'a dyn Fn(&Project) -> Result<Analyses, Error>,
}

/// A fix, and the reason if it is refused.
#[derive(Clone, Debug)]
pub struct Decision {
    /// The rule's ID.
    pub rule: &'static str,
    /// The change as an instruction.
    pub title: EcoString,
    /// Whether the rendered objects keep their meaning.
    pub is_safe: bool,
    /// The file and line of its first edit.
    pub location: Option<(EcoString, u32)>,
    /// The files that it changes.
    pub files: Vec<EcoString>,
    /// The reason why it is not applied.
    pub refusal: Option<String>,
}

/// The result of [`fix`]. Nothing has been written.
pub struct Fixed {
    /// The files that change.
    pub files: Vec<ChangedFile>,
    /// The applied fixes, then the refused ones.
    pub decisions: Vec<Decision>,
    /// The number of guesses that were not tried.
    pub skipped_unsafe: usize,
    /// Whether no further fix applies. Otherwise the limit of analyses was reached.
    pub is_complete: bool,
}

/// A project with some fixes applied.
struct State {
    buffers: Buffers,
    project: Project,
    analyses: Analyses,
    candidates: Vec<Candidate>,
}

struct Fixer<'a> {
    host: &'a mut Host,
    options: &'a FixOptions<'a>,
    /// The files that the host has buffers for.
    buffered: Buffers,
    trials: usize,
    applied: Vec<Decision>,
    /// The refused fixes, each with the number of fixes that had been applied by then.
    refused: BTreeMap<Id, (usize, Decision)>,
    /// The fixes that probably made a batch fail, and are therefore tried alone.
    suspects: HashSet<Id>,
}

/// Fixes the host's project until nothing changes. The result remains in the host's buffers.
///
/// Fixes are tried in batches. A batch is kept if its findings are gone and no error is new.
/// Also returns the remaining findings.
///
/// # Errors
///
/// Fails if the unchanged project cannot be analysed.
pub fn fix(host: &mut Host, options: &FixOptions<'_>) -> Result<(Fixed, Analysis), Error> {
    let mut fixer = Fixer {
        host,
        options,
        buffered: Buffers::new(),
        trials: 0,
        applied: Vec::new(),
        refused: BTreeMap::new(),
        suspects: HashSet::new(),
    };
    let mut state = fixer.analyse(Buffers::new())?;
    let (mut limit, mut is_complete) = (usize::MAX, false);
    let mut visited = HashSet::from([Buffers::new()]);
    while !is_complete && fixer.trials < MAX_TRIALS {
        let batch = fixer.batch(&state, limit);
        if batch.is_empty() {
            // Later fixes may have removed the reason for a refusal.
            let (refused, applied) = (fixer.refused.len(), fixer.applied.len());
            fixer.refused.retain(|_, (then, _)| *then == applied);
            (limit, is_complete) = (usize::MAX, fixer.refused.len() == refused);
            continue;
        }
        let (buffers, batch) = fixer.edit(&state, batch);
        if batch.is_empty() {
            continue;
        }
        let result = match visited.contains(&buffers) {
            true => Err(Objection::all("it changes nothing, or undoes another fix")),
            false => fixer.prove(&state, buffers, &batch),
        };
        match result {
            Ok((next, mut decisions)) => {
                fixer.applied.append(&mut decisions);
                visited.insert(next.buffers.clone());
                // While a batch is bisected, its faulty fix is in the other half.
                limit = if limit == 1 || limit == usize::MAX {
                    usize::MAX
                } else {
                    limit.div_ceil(2)
                };
                state = next;
            }
            Err(objection) => limit = fixer.reject(&batch, objection),
        }
    }
    fixer.load(&state.buffers);
    let skipped = (state.candidates.iter()).filter(|it| !fixer.is_allowed(it));
    let current: HashSet<&Id> = state.candidates.iter().map(|it| &it.id).collect();
    let refused = fixer.refused.iter().filter(|(id, _)| current.contains(id));
    let refused = Vec::from_iter(refused.map(|(_, (_, decision))| decision.clone()));
    let fixed = Fixed {
        skipped_unsafe: skipped
            .filter(|it| it.check(&state, options.busy).is_ok())
            .count(),
        files: state.buffers.into_values().collect(),
        decisions: [fixer.applied, refused].concat(),
        is_complete,
    };
    Ok((fixed, state.analyses.selected))
}

impl Fixer<'_> {
    fn load(&mut self, buffers: &Buffers) {
        for (path, file) in &self.buffered {
            if !buffers.contains_key(path) {
                self.host.set_buffer(path, Some(file.old.clone()));
            }
        }
        for (path, file) in buffers {
            if self.buffered.get(path) != Some(file) {
                self.host.set_buffer(path, Some(file.new.clone()));
            }
        }
        self.buffered.clone_from(buffers);
    }

    fn analyse(&mut self, buffers: Buffers) -> Result<State, Error> {
        self.load(&buffers);
        self.trials += 1;
        let project = self.host.project()?;
        let analyses = (self.options.analyse)(&project)?;
        Ok(State {
            candidates: candidate::collect(&analyses.selected),
            buffers,
            project,
            analyses,
        })
    }

    fn is_allowed(&self, candidate: &Candidate) -> bool {
        self.options.allows_unsafe || candidate.proposal.is_safe
    }

    /// Selects the next fixes. Guesses come first if they are allowed, and of those the misspelt
    /// keys and then words, because an error that they correct can be the reason for other findings.
    fn batch<'s>(&self, state: &'s State, limit: usize) -> Vec<&'s Candidate> {
        let mut groups: HashMap<_, Vec<_>> = HashMap::new();
        for candidate in &state.candidates {
            if self.is_allowed(candidate) && !self.refused.contains_key(&candidate.id) {
                let rank = (
                    candidate.proposal.is_safe,
                    candidate.stage(),
                    self.suspects.contains(&candidate.id),
                );
                groups.entry(rank).or_default().push(candidate);
            }
        }
        let first = groups.into_iter().min_by_key(|(rank, _)| *rank);
        let ((.., is_suspect), mut batch) = first.unwrap_or_default();
        batch.truncate(if is_suspect { 1 } else { limit });
        batch
    }

    /// Returns the files after a batch, and those of its fixes that they contain.
    fn edit<'s>(
        &mut self,
        state: &State,
        batch: Vec<&'s Candidate>,
    ) -> (Buffers, Vec<&'s Candidate>) {
        let source_map = state.analyses.selected.snapshot().source_map();
        let (mut editors, mut edited) = (Editors::default(), Vec::new());
        for candidate in batch {
            match candidate.check(state, self.options.busy) {
                Err(reason) => self.refuse(candidate, reason),
                // A fix that conflicts with an earlier one is proposed again by the next analysis.
                Ok(()) if editors.apply(&candidate.proposal, source_map).is_err() => {}
                Ok(()) => edited.push(candidate),
            }
        }
        let buffers = files::edited(&state.buffers, &state.project, source_map, &editors);
        (buffers, edited)
    }

    /// Analyses the files after a batch. An error that the batch reveals is accepted if its own
    /// fix removes it, as for the second typo in a file that failed to build.
    fn prove(
        &mut self,
        before: &State,
        buffers: Buffers,
        batch: &[&Candidate],
    ) -> Result<(State, Vec<Decision>), Objection> {
        let failed = |error: Error| Objection::all(format!("the check then fails: {error}"));
        let mut after = self.analyse(buffers).map_err(failed)?;
        let mut decisions = Vec::from_iter(batch.iter().map(|it| it.decision.clone()));
        proof::require_effect(batch, &before.analyses, &after.analyses)?;
        for round in 0.. {
            let new = proof::regressions(batch, &before.analyses, &after.analyses);
            let Some(first) = new.first() else { break };
            let objection = Objection::new_finding(first, &new, batch);
            // Another rule may explain the error, as for a misspelt value of a chart.
            let is_revealed = |fix: &Candidate| {
                new.iter()
                    .any(|it| fix.concerns(&it.entrypoint, &it.components))
                    && !before.candidates.iter().any(|it| it.id == fix.id)
            };
            let is_wanted = |it: &&Candidate| {
                self.is_allowed(it) && (it.resolves_one_of(&new) || is_revealed(it))
            };
            let more = after.candidates.iter().filter(is_wanted).collect();
            let (buffers, more) = self.edit(&after, more);
            if more.is_empty() || round == MAX_REVEALED {
                return Err(objection);
            }
            decisions.extend(more.iter().map(|it| it.decision.clone()));
            let next = self.analyse(buffers).map_err(failed)?;
            // Two clusters may need opposite edits of a file that they share.
            proof::require_gone(batch, &before.analyses, &next.analyses)
                .and_then(|()| proof::require_effect(&more, &after.analyses, &next.analyses))
                .map_err(|_| objection)?;
            after = next;
        }
        Ok((after, decisions))
    }

    /// Records why a batch failed, and returns the maximum size of the next one.
    fn reject(&mut self, batch: &[&Candidate], objection: Objection) -> usize {
        let blamed = batch.iter().filter(|it| objection.blames(it));
        let blamed: Vec<&Candidate> = match batch {
            [only] => vec![only],
            _ => blamed.copied().collect(),
        };
        if batch.len() > 1 && !objection.is_certain {
            if blamed.is_empty() || blamed.len() > batch.len().div_ceil(2) {
                return batch.len() / 2;
            }
            self.suspects.extend(blamed.iter().map(|it| it.id.clone()));
            return usize::MAX;
        }
        for candidate in blamed {
            self.refuse(candidate, objection.reason.clone());
        }
        usize::MAX
    }

    fn refuse(&mut self, candidate: &Candidate, reason: String) {
        let decision = Decision {
            refusal: Some(reason),
            ..candidate.decision.clone()
        };
        (self.refused).insert(candidate.id.clone(), (self.applied.len(), decision));
    }
}
