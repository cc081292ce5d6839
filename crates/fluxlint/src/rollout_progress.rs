//! The progress of a rollout on standard error: a line per event and, on a terminal, a live list of
//! the running objects.

use std::collections::BTreeMap;
use std::io::{IsTerminal, Write};
use std::time::{Duration, Instant};

use anstyle::{AnsiColor, Style};
use rollout::{Phase, Status};

use crate::output::{self, single_line};

/// The minimum time between updates of the live list.
pub const REDRAW_INTERVAL: Duration = Duration::from_millis(100);
const MAX_LISTED: usize = 8;

/// The display. Its live list is erased on drop.
pub struct RolloutProgress {
    quiet: bool,
    is_live: bool,
    started: Instant,
    /// The phase of each object, and when it began.
    phases: BTreeMap<String, (Phase, Instant)>,
    /// The parent of each object that is shown in a tree.
    groups: BTreeMap<String, String>,
    drawn_lines: usize,
    drawn_at: Instant,
}

impl RolloutProgress {
    /// Creates a display, which prints nothing if `quiet` is set.
    pub fn new(quiet: bool) -> Self {
        let is_plain = std::env::var_os("CI").is_some()
            || std::env::var_os("TERM").is_some_and(|term| term == "dumb");
        RolloutProgress {
            quiet,
            is_live: !quiet && !is_plain && std::io::stderr().is_terminal(),
            started: Instant::now(),
            phases: BTreeMap::new(),
            groups: BTreeMap::new(),
            drawn_lines: 0,
            drawn_at: Instant::now(),
        }
    }

    /// Shows the live list as a tree. `groups` maps objects to the names of their parents.
    pub fn set_groups(&mut self, groups: BTreeMap<String, String>) {
        self.groups = groups;
    }

    /// Erases the live list, so that `work` can use the terminal.
    pub fn suspend<T>(&mut self, work: impl FnOnce() -> T) -> T {
        self.draw(&[]);
        work()
    }

    fn log(&mut self, line: &str) {
        if !self.quiet {
            self.draw(&[]);
            output::eprint(&format!(
                "{:6.1}s  {line}",
                self.started.elapsed().as_secs_f64()
            ));
        }
    }

    fn live_lines(&self) -> Vec<String> {
        let in_phase = |wanted| {
            self.phases
                .iter()
                .filter(move |(_, (phase, _))| *phase == wanted)
        };
        let mut tree = BTreeMap::<_, Vec<_>>::new();
        for (object, (_, since)) in in_phase(Phase::Running).take(MAX_LISTED) {
            let line = format!("{} ({}s)", single_line(object), since.elapsed().as_secs());
            tree.entry(self.groups.get(object)).or_default().push(line);
        }

        let running = tree
            .into_iter()
            .flat_map(|(group, children)| self.group_lines(group, &children));
        let total = format!(
            "{:6.1}s  {} of {} ready, {} running",
            self.started.elapsed().as_secs_f64(),
            in_phase(Phase::Ready).count(),
            self.phases.len(),
            in_phase(Phase::Running).count()
        );
        running.chain([total]).collect()
    }

    fn group_lines(&self, group: Option<&String>, children: &[String]) -> Vec<String> {
        let heading = group.map(|group| {
            let members = self
                .groups
                .iter()
                .filter(|(object, parent)| *parent == group && self.phases.contains_key(*object));
            let ready = members
                .clone()
                .filter(|(object, _)| matches!(self.phases.get(*object), Some((Phase::Ready, _))));
            format!(
                "{}: {} of {} ready",
                single_line(group),
                ready.count(),
                members.count()
            )
        });

        let branches = children
            .iter()
            .enumerate()
            .map(|(index, child)| match group {
                None => format!("running   {child}"),
                Some(_) if index + 1 < children.len() => format!("├─ {child}"),
                Some(_) => format!("└─ {child}"),
            });

        heading
            .into_iter()
            .chain(branches)
            .map(|line| format!("         {line}"))
            .collect()
    }

    /// Replaces the live list. Line wrapping is disabled meanwhile, so that each line is one row.
    fn draw(&mut self, lines: &[String]) {
        let mut frame = "\x1b[A\x1b[2K".repeat(self.drawn_lines);
        if !lines.is_empty() {
            frame += &format!("\x1b[?7l{}\n\x1b[?7h", lines.join("\n"));
        }
        // Failing to show progress must not fail the run.
        let _ = std::io::stderr().write_all(frame.as_bytes());
        self.drawn_lines = lines.len();
        self.drawn_at = Instant::now();
    }
}

impl cluster::Progress for RolloutProgress {
    fn status(&mut self, object: &str, status: &Status) {
        if self
            .phases
            .get(object)
            .is_none_or(|(phase, _)| *phase != status.phase)
        {
            self.phases
                .insert(object.into(), (status.phase, Instant::now()));
        }

        let is_logged = match status.phase {
            Phase::Ready | Phase::Failed => true,
            Phase::Running => !self.is_live || !status.message.is_empty(),
            _ => false,
        };
        if is_logged {
            self.log(&status_line(object, status));
        }
    }

    fn notice(&mut self, message: &str) {
        self.log(&single_line(message));
    }

    fn tick(&mut self) {
        if self.is_live
            && !self.phases.is_empty()
            && (self.drawn_lines == 0 || self.drawn_at.elapsed() >= REDRAW_INTERVAL)
        {
            self.draw(&self.live_lines());
        }
    }
}

impl Drop for RolloutProgress {
    fn drop(&mut self) {
        self.draw(&[]);
    }
}

/// Formats the status of an object, with colours.
pub fn status_line(object: &str, status: &Status) -> String {
    let style = match status.phase {
        Phase::Ready => AnsiColor::Green.on_default(),
        Phase::Failed => AnsiColor::BrightRed.on_default(),
        Phase::Declined => AnsiColor::Yellow.on_default(),
        _ => Style::new(),
    };

    let detail = match (status.duration, status.message.as_str()) {
        (Some(duration), _) => format!("{object} ({:.1}s)", duration.as_secs_f64()),
        (None, "") => object.into(),
        (None, message) => format!("{object}: {message}"),
    };
    format!(
        "{style}{:8}{style:#}  {}",
        status.phase.name(),
        single_line(&detail)
    )
}
