//! The queries of an editor, as plain functions over an analysis.
//!
//! `outline` scans the buffer, and `context` pairs its document with the rendered objects. Each
//! query combines what `schemas`, `chart`, `names`, `variables`, `files` and `packages` know about
//! the field at the cursor. Values pass `secrets` before they are shown.

mod chart;
mod complete;
mod context;
mod describe;
mod files;
mod hover;
mod markdown;
mod names;
mod navigate;
mod outline;
mod packages;
mod query;
mod rendered;
mod schemas;
mod secrets;
mod shape;
mod variables;

use query::{Completion, Cursor, Hover, Target};

/// Items for the language server. They can change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::complete::complete;
    pub use crate::hover::hover;
    pub use crate::navigate::{definitions, references};
    pub use crate::query::{Completion, Cursor, Hover, Target};
    pub use crate::rendered::rendered;
}
