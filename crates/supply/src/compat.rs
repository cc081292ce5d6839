//! Deprecated aliases of renamed public items.

#[doc(hidden)]
#[deprecated(note = "renamed to `LookupLog`")]
pub type Book = crate::LookupLog;

#[doc(hidden)]
#[deprecated(note = "renamed to `Recording`")]
pub type Noted = crate::Recording;

#[doc(hidden)]
#[deprecated(note = "renamed to `Rewriting`")]
pub type Replaced<M> = crate::Rewriting<M>;

#[doc(hidden)]
#[deprecated(note = "renamed to `Content`")]
pub type Held = crate::Content;

#[doc(hidden)]
#[deprecated(note = "renamed to `Bundle`")]
pub type Copy = crate::vendor::Bundle;

#[doc(hidden)]
#[deprecated(note = "renamed to `WriteStats`")]
pub type Written = crate::vendor::WriteStats;
