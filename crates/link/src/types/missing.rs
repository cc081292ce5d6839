//! Resources that components need and nothing provides.

use ecow::EcoString;

/// The evidence in Git about a resource that nothing provides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap {
    /// The change deletes it. Has its provider in the base, and the reason to doubt the deletion.
    Removed(EcoString, Option<EcoString>),
    /// The reference or its target has an evident mistake.
    Slip(Slip),
    /// Its consumers depend on this component, whose source is unavailable.
    Unreadable(usize),
    /// Git manages nothing of its kind, or it belongs to the platform.
    Unmanaged,
    /// Nothing.
    Unexplained,
}

/// A mistake that explains a missing resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Slip {
    /// This file defines it, but no kustomization lists the file.
    Omitted(EcoString),
    /// It exists in this namespace.
    Namespace(EcoString),
    /// It exists with this kind.
    Kind(&'static str),
    /// This name exists.
    Typo(EcoString),
}

/// The decision on a resource that nothing provides.
#[derive(Clone, Debug)]
pub struct Missing {
    /// The explanation.
    pub gap: Gap,
    /// Whether its absence is an error, provided that the entrypoint is right.
    pub is_error: bool,
    /// Whether the base revision needs it too, and does not provide it either.
    pub is_existing: bool,
    /// Whether the base revision leaves it in the running cluster.
    pub is_live: bool,
}
