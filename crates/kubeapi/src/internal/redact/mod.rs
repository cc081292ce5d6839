//! Finds secret values in text and replaces them.
//!
//! Other crates only collect values. A [`Matcher`] is built from the few values that can reach one
//! object with [`Matcher::exact`], or from all secrets of a repository with [`Values`] and
//! [`Search`], which also weigh what the repository shows in clear.

mod base64;
mod matcher;
mod search;
mod text;
mod url;
mod values;

pub use matcher::Matcher;
pub use search::{Name, Occurrence, Search};
pub use text::{is_token, is_variable};
pub use url::credentials;
pub use values::{Values, decode, is_trivial, recognisable_parts, secret_data};

/// The replacement for a secret value.
pub const MASK: &str = "********";

/// The minimum length of a value that is searched for. A shorter one occurs in unrelated text, so
/// it is replaced only in quotes, or as a word in a message about an object that it can reach.
pub const MIN_LEN: usize = 4;

#[cfg(test)]
mod tests;
