//! Finds the changes that a cluster which runs the base revision rejects or never receives.

mod crd_order;
mod crd_policy;
mod crd_upgrades;
mod crd_versions;
mod force;
mod immutable;
mod prerequisites;

use std::sync::Arc;

use config::Config;
use model::internal::Summary;
use model::{Component, ObjectId, RenderedEntrypoint};
use rayon::prelude::*;
use rustc_hash::{FxHashMap, FxHashSet};
use transition::internal::may_recreate;
use transition::{Compared, Fate, Pair};

use self::crd_policy::{CrdUpdate, crd_update};
use crate::cluster::with_summaries;
use crate::{Applied, Cluster, Diagnostic, clusters, secrets};

/// One cluster before and after a change.
pub(crate) struct Changes<'a> {
    compared: Compared<'a>,
    base: &'a Cluster<'a>,
    pub head: &'a Cluster<'a>,
    /// The objects whose manifest changes while they stay in the cluster.
    updates: Vec<Update<'a>>,
    /// The head's objects by group and kind.
    by_kind: FxHashMap<(&'a str, &'a str), Vec<&'a Applied<'a>>>,
}

/// The two versions of a changed object.
pub(crate) struct Update<'a> {
    pair: &'a Pair,
    pub old: &'a Applied<'a>,
    pub new: &'a Applied<'a>,
}

/// Validates the updates of a transition. The diagnostics refer to the head.
pub fn check_updates(compared: Compared<'_>, config: &Config) -> Vec<Diagnostic> {
    check(compared, clusters_of(compared, config)).0
}

/// Like [`check_updates`], given the summary of each component in the base and in the head.
pub fn check_summarised_updates(
    compared: Compared<'_>,
    config: &Config,
    [base, head]: [&[Arc<Summary>]; 2],
) -> Vec<Diagnostic> {
    let base = with_summaries(compared.base, config, base);
    let head = with_summaries(compared.head, config, head);
    check(compared, [base, head]).0
}

fn clusters_of<'a>(compared: Compared<'a>, config: &'a Config) -> [Vec<Cluster<'a>>; 2] {
    [compared.base, compared.head].map(|entrypoint| clusters(entrypoint, config))
}

/// Returns the objects of the base that `force` may delete to apply a rejected update.
pub fn forced_deletions(compared: Compared<'_>, config: &Config) -> FxHashSet<ObjectId> {
    let mut pairs = compared.transition.paired.iter();
    if pairs.any(|pair| may_recreate(compared, pair)) {
        check(compared, clusters_of(compared, config)).1
    } else {
        FxHashSet::default()
    }
}

/// Explains why an upgrade of a release leaves the existing CRDs of its `crds/` unchanged, if it may.
pub fn crd_skip_reason(
    entrypoint: &RenderedEntrypoint,
    release: &Component,
) -> Option<&'static str> {
    match crd_update(entrypoint, release, crd_setting(release, "upgrade")) {
        CrdUpdate::Applied => None,
        CrdUpdate::Skipped => Some("`upgrade.crds` is not `CreateReplace`"),
        CrdUpdate::Unknown => Some(
            "`upgrade.crds` is not `CreateReplace`, but Flux 2.8 and 2.9 may apply it server-side",
        ),
    }
}

fn crd_setting<'a>(release: &'a Component, action: &'static str) -> (&'static str, &'a str) {
    let policy = release.field(&["spec", action, "crds"]);
    (
        action,
        policy.and_then(|node| node.as_str()).unwrap_or("Create"),
    )
}

