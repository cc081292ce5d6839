//! Applies the fixes of findings in memory, and keeps those that a new analysis confirms.

mod additions;
mod candidate;
mod equivalence;
mod files;
mod first_step;
mod objection;
mod plan;
mod proof;
mod queue;
mod readers;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::time::{Duration, Instant};

use ecow::EcoString;
use lint::Finding;
use lint::internal::Editors;
use yaml::FileId;

use crate::project::own_files::{OwnFile, own_file};
use crate::{Analysis, Error, Host, Project};
use candidate::Candidate;
pub use candidate::select_findings;
use files::Buffers;
pub use files::{ChangedFile, FileEdit, QuickFix, align_fixes, fixes};
pub use first_step::{FirstStep, first_step};
use objection::Objection;
use queue::Queue;
pub use readers::other_cluster_files;

/// The work after which no further fix is tried. It starts after the first analysis, which may
/// download sources.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// The number of analyses.
    pub analyses: usize,
    /// The time. The edits so far are still analysed.
    pub time: Duration,
}

impl Default for Budget {
    fn default() -> Self {
        Budget {
            analyses: 200,
            time: Duration::from_secs(60),
        }
    }
}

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
    config
        .rules
        .0
        .retain(|(_, level)| level.value == config::Level::Error);
    (config.rules.0.len() < settings).then_some(unfiltered)
}

/// Options of [`fix`].
pub struct FixOptions<'a> {
    /// Whether to apply guesses too.
    pub allows_unsafe: bool,
    /// Whether a finding is important enough for a guess.
    pub deserves_guess: &'a dyn Fn(&Finding) -> bool,
    /// The limit on the work.
    pub budget: Budget,
    /// Whether the result is for the files on disk, so that those must be writable.
    pub writes_files: bool,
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
    /// The number of fixes that were left when the budget ran out, by rule.
    pub untried: BTreeMap<&'static str, usize>,
}

/// A project with some fixes applied.
struct State {
    buffers: Buffers,
    project: Project,
    analyses: Analyses,
    candidates: Vec<Candidate>,
    /// The files of the candidates that cannot be written, each with the reason.
    unwritable: HashMap<FileId, String>,
}

struct Fixer<'a> {
    host: &'a mut Host,
    options: &'a FixOptions<'a>,
    /// The files that the host has buffers for.
    buffered: Buffers,
    /// The number of analyses since `started`.
    analyses: usize,
    started: Instant,
    queue: Queue,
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
    let mut state = State::new(host.project()?, Buffers::new(), options)?;
    let mut fixer = Fixer {
        host,
        options,
        buffered: Buffers::new(),
        analyses: 0,
        started: Instant::now(),
        queue: Queue::default(),
    };

    let mut decisions = Vec::new();
    let mut visited = HashSet::from([Buffers::new()]);
    loop {
        let batch = fixer.queue.next_batch(&state.allowed(options));
        if batch.is_empty() || fixer.is_exhausted() {
            break;
        }

        let (buffers, batch) = fixer.edit(&state, batch);
        if batch.is_empty() {
            continue;
        }

        let result = if visited.contains(&buffers) {
            Err(Objection::all("it changes nothing, or undoes another fix"))
        } else {
            fixer.prove(&state, buffers, &batch)
        };
        match result {
            Ok(Some((next, applied))) => {
                decisions.extend(applied);
                visited.insert(next.buffers.clone());
                fixer.queue.accept();
                state = next;
            }
            Ok(None) => break,
            Err(objection) => fixer.queue.reject(&batch, &objection),
        }
    }
    fixer.load(&state.buffers);

    let mut untried = BTreeMap::new();
    for candidate in state.allowed(options) {
        match fixer.queue.refusal(candidate) {
            Some(reason) => decisions.push(Decision {
                refusal: Some(reason.to_owned()),
                ..candidate.decision.clone()
            }),
            None => *untried.entry(candidate.decision.rule).or_default() += 1,
        }
    }

    let is_skipped = |it: &&Candidate| !it.is_allowed(options) && it.check_alone(&state).is_ok();
    let fixed = Fixed {
        skipped_unsafe: state.candidates.iter().filter(is_skipped).count(),
        files: state.buffers.into_values().collect(),
        decisions,
        untried,
    };
    Ok((fixed, state.analyses.selected))
}

