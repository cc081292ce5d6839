//! The object-level differences of a comparison.

use impact::internal::Row;
use impact::{Changes, EntrypointDiff, Impact, Revision};
use lint::internal::Rejected;
use rayon::prelude::*;
use transition::Compared;

use crate::{Analysis, Comparison, pool};

impl Comparison {
    /// Returns the redacted differences of each entrypoint of the head. Report
    /// [`Comparison::uncompared`] with them.
    pub fn diff(&self) -> Vec<EntrypointDiff> {
        let graphs = self.head().graphs();
        let entrypoints = Vec::from_iter(self.entrypoints());

        self.map_changes(|changes, index| {
            let (compared, linked) = (entrypoints[index], graphs[index].linked());
            let diagnostics = validation::check_updates(compared, linked.config);
            let rejected = Rejected::new(compared, linked, &diagnostics);
            changes.without(rejected).diff(linked)
        })
    }

    pub(crate) fn impacts(&self, analysis: &Analysis) -> Vec<Impact> {
        self.map_changes(|changes, index| {
            changes
                .without(analysis.rejected[index].clone())
                .impact(analysis.graphs()[index].linked())
        })
    }

    /// Returns the changes of each entrypoint of the head, grouped for a review.
    pub(crate) fn rows(&self, rejected: &[Rejected]) -> Vec<Vec<Row>> {
        self.map_changes(|changes, index| {
            impact::internal::rows(&changes.without(rejected[index].clone()))
        })
    }

    /// Calls `query` with the changes and the index of each entrypoint of the head.
    fn map_changes<T: Send>(&self, query: impl Fn(Changes<'_>, usize) -> T + Sync) -> Vec<T> {
        let entrypoints = Vec::from_iter(self.entrypoints());
        pool::install(|| {
            entrypoints
                .par_iter()
                .enumerate()
                .map(|(index, compared)| {
                    self.with_changes(*compared, |changes| query(changes, index))
                })
                .collect()
        })
    }

    /// Calls `query` with the changes of one entrypoint, which borrow their redactors.
    fn with_changes<T>(&self, compared: Compared<'_>, query: impl FnOnce(Changes<'_>) -> T) -> T {
        let (old, new) = (self.base(), self.head());
        let old_redactor = old.redactor_beside(new, compared.head);
        let new_redactor = new.redactor_beside(old, compared.base);

        let base = Revision {
            source_map: old.source_map(),
            redactor: &old_redactor,
        };
        let head = Revision {
            source_map: new.source_map(),
            redactor: &new_redactor,
        };

        let is_generated = new.packages().file.is_some();
        query(Changes::new(compared, base, head).with_locations(is_generated))
    }
}
