//! `fluxlint check`: renders, analyses and reports.

use std::sync::Arc;
use std::time::Instant;

use engine::internal::Focus;
use engine::{Analysis, AnalysisOptions, Comparison, Error, Project, RenderOptions};
use lint::{Finding, Notice, Selection, Severity};
use report::internal::{self as formats, Coverage};
use report::{MapPath, Run, ShardResult, TextOptions};
use upstream::{Engine, Role};

use crate::cli::{CheckArgs, EngineChoice, ReportArgs, ReportFormat};
use crate::commands::verdict::gate::Gates;
use crate::commands::{baseline, rules, shard, verify, watch};
use crate::job_log::Syntax;
use crate::{Outcome, coverage, observations, output, project};

/// Checks a repository and writes the reports.
pub fn run(args: &CheckArgs, quiet: bool) -> Result<Outcome, Error> {
    let started = Instant::now();
    if args.shard.is_some() {
        shard::remove_old_reports(&args.report);
    }
    let check = Check::new(args, quiet)?;
    if args.watch {
        return watch::run(check);
    }
    let revisions = check.revisions(project::open(&args.repo)?)?;
    let mut checked = check.analyse(&revisions)?;
    let outcome = check.report(&revisions, &mut checked, started);
    // The process is about to exit. Freeing the objects one by one takes as long as linking them.
    std::mem::forget(checked);
    outcome
}

/// The settings of a check, which `--watch` runs many times.
pub struct Check<'a> {
    pub args: &'a CheckArgs,
    pub render_options: RenderOptions<'static>,
    rules: Selection,
    quiet: bool,
}

/// The project to check, and its merge base with `--base`.
pub struct Revisions {
    pub head: Project,
    pub base: Option<Project>,
}

/// The result of a check. Dropping it frees the rendered objects.
pub struct Checked {
    analysis: Analysis,
    options: AnalysisOptions,
    focus: Focus,
    _comparison: Option<Comparison>,
}

impl<'a> Check<'a> {
    fn new(args: &'a CheckArgs, quiet: bool) -> Result<Self, Error> {
        let rules =
            Selection::from_names(&args.report.only).map_err(|rule| rules::unknown(&rule))?;
        let mut render_options = project::render_options(&args.repo.network, &args.entrypoints);
        render_options.shard = args.shard;
        render_options.allow_secret_digests = true;
        if let EngineChoice::Upstream = args.engine {
            render_options.hook = Some(Arc::new(Engine::new(verify::programs()?, Role::Replace)));
        }
        Ok(Check {
            args,
            render_options,
            rules,
            quiet,
        })
    }

    /// Applies the flags to the project's configuration, and opens its base.
    pub fn revisions(&self, mut head: Project) -> Result<Revisions, Error> {
        if let Some(path) = &self.args.baseline.baseline {
            engine::internal::confine(&head, path)?;
        }
        self.rules.enable(head.config_mut());
        head.config_mut().strict = self.args.strict;
        let base = self.args.base.as_ref().map(|base| head.base(base));
        Ok(Revisions {
            base: base.transpose()?,
            head,
        })
    }

    /// Renders the revisions and runs the rules.
    pub fn analyse(&self, Revisions { head, base }: &Revisions) -> Result<Checked, Error> {
        let (args, mut render_options) = (self.args, self.render_options.clone());
        let focus = Focus::select(head, &mut render_options)?;
        let (snapshot, comparison) = match base {
            Some(base) => {
                let comparison = project::compare_with(head, base, render_options, self.quiet)?;
                (comparison.head().clone(), Some(comparison))
            }
            None => (project::render(head, render_options, self.quiet)?, None),
        };
        let mut options = AnalysisOptions::default();
        options.rules = self.rules.clone();
        options.observations =
            observations::read(&snapshot, &args.observed, args.cluster_state.as_deref())?;
        let analysis = match &comparison {
            Some(comparison) => comparison.analyse(&options),
            None => snapshot.analyse(&options),
        };
        Ok(Checked {
            analysis,
            options,
            focus,
            _comparison: comparison,
        })
    }

