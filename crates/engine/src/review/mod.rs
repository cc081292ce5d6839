//! Relates the results of a comparison to the lines and files that the change touches.

mod chart_lines;
mod edited_values;
mod edits;
pub(crate) mod generators;
pub(crate) mod history;
mod patched;
mod placement;
pub(crate) mod quote;
mod resumed;
mod secret_values;
mod unavailable;
mod unlisted;

pub(crate) use edited_values::edited_values;
pub(crate) use edits::{is_kustomization, parent};
pub use history::{commits, default_base};
pub(crate) use placement::place_findings;
pub(crate) use resumed::{affects_hidden, analyse_resumed};
pub(crate) use secret_values::restore_secret_values;
pub(crate) use unavailable::{carry_unavailable, drop_borrowed_findings};
pub(crate) use unlisted::{disabled_entries, unlisted_files};
