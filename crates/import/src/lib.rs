//! Converts manifests, kustomizations and HelmReleases to a package.
//!
//! The objects come from [`source`] as Flux applies them. Each becomes a [`Resource`], whose
//! literals [`references`] replaces with outputs. [`proof`] compiles the text and compares it.

mod compare;
mod convert;
mod print;
mod proof;
mod references;
mod release;
mod resources;
mod secrets;
mod source;
mod spelling;
mod variables;

/// Items for the command line. They can change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::convert::{ImportOptions, Imported, import};
}
