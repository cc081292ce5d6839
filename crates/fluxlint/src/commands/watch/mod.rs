//! `check --watch`: checks again whenever an input changes.

mod events;
mod git;
mod inputs;
mod paths;

use std::io::{IsTerminal, Write};
use std::path::Path;
use std::time::Instant;

use engine::{Error, RenderCache};

use crate::commands::check::Check;
use crate::{Outcome, failure, output};
use inputs::Inputs;

/// Runs until it is interrupted, the repository is removed or standard output is closed.
pub fn run(mut check: Check<'_>) -> Result<Outcome, Error> {
    let args = check.args;
    let mut observed = args.observed.iter().chain(&args.cluster_state);
    if observed.any(|path| path == Path::new("-")) {
        return Err(Error::new("--watch cannot read standard input again")
            .help("save the input to a file, and pass that instead of `-`"));
    }
    let cache = check.render_options.cache.get_or_insert_default().clone();
    let mut started = Instant::now();
    let mut inputs = Inputs::new(&check)?;
    loop {
        answer(&check, &mut inputs, &cache, started);
        if output::is_stdout_closed() {
            return Ok(Outcome::Clean);
        }
        if let Some(network) = &mut check.render_options.network {
            // The first answer has resolved the references.
            network.refresh = false;
        }
        started = inputs.wait(&check)?;
    }
}

/// Prints the report or the error, and then the status line.
fn answer(check: &Check<'_>, inputs: &mut Inputs, cache: &RenderCache, started: Instant) {
    // Each render collects its secrets again, including those of reused builds.
    output::forget_redactors();
    let builds = cache.builds();
    let (built, reused) = (builds.built(), builds.reused());
    let mut result =
        (inputs.revisions()).and_then(|revisions| Ok((check.analyse(&revisions)?, revisions)));
    clear_screen();
    let outcome = match &mut result {
        Ok((checked, revisions)) => check.report(revisions, checked, started),
        Err(error) => Err(error.clone()),
    };
    let status = match outcome {
        Ok(Outcome::Clean) => "passed",
        Ok(Outcome::Findings) => "failed",
        Err(error) => {
            failure::print(&error);
            "stopped by an error"
        }
    };
    let _ = std::io::stdout().flush();
    output::eprint(&format!(
        "{status} in {} ms ({} built, {} reused); watching for changes",
        started.elapsed().as_millis(),
        builds.built() - built,
        builds.reused() - reused,
    ));
    // An invalid configuration must not cost the builds of the previous answer.
    if result.is_ok() {
        drop(result);
        cache.evict_unused();
    }
}

/// Clears the screen, if it shows both the report and the status line.
fn clear_screen() {
    let is_dumb = std::env::var_os("TERM").is_some_and(|term| term == "dumb");
    let mut stdout = std::io::stdout();
    if !is_dumb && stdout.is_terminal() && std::io::stderr().is_terminal() {
        // Failing to clear the screen must not fail the run.
        let _ = write!(stdout, "\x1b[H\x1b[2J").and_then(|()| stdout.flush());
    }
}
