//! `--watch`: runs `check` or `review` again whenever an input changes.

mod events;
mod git;
mod inputs;
mod paths;

use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::Instant;

use engine::{Error, Project, RenderCache, RenderOptions};

use crate::cli::RepoArgs;
use crate::project::Revisions;
use crate::{Outcome, failure, output};
pub use git::GitDirectories;
use inputs::Inputs;
pub use paths::{is_editor_file, resolve};

/// A command that can run once, or again after every change.
pub trait Task {
    /// The result of an analysis. Dropping it frees the rendered objects.
    type Analysed;

    fn flags(&self) -> Flags<'_>;

    fn render_options(&mut self) -> &mut RenderOptions<'static>;

    /// Applies the flags to the project's configuration, and opens its base.
    fn revisions(&self, head: Project) -> Result<Revisions, Error>;

    /// Renders the revisions and runs the rules.
    fn analyse(&self, revisions: &Revisions) -> Result<Self::Analysed, Error>;

    /// Applies the baseline, writes the reports and decides the exit status.
    fn report(
        &self,
        revisions: &Revisions,
        analysed: &mut Self::Analysed,
        started: Instant,
    ) -> Result<Outcome, Error>;
}

/// The flags that determine what a task reads and writes.
pub struct Flags<'a> {
    pub repo: &'a RepoArgs,
    pub watch: bool,
    pub has_base: bool,
    pub has_fleet: bool,
    pub inputs: Vec<&'a PathBuf>,
    pub outputs: Vec<&'a PathBuf>,
}

/// Runs a task once, or with `--watch` until it is interrupted.
pub fn run(task: impl Task) -> Result<Outcome, Error> {
    let (started, flags) = (Instant::now(), task.flags());
    if flags.watch {
        return watch(task);
    }

    let head = if flags.has_fleet {
        crate::fleet::open_tenant(flags.repo)?
    } else {
        crate::project::open(flags.repo)?
    };
    let revisions = task.revisions(head)?;
    let mut analysed = task.analyse(&revisions)?;
    let outcome = task.report(&revisions, &mut analysed, started);
    // The process is about to exit. Freeing the objects one by one takes as long as linking them.
    std::mem::forget(analysed);
    outcome
}

/// Runs until it is interrupted, the repository is removed or standard output is closed.
fn watch(mut task: impl Task) -> Result<Outcome, Error> {
    if task
        .flags()
        .inputs
        .iter()
        .any(|path| *path == Path::new("-"))
    {
        return Err(Error::new("--watch cannot read standard input again")
            .help("save the input to a file, and pass that instead of `-`"));
    }

    let cache = task.render_options().cache.get_or_insert_default().clone();
    let mut started = Instant::now();
    let render_options = task.render_options().clone();
    let mut inputs = Inputs::new(&task, render_options)?;
    loop {
        answer(&task, &mut inputs, &cache, started);
        if output::is_stdout_closed() {
            return Ok(Outcome::Clean);
        }
        if let Some(network) = &mut task.render_options().network {
            // The first answer has resolved the references.
            network.refresh = false;
        }
        started = inputs.wait(&task)?;
    }
}

/// Prints the report or the error, and then the status line.
fn answer(task: &impl Task, inputs: &mut Inputs, cache: &RenderCache, started: Instant) {
    // Each render collects its secrets again, including those of reused builds.
    output::forget_redactors();
    let builds = cache.builds();
    let (built, reused) = (builds.built(), builds.reused());
    let mut result = inputs
        .revisions(task)
        .and_then(|revisions| Ok((task.analyse(&revisions)?, revisions)));
    clear_screen();

    let outcome = match &mut result {
        Ok((analysed, revisions)) => task.report(revisions, analysed, started),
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
