//! Recovers what the released [`Diagnostic`] has only as a string.

use crate::Diagnostic;

/// Iterates over the names and field paths that the message of a diagnostic quotes.
pub(crate) fn quoted_names(diagnostic: &Diagnostic) -> impl Iterator<Item = &str> {
    model::internal::message::quoted(&diagnostic.message).filter(|name| !name.contains(' '))
}
