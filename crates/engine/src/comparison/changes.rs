//! The object-level differences of a comparison.

use impact::internal::Row;
use impact::{Changes, EntrypointDiff, Impact, Revision};
use rayon::prelude::*;

use crate::{Comparison, DependencyGraph, pool};

impl Comparison {
    /// Returns the redacted differences of each entrypoint of the head. Report
    /// [`Comparison::uncompared`] with them.
    pub fn diff(&self) -> Vec<EntrypointDiff> {
        let graphs = self.head().graphs();
        self.map_changes(|changes, index| changes.diff(graphs[index].linked()))
    }

    pub(crate) fn impacts(&self, graphs: &[DependencyGraph]) -> Vec<Impact> {
        self.map_changes(|changes, index| changes.impact(graphs[index].linked()))
    }

    /// Returns the changes of each entrypoint of the head, grouped for a review.
    pub(crate) fn rows(&self) -> Vec<Vec<Row>> {
        self.map_changes(|changes, _| impact::internal::rows(changes))
    }

    /// Calls `query` with the changes and the index of each entrypoint of the head.
    fn map_changes<T: Send>(&self, query: impl Fn(&Changes<'_>, usize) -> T + Sync) -> Vec<T> {
        let entrypoints = Vec::from_iter(self.entrypoints());
        pool::install(|| {
            entrypoints
                .par_iter()
                .enumerate()
                .map(|(index, compared)| {
                    let (old, new) = (self.base(), self.head());
                    let redactors = [
                        old.redactor_beside(new, compared.head),
                        new.redactor_beside(old, compared.base),
                    ];
                    let [base, head] =
                        [(old, &redactors[0]), (new, &redactors[1])].map(|(snapshot, redactor)| {
                            Revision {
                                source_map: snapshot.source_map(),
                                redactor,
                            }
                        });
                    let changes = Changes::new(*compared, base, head)
                        .with_locations(self.head().packages().file.is_some());
                    query(&changes, index)
                })
                .collect()
        })
    }
}
