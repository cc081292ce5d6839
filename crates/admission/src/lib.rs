//! Kubernetes admission control without a cluster.
//!
//! * [`pod_security`] checks pod templates against the Pod Security Standards.
//! * [`policy`] evaluates ValidatingAdmissionPolicies.
//! * [`kyverno`] prepares the input of the `kyverno` program and reads its report.
//! * [`Request`] and [`match_labels`] match the rules and selectors of policies and webhooks.
//!
//! Nodes must be canonical. A result that depends on an unknown value, the requesting user or an
//! unknown server default is undecided, and is never returned as a violation.

mod constraint;
mod defaults;
mod fields;
#[doc(hidden)]
pub mod internal;
pub mod kyverno;
pub mod pod_security;
pub mod policy;
mod request;
mod selector;

pub use fields::pod_template;
pub use request::{Namespace, Request, pluralize};
pub use selector::{Match, match_labels};
