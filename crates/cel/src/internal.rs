//! Items for the other crates of fluxlint. They are not part of the API.

pub use crate::error::{Mistake, mistake};
