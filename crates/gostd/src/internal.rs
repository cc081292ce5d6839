//! Items for the other crates of fluxlint. They are not part of the API.

#[cfg(feature = "regexp")]
pub use crate::regexp::compile::{RegexpError, compile_regexp};
