//! What a comparison needs to know about a fault, beyond its fingerprint.

use std::collections::BTreeSet;

use ecow::EcoString;
use model::Identity;
use yaml::Span;

/// The facts by which a fault can be new although its fingerprint is not. They are neither
/// redacted nor stored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Extent {
    /// Its locations, if its members do not list the objects.
    pub affected: Vec<Affected>,
    /// The unused keys, variables or objects that may have been meant as what is missing.
    pub near_misses: BTreeSet<EcoString>,
}

/// One location of a fault that a rule reports once for several objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Affected {
    /// The object.
    pub object: Identity,
    /// What distinguishes the fault from others of the rule in that object, such as a variable.
    pub cause: EcoString,
    /// The faulty value, or [`Span::NONE`] if the fault is about the whole object.
    pub span: Span,
}
