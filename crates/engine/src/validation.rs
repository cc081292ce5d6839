//! Runs the validation pass for the graph of an entrypoint.

use model::RenderedEntrypoint;
use validation::Validation;

use crate::Snapshot;
use crate::analysis::Control;

pub(crate) fn run(
    snapshot: &Snapshot,
    entrypoint: &RenderedEntrypoint,
    control: &Control,
) -> Validation {
    let (configs, cache) = (snapshot.configs(), snapshot.cache());
    let config = configs.of(&entrypoint.entrypoint);
    let mut validation = validation::internal::run_cancellable(
        entrypoint,
        config,
        &|invocation| cache.kyverno.get(&configs.kyverno, invocation, control),
        &cache.validation,
        &|| control.cancellation.is_stopped(),
    );
    lint::unblock_suppressed(
        &mut validation,
        entrypoint,
        config,
        snapshot.source_map(),
        Some(control.today),
    );
    validation
}
