//! The labels on the edges of the event graph.

use ecow::EcoString;
use yaml::Span;

/// The kind of an edge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum EdgeKind {
    /// The phases of one component follow each other.
    Own,
    /// A component waits for a `dependsOn` entry.
    DependsOn,
    /// The Flux object is one of the parent's objects.
    AppliedBy,
    /// `wait: true`: the parent waits for the objects it applies.
    Waits,
    /// A component waits for a `healthChecks` entry.
    HealthCheck,
    /// An import waits for a matching export.
    Import,
    /// An unrendered component may satisfy an otherwise unresolved import.
    Suspect,
    /// The name of an unrendered component suggests that it installs a missing CRD.
    Likely,
    /// The component is suspended: it does not start.
    Suspended,
    /// Flux fails to build the component, or validation finds an error in it.
    Failed,
    /// A fail-closed webhook rejects the apply until its pods are ready.
    Admission,
}

impl EdgeKind {
    /// Whether the repository declares this order. Flux enforces a declared order, and reaches
    /// any other by failing and retrying.
    pub fn is_declared(self) -> bool {
        matches!(
            self,
            EdgeKind::Own
                | EdgeKind::DependsOn
                | EdgeKind::AppliedBy
                | EdgeKind::Waits
                | EdgeKind::HealthCheck
        )
    }
}

/// The reason why one event waits for another. [`crate::Linked::explain`] describes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reason {
    /// The kind of edge.
    pub why: EdgeKind,
    /// The import, by index in [`crate::Linked::imports`].
    pub import: Option<usize>,
    /// The location of the requirement.
    pub span: Span,
    /// The location that creates the required resource.
    pub made: Option<Span>,
}

impl Reason {
    pub(crate) fn new(why: EdgeKind, span: Span) -> Self {
        Reason {
            why,
            import: None,
            span,
            made: None,
        }
    }
}

/// The description of an edge, for messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explained {
    /// One clause, without a full stop.
    pub message: EcoString,
    /// The location of the requirement.
    pub span: Option<Span>,
    /// The location that creates the required resource.
    pub made: Option<Span>,
    /// The component that waits.
    pub component: Option<usize>,
}
