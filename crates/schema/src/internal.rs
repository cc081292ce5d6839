//! Items for the other crates of fluxlint. They are not part of the API.

use crate::Options;
pub use crate::browse::{Definitions, served_kinds};
pub use crate::names::dictionary::{Dictionary, is_slip};
pub use crate::names::suggest::{Names, is_typo, nearest};
pub use crate::names::survey::{Reference, Survey, UndeclaredField, has_outline, survey};

/// The oldest and the newest minor release that a cluster may run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Possible {
    pub kubernetes: [u16; 2],
    pub flux: [u16; 2],
}

/// Limits the releases that make a violation version-dependent by accepting the field.
pub fn with_possible(options: Options, possible: Possible) -> Options {
    let possible = Some(possible);
    Options {
        possible,
        ..options
    }
}

/// Returns the releases that [`with_possible`] set.
pub fn possible(options: &Options) -> Option<Possible> {
    options.possible
}
