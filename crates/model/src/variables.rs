//! The substitution variables of a Kustomization.

use std::collections::{BTreeMap, BTreeSet};

use ecow::EcoString;
use yaml::Span;

use crate::Identity;

/// The variables of `postBuild`. They may contain the values of Secrets.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct VariableScope {
    /// The values by name; `None` if unknown.
    pub values: BTreeMap<EcoString, Option<EcoString>>,
    /// Whether further variables may be defined outside Git.
    pub is_open: bool,
    /// The variables of `values` that the objects use.
    #[doc(hidden)]
    pub resolved: BTreeSet<EcoString>,
    /// The uses of other variables, with or without a default.
    #[doc(hidden)]
    pub undefined: Vec<VariableUse>,
    /// The uses of empty variables that get a default in every expression.
    #[doc(hidden)]
    pub defaulted: Vec<VariableUse>,
}

/// An expression that names a variable.
#[derive(Clone, Debug)]
pub struct VariableUse {
    /// The variable.
    pub name: EcoString,
    /// The object, before substitution.
    pub object: Identity,
    /// The location of the expression.
    pub span: Span,
}
