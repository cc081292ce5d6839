//! Predicts the upgrades of releases, including those that get only a part of a commit.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use flux::internal::{Mixture, Probe};
use model::internal::{UNKNOWN_HASH, ValueChange};
use model::{Artifact, Component, ComponentId, ObjectId, RenderedEntrypoint, State};
use rayon::prelude::*;
use transition::internal::{Intermediate, Lag, Late, Releases, Sides, Upgrade};
use transition::{Compared, ComponentPair};
use yaml::Node;

use super::order::{self, EditedObjects, ObjectKey, Order, Part};
use crate::Snapshot;

const POD_TEMPLATE: &[&str] = &["spec", "template"];

/// Every set of inputs that can be late while another input has arrived.
const LATE_INPUTS: [&[Late]; 6] = [
    &[Late::Sources, Late::Spec],
    &[Late::Spec],
    &[Late::Chart],
    &[Late::Sources],
    &[Late::Sources, Late::Chart],
    &[Late::Spec, Late::Chart],
];

/// A release in the base and in the head.
struct Release<'a> {
    ids: Sides<ComponentId>,
    components: Sides<&'a Component>,
    probes: Sides<Probe<'a>>,
}

/// What helm-controller does with one release.
struct Prediction {
    ids: Sides<ComponentId>,
    upgrade: Upgrade,
    /// Whether it is among [`Releases::missing_new_apis`].
    misses_new_api: bool,
    /// The results that it can install before that of the head.
    mixtures: Vec<(Lag, State)>,
}

/// Predicts what helm-controller does with the releases of an entrypoint.
pub(super) fn predict(compared: Compared<'_>, snapshots: Sides<&Snapshot>) -> Releases {
    let transition = compared.transition;
    let values = super::values::changes(compared, snapshots);
    let edited = order::edited_objects(compared);

    // A comparison of equal revisions has no new commit, which could upgrade a release by itself.
    let is_commit = !edited.is_empty() || !transition.removed.is_empty();

    let pairs = transition.components.par_iter();
    let predictions: Vec<_> = pairs
        .filter_map(|pair| Release::new(compared, snapshots, pair))
        .map(|release| {
            let upgrade = release.upgrade(compared, &values, is_commit);
            Prediction {
                ids: release.ids,
                upgrade,
                misses_new_api: upgrade == Upgrade::Skipped && release.uses_new_api(),
                mixtures: release.mixtures(compared, &edited, upgrade),
            }
        })
        .collect();

    let upgrades = predictions
        .iter()
        .map(|it| (it.ids.head, it.upgrade))
        .collect();
    let missing_new_apis = predictions
        .iter()
        .filter(|it| it.misses_new_api)
        .map(|it| it.ids.head)
        .collect();
    let states = intermediate_states(compared, snapshots.head, predictions);

    Releases {
        revised: revised(compared.head, &upgrades, snapshots.head),
        values,
        upgrades,
        missing_new_apis,
        installations: installations(compared.base, snapshots.base)
            .chain(installations(compared.head, snapshots.head))
            .collect(),
        states,
    }
}

/// Iterates over the [`Releases::installations`] of one revision.
fn installations(
    rendered: &RenderedEntrypoint,
    snapshot: &Snapshot,
) -> impl Iterator<Item = Component> {
    rendered.iter().filter_map(|(id, release)| {
        let objects = snapshot.probe(rendered, id)?.replaced_installation()?;
        Some(Component {
            state: State::Rendered(objects),
            ..release.clone()
        })
    })
}

/// Returns the states between the revisions.
fn intermediate_states(
    compared: Compared<'_>,
    head: &Snapshot,
    predictions: Vec<Prediction>,
) -> Vec<Intermediate> {
    // Releases do not affect each other, so the n-th states of all share one rendering.
    let mut states = Vec::new();
    for Prediction { ids, mixtures, .. } in predictions {
        for (index, (lag, objects)) in mixtures.into_iter().enumerate() {
            if index == states.len() {
                states.push((compared.head.clone(), BTreeMap::new()));
            }

            let (rendered, lags) = &mut states[index];
            rendered.components[ids.head.index()].state = objects;
            lags.insert(ids.base, lag);
        }
    }

    states
        .into_iter()
        .map(|(rendered, lags)| super::states::reached(compared, head, rendered, lags))
        .collect()
}

/// Returns the value for [`Releases::revised`].
fn revised(
    head: &RenderedEntrypoint,
    upgrades: &BTreeMap<ComponentId, Upgrade>,
    snapshot: &Snapshot,
) -> BTreeSet<ObjectId> {
    let mut found = BTreeSet::new();

    for (&id, &upgrade) in upgrades {
        if upgrade != Upgrade::Skipped
            && let Some(probe) = snapshot.probe(head, id)
        {
            let indices = revised_objects(&head.components[id.index()], &probe);
            found.extend(indices.into_iter().map(|index| id.object(index)));
        }
    }

    found
}

