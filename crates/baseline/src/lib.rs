//! Baselines of pre-existing findings.
//!
//! [`Baseline::record`] stores the current findings so that later runs report only new ones. A
//! finding stays suppressed unless it gains a [member](lint::Member) or its severity
//! increases. Entries that no longer match are reported as stale, so that the file only
//! shrinks. Entries of earlier releases keep matching, and [`Stale::rest`] has them in today's form.

mod compat;
mod fingerprint;
#[doc(hidden)]
pub mod internal;
mod matching;
mod record;
mod status;

pub use fingerprint::fingerprint;
pub use matching::{Matching, Stale};
pub use record::{Baseline, Error};
pub use status::classify;
