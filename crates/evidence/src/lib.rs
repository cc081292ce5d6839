//! The evidence file of `fluxlint verdict`, and the rules for trusting it.
//!
//! A reader calls [`Evidence::read`], [`Evidence::verify`] and [`Verdict::accept`], in that
//! order. Each returns a [`Decline`] unless it has explicit grounds to continue.

mod document;
mod read;
mod source;
mod trust;

pub use document::{
    Assumption, Binding, Entrypoint, Evidence, EvidenceFile, Finding, Release, RenderMode,
    SCHEMA_VERSION, Status, Verdict,
};
pub use read::MAX_BYTES;
pub use source::{Revision, Source};
pub use trust::Decline;
