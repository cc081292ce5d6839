//! The methods with which a rule describes the [extent](crate::finding::Extent) of a fault.

use ecow::EcoString;
use model::Identity;
use yaml::Span;

use crate::FindingBuilder;
use crate::finding::Affected;

impl FindingBuilder<'_, '_> {
    /// Lists all objects that have the fault, so that a comparison can decide for each whether it
    /// is new. Fingerprints do not depend on them.
    pub(crate) fn affects<'o>(self, objects: impl IntoIterator<Item = &'o Identity>) -> Self {
        self.affects_values("", objects.into_iter().map(|object| (object, Span::NONE)))
    }

    /// Like [`Self::affects`], for values that have the fault because of `cause`.
    pub(crate) fn affects_values<'o>(
        mut self,
        cause: &str,
        values: impl IntoIterator<Item = (&'o Identity, Span)>,
    ) -> Self {
        for (object, span) in values {
            self.diagnostic.extent.affected.push(Affected {
                object: object.clone(),
                cause: cause.into(),
                span,
            });
        }
        self
    }

    /// Names what exists in place of the missing thing, and has no other use. A change that adds
    /// such a name is a failed repair.
    pub(crate) fn near_misses(mut self, names: impl IntoIterator<Item = EcoString>) -> Self {
        self.diagnostic.extent.near_misses.extend(names);
        self
    }
}
