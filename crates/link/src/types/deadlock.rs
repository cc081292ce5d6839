//! Dependency cycles between components.

use yaml::Span;

use crate::types::edge::{EdgeKind, Explained};
use crate::types::import::Cause;

/// Components that wait for each other.
#[derive(Clone, Debug)]
pub struct Deadlock {
    /// The edges of a shortest cycle, each waiting for the next. Edges between the phases of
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
    /// If the cycle passes through unrendered components, the index of the import that only
    /// they could satisfy. They may not provide it at all, but nothing else does.
    pub circle_import: Option<usize>,
    /// All such imports in the deadlock.
    pub too_late: Vec<usize>,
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
