//! Resources that components need and nothing provides.

use std::collections::BTreeMap;

use ecow::EcoString;
use rustc_hash::FxHashMap;
use yaml::Span;

use crate::types::{AssumptionBasis, ClusterResourceRef};

/// The evidence in Git about a resource that nothing provides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap {
    /// The change deletes it. Has its provider in the base, and the reason to doubt the deletion.
    Removed(EcoString, Option<EcoString>),
    /// The reference or its target has an evident mistake.
    Slip(Slip),
    /// A workload of this component has permission to create its kind, but does not mention it.
    Permitted(usize),
    /// The change adds the need, and only a likely provider satisfies it.
    Guessed(Guess),
    /// Git manages nothing of its kind, or it belongs to the platform.
    Unmanaged,
    /// Nothing.
    Unexplained,
}

/// The reason to assume something that no provider names exactly.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Guess {
    /// The category of the evidence.
    pub basis: AssumptionBasis,
    /// The evidence as a clause.
    pub reason: EcoString,
    /// The unrendered component that is the likely provider.
    pub producer: Option<usize>,
}

/// A mistake that explains a missing resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Slip {
    /// This file defines it, but no kustomization lists the file.
    Omitted(EcoString),
    /// It exists in this namespace.
    Namespace(EcoString),
    /// It exists with this kind.
    Kind(EcoString),
    /// This name exists.
    Typo(EcoString),
}

/// The reason why the absence of a resource is not proven.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// The cluster may apply other directories too.
    GuessedRoot,
    /// This component cannot be read in full, and may create it.
    Unavailable(usize),
    /// An object of its kind has a name or namespace with an unknown part that fits.
    UnknownName,
    /// This file has an object whose kind and name are encrypted.
    Encrypted(EcoString),
    /// A workload of this component may create it, and mentions its name.
    Workload(usize),
    /// Something outside Git creates its namespace.
    OutsideNamespace,
    /// Something outside Git installs its CRD.
    OutsideOperator,
    /// The record lacks it, but may be older than an operator or its resource. Has the evidence for that provider.
    NewerThanRecord(EcoString),
    /// It is a Secret or ConfigMap that only pods read.
    HandMade,
    /// This file has a Kustomization that would apply it, and that no build lists.
    AppliedByHand(EcoString),
}

/// The decision on a resource that nothing provides.
#[derive(Clone, Debug)]
pub struct Missing {
    /// The explanation.
    pub gap: Gap,
    /// Whether its absence is an error.
    pub is_error: bool,
    /// The reason why it is not, if it would be one with proof.
    pub doubt: Option<Doubt>,
    /// Whether it evidently comes from outside Git, so that it does not deserve a warning.
    pub is_assumed: bool,
    /// Whether the base revision needs it too, and does not provide it either. If the record proves
    /// the absence, each user is compared with the base instead.
    pub is_existing: bool,
    /// Whether the base revision leaves it in the running cluster.
    pub is_live: bool,
    /// Whether the cluster's record shows that nothing outside Git provides it.
    pub is_absent_from_record: bool,
}

/// A name that is probably wrong, although nothing proves that its object is missing.
#[derive(Clone, Debug)]
pub struct Suspect {
    /// The component, by index.
    pub component: usize,
    /// The index of the object with the name, or `None` for the Flux object.
    pub object: Option<usize>,
    /// The object that it names. The namespace `*` is any.
    pub resource: ClusterResourceRef,
    /// The location of the name.
    pub span: Span,
    /// The reason to doubt it.
    pub suspicion: Suspicion,
}

/// The reason to doubt a name.
#[derive(Clone, Debug)]
pub enum Suspicion {
    /// The change deletes the object, which this component provides in the base.
    Removed(EcoString),
    /// An object requests it from an operator, which does not create it.
    Withheld,
    /// Git has a manifest that it nearly matches.
    Slip(Slip),
    /// It is used once, and this number of objects use a name that is one edit away.
    Rare(EcoString, usize),
    /// The base has a name that is one edit away in its place.
    Replaces(EcoString),
}

/// The number of objects that refer to each name, by cluster and kind.
pub(crate) type Spellings = FxHashMap<(EcoString, EcoString), BTreeMap<EcoString, usize>>;
