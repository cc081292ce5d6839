//! Schemas of built-in kinds, Flux's kinds and custom resources, applied as the API server does.
//!
//! A [`Schema`] comes from the embedded tables, a CRD or a community JSON Schema, and compiles
//! only the parts that an object reaches. Nodes must be [canonical](yaml::canonical). Unknown
//! values are never validated.

mod availability;
mod browse;
mod context;
mod crd;
mod embedded;
mod flux;
mod formats;
#[doc(hidden)]
pub mod internal;
mod lists;
mod names;
mod normalize;
mod path;
mod pattern;
mod rules;
mod schema;
mod shape;
#[doc(hidden)]
pub mod stages;
mod structure;
mod table;
mod values;
mod violation;

pub use availability::{Availability, builtin_availability, has_builtin_table};
pub use context::{Apply, Options};
pub use crd::{CrdChecks, validate_crd};
pub use flux::{DEFAULT_FLUX_CONTROLLERS, FluxRelease, flux_availability, flux_controller};
pub use schema::{Schema, SchemaError, catalog_path};
pub use violation::{Violation, ViolationKind, nearest};
