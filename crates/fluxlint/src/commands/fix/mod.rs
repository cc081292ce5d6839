//! `--fix` of `check` and `review`: writes the proved fixes, or prints them as a patch.

pub mod patch;
mod summary;
mod write;

use std::cell::OnceCell;
use std::collections::BTreeSet;

use engine::internal::{Analyses, Budget, FixOptions, Fixed, Focus};
use engine::{Analysis, AnalysisOptions, Error, Host, Project, RenderOptions};
use lint::{Finding, Selection, Severity};
use report::internal::View;
use yaml::Text;

use crate::cli::{BaselineArgs, RepoArgs};
use crate::commands::baseline;
use crate::commands::watch::{self, Task};
use crate::{Outcome, project};
use summary::Summary;

/// The flags of a command that decide what is fixed.
pub struct Request<'a> {
    pub repo: &'a RepoArgs,
    pub baseline: &'a BaselineArgs,
    pub rules: &'a Selection,
    /// Whether the command names entrypoints or paths.
    pub has_entrypoints: bool,
    /// Whether the command reports a finding.
    pub selects: &'a dyn Fn(&Analysis, &Finding) -> bool,
    /// Returns the settings that decide which findings deserve a guess.
    pub view: &'a dyn Fn(&config::Config) -> View<'static>,
    pub allows_unsafe: bool,
    /// Set if a patch is printed, and no file is written.
    pub dry_run: Option<DryRun>,
    pub verbose: bool,
    pub quiet: bool,
}

/// What decides the exit status of a dry run whose patch is empty.
#[derive(Clone, Copy)]
pub enum DryRun {
    /// The remaining findings of at least this severity.
    FailsFrom(Severity),
    /// The task, which then writes no report.
    RunsTask,
}

/// Writes the fixes and runs the task on the result, or prints the patch.
pub fn run(mut task: impl Task, request: &Request<'_>) -> Result<Outcome, Error> {
    let baselined = OnceCell::new();
    let (project, fixed, remaining) =
        write::skipping_changed(|busy| request.prove(&mut task, busy, &baselined))?;
    let outcome = match request.dry_run {
        None => {
            write::all(&project, &fixed.files)?;
            watch::run(task)
        }
        Some(_) if !fixed.files.is_empty() => {
            patch::print(&project, &fixed.files).map(|()| Outcome::Findings)
        }
        Some(DryRun::FailsFrom(threshold)) if remaining.fails(threshold) => Ok(Outcome::Findings),
        Some(DryRun::FailsFrom(_)) => Ok(Outcome::Clean),
        Some(DryRun::RunsTask) => watch::run(task),
    };

    let summary = Summary {
        is_dry_run: request.dry_run.is_some(),
        verbose: request.verbose,
        quiet: request.quiet,
        baselined: baselined.into_inner().unwrap_or_default(),
    };
    summary.print(&fixed);
    outcome
}

impl Request<'_> {
    /// Applies the fixes in memory. Returns them with the original project and what remains.
    /// `baselined` receives the number of findings with a fix that the baseline suppresses.
    fn prove(
        &self,
        task: &mut impl Task,
        busy: &[Text],
        baselined: &OnceCell<usize>,
    ) -> Result<(Project, Fixed, Analysis), Error> {
        // The proof compares the rendered objects.
        task.render_options().allow_secret_digests = false;
        let mut host = Host::new(
            project::open_options(self.repo),
            task.render_options().clone(),
        );
        let render_options = host.options().clone();
        *task.render_options() = render_options.clone();

        let original = task.revisions(host.project()?)?;
        engine::internal::merge_like(&mut host, &original.head);
        let view = (self.view)(original.head.config());
        let options = FixOptions {
            allows_unsafe: self.allows_unsafe,
            deserves_guess: &|finding| view.allows_guess(finding),
            budget: Budget::default(),
            writes_files: self.dry_run.is_none(),
            busy,
            analyse: &|project| {
                let head = original.head.with_tree(project.tree().clone());
                self.analyse(&head, original.base.as_ref(), &render_options, baselined)
            },
        };

        let (mut fixed, remaining) = engine::internal::fix(&mut host, &options)?;
        engine::internal::restore_line_endings(&original.head, &mut fixed.files);
        if let Some(network) = &mut task.render_options().network {
            network.refresh = false;
        }

        Ok((original.head, fixed, remaining))
    }

    /// Analyses all clusters with all rules, and selects the findings that the command reports.
    fn analyse(
        &self,
        head: &Project,
        base: Option<&Project>,
        render_options: &RenderOptions<'static>,
        baselined: &OnceCell<usize>,
    ) -> Result<Analyses, Error> {
        let analyse = |head: &Project, options: RenderOptions<'_>| {
            let all = AnalysisOptions::default();
            Ok::<_, Error>(match base {
                Some(base) if options.is_review => {
                    let (views, _) =
                        engine::internal::compare_applied(head, base, &options, &all, false)?;
                    project::protect(&views.ordinary.comparison);
                    views.ordinary.analysis
                }
                Some(base) => project::compare_with(head, base, options, true)?.analyse(&all),
                None => project::render(head, options, true)?.analyse(&all),
            })
        };

        let mut options = render_options.clone();
        let focus = Focus::select(head, &mut options)?;
        let mut selected = analyse(head, options.clone())?;
        let mut complete = vec![selected.clone()];
        let unfiltered = engine::internal::unfiltered(head);
        if let Some(unfiltered) = &unfiltered {
            complete.push(analyse(unfiltered, options)?);
        }

        if self.has_entrypoints {
            let mut options = render_options.clone();
            options.entrypoints.clear();
            // This fails if no entrypoint can be discovered. A fix must not change whether it does.
            complete.extend(analyse(unfiltered.as_ref().unwrap_or(head), options).ok());
        }

        for file in engine::internal::other_cluster_files(head, selected.snapshot()) {
            let mut options = render_options.clone();
            options.entrypoints = vec![file];
            complete.extend(analyse(unfiltered.as_ref().unwrap_or(head), options).ok());
        }

        let select = |analysis: &mut Analysis| {
            engine::internal::select_findings(analysis, self.rules);
            for findings in engine::internal::findings_mut(analysis) {
                findings.retain(|finding| (self.selects)(&complete[0], finding));
            }
            focus.narrow(analysis);
        };
        let mut all = selected.clone();
        baseline::apply(self.baseline, head, &mut selected, self.rules)?;
        select(&mut selected);

        // Only the first analysis is of the files as they are.
        baselined.get_or_init(|| {
            select(&mut all);
            count_fixable(&all).saturating_sub(count_fixable(&selected))
        });

        Ok(Analyses { selected, complete })
    }
}

/// Counts the distinct findings that have a fix.
fn count_fixable(analysis: &Analysis) -> usize {
    let findings = analysis.results().iter().flat_map(|it| &it.findings);
    let fixable = findings.filter(|finding| !finding.fix.is_empty());
    BTreeSet::from_iter(fixable.map(|it| (it.rule, &it.message))).len()
}