/// Returns the indices of the objects whose pod template has the revision of the release or of its
/// source.
fn revised_objects(release: &Component, probe: &Probe<'_>) -> Vec<usize> {
    let next = LazyCell::new(|| probe.next_revision().unwrap_or_default());
    let mut indices = Vec::new();

    for (index, object) in release.objects().iter().enumerate() {
        let Some(template) = object.node.path(POD_TEMPLATE) else {
            continue;
        };
        // Helm creates a hook again for each upgrade anyway.
        if object.hook().is_some() {
            continue;
        }

        if probe.follows_revision() && has_text(template, |text| text.contains(UNKNOWN_HASH)) {
            indices.push(index);
            continue;
        }

        let mut versions = next
            .iter()
            .filter(|other| other.identity == object.identity);
        if versions.any(|other| other.node.path(POD_TEMPLATE) != Some(template)) {
            indices.push(index);
        }
    }

    indices
}

fn has_text(node: &Node, predicate: impl Fn(&str) -> bool) -> bool {
    let mut is_found = false;
    node.each_scalar(&mut |_, scalar| is_found |= scalar.as_str().is_some_and(&predicate));
    is_found
}

impl<'a> Release<'a> {
    /// Returns `None` unless both revisions render the release, and Helm upgrades it in place.
    fn new(
        compared: Compared<'a>,
        snapshots: Sides<&'a Snapshot>,
        pair: &ComponentPair,
    ) -> Option<Self> {
        let ids = Sides {
            base: pair.base?,
            head: pair.head?,
        };
        let probes = Sides {
            base: snapshots.base.probe(compared.base, ids.base)?,
            head: snapshots.head.probe(compared.head, ids.head)?,
        };
        let base = compared.base.component(ids.base)?;
        let head = compared.head.component(ids.head)?;

        let has_objects =
            |it: &Component| matches!(it.state, State::Rendered(_) | State::Partial(..));
        if !has_objects(base)
            || !has_objects(head)
            || transition::reinstall_reason(base, head).is_some()
        {
            return None;
        }

        Some(Release {
            ids,
            components: Sides { base, head },
            probes,
        })
    }

    fn upgrade(
        &self,
        compared: Compared<'_>,
        values: &[(ComponentId, ValueChange)],
        is_commit: bool,
    ) -> Upgrade {
        let Sides {
            base: old,
            head: new,
        } = &self.probes;
        if new.has_new_version(old) {
            return Upgrade::Regular;
        }

        if new.has_new_settings(old) {
            // source-controller does not package a chart again while its version stays the same.
            let is_stale = values.iter().any(|(id, change)| {
                *id == self.ids.head && matches!(change, ValueChange::Stale(_))
            });
            return if is_stale {
                Upgrade::WithOldChart
            } else {
                Upgrade::Regular
            };
        }

        if is_commit && new.follows_revision() && self.reads_repository(compared.head) {
            return Upgrade::EveryCommit;
        }

        Upgrade::Skipped
    }

    /// Whether the objects differ, and the chart looks for an API that the change adds.
    fn uses_new_api(&self) -> bool {
        let Sides { base, head } = self.components.map(Component::objects);
        let mut pairs = base.iter().zip(head);
        let is_same = base.len() == head.len()
            && pairs.all(|(old, new)| Arc::ptr_eq(old, new) || old.node == new.node);
        !is_same && self.probes.head.finds_new_api(&self.probes.base)
    }

    /// Whether the chart's source is the checked repository, so that the change is its new revision.
    fn reads_repository(&self, head: &RenderedEntrypoint) -> bool {
        let source = self.components.head.source.as_ref();
        head.sources
            .iter()
            .any(|(key, artifact, ..)| Some(key) == source && *artifact == Artifact::Repository)
    }

    /// Whether the HelmRelease itself selects the new chart, and so waits for it.
    fn selects_chart(&self) -> bool {
        let Sides {
            base: old,
            head: new,
        } = self.components;
        let differs = |path: &[&str]| old.field(path) != new.field(path);

        // Flux ignores `version` for a chart in a Git repository or a bucket.
        let source = new.source.as_ref();
        let is_packaged = source.is_some_and(|source| source.kind == "HelmRepository");

        differs(&["spec", "chartRef"])
            || old.source != new.source
            || old.chart() != new.chart()
            || is_packaged && differs(&["spec", "chart", "spec", "version"])
    }

