//! ValidatingAdmissionPolicies and their bindings.

mod binding;
mod compile;
mod environment;
mod evaluate;

pub use binding::{Action, Binding};
pub use compile::{InvalidExpression, Policy};
pub use evaluate::Denial;
