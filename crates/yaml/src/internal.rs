//! Items for the other crates of fluxlint. They are not part of the supported API.

pub use crate::json_read::from_json_within;
