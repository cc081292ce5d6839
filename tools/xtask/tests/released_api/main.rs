//! Uses every public item of every release. If this does not compile, a change breaks callers:
//! see "Compatibility" in docs/architecture.md.

#![allow(warnings, clippy::all)]

include!("api.rs");
include!("earlier.rs");