fn check(
    compared: Compared<'_>,
    [bases, heads]: [Vec<Cluster<'_>>; 2],
) -> (Vec<Diagnostic>, FxHashSet<ObjectId>) {
    let (mut all, mut deleted) = (Vec::new(), FxHashSet::default());
    for head in &heads {
        let Some(base) = bases.iter().find(|base| base.name == head.name) else {
            continue;
        };

        let changes = Changes::new(compared, base, head);
        let sent = Vec::from_iter(changes.sent());
        let mut found: Vec<_> = sent
            .par_iter()
            .flat_map_iter(|update| immutable::check(&changes, update))
            .collect();

        let denials = crate::admit::check_updates(&changes);
        let forced = force::candidates(&changes);
        force::check(&changes, &forced, &denials, &mut found);
        found.extend(crd_versions::check(&changes));
        deleted.extend(force::follow(&changes, &forced, &mut found));
        found.extend(crd_upgrades::check(&changes));
        found.extend(crd_order::check(&changes));
        found.extend(denials);
        secrets::redact(head, &mut found);

        // CEL messages can quote the old object.
        for diagnostic in &mut found {
            if let Some(old) = compared
                .transition
                .component(diagnostic.component)
                .and_then(|pair| pair.base)
            {
                secrets::redact_consumed(base, old, std::slice::from_mut(diagnostic));
            }
        }
        all.extend(found);
    }

    (all, deleted)
}

impl<'a> Changes<'a> {
    fn new(compared: Compared<'a>, base: &'a Cluster<'a>, head: &'a Cluster<'a>) -> Self {
        let transition = compared.transition;
        let deleted: FxHashSet<_> = transition.deleted().collect();
        let mut changes = Changes {
            compared,
            base,
            head,
            updates: Vec::new(),
            by_kind: FxHashMap::default(),
        };

        // The pair under the same owner comes first.
        let mut seen = FxHashSet::default();
        for pair in transition
            .paired
            .iter()
            .filter(|pair| seen.insert(pair.head))
        {
            if pair.is_changed
                && pair.moved != Some(Fate::Deleted)
                && !deleted.contains(&pair.base)
                && let (Some(old), Some(new)) = (find(base, pair.base), find(head, pair.head))
            {
                changes.updates.push(Update { pair, old, new });
            }
        }

        for applied in &head.objects {
            let identity = &applied.object.identity;
            changes
                .by_kind
                .entry((&identity.group, &identity.kind))
                .or_default()
                .push(applied);
        }

        changes
    }

    /// Iterates over the updates that reach the API server.
    pub fn sent(&self) -> impl Iterator<Item = &Update<'a>> {
        self.updates
            .iter()
            .filter(|update| self.overwrites(update.new))
    }

    /// Whether an object's owner applies it although it already exists.
    fn overwrites(&self, applied: &Applied<'_>) -> bool {
        match &applied.object.template {
            Some(file) if file.definitions => self.crd_update(applied) == CrdUpdate::Applied,
            Some(_) => applied.object.hook().is_none(),
            None => !applied
                .object
                .is_marked("kustomize.toolkit.fluxcd.io/ssa", "IfNotPresent"),
        }
    }

    /// Returns the Helm action that an object's release runs, and that action's `crds` setting.
    fn crd_policy<'b>(&self, applied: &Applied<'b>) -> (&'static str, &'b str) {
        let pair = self.compared.transition.component(applied.id.component());
        let action = match pair.and_then(|pair| self.compared.base.component(pair.base?)) {
            Some(old) if transition::reinstall_reason(old, applied.component).is_none() => {
                "upgrade"
            }
            _ => "install",
        };
        crd_setting(applied.component, action)
    }

    fn crd_update(&self, applied: &Applied<'_>) -> CrdUpdate {
        crd_update(
            self.compared.head,
            applied.component,
            self.crd_policy(applied),
        )
    }

    /// Whether an object is in `crds/`, and its update depends on [`crd_policy::CONDITION`].
    fn may_overwrite(&self, applied: &Applied<'_>) -> bool {
        applied
            .object
            .template
            .as_ref()
            .is_some_and(|file| file.definitions)
            && self.crd_update(applied) == CrdUpdate::Unknown
    }

    pub fn is_added(&self, head: ObjectId) -> bool {
        self.compared.transition.added.binary_search(&head).is_ok()
    }

    fn objects_of<'s>(&'s self, group: &'s str, kind: &'s str) -> &'s [&'s Applied<'s>] {
        self.by_kind.get(&(group, kind)).map_or(&[], Vec::as_slice)
    }
}

fn find<'a>(cluster: &'a Cluster<'a>, id: ObjectId) -> Option<&'a Applied<'a>> {
    let index = cluster
        .objects
        .binary_search_by_key(&id, |applied| applied.id)
        .ok()?;
    cluster.objects.get(index)
}

/// Whether a Job that runs before the upgrade of an object's release mentions all these words.
fn has_upgrade_hook(applied: &Applied<'_>, words: &[&str]) -> bool {
    let mut hooks = applied.component.objects().iter().filter(|object| {
        object.identity.kind == "Job"
            && object
                .hook()
                .is_some_and(|events| events.contains("pre-upgrade"))
    });
    hooks.any(|hook| {
        let text = hook
            .node
            .path(&["spec", "template", "spec"])
            .map(yaml::to_json)
            .unwrap_or_default();
        words.iter().all(|word| text.contains(word))
    })
}

/// Describes the effect of a rejected update.
pub(crate) fn failure(applied: &Applied<'_>, error: &str) -> String {
    let action = if applied.object.template.is_some() {
        "upgrade"
    } else {
        "apply"
    };
    format!("`{}` fails to {action}: {error}", applied.component.key)
}
