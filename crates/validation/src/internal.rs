//! Items for the other fluxlint crates. They are not part of the API, and may change in any release.

pub use schema::internal::{Dictionary, Names, is_slip, is_typo, nearest};

pub use crate::cache::{evict, retained};
pub use crate::diagnostic::{Conversion, conversion};
pub use crate::pass::run_cancellable;
pub use crate::secrets::{chart_secrets, is_in_names};
pub use crate::update::{crd_skip_reason, forced_deletions};