    /// Applies the baseline, writes the reports and decides the exit status.
    pub fn report(
        &self,
        revisions: &Revisions,
        checked: &mut Checked,
        started: Instant,
    ) -> Result<Outcome, Error> {
        let (args, analysis) = (self.args, &mut checked.analysis);
        if let (true, Some(path)) = (args.baseline.write_baseline, &args.baseline.baseline) {
            return baseline::write(path, analysis).map(|()| Outcome::Clean);
        }
        // The baseline applies to deferred findings, and verdicts depend on neither.
        let gates = match args.shard {
            None => Gates::new(args, analysis, &checked.focus),
            Some(_) => {
                let mut decided = analysis.clone();
                decided.defer(&checked.options);
                Gates::new(args, &decided, &checked.focus)
            }
        };
        let stale = baseline::apply(&args.baseline, analysis, &self.rules)?;
        let deferred = analysis.defer(&checked.options);
        let omitted = checked.focus.narrow(analysis);
        let info = analysis.snapshot().shard();
        let reports = Reports {
            args: &args.report,
            paths: &project::git_paths(&revisions.head),
            shard: info.map(|info| {
                shard::section(info, args, revisions, analysis, gates.as_ref(), deferred)
            }),
            omitted,
            started,
            verbose: args.verbose,
            quiet: self.quiet,
        };
        reports.write(analysis, stale)?;
        if let Some(gates) = &gates {
            gates.print(&args.report)?;
        }
        if let (Some(info), false) = (info, self.quiet) {
            shard::print_share(info, analysis);
        }
        Ok(
            match fails(analysis, gates.as_ref(), args.report.fail_on.severity()) {
                true => Outcome::Findings,
                false => Outcome::Clean,
            },
        )
    }
}

/// Whether the run fails with the given threshold.
pub fn fails(analysis: &Analysis, gates: Option<&Gates>, threshold: Severity) -> bool {
    match gates {
        Some(gates) => gates.fails(analysis, threshold),
        None => analysis.fails(threshold),
    }
}

/// The settings of the reports of one analysis.
pub struct Reports<'a> {
    pub args: &'a ReportArgs,
    pub paths: MapPath<'a>,
    pub shard: Option<ShardResult>,
    /// The line about findings that do not concern the requested paths.
    pub omitted: Option<String>,
    pub started: Instant,
    pub verbose: bool,
    pub quiet: bool,
}

impl Reports<'_> {
    /// Writes all requested reports, with an additional notice.
    pub fn write(&self, analysis: &Analysis, notice: Option<Notice>) -> Result<(), Error> {
        output::protect(analysis.snapshot());
        let repository = analysis.snapshot().redacted_repository();
        let mut run = Run {
            version: env!("CARGO_PKG_VERSION"),
            elapsed: self.started.elapsed(),
            repository: &repository,
            notices: analysis.notices().iter().cloned().chain(notice).collect(),
            judged: analysis.results().to_vec(),
        };
        let (args, coverage) = (self.args, coverage::of_analysis(analysis));
        let additional =
            (args.reports.iter()).map(|(format, file)| (*format, Some(file.as_path())));
        let notices = run.notices.len();
        for (format, file) in additional.chain([(args.format, args.output.as_deref())]) {
            let is_text = matches!(format, ReportFormat::Text);
            run.notices.truncate(notices);
            if let (Some(line), false) = (&self.omitted, is_text) {
                let message = line.as_str().into();
                run.notices.push(Notice {
                    message,
                    span: None,
                });
            }
            let mut text = self.render(&run, &coverage, analysis, format);
            if let (Some(line), true) = (&self.omitted, is_text && !self.quiet) {
                text = format!("{text}{line}\n");
            }
            match format {
                ReportFormat::Text => output::write_styled(&text, file)?,
                ReportFormat::Github => output::write_as(Syntax::WorkflowCommands, &text, file)?,
                _ => output::write(&text, file)?,
            }
        }
        // These formats have no place for a notice.
        if let (Some(line), ReportFormat::Gitlab | ReportFormat::Junit) =
            (&self.omitted, args.format)
        {
            output::eprint(line);
        }
        Ok(())
    }

    /// Renders the report in the given format.
    fn render(
        &self,
        run: &Run<'_>,
        coverage: &Coverage,
        analysis: &Analysis,
        format: ReportFormat,
    ) -> String {
        let Reports {
            paths,
            verbose,
            quiet,
            ..
        } = *self;
        let (assumptions, impacts) = (&analysis.assumptions(), analysis.impacts());
        let fails = |finding: &Finding| analysis.is_failure(finding, self.args.fail_on.severity());
        match format {
            ReportFormat::Text => {
                let options = TextOptions {
                    verbose,
                    quiet,
                    ..TextOptions::default()
                };
                formats::text(run, coverage, assumptions, impacts, options)
            }
            ReportFormat::Json => {
                formats::json(run, coverage, assumptions, impacts, self.shard.clone())
            }
            ReportFormat::Sarif => formats::sarif(run, coverage, paths),
            ReportFormat::Gitlab => formats::gitlab(run, coverage, paths),
            ReportFormat::Github => formats::github(run, coverage, verbose, paths),
            ReportFormat::Junit => formats::junit(run, coverage, &fails),
            ReportFormat::Markdown => formats::markdown(run, coverage, impacts, verbose),
            ReportFormat::Html => formats::html(run, coverage, impacts),
        }
    }
}
