//! Deprecated names of renamed public items.

#[doc(hidden)]
#[deprecated(note = "renamed to `ParseError`")]
pub type Fault = crate::ParseError;
