//! Items for the other crates of fluxlint. They are not part of the API.

pub use crate::browse::{Definitions, served_kinds};
pub use crate::names::correction::{Correction, Site, Witnesses, is_only_match};
pub use crate::names::dictionary::{Dictionary, is_slip};
pub use crate::names::survey::{Reference, Survey, UndeclaredField, has_outline, survey};
use crate::violation::Constraint;
use crate::{Options, Violation};
pub use spelling::internal::{Names, is_typo, nearest};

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

/// Sets the suggestion of a violation to a correction, or removes it.
pub fn with_correction(violation: Violation, correction: Option<Correction>) -> Violation {
    violation.with_correction(correction)
}

/// Returns the correction that a violation suggests.
pub fn correction(violation: &Violation) -> Option<&Correction> {
    violation.correction.as_deref()
}

/// Whether a violation is a null in a field that is not nullable.
pub fn is_null(violation: &Violation) -> bool {
    violation.constraint == Some(Constraint::NotNull)
}

/// Whether the value that a violation quotes contains `text`.
pub fn value_contains(violation: &Violation, text: &str) -> bool {
    violation
        .value
        .as_ref()
        .is_some_and(|value| value.contains(text))
}

/// Iterates over the `apiVersion` and name of the kinds in all releases of Flux.
pub fn flux_kinds() -> impl Iterator<Item = (&'static str, &'static str)> {
    crate::table::FLUX.kinds()
}