impl State {
    fn new(project: Project, buffers: Buffers, options: &FixOptions<'_>) -> Result<Self, Error> {
        let analyses = (options.analyse)(&project)?;
        let mut candidates = candidate::collect(&analyses.selected);
        candidates
            .retain(|it| it.proposal.is_safe || it.findings.iter().any(options.deserves_guess));
        for (file, line) in candidates
            .iter_mut()
            .flat_map(|it| &mut it.decision.location)
        {
            if let OwnFile::Other { path, lines, .. } = own_file(&project, file) {
                let (Ok(index) | Err(index)) = lines.line(line.saturating_sub(1) as usize);
                (*file, *line) = (path, index as u32 + 1);
            }
        }

        let source_map = analyses.selected.snapshot().source_map();
        let edits = candidates.iter().flat_map(|it| &it.proposal.edits);
        let edited: HashSet<FileId> = edits.map(|edit| edit.anchor.file).collect();
        let unwritable = edited.into_iter().filter_map(|id| {
            let reason = files::require_writable(&project, source_map, id, options).err()?;
            Some((id, reason))
        });

        Ok(State {
            unwritable: unwritable.collect(),
            candidates,
            buffers,
            project,
            analyses,
        })
    }

    fn allowed(&self, options: &FixOptions<'_>) -> Vec<&Candidate> {
        self.candidates
            .iter()
            .filter(|it| it.is_allowed(options))
            .collect()
    }
}

impl Fixer<'_> {
    fn is_exhausted(&self) -> bool {
        let budget = self.options.budget;
        self.analyses >= budget.analyses || self.started.elapsed() >= budget.time
    }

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

    fn analyse(&mut self, buffers: Buffers) -> Result<State, Objection> {
        self.load(&buffers);
        self.analyses += 1;
        let project = self.host.project();
        let state = project.and_then(|project| State::new(project, buffers, self.options));
        state.map_err(|error| Objection::all(format!("the check then fails: {error}")))
    }

    /// Returns the files after a batch, and those of its fixes that they contain.
    fn edit<'s>(
        &mut self,
        state: &State,
        mut batch: Vec<&'s Candidate>,
    ) -> (Buffers, Vec<&'s Candidate>) {
        let source_map = state.analyses.selected.snapshot().source_map();
        let (mut editors, mut edited) = (Editors::default(), Vec::new());

        // Quotes are cheap as long as a document has no other edits.
        batch.sort_by_key(|it| !it.only_quotes());
        for candidate in batch {
            if candidate.check(state).is_ok()
                && editors.apply(&candidate.proposal, source_map).is_ok()
            {
                edited.push(candidate);
            } else if let Err(reason) = candidate.check_alone(state) {
                // Otherwise it conflicts with an earlier fix, and is proposed again.
                self.queue.refuse(candidate, reason);
            }
            if self.is_exhausted() {
                break;
            }
        }

        let buffers = files::edited(&state.buffers, &state.project, source_map, &editors);
        (buffers, edited)
    }

    /// Analyses the files after a batch. An error that the batch reveals is accepted if its own
    /// fix removes it, as for the second typo in a file that failed to build. Returns `None` if the
    /// budget runs out before that.
    fn prove(
        &mut self,
        before: &State,
        buffers: Buffers,
        batch: &[&Candidate],
    ) -> Result<Option<(State, Vec<Decision>)>, Objection> {
        let mut after = self.analyse(buffers)?;
        let mut decisions = Vec::from_iter(batch.iter().map(|it| it.decision.clone()));
        proof::require_effect(batch, &before.analyses, &after.analyses)?;

        let known: HashSet<_> = before.candidates.iter().map(|it| &it.id).collect();
        let mut visited = HashSet::new();
        loop {
            let new = proof::regressions(batch, &before.analyses, &after.analyses);
            if new.is_empty() {
                let revealed = decisions[batch.len()..]
                    .iter()
                    .flat_map(|it| it.files.clone());
                let revealed = Vec::from_iter(BTreeSet::from_iter(revealed));
                readers::require_rendered(batch, &revealed, before, &after)?;
                return Ok(Some((after, decisions)));
            }

            if self.is_exhausted() {
                return Ok(None);
            }

            let objection = || Objection::new_findings(&new, batch);
            let mut more = after.allowed(self.options);
            // Another rule may explain the error, as for a misspelt value of a chart.
            more.retain(|fix| {
                new.iter().any(|(finding, _)| {
                    fix.concerns(&finding.entrypoint, &finding.components)
                        && (fix.decision.rule == finding.rule || !known.contains(&fix.id))
                })
            });

            let (buffers, more) = self.edit(&after, more);
            if more.is_empty() || !visited.insert(buffers.clone()) {
                return Err(objection());
            }

            decisions.extend(more.iter().map(|it| it.decision.clone()));
            let next = self.analyse(buffers)?;
            // Two clusters may need opposite edits of a file that they share.
            proof::require_gone(batch, &before.analyses, &next.analyses)
                .and_then(|()| proof::require_effect(&more, &after.analyses, &next.analyses))
                .map_err(|_| objection())?;
            after = next;
        }
    }
}
