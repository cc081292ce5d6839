//! `check --fix`: writes the proved fixes, or prints them as a patch.

mod patch;
mod write;

use std::collections::BTreeMap;

use engine::internal::{Decision, Fixed};

use crate::output::{self, count};
pub use patch::print as print_patch;
pub use write::{all as write, skipping_changed};

/// The maximum number of applied and of refused fixes that are listed without `--verbose`.
const MAX_LISTED: usize = 15;

/// The level of detail of the summary.
#[derive(Clone, Copy)]
pub struct Summary {
    pub is_dry_run: bool,
    pub verbose: bool,
    pub quiet: bool,
}

impl Summary {
    /// Prints the applied and the refused fixes to standard error.
    pub fn print(self, fixed: &Fixed) {
        let (applied, refused): (Vec<_>, Vec<_>) =
            (fixed.decisions.iter()).partition(|decision| decision.refusal.is_none());
        let verb = if self.is_dry_run {
            "would fix"
        } else {
            "fixed"
        };
        if !self.quiet && !self.is_dry_run {
            self.list(verb, &applied);
        }
        self.list("not fixed", &refused);
        let mut parts = vec![match (applied.len(), fixed.files.len()) {
            (_, 0) => "no fix applies".into(),
            (fixes, files) => format!(
                "{verb} {} in {}",
                count(fixes, "problem", "problems"),
                count(files, "file", "files")
            ),
        }];
        if fixed.skipped_unsafe > 0 {
            let fixes = count(fixed.skipped_unsafe, "fix needs", "fixes need");
            parts.push(format!("{fixes} --unsafe-fixes"));
        }
        if !fixed.is_complete {
            parts.push("stopped at the limit of analyses, so run it again".into());
        }
        if !self.quiet || !fixed.is_complete {
            output::eprint(&parts.join("; "));
        }
    }

    /// Prints one line for each distinct change.
    fn list(self, verb: &str, decisions: &[&Decision]) {
        let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for decision in decisions {
            let place = decision.location.as_ref().filter(|_| self.verbose);
            // Guesses come first, because the user should check them.
            let key = (
                decision.is_safe,
                decision.rule,
                &decision.title,
                &decision.refusal,
                place,
            );
            groups.entry(key).or_default().push(&decision.location);
        }
        let limit = if self.verbose { usize::MAX } else { MAX_LISTED };
        for ((_, rule, title, refusal, _), places) in groups.iter().take(limit) {
            let mut line = format!("{verb} {rule}");
            if let Some((file, number)) = places.iter().copied().flatten().min() {
                line += &format!(" at {file}:{number}");
            }
            if places.len() > 1 {
                line += &format!(" and {} more", places.len() - 1);
            }
            line += &format!(": {title}");
            if let Some(reason) = refusal {
                line += &format!("; {reason}");
            }
            output::eprint(&line.replace(['\n', '\r'], " "));
        }
        let omitted: usize = groups.values().skip(limit).map(Vec::len).sum();
        if omitted > 0 {
            output::eprint(&format!("{verb} {omitted} more (--verbose lists all)"));
        }
    }
}
