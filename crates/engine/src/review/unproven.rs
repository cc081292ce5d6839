//! Finds the components that a change touches, and that could not be rendered or evaluated.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use lint::{EntrypointResult, Severity};
use model::{Component, ComponentId, State};
use transition::internal::may_hold_data;
use transition::{Compared, Side};
use vfs::Tree;

use super::inputs::{add_descendants, files_of_component};
use crate::{Analysis, Comparison, DependencyGraph};

/// A part of a change that was not checked. Its strings are redacted.
pub struct Gap {
    /// The component, or the entrypoint as a whole.
    pub subject: String,
    /// The cause, as a clause.
    pub reason: String,
}

/// Returns the gaps of each entrypoint of the head, and then of each that only the base has. With
/// `touches_all`, as in an upgrade, every component counts as touched.
pub fn gaps(comparison: &Comparison, analysis: &Analysis, touches_all: bool) -> Vec<Vec<Gap>> {
    let (base, head) = (comparison.base().redactor(), comparison.head().redactor());
    let gap = |(subject, reason): (EcoString, EcoString)| {
        let [subject, reason] =
            [subject, reason].map(|text| head.message(&base.message(&text)).into_owned());
        Gap { subject, reason }
    };
    let analysed = analysis.graphs().iter().zip(analysis.results());
    let current = (comparison.entrypoints().zip(analysed)).map(|(compared, (graph, result))| {
        let change = Change::new(compared, comparison.trees(), touches_all);
        let mut gaps = change.unevaluated(graph, result);
        gaps.extend(change.unrendered(result));
        gaps.into_iter().map(gap).collect()
    });
    let removed = comparison.removed_entrypoints().map(|old| {
        let reason = "the change removes or renames this entrypoint";
        vec![gap((old.entrypoint.clone(), reason.into()))]
    });
    current.chain(removed).collect()
}

