//! `fluxlint diff`: compares the rendered objects of two revisions.

use engine::Error;
use report::DiffReport;

use crate::cli::{DiffArgs, DiffFormat};
use crate::{Outcome, coverage, output, project};

/// Renders both revisions and prints their differences.
pub fn run(args: &DiffArgs, quiet: bool) -> Result<Outcome, Error> {
    let base = match (&args.base, &args.repo.rev) {
        (Some(base), _) => base.clone(),
        (None, Some(revision)) => format!("{revision}~1"),
        (None, None) => "HEAD".into(),
    };
    let mut options = project::render_options(&args.repo.network, &args.entrypoints);
    options.shard = args.shard;
    let comparison = project::compare(&project::open(&args.repo)?, &base, options, quiet)?;
    project::print_fetch_notices(comparison.head());
    project::require_compiled(comparison.head())?;
    let report = DiffReport::new(
        env!("CARGO_PKG_VERSION"),
        comparison.diff(),
        comparison.uncompared(),
    )
    .with_coverage(coverage::of_snapshot(comparison.head()));
    // The process is about to exit, and freeing the objects is slow.
    std::mem::forget(comparison);
    let file = args.output.as_deref();
    match args.format {
        DiffFormat::Text => output::write_styled(&report.text(quiet), file),
        DiffFormat::Json => output::write(&report.json(), file),
        DiffFormat::Markdown => output::write(&report.markdown(), file),
        DiffFormat::Html => output::write(&report.html(), file),
    }?;
    Ok(match args.exit_code && !report.is_empty() {
        true => Outcome::Findings,
        false => Outcome::Clean,
    })
}
