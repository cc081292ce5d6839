//! Deprecated aliases of renamed items.

#[doc(hidden)]
#[deprecated(note = "renamed to `RenderedEntrypoint`")]
pub type World = crate::RenderedEntrypoint;
