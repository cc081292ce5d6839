//! Generates and evaluates Kubernetes NetworkPolicies.
//!
//! A front end fills a [`Network`] with workloads and their connections. [`Network::policies`]
//! returns the policies that allow those connections, and [`Evaluator`] compares them with
//! existing policies. Traffic that a policy cannot describe exactly is listed as a [`Gap`].

mod address;
mod declared;
mod evaluate;
mod generate;
mod hint;
mod infer;
mod network;
mod policy;
mod scope;
mod selector;
mod service;
mod strings;
mod traffic;
mod unknown;
mod words;
mod workload;

pub use declared::InvalidDeclaration;
pub use evaluate::{Denial, Evaluator, UnusedRule};
pub use generate::{Direction, Policy, Rule};
pub use network::{Connection, Gap, GapKind, Network, Peer, Reason};
pub use selector::Labels;
pub use service::{Port, PortValue, Service, ServicePort};
pub use workload::Workload;

/// Items for fluxlint's own crates. They are not part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::address::{ServiceAddress, service_addresses};
    pub use crate::infer::{Inference, Inferred, Manifest, Origin};
    pub use crate::policy::{Access, Blocker, Enforcement, POLICY_KINDS, Policies, Selection};
    pub use crate::scope::limit;
    pub use crate::strings::{
        Host, LocalAddress, Scalar, Type, Word, classify, is_host_key, is_variable_name, scalars,
        uncommented_lines, variables, words,
    };
    pub use crate::traffic::{Call, End, Flow, Outcome, Purpose, Traffic, Written};
    pub use crate::unknown::{Doubt, Summary, doubt, summaries};
}
