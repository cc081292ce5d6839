//! References of workloads, certificates and routes that do not resolve.

use catalog::Usage;
use ecow::EcoString;

/// A [`crate::Cause::Reference`] import that does not resolve.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct BrokenReference {
    /// The import, by index in [`crate::Linked::imports`].
    pub import: usize,
    /// The purpose of the reference.
    pub usage: Usage,
    /// The reason that it does not resolve.
    pub defect: Defect,
    /// Whether the referring object is certain not to work. Otherwise it blocks nothing.
    pub is_certain: bool,
}

/// The facts about a reference that has no rule of its own.
#[derive(Clone, Debug)]
pub struct Declared {
    /// The symptom in a cluster.
    pub effect: Option<EcoString>,
    /// Why the reference fails although its target exists, as a predicate of the target.
    pub failure: Option<EcoString>,
    /// Whether the object is not reconciled without the target.
    pub is_need: bool,
    /// Whether the object works in part without the target.
    pub is_tolerated: bool,
    /// Whether a target in another namespace needs a ReferenceGrant.
    pub needs_grant: bool,
}

/// The reason that a reference does not resolve.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Defect {
    /// Nothing creates the object.
    Missing,
    /// The object lacks the key, port or listener. It has these instead.
    MissingPart(Vec<EcoString>),
    /// No listener of the Gateway allows routes from the route's namespace.
    NotAllowed,
    /// No ReferenceGrant permits the reference to another namespace.
    NotGranted,
}
