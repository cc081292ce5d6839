//! Runs all checks on an entrypoint.

use config::Config;
use model::RenderedEntrypoint;
use rayon::prelude::*;

use crate::{Cluster, Diagnostic, clusters, secrets};

const PASSES: &[fn(&Cluster<'_>) -> Vec<Diagnostic>] = &[
    crate::inputs::check,
    crate::served::check,
    crate::objects::check,
    crate::conflicts::check,
    crate::community::check,
];

/// The diagnostics of one entrypoint.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Validation {
    /// The diagnostics by cluster, then by check.
    pub diagnostics: Vec<Diagnostic>,
}

impl Validation {
    /// Validates every object that the entrypoint applies.
    pub fn run(entrypoint: &RenderedEntrypoint, config: &Config) -> Self {
        let mut validation = Validation::default();
        for cluster in clusters(entrypoint, config) {
            let mut found: Vec<_> = PASSES
                .par_iter()
                .flat_map_iter(|pass| pass(&cluster))
                .collect();
            secrets::redact(&cluster, &mut found);
            validation.extend(found);
        }
        validation
    }

    /// Adds the results of an external check. They must not contain Secret values.
    pub fn extend(&mut self, diagnostics: impl IntoIterator<Item = Diagnostic>) {
        self.diagnostics.extend(diagnostics);
    }
}
