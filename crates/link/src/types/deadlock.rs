//! Dependency cycles between components.

use yaml::Span;

use crate::types::edge::{EdgeKind, Explained};
use crate::types::import::Cause;

/// Components that wait for each other.
#[derive(Clone, Debug)]
pub struct Deadlock {
    /// The edges of the first cycle that a cluster hits, each waiting for the next. Edges between the phases of
    /// one component are omitted.
    pub circle: Vec<Explained>,
    /// The distinct components on that cycle, in order.
    pub on_circle: Vec<usize>,
    /// Further components that are part of the deadlock.
    pub others: Vec<usize>,
    /// Components outside the deadlock that it blocks.
    pub blocked: Vec<usize>,
    /// Edges of the cycle whose removal alone resolves the deadlock, easiest first.
    pub breaks: Vec<Break>,
    /// Whether the cycle consists only of `dependsOn` between Kustomizations, so that the
    /// controller cannot sort them.
    pub only_dependencies: bool,
    /// Indices of the imports that the deadlock leaves unsatisfied.
    pub imports: Vec<usize>,
    /// Always `None`: a resource that no unrendered component can create in time is missing.
    pub circle_import: Option<usize>,
    /// Always empty, for the same reason.
    pub too_late: Vec<usize>,
    /// Whether the deadlock disappears once all objects exist, as in a running cluster.
    pub rebuild_only: bool,
    /// Whether a bootstrap reaches this deadlock without being stopped by another problem.
    pub is_reached: bool,
    /// Whether the deadlock relies on a CRD installer inferred from its name.
    pub likely: bool,
}

/// An edge whose removal resolves a deadlock.
#[derive(Clone, Debug)]
pub struct Break {
    /// The kind of edge.
    pub why: EdgeKind,
    /// The cause, if the edge is an import.
    pub cause: Option<Cause>,
    /// The component that waits.
    pub component: usize,
    /// The component it waits for, if known.
    pub on: Option<usize>,
    /// The location of the requirement.
    pub span: Span,
}
