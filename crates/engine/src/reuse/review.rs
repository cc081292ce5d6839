//! Reuses results in a review. Only an entrypoint that the change does not reach has one.

use std::collections::BTreeSet;

use ecow::EcoString;
use flux::internal::{Inputs, Listings};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Reuse;
use crate::account::{Account, unrendered_readers};
use crate::applied::Arrival;
use crate::review::quote::unrecognised_values;
use crate::{Analysis, Comparison, pool};

/// The ways in which a change can concern an entrypoint that reads none of its files.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Facts {
    /// Whether a Kustomization is stopped. The cluster may then still read files that Git has dropped.
    is_stopped: bool,
    /// Whether that one defines others, which may read the files of any cluster.
    has_stopped_parent: bool,
    /// Whether it has values that the changed lines of a new finding are searched for.
    has_secret_values: bool,
}

impl Reuse {
    /// Returns the entrypoints that are rendered from the same inputs in both revisions.
    pub(crate) fn unreached(&self, comparison: &Comparison) -> BTreeSet<EcoString> {
        let snapshots = [comparison.head(), comparison.base()];
        let equal = comparison.entrypoints().filter(|compared| {
            let transition = compared.transition;
            transition.edited().next().is_none()
                && transition.added.is_empty()
                && transition.removed.is_empty()
        });

        let entrypoints = Vec::from_iter(equal.map(|it| it.head)).into_par_iter();
        let same =
            entrypoints.filter(|it| self.entry(&snapshots, it, &Inputs::default()).is_some());
        pool::install(|| same.map(|it| it.entrypoint.clone()).collect())
    }

    /// Returns whether a review is complete without the skipped entrypoints. If not, fewer are
    /// skipped from now on. `is_plain` is whether it consists of this one comparison.
    pub fn confirm_review(
        &mut self,
        comparison: &Comparison,
        analysis: &Analysis,
        account: &Account,
        is_plain: bool,
    ) -> bool {
        if self.skipped.is_empty() {
            return true;
        }

        // Any unrendered component may claim a file that no build reads.
        let compared = BTreeSet::from_iter(account.clusters.values().flat_map(|it| &it.compared));
        let has_unread = self.revisions.iter().any(|revision| {
            let listings = Listings::new(revision.project.tree());
            account
                .changed
                .iter()
                .any(|it| !compared.contains(it) && listings.is_deployable(it))
        });
        let is_accounted = is_plain && !has_unread && account.others.is_empty();

        let base = self.revisions[1].project.tree();
        let manifests = Vec::from_iter(
            account
                .changed
                .iter()
                .filter(|it| crate::applied::is_manifest(base, it)),
        );
        let edits_unread = manifests
            .iter()
            .any(|it| !comparison.with_suspended().base().reads(it));
        let quotes_lines = !analysis.new_suppressed.is_empty()
            || analysis
                .findings()
                .any(|it| !it.is_existing() && it.severity > lint::Severity::Info);

        self.confirm(&[comparison.head(), comparison.base()], |entry| {
            let Facts {
                is_stopped,
                has_stopped_parent,
                has_secret_values,
            } = entry.review;
            let is_concerned = is_stopped && edits_unread
                || has_stopped_parent && !manifests.is_empty()
                || has_secret_values && quotes_lines;
            is_accounted && !is_concerned
        })
    }

    /// Stores the `result` of each rendered entrypoint that the change does not reach.
    pub fn save_review(
        &self,
        comparison: &Comparison,
        arrival: &Arrival,
        result: impl Fn(&str) -> Option<Value> + Sync,
    ) {
        let complete = comparison.with_suspended().head();
        if self.store.is_none() || comparison.unreached.is_empty() {
            return;
        }
        let readers = unrendered_readers(&self.revisions[0].project, complete);

        self.save(
            &[comparison.head(), comparison.base(), complete],
            |_, rendered| {
                let path = comparison.unreached.get(&rendered.entrypoint)?;

                // A review also accounts for the files of suspended and unrendered components.
                let mut inputs = complete.footprint(path)?.inputs.clone()?;
                inputs
                    .directories
                    .extend(readers.searched_in(path).map(String::from));
                for file in readers.listed_in(path) {
                    inputs.paths.insert(file.into());
                    inputs
                        .directories
                        .insert(file.rsplit_once('/').unwrap_or_default().0.into());
                }

                let mut entry =
                    self.entry(&[comparison.head(), comparison.base()], rendered, &inputs)?;
                let resumed = complete.entrypoint(path)?;
                entry.has_derived_secrets |=
                    super::secrets::has_derived(complete, resumed, &entry.share);
                entry.review = Facts {
                    is_stopped: arrival.stopped.contains_key(path),
                    has_stopped_parent: arrival.stopped.get(path) == Some(&true),
                    has_secret_values: rendered.components.iter().any(has_secret_values),
                };
                entry.result = result(path)?;
                Some(entry)
            },
        );
    }
}

fn has_secret_values(component: &model::Component) -> bool {
    // A stored release has digests in place of its values.
    let mut objects = component.objects().iter();
    objects.any(|it| it.template.is_some() && it.identity.kind == "Secret")
        || unrecognised_values(component).next().is_some()
}
