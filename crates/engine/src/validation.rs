//! Runs the validation pass for the graph of an entrypoint.

use config::Date;
use model::RenderedEntrypoint;
use validation::Validation;

use crate::Snapshot;

pub(crate) fn run(snapshot: &Snapshot, entrypoint: &RenderedEntrypoint, today: Date) -> Validation {
    let config = snapshot.config();
    let mut validation = Validation::run_cached(
        entrypoint,
        config,
        &crate::kyverno::run,
        snapshot.validation_cache(),
    );
    lint::unblock_suppressed(
        &mut validation,
        entrypoint,
        config,
        snapshot.source_map(),
        Some(today),
    );
    validation
}
