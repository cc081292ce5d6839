//! Items for the other crates of fluxlint. They can change in any release.

use config::Config;
use model::RenderedEntrypoint;
use validation::Validation;

pub use crate::build::base::Base;
use crate::types::KindKey;
pub use crate::types::fields::has_value;
pub use crate::types::missing::{Gap, Missing, Slip};
use crate::{ClusterResourceRef, Export, Import, Linked, Options, ProviderEvidence};

/// Like [`Linked::validated`], for a cluster that has applied `base`.
pub fn link<'a>(
    (entrypoint, config): (&'a RenderedEntrypoint, &'a Config),
    options: Options<'a>,
    validation: Validation,
    base: Option<&Base<'_>>,
) -> Linked<'a> {
    Linked::after(entrypoint, config, options, validation, base)
}

/// Returns the decision on an import for which [`Linked::is_missing`] holds.
pub fn missing(linked: &Linked<'_>, import: &Import) -> Option<Missing> {
    linked.missing(import)
}

/// Whether the entrypoint has no bootstrap manifest, and the user has not named it either.
pub fn is_root_guessed(linked: &Linked<'_>) -> bool {
    linked.is_root_guessed()
}

/// Whether there is a base revision, and the cluster that runs it lacks a resource.
pub fn is_added(linked: &Linked<'_>, resource: &ClusterResourceRef) -> bool {
    linked.additions.contains(resource)
}

/// Whether the assumed provider is a component or one of its objects.
pub fn is_in_git(evidence: &ProviderEvidence) -> bool {
    evidence.is_in_git()
}

/// Like [`crate::Exports::controllers`], for any kind.
pub fn controllers(linked: &Linked<'_>, cluster: &str, group: &str, kind: &str) -> Vec<Export> {
    (linked.exports).controllers_of(&KindKey::new(cluster, group, kind))
}