    /// Returns the inputs that change and arrive separately.
    fn parts(&self, compared: Compared<'a>, edited: &EditedObjects<'a>) -> Vec<Part<'a>> {
        let Sides {
            base: old,
            head: new,
        } = &self.probes;
        let release = self.components.base;
        let mut parts = Vec::new();

        for source in order::edited_sources(edited, release) {
            parts.push(Part {
                input: Late::Sources,
                owner: Some(source.owner),
            });
        }

        if new.has_new_spec(old) || self.selects_chart() {
            let parent = release.parents.first();
            parts.push(Part {
                input: Late::Spec,
                owner: parent.and_then(|index| compared.base.components.get(*index)),
            });
        }

        // The new chart comes with an edit of its source object, or else with new files.
        if !new.has_chart_of(old) && !self.selects_chart() {
            let source = release.source.as_ref().and_then(|source| {
                edited.get(&ObjectKey {
                    cluster: &release.home,
                    kind: &source.kind,
                    namespace: &source.namespace,
                    name: &source.name,
                })
            });
            parts.push(Part {
                input: Late::Chart,
                owner: source.map(|source| source.owner),
            });
        }

        parts
    }

    /// Renders each combination of old and new inputs that helm-controller can see. A chart that
    /// refuses one changes nothing.
    fn mixtures(
        &self,
        compared: Compared<'a>,
        edited: &EditedObjects<'a>,
        upgrade: Upgrade,
    ) -> Vec<(Lag, State)> {
        // A value that moves between layers causes no upgrade in the end, but can be absent in between.
        let mut parts = self.parts(compared, edited);
        if upgrade == Upgrade::Skipped {
            parts.retain(|part| part.input != Late::Chart);
        }
        if parts.len() < 2 {
            return Vec::new();
        }

        let sources = order::edited_sources(edited, self.components.base);
        let is_watched = sources
            .iter()
            .any(|source| source.new.label("reconcile.fluxcd.io/watch") == Some("Enabled"));

        let mut found = Vec::new();
        for late in LATE_INPUTS {
            let (behind, ahead): (Vec<Part<'_>>, Vec<_>) =
                parts.iter().partition(|part| late.contains(&part.input));

            // With an input that does not change, this would repeat a smaller set.
            let is_changed = |input: &Late| behind.iter().any(|part| part.input == *input);
            if !late.iter().all(is_changed) {
                continue;
            }

            let order = match upgrade {
                // The new chart never arrives.
                Upgrade::WithOldChart if late == [Late::Chart] => Order::Certain,
                Upgrade::WithOldChart => Order::Impossible,
                _ => likelihood(compared.base, &ahead, &behind, is_watched),
            };
            if order == Order::Impossible {
                continue;
            }

            if let Some(last) = behind.last()
                && let Some(objects) = self.render_mixture(late)
            {
                let (new, old) = (self.describe(&ahead), self.describe(&behind));
                let lag = Lag {
                    inputs: eco_format!("its new {new} and its old {old}"),
                    late: last.input,
                    is_certain: order == Order::Certain,
                };
                found.push((lag, objects));
            }
        }

        found
    }

    /// Renders the release with the `late` inputs of the base, and the others of the head.
    fn render_mixture(&self, late: &[Late]) -> Option<State> {
        let side = |input| {
            if late.contains(&input) {
                self.probes.base
            } else {
                self.probes.head
            }
        };
        let chart = if self.selects_chart() {
            Late::Spec
        } else {
            Late::Chart
        };

        let mixture = Mixture {
            chart: side(chart),
            spec: side(Late::Spec),
            sources: side(Late::Sources),
            head: self.probes.head,
        };
        mixture.render()
    }

    fn describe(&self, parts: &[Part<'_>]) -> EcoString {
        let mut names = Vec::from_iter(parts.iter().map(|part| match part.input {
            Late::Sources => "`valuesFrom`",
            Late::Spec if !self.selects_chart() => "values",
            Late::Spec | Late::Chart => "chart",
        }));
        names.dedup();
        names.join(" and ").into()
    }
}

/// Returns how likely helm-controller acts on the parts `ahead` without those `behind`.
fn likelihood(
    base: &RenderedEntrypoint,
    ahead: &[Part<'_>],
    behind: &[Part<'_>],
    is_watched: bool,
) -> Order {
    // An edited ConfigMap or Secret starts an upgrade only if it has the watch label.
    let is_triggered = ahead
        .iter()
        .any(|part| part.input != Late::Sources || is_watched);
    if !is_triggered {
        return Order::Impossible;
    }

    // Each part must precede each other one, so the least likely pair decides.
    let orders = ahead.iter().flat_map(|first| {
        behind
            .iter()
            .map(|second| order::precedes(base, *first, *second))
    });
    orders.min().unwrap_or(Order::Impossible)
}
