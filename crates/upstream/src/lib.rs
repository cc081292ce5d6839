//! Compares the native renderers with the upstream programs on `PATH`.
//!
//! An [`Engine`] runs kustomize and helm on the same input as the native renderers. It either
//! compares the output object by object or substitutes the upstream output. Nothing from the
//! repository is executed: programs come only from `PATH` and read copies of the files.

#![forbid(unsafe_code)]

mod checkout;
mod compare;
mod engine;
mod flux_program;
mod helm_program;
mod kustomize_program;
mod objects;
mod program;

pub use compare::{Change, Difference};
pub use engine::{Comparison, Engine, Role, Verdict};
pub use program::{Program, Programs};
