//! Kubernetes API groups, built-in kinds, their scopes, and CustomResourceDefinitions.

mod crd;
mod group;
#[doc(hidden)]
pub mod internal;
mod kinds;

pub use crd::{Crd, CrdVersion};
pub use group::{BUILTIN_NAMESPACES, is_aggregated, is_builtin, is_flux, split_api_version};
pub use kinds::{Kind, NEWEST, Release, Scope, kind, kinds_of, scope, served};
