//! The substitution variables of a Kustomization.

use std::collections::BTreeMap;

use ecow::EcoString;

/// The variables of `postBuild`. They may contain the values of Secrets.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct VariableScope {
    /// The values by name; `None` if unknown.
    pub values: BTreeMap<EcoString, Option<EcoString>>,
    /// Whether further variables may be defined outside Git.
    pub is_open: bool,
}
