//! Items for the other crates of fluxlint. They can change in any release.

use engine::Analysis;

use crate::document::Document;
use crate::draft::Draft;
pub use crate::exposure::{Exposure, SOURCE_IGNORE, exposure};
pub use crate::integration::{
    Addition, Address, BotBranches, Fleet, Integration, Setting, needs_kyverno,
};
pub use crate::merge::{Merged, merge};
pub use crate::propose::{Plan, plan};
pub use crate::renovate::{Automerge, Bypass, Repository};
pub use crate::triage::Triage;
use crate::{gather, print};

/// Adds the `baseline` key to a valid configuration that names none.
pub fn with_baseline(config: &str, path: &str) -> String {
    let mut document = Document::new(config);
    document.remove("baseline");
    document.append(&print::baseline(path));
    document.finish()
}

/// Adds the proposed `updates.rules` to a valid configuration. Returns `None` if it has that key.
pub fn with_update_rules(config: &str) -> Option<String> {
    let mut document = Document::new(config);
    if document.has_path(&["updates", "rules"]) {
        return None;
    }

    if document.has_entries("updates") {
        document.extend_lists("updates", print::UPDATE_RULES);
    } else {
        document.remove("updates");
        document.append(print::UPDATE_RULES);
    }
    Some(document.finish())
}

/// The effect of the `externals` entries that `init` would add.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Benefit {
    /// They record assumptions or resolve warnings.
    Declares,
    /// At least one resolves an error.
    ResolvesError,
}

/// Returns what `init` would achieve for an analysed project, or `None` if it would add no entry.
/// It concerns the entrypoint at `index`, so that shards and stored results give the same answer.
pub fn benefit(analysis: &Analysis, index: usize) -> Option<Benefit> {
    let mut draft = Draft::default();
    gather::entrypoints(&mut draft, analysis, index..index + 1);
    let active = draft.needs().filter(|need| need.is_active());
    let benefits = active.map(|need| {
        if need.is_error {
            Benefit::ResolvesError
        } else {
            Benefit::Declares
        }
    });
    benefits.max()
}
