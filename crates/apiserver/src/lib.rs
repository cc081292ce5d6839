//! The checks that the Kubernetes API server runs when an object is created or updated.
//!
//! [`validate`] combines an object's schema with the rules that no schema expresses, such as name
//! syntax or a volume mount without a volume. The rules assume each release's default feature
//! gates. Rules that depend on cluster state or server flags are not checked.
//!
//! ```
//! use yaml::Node;
//!
//! let object = Node::map([
//!     ("apiVersion", Node::string("v1")),
//!     ("kind", Node::string("Service")),
//!     ("metadata", Node::map([("name", Node::string("web"))])),
//! ]);
//! let violations = apiserver::check(&object, kubeapi::Release(34));
//! assert_eq!(violations[0].message, "spec.ports: Required value");
//! ```

mod address;
mod admission;
mod api_service;
mod autoscaling;
mod config;
mod cron;
mod disruption;
mod endpoints;
mod field;
mod flow_control;
mod ingress;
mod job;
mod kinds;
mod metadata;
mod names;
mod network_policy;
mod percent;
mod pod;
mod quantity;
mod quota;
mod rbac;
mod scheduling;
mod selector;
mod service;
mod storage;
mod update;
mod workload;

use kubeapi::Release;
use schema::{CrdChecks, Options, Schema, Violation};
use yaml::Node;

pub use update::{ForbiddenChange, check_update, compare_quantities};

/// Items for fluxlint's own crates. They are not part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::cron::check_schedule;
}

/// The oldest and the newest release whose rules are modelled.
const MODELLED: [u16; 2] = [29, kubeapi::NEWEST.0];

/// The violations of one object, by origin.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Validation {
    /// Violations of the schema and its CEL rules.
    pub schema: Vec<Violation>,
    /// Violations of the API server's own rules, in fields that satisfy the schema.
    pub checks: Vec<Violation>,
}

/// Validates a canonical object against its schema, if any, and the API server's own rules.
/// `crd_checks` applies if the object is itself a CRD.
pub fn validate(
    object: &Node,
    schema: Option<&Schema>,
    options: &Options,
    crd_checks: CrdChecks,
) -> Validation {
    let schema = schema.map_or_else(Vec::new, |schema| schema.validate(object, options));
    let possible = schema::internal::possible(options).map_or(MODELLED, |it| it.kubernetes);
    let mut checks = check_within(object, options.release, possible);
    if kinds::type_of(object) == ("apiextensions.k8s.io/v1", "CustomResourceDefinition") {
        checks.extend(schema::validate_crd(object, options.release, crd_checks));
    }
    checks.retain(|check| {
        !schema
            .iter()
            .any(|other| is_within(&check.path, &other.path))
    });
    Validation { schema, checks }
}

fn is_within(path: &str, ancestor: &str) -> bool {
    path.strip_prefix(ancestor)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// Checks the metadata of any object, and the rules of its kind if it is built in.
///
/// Skips unknown values and values of the wrong type, and returns at most 100 violations.
pub fn check(object: &Node, release: Release) -> Vec<Violation> {
    check_within(object, release, MODELLED)
}

fn check_within(object: &Node, release: Release, possible: [u16; 2]) -> Vec<Violation> {
    let [from, to] = possible.map(|end| end.clamp(MODELLED[0], MODELLED[1]));
    let run = |release| field::visit(object, release, kinds::check);
    let mut violations = run(release);
    if !violations.is_empty() {
        for others in (from..=to).map(Release).map(run) {
            for violation in &mut violations {
                violation.version_dependent |= !others
                    .iter()
                    .any(|other| other.path == violation.path && other.span == violation.span);
            }
        }
    }
    violations
}
