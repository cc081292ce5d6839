//! Items for the other fluxlint crates. They are not part of the API, and may change in any release.

pub use schema::internal::{
    Correction, Dictionary, Names, Site, Witnesses, flux_kinds, is_slip, is_typo, nearest,
};
pub use schema::{
    Availability, DEFAULT_FLUX_CONTROLLERS, FluxRelease, Schema, flux_availability, flux_controller,
};

pub use crate::cache::{evict, retained};
pub use crate::diagnostic::{Conversion, SkippedPolicy, conversion};
pub use crate::inputs::has_unknown_values;
pub use crate::pass::{Reuse, run_cancellable};
pub use crate::proofs::Proofs;
pub use crate::secrets::{
    chart_secrets, consumed as consumed_secrets, is_in_names, values as secret_values,
};
pub use crate::update::{check_summarised_updates, crd_skip_reason, forced_deletions};

/// Returns the correction that the help of a diagnostic describes, which applies at its span.
pub fn correction(diagnostic: &crate::Diagnostic) -> Option<&Correction> {
    diagnostic.correction.as_ref()
}

/// Whether the value that a diagnostic rejects contains `${`.
pub fn has_placeholder(diagnostic: &crate::Diagnostic) -> bool {
    diagnostic.has_placeholder
}
