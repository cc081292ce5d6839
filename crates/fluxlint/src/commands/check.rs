//! `fluxlint check`: renders, analyses and reports.

use std::sync::Arc;
use std::time::Instant;

use engine::{Analysis, AnalysisOptions, Error};
use lint::{Finding, Notice, Selection};
use report::{MapPath, Run, TextOptions};
use upstream::{Engine, Role};

use crate::cli::{CheckArgs, EngineChoice, ReportArgs, ReportFormat};
use crate::commands::verdict::gate::Gates;
use crate::commands::{baseline, rules, verify};
use crate::{Outcome, observations, output, project};

/// Checks a repository and writes the reports.
pub fn run(args: &CheckArgs, quiet: bool) -> Result<Outcome, Error> {
    let started = Instant::now();
    let selection =
        Selection::from_names(&args.report.only).map_err(|rule| rules::unknown(&rule))?;
    let mut project = project::open(&args.repo)?;
    selection.enable(project.config_mut());
    project.config_mut().strict = args.strict;
    let mut render_options = project::render_options(&args.repo.network, &args.entrypoints);
    if let EngineChoice::Upstream = args.engine {
        render_options.hook = Some(Arc::new(Engine::new(verify::programs()?, Role::Replace)));
    }
    let (snapshot, comparison) = match &args.base {
        Some(base) => {
            let comparison = project::compare(&project, base, render_options, quiet)?;
            // Like the analysis, the base is not freed before the process exits.
            (
                comparison.head().clone(),
                Some(std::mem::ManuallyDrop::new(comparison)),
            )
        }
        None => (project::render(&project, render_options, quiet)?, None),
    };

    let mut options = AnalysisOptions::default();
    options.rules = selection;
    options.observations =
        observations::read(&snapshot, &args.observed, args.cluster_state.as_deref())?;
    let mut analysis = match comparison {
        Some(comparison) => comparison.analyse(&options),
        None => snapshot.analyse(&options),
    };
    if let (true, Some(path)) = (args.baseline.write_baseline, &args.baseline.baseline) {
        return baseline::write(path, &analysis).map(|()| Outcome::Clean);
    }
    let gates = Gates::new(args, &analysis);
    let stale = baseline::apply(&args.baseline, &mut analysis)?;
    let paths = project::git_paths(&project);
    let threshold = args.report.fail_on.severity();
    let gated = gates.map(|gates| (gates.outcome(&analysis, threshold), gates));
    let ungated = write_reports(
        analysis,
        stale,
        &args.report,
        &paths,
        started,
        args.verbose,
        quiet,
    )?;
    match gated {
        Some((outcome, gates)) => gates.print(&args.report).map(|()| outcome),
        None => Ok(ungated),
    }
}

/// Writes the reports of an analysis with additional notices, and decides the exit status.
pub fn write_reports(
    analysis: Analysis,
    notices: impl IntoIterator<Item = Notice>,
    args: &ReportArgs,
    paths: MapPath<'_>,
    started: Instant,
    verbose: bool,
    quiet: bool,
) -> Result<Outcome, Error> {
    output::protect(analysis.snapshot());
    let repository = analysis.snapshot().redacted_repository();
    let run = Run {
        version: env!("CARGO_PKG_VERSION"),
        elapsed: started.elapsed(),
        repository: &repository,
        notices: analysis.notices().iter().cloned().chain(notices).collect(),
        judged: analysis.results().to_vec(),
    };
    let threshold = args.fail_on.severity();
    let additional = args
        .reports
        .iter()
        .map(|(format, file)| (*format, Some(file.as_path())));
    for (format, file) in additional.chain([(args.format, args.output.as_deref())]) {
        let text = render_report(&run, &analysis, format, paths, verbose, quiet, &|finding| {
            analysis.is_failure(finding, threshold)
        });
        match format {
            ReportFormat::Text => output::write_styled(&text, file)?,
            _ => output::write(&text, file)?,
        }
    }
    let outcome = match analysis.fails(threshold) {
        true => Outcome::Findings,
        false => Outcome::Clean,
    };
    // The process is about to exit. Freeing the objects one by one takes as long as linking them.
    std::mem::forget(analysis);
    Ok(outcome)
}

/// Renders the report in the given format.
fn render_report(
    run: &Run<'_>,
    analysis: &Analysis,
    format: ReportFormat,
    paths: MapPath<'_>,
    verbose: bool,
    quiet: bool,
    fails: &dyn Fn(&Finding) -> bool,
) -> String {
    let (assumptions, impacts) = (&analysis.assumptions(), analysis.impacts());
    match format {
        ReportFormat::Text => {
            let options = TextOptions {
                verbose,
                quiet,
                ..TextOptions::default()
            };
            report::text_with_impact(run, assumptions, impacts, options)
        }
        ReportFormat::Json => report::json_with_impact(run, assumptions, impacts),
        ReportFormat::Sarif => report::sarif_with_paths(run, paths),
        ReportFormat::Gitlab => report::gitlab_with_paths(run, paths),
        ReportFormat::Github => report::github_with_paths(run, verbose, paths),
        ReportFormat::Junit => report::junit(run, fails),
        ReportFormat::Markdown => report::markdown_with_impact(run, impacts, verbose),
        ReportFormat::Html => report::html_with_impact(run, impacts),
    }
}
