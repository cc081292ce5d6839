//! The input and output of `kyverno apply`, for `ClusterPolicy` and `Policy` objects.
//!
//! Policies are untrusted, so only rules that read nothing but the request reach the program.

mod exclusions;
mod invocation;
mod policy;
pub(crate) mod wildcard;

pub use exclusions::Exclusions;
pub use invocation::{Failure, Invocation, Report};
pub use policy::{Policy, Rule};
