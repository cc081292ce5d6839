//! The effect of reconciling a head revision on a cluster that runs the base revision.
//!
//! [`Transition::new`] pairs the components and objects of two renderings of an entrypoint, and
//! follows each deletion through Flux objects, Namespaces and CRDs.

mod build;
mod deletion;
mod policy;
mod revision;
mod types;

pub use policy::{holds_data, is_crd, is_namespace, prunes_with_old_spec, reinstall_reason};
pub use types::{
    Cascade, Compared, ComponentPair, Fate, Pair, Removal, Retention, Side, Transition, Uncompared,
};
