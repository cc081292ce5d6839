//! Renders the Kustomizations that can build a commit's files with their old settings, and decides
//! which states between two revisions the API server accepts.

use std::collections::{BTreeMap, BTreeSet};

use config::Config;
use flux::internal::StandIns;
use link::Linked;
use lint::internal::Rejected;
use model::{Component, ComponentId, ComponentKey, RenderedEntrypoint};
use transition::Compared;
use transition::internal::{BUILD_FIELDS, Intermediate, Lag, Late, Sides};

use super::Revision;
use super::order::{self, Edited, EditedObjects, ObjectKey};
use crate::{Comparison, Error, Snapshot};

type Lags = BTreeMap<ComponentId, Lag>;

/// Returns for each entrypoint the state in which its Kustomizations have only their new files.
pub(super) fn of_kustomizations(
    comparison: &Comparison,
    head: &Revision<'_>,
) -> Result<Vec<Option<Intermediate>>, Error> {
    let mut options = head.options.clone();
    let mut all = Vec::new();
    for compared in comparison.entrypoints() {
        all.push(delay(comparison, compared, &mut options.stand_ins));
    }
    if all.iter().all(Lags::is_empty) {
        return Ok(vec![None; all.len()]);
    }

    let snapshot = head.project.render(&options)?;
    let states = comparison.entrypoints().zip(all).map(|(compared, lags)| {
        if lags.is_empty() {
            return None;
        }
        let rendered = snapshot.entrypoint(&compared.head.entrypoint)?;
        Some(reached(compared, &snapshot, rendered.clone(), lags))
    });
    Ok(states.collect())
}

/// Selects the old `spec` and variables for each Kustomization whose files change with them. A new
/// revision of a source starts all its Kustomizations at once, parents and children alike.
fn delay(comparison: &Comparison, compared: Compared<'_>, stand_ins: &mut StandIns) -> Lags {
    let Compared {
        base,
        head,
        transition,
    } = compared;
    let edited = order::edited_objects(compared);
    let mut lags = Lags::new();

    for pair in &transition.components {
        let (Some(old_id), Some(new_id)) = (pair.base, pair.head) else {
            continue;
        };
        let old = &base.components[old_id.index()];
        let new = &head.components[new_id.index()];
        if old.path().is_none() || !old.is_rendered() || !new.is_rendered() {
            continue;
        }

        // With its old files, the old settings would only build the base again.
        let late = late_inputs(base, &edited, old, new);
        let Some(last) = late.last() else {
            continue;
        };
        if !has_new_files(comparison, base, old_id) {
            continue;
        }

        for input in &late {
            stand_ins.delay(&head.entrypoint, &old.home, input.old, input.new);
        }

        // ConfigMaps and Secrets are in the core group, unlike the Kustomization.
        let (input, name) = if last.new.identity.group.is_empty() {
            (Late::Sources, "variables")
        } else {
            (Late::Spec, "`spec`")
        };

        // An input must be late if the component applies it itself, or if its owner waits for it.
        let follows =
            |owner: &Component| std::ptr::eq(owner, old) || order::waits_for(base, owner, old);
        let lag = Lag {
            inputs: ecow::eco_format!("its new files and its old {name}"),
            late: input,
            is_certain: late.iter().all(|input| follows(input.owner)),
        };
        lags.insert(old_id, lag);
    }

    lags
}

/// Returns the edited objects with the variables and the `spec` of a Kustomization that can arrive
/// after its files.
fn late_inputs<'e, 'a>(
    base: &RenderedEntrypoint,
    edited: &'e EditedObjects<'a>,
    old: &'a Component,
    new: &Component,
) -> Vec<&'e Edited<'a>> {
    let mut late = order::edited_sources(edited, old);

    let manifest = edited.get(&ObjectKey {
        cluster: &old.home,
        kind: "Kustomization",
        namespace: &old.key.namespace,
        name: &old.key.name,
    });

    // The old `spec` of a root is unknown if the base does not apply its manifest.
    if let Some(manifest) = manifest.filter(|manifest| manifest.old.is_some()) {
        let mut fields = BUILD_FIELDS.iter().chain(&["path"]);
        let builds_otherwise =
            fields.any(|key| old.field(&["spec", key]) != new.field(&["spec", key]));

        // A child that cannot decrypt its files recovers when its parent has updated it.
        let lacks_decryption =
            new.decrypts() && !old.decrypts() && std::ptr::eq(manifest.owner, old);

        if builds_otherwise || lacks_decryption {
            late.push(manifest);
        }
    }

    // What a dependency applies is there in time.
    late.retain(|input| !order::waits_for(base, old, input.owner));
    late
}

/// Whether a change edits, adds or deletes a file that a build of the base reads or looks for.
fn has_new_files(comparison: &Comparison, base: &RenderedEntrypoint, id: ComponentId) -> bool {
    let Some(Sides {
        base: old,
        head: new,
    }) = comparison.trees()
    else {
        return false;
    };
    let Some(files) = comparison.base().files(&base.entrypoint, id) else {
        return false;
    };

    let is_edited = |path: &str| old.read(path).ok() != new.read(path).ok();
    let has_other_kind = |path: &str| old.probe(path) != new.probe(path);
    files.read().any(|path| is_edited(&path)) || files.probed().any(|path| has_other_kind(&path))
}

/// Returns a state without the deletions of the components that fail in it. Both controllers delete
/// only after they have applied everything.
pub(super) fn reached(
    compared: Compared<'_>,
    snapshot: &Snapshot,
    rendered: RenderedEntrypoint,
    lags: Lags,
) -> Intermediate {
    let mut state = Intermediate::new(compared, rendered, lags);
    if state.deleted.is_empty() {
        return state;
    }

    let config = snapshot.configs().of(&compared.head.entrypoint);
    let failed = failed_components(&state, compared.base, config);
    let succeeds = |id: ComponentId| {
        let component = compared.base.component(id);
        component.is_some_and(|component| !failed.contains(&component.key))
    };

    state
        .deleted
        .retain(|id, cause| succeeds(*cause) && succeeds(id.component()));
    state
}

/// Returns the components with an object that the API server rejects on the way to a state.
fn failed_components(
    state: &Intermediate,
    base: &RenderedEntrypoint,
    config: &Config,
) -> BTreeSet<ComponentKey> {
    let linked = Linked::new(&state.rendered, config);
    let entering = state.after(base);
    let diagnostics = validation::check_updates(entering, config);
    let rejected = Rejected::new(entering, &linked, &diagnostics);

    let mut failed = BTreeSet::new();
    for component in &state.rendered.components {
        if rejected.has_component(component) || !linked.without_namespace(component).is_empty() {
            failed.insert(component.key.clone());
        }
    }

    failed
}
