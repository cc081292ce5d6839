//! Runs the validation pass for the graph of an entrypoint.

use model::RenderedEntrypoint;
use validation::Validation;
use validation::internal::{Proofs, Reuse};

use crate::Snapshot;
use crate::analysis::Control;

pub(crate) fn run(
    snapshot: &Snapshot,
    entrypoint: &RenderedEntrypoint,
    control: &Control,
) -> Validation {
    let (configs, cache) = (snapshot.configs(), snapshot.cache());
    let config = configs.of(&entrypoint.entrypoint);
    let store = cache.store_of_first_run();
    let key = format!("valid objects of {}", entrypoint.entrypoint);
    let proofs = store.map(|store| Proofs::new(store.read_record(key.as_bytes())));
    let reuse = Reuse {
        cache: &cache.validation,
        summaries: &cache.summaries,
        proofs: proofs.as_ref(),
    };

    let mut validation = validation::internal::run_cancellable(
        entrypoint,
        config,
        &|invocation| cache.kyverno.get(&configs.kyverno, invocation, control),
        reuse,
        &|| control.cancellation.is_stopped(),
    );
    if let (Some(store), Some(updated)) = (store, proofs.and_then(Proofs::updated)) {
        store.write_record(key.as_bytes(), &updated);
    }

    lint::unblock_suppressed(
        &mut validation,
        entrypoint,
        config,
        snapshot.source_map(),
        Some(control.today),
    );

    validation
}