/// The objects and files that a change touches in one entrypoint.
struct Change<'a> {
    compared: Compared<'a>,
    trees: Option<[&'a Tree; 2]>,
    touches_all: bool,
    /// The kind, namespace and name of each added, changed or removed object.
    objects: BTreeSet<[&'a str; 3]>,
    /// The components that apply an added or changed object.
    owners: BTreeSet<ComponentId>,
}

impl<'a> Change<'a> {
    fn new(compared: Compared<'a>, trees: Option<[&'a Tree; 2]>, touches_all: bool) -> Self {
        let transition = compared.transition;
        let changed = transition.paired.iter().filter(|pair| pair.is_changed);
        let ids = changed
            .map(|pair| pair.head)
            .chain(transition.added.clone());
        let removed = (transition.removed.iter()).filter_map(|it| compared.base.object(it.object));
        let objects = ids.clone().filter_map(|id| compared.head.object(id));
        Change {
            compared,
            trees,
            touches_all,
            objects: (objects.chain(removed).map(|object| &object.identity))
                .map(|it| [&*it.kind, &it.namespace, &it.name])
                .collect(),
            owners: ids.map(|id| id.component()).collect(),
        }
    }

    /// Whether the change edits the source, the values, the variables or the files of a component.
    fn edits_inputs(&self, component: &Component) -> bool {
        let sources = (component.variable_sources().iter()).chain(component.value_sources());
        let references = sources
            .map(|it| &it.reference)
            .chain(component.spec.source());
        let mut names = references.map(|it| [&*it.kind, &it.namespace, &it.name]);
        names.any(|name| self.objects.contains(&name))
            || self.trees.is_some_and(|[old, new]| {
                [old, new].into_iter().any(|tree| {
                    let mut files = files_of_component(tree, self.compared.head, component);
                    // Its children are not known, but they go on reconciling.
                    add_descendants(tree, &mut files);
                    (files.iter()).any(|file| old.read(file).ok() != new.read(file).ok())
                })
            })
    }

    /// Whether the files of a Kustomization lose a manifest whose deletion can lose data.
    fn loses_manifest(&self, component: &Component) -> bool {
        let Some(trees) = self.trees else { return true };
        let [old, new] = trees.map(|tree| {
            let mut files = files_of_component(tree, self.compared.base, component);
            add_descendants(tree, &mut files)
        });
        let kept = BTreeSet::from_iter(new.iter().map(|object| object.identity.to_string()));
        let catalog = &self.compared.transition.catalog;
        old.iter().any(|object| {
            (may_hold_data(catalog, object) || object.identity.kind == "HelmRelease")
                && !kept.contains(&object.identity.to_string())
        })
    }

    fn unrendered(&self, result: &EntrypointResult) -> BTreeMap<EcoString, EcoString> {
        let Compared {
            base,
            head,
            transition,
        } = self.compared;
        let mut gaps = BTreeMap::new();
        // The transition does not list a new component below one that the base cannot build.
        let added = (transition.components.iter()).filter(|pair| pair.base.is_none());
        let mut uncompared = BTreeSet::from_iter(added.filter_map(|pair| pair.head));
        for gap in &transition.uncompared {
            let old = base
                .component(gap.component)
                .filter(|_| gap.side == Side::Base);
            let Some(old) = old else {
                uncompared.insert(gap.component);
                continue;
            };
            // A change that resumes or repairs a component is checked, and must be able to pass.
            let remains = (transition.components.iter())
                .any(|pair| pair.base == Some(gap.component) && pair.head.is_some());
            let is_repaired = matches!(old.state, State::Failed(_)) && !self.loses_manifest(old);
            if !remains || !old.suspended && !is_repaired {
                let reason = eco_format!("what it deletes is unknown: {}", gap.reason);
                gaps.insert(eco_format!("{}", old.key), reason);
            }
        }
        let errors = (result.findings.iter())
            .filter(|finding| finding.severity == Severity::Error && !finding.is_existing());
        let reported = BTreeSet::from_iter(errors.flat_map(|finding| &finding.components));
        for (id, component) in head.iter() {
            let reason = match &component.state {
                State::Rendered(_) => continue,
                State::Failed(_) if reported.contains(&component.key) => continue,
                State::Failed(_) => "its build fails; `fluxlint check` shows why",
                State::Partial(_, reason) | State::Opaque(reason) => reason,
            };
            // Suspending a component has no unknown effect.
            let is_touched = !component.suspended && (self.touches_all || uncompared.contains(&id));
            if is_touched || self.edits_inputs(component) {
                gaps.insert(eco_format!("{}", component.key), reason.into());
            }
        }
        gaps
    }

    /// Lists the touched components with an object that an unevaluated policy may reject.
    fn unevaluated(
        &self,
        graph: &DependencyGraph,
        result: &EntrypointResult,
    ) -> BTreeMap<EcoString, EcoString> {
        let head = self.compared.head;
        let mut gaps = BTreeMap::new();
        for diagnostic in &graph.linked().validation.diagnostics {
            // Without a finding, the user has accepted the gap.
            let is_reported = || (result.findings.iter()).any(|it| it.rule == diagnostic.rule.id);
            if diagnostic.skipped_policies.is_empty() || diagnostic.is_silent || !is_reported() {
                continue;
            }
            for skipped in &diagnostic.skipped_policies {
                let Some(policy) = head.object(skipped.policy).map(|it| &it.identity) else {
                    continue;
                };
                let name = [&*policy.kind, &policy.namespace, &policy.name];
                let is_changed = self.touches_all || self.objects.contains(&name);
                let touched = (skipped.components.iter())
                    .filter(|id| is_changed || self.owners.contains(id))
                    .filter_map(|id| head.component(*id));
                let reason =
                    eco_format!("`{policy}` was not evaluated: {}", diagnostic.skip_reason());
                gaps.extend(touched.map(|it| (eco_format!("{}", it.key), reason.clone())));
            }
        }
        gaps
    }
}
