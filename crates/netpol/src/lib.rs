//! Generates and evaluates Kubernetes NetworkPolicies.
//!
//! A front end fills a [`Network`] with workloads and their connections. [`Network::policies`]
//! returns the policies that allow those connections, and [`Evaluator`] compares them with
//! existing policies. Traffic that a policy cannot describe exactly is listed as a [`Gap`].

mod declared;
mod evaluate;
mod generate;
mod network;
mod selector;
mod service;
mod workload;

pub use declared::InvalidDeclaration;
pub use evaluate::{Denial, Evaluator, UnusedRule};
pub use generate::{Direction, Policy, Rule};
pub use network::{Connection, Gap, GapKind, Network, Peer, Reason};
pub use selector::Labels;
pub use service::{Port, PortValue, Service, ServicePort};
pub use workload::Workload;
