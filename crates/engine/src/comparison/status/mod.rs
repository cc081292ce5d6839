//! Decides which findings are new, by comparison with one earlier analysis.
//!
//! Fingerprints tell whether the earlier revision has the same finding. For a certain fault that is
//! not enough: it is also new for each further object, and after an edit that does not repair it.
//!
//! Objects are looked up by their identity, so those of the earlier revision need no spans.

mod faults;
mod objects;
mod values;

use lint::Finding;

use self::objects::Objects;
use crate::DependencyGraph;

/// The analysis of one entrypoint in an earlier revision.
#[derive(Clone, Copy)]
pub(super) struct Earlier<'a> {
    pub graph: &'a DependencyGraph,
    /// Its findings, before grouping.
    pub findings: &'a [Finding],
}

/// Sets the status of the ungrouped findings of one entrypoint that have none.
pub(super) fn classify(
    findings: &mut [Finding],
    head: &DependencyGraph,
    earlier: Option<Earlier<'_>>,
) {
    let source_map = head.snapshot().source_map();
    let Some(earlier) = earlier else {
        return baseline::classify(findings, source_map, &[], source_map);
    };

    let objects = Objects::new(earlier, head, findings);
    let old = objects.with_new_names(earlier.findings);
    faults::classify(findings, &old, &objects);

    let old_sources = earlier.graph.snapshot().source_map();
    baseline::classify(findings, source_map, &old, old_sources);
}
