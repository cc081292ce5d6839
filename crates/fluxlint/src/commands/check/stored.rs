//! The results of entrypoints that `check` takes from the cache, and puts there.

use engine::internal::{Reuse, all_entrypoints};
use engine::{Analysis, Error, Project, RenderOptions};
use init::internal::Benefit;
use report::internal::{Cached, Report};
use serde::{Deserialize, Serialize};

use crate::cli::CheckArgs;
use crate::commands::baseline;

/// The result of one entrypoint.
#[derive(Serialize, Deserialize)]
pub struct Stored {
    pub report: Cached,
    /// If `init` would declare anything, whether that resolves an error.
    pub init: Option<bool>,
}

/// Loads the stored results, unless the run needs the objects of all entrypoints.
pub fn open(
    args: &CheckArgs,
    head: &mut Project,
    options: &mut RenderOptions<'_>,
) -> Option<Reuse> {
    // The pattern is exhaustive, so that a new flag needs a decision.
    let CheckArgs {
        base: None,
        gate: None,
        fail_on_not_proven: false,
        watch: false,
        fix: false,
        cluster_state: None,
        observed,
        baseline,
        report,
        // These are part of the project or of the options.
        entrypoints: _,
        repo: _,
        fleet: _,
        shard: _,
        strict: _,
        engine: _,
        // These do not affect a result.
        unsafe_fixes: _,
        dry_run: _,
        verbose: _,
    } = args
    else {
        return None;
    };

    let config = head.config();
    options.reuses_results = observed.is_empty()
        && !baseline.write_baseline
        && !baseline.update_baseline
        && config.gate.is_none()
        && config.entrypoints.iter().all(|it| it.gate.is_none());

    let baseline = baseline::source(baseline).read(head).ok()?;
    let command = format!(
        "check {:?} {} {baseline:?}",
        report.only,
        head.revision().is_some()
    );
    Reuse::open(head, None, options, &command)
}

/// Returns the results of the skipped entrypoints, each after its position among all.
pub fn load(reuse: Option<&Reuse>, analysis: &Analysis) -> Result<Vec<(usize, Stored)>, Error> {
    let mut all = Vec::new();
    for (position, path) in all_entrypoints(analysis.snapshot()).iter().enumerate() {
        if let Some(result) = reuse.and_then(|it| it.result(path)) {
            all.push((
                position,
                Stored::deserialize(result).map_err(|cause| damaged().because(cause))?,
            ));
        }
    }
    Ok(all)
}

/// Stores the results of the analysed entrypoints.
pub fn save(reuse: &Reuse, analysis: &Analysis, report: &Report) {
    reuse.save_check(analysis, |index| {
        let report = Cached::new(report, analysis.snapshot().repository(), index)?;
        serde_json::to_value(Stored {
            report,
            init: init_benefit(analysis, index),
        })
        .ok()
    });
}

/// Computes [`Stored::init`] for an analysed entrypoint.
pub fn init_benefit(analysis: &Analysis, index: usize) -> Option<bool> {
    init::internal::benefit(analysis, index).map(|it| it == Benefit::ResolvesError)
}

pub fn damaged() -> Error {
    Error::new("cannot read a result in the cache").help("pass --no-cache")
}
