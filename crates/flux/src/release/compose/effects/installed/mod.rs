//! Renders the releases that a change touches as helm-controller does in a running cluster.
//!
//! A walk installs each release into an empty cluster, and records what its chart reads. Only if
//! that differs in a running cluster is the release rendered here, outside the build cache.
//!
//! Git does not show how often a release was upgraded. So the base is rendered as an upgrade too,
//! and what every upgrade does is not attributed to the change, unless it loses data or fails.

mod cluster;
mod results;
mod volatile;

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use model::{Component, Identity, Object, Rendered, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use yaml::Node;

pub use cluster::IsSecret;
use cluster::{Inventory, Owner, View};
pub use results::{LiveRelease, LiveReleases};

use super::Probe;
use crate::build::Outcome;
use crate::release::compose::action::{FIRST_REVISION, Preserved};
use crate::release::compose::{Action, Release, compose, flag};

/// A test for objects whose deletion loses stored data.
pub type HoldsData<'a> = &'a (dyn Fn(&Object) -> bool + Sync);

/// A release in one revision.
#[derive(Clone, Copy)]
pub struct ReleaseVersion<'a> {
    /// The release.
    pub component: &'a Component,
    /// Its inputs.
    pub probe: Probe<'a>,
}

impl ReleaseVersion<'_> {
    /// Whether some objects are from another commit than the inputs, as after a failed upgrade.
    fn has_borrowed_objects(&self) -> bool {
        // The walk may copy an object, but the copy shares its template.
        let origin = |object: &Arc<Object>| object.template.as_ref().map(Arc::as_ptr);
        let own = self.probe.inputs.installation.objects.iter().map(origin);
        !own.eq(self.component.objects().iter().map(origin))
    }
}

/// A release before and after a change. `None` means that its installation can stand for it.
#[derive(Default)]
pub struct LivePair {
    /// The release in the base.
    pub base: Option<LiveRelease>,
    /// The release in the head.
    pub head: Option<LiveRelease>,
}

/// An entrypoint that runs the base of a comparison, and receives its head.
pub struct RunningCluster<'a> {
    base: &'a RenderedEntrypoint,
    head: &'a RenderedEntrypoint,
    holds_data: HoldsData<'a>,
    is_secret: IsSecret,
    before: OnceLock<Arc<Inventory>>,
    after: OnceLock<Arc<Inventory>>,
}

/// One revision of a release that is upgraded.
struct Upgrade<'a> {
    probe: Probe<'a>,
    view: Arc<View>,
    action: Action,
}

impl<'a> RunningCluster<'a> {
    /// Creates a cluster. Its objects are indexed when they are first needed.
    pub fn new(
        base: &'a RenderedEntrypoint,
        head: &'a RenderedEntrypoint,
        holds_data: HoldsData<'a>,
        is_secret: IsSecret,
    ) -> Self {
        RunningCluster {
            base,
            head,
            holds_data,
            is_secret,
            before: OnceLock::new(),
            after: OnceLock::new(),
        }
    }

    /// Renders a release that was installed before the change, if it needs the cluster for that.
    pub fn installed(&self, release: ReleaseVersion<'_>) -> Option<LiveRelease> {
        install_in(release.probe, || self.view_before(release.component, &[]))
    }

    /// Renders a release that the change installs, if it needs the cluster for that.
    pub fn install(&self, release: ReleaseVersion<'_>) -> Option<LiveRelease> {
        install_in(release.probe, || self.view_after(release.component, &[]))
    }

    /// Renders a release whose chart or values change.
    pub fn upgrade(&self, old: ReleaseVersion<'_>, new: ReleaseVersion<'_>) -> LivePair {
        let objects = old.component.objects();
        let is_borrowed = old.has_borrowed_objects();
        let looked_up = if is_borrowed {
            None
        } else {
            self.installed(old)
        };
        let installation = looked_up.as_ref().and_then(|live| live.result.as_ref());
        let installation = installation.unwrap_or(&old.probe.inputs.installation);
        if !is_borrowed && !installation.has_objects() {
            return LivePair {
                base: None,
                head: self.install(new),
            };
        }
        let installed = if is_borrowed {
            objects
        } else {
            &installation.objects
        };

        let base = Upgrade::new(old.probe, self.view_before(old.component, installed));
        let mut head = Upgrade::new(new.probe, self.view_after(new.component, installed));
        if new.probe.flag("upgrade", "preserveValues") && installation.has_objects() {
            head.action.preserved = old.probe.values_to_preserve();
        }

        // The upgrade may succeed, but the cluster could no longer be rebuilt.
        let breaks_installation = new.probe.inputs.installation.outcome == Outcome::Failed
            && old.probe.inputs.installation.has_objects();
        if breaks_installation
            && head.action.preserved.is_none()
            && !new.probe.validates_differently()
        {
            return LivePair {
                base: looked_up,
                head: Some(head.finish(None)),
            };
        }

        let before = (!is_borrowed).then(|| base.render());
        let after = head.render();
        if !after.has_objects() {
            return LivePair {
                base: looked_up,
                head: Some(self.failed(new, head, before.as_ref(), after)),
            };
        }

        let mut after = self.advance_if_needed(&mut head, after);
        let owned = before.as_ref().map_or(&[][..], |it| &it.objects);
        head.add_remnants(&mut after, installed, owned, self.holds_data);

        // A base that cannot be upgraded is still as it was installed.
        let Some(mut before) = before.filter(Release::has_objects) else {
            return LivePair {
                base: looked_up,
                head: Some(head.finish(Some(after))),
            };
        };
        base.add_remnants(&mut before, installed, &[], self.holds_data);
        base.add_data(&mut before, installed, self.holds_data);

        // Replacing only one side would show the differences that `is_like_installation` ignores.
        let differs = !base.is_like_installation(&before) || !head.is_like_installation(&after);
        LivePair {
            base: Some(base.finish(differs.then_some(before))),
            head: Some(head.finish(differs.then_some(after))),
        }
    }

    /// Returns the head of an upgrade that does not render.
    fn failed(
        &self,
        new: ReleaseVersion<'_>,
        head: Upgrade<'_>,
        before: Option<&Release>,
        after: Release,
    ) -> LiveRelease {
        // `check` reports the same error then, and both must have one fingerprint.
        if new.probe.inputs.installation.outcome == Outcome::Failed {
            return head.finish(None);
        }

        // If every upgrade needs something from outside Git, the change is not the cause.
        let doubt = doubt_without_numbers(&after);
        if doubt.is_none() || before.is_some_and(|it| doubt_without_numbers(it) != doubt) {
            return head.finish(Some(after));
        }

        let mut live = self.install(new).unwrap_or_else(|| head.finish(None));
        live.is_unknown = true;
        live
    }

    /// Renders an upgrade again with the next revision and a later clock, if those matter.
    fn advance_if_needed(&self, upgrade: &mut Upgrade<'_>, steady: Release) -> Release {
        // A chart may take the value from an object that is not in Git, and generate it otherwise.
        let mut lookups = steady.reads.lookups.iter();
        let is_later = volatile::depends_on_time(&steady, self.holds_data)
            && lookups.all(|query| upgrade.view.finds(query));
        if !is_later && !steady.reads.revision {
            return steady;
        }

        let action = Action {
            revision: upgrade.action.revision + 1,
            is_later,
            ..upgrade.action.clone()
        };
        match upgrade.probe.render_for(&action) {
            Some(next)
                if next.has_objects() && volatile::differs(&steady, &next, self.holds_data) =>
            {
                upgrade.action = action;
                next
            }
            _ => steady,
        }
    }

    fn view_before(&self, release: &Component, installed: &[Arc<Object>]) -> View {
        let before = self
            .before
            .get_or_init(|| Inventory::of_entrypoint(self.base));
        let release = Owner::new(release);
        let mut own = Inventory::default();
        own.add(&release, installed);

        View {
            release,
            own,
            before: before.clone(),
            after: before.clone(),
            awaited: BTreeSet::new(),
            is_secret: self.is_secret.clone(),
        }
    }

    fn view_after(&self, release: &Component, installed: &[Arc<Object>]) -> View {
        let after = self
            .after
            .get_or_init(|| Inventory::of_entrypoint(self.head));
        View {
            after: after.clone(),
            awaited: cluster::awaited(self.head, release),
            ..self.view_before(release, installed)
        }
    }
}

/// Installs a release that does not render unless `lookup` finds something.
fn install_in(probe: Probe<'_>, view: impl FnOnce() -> View) -> Option<LiveRelease> {
    let installation = &probe.inputs.installation;
    if installation.has_objects() || installation.reads.lookups.is_empty() {
        return None;
    }

    let action = Action {
        revision: FIRST_REVISION,
        cluster: Some(Arc::new(view())),
        ..Action::UPGRADE
    };
    let result = probe.render_for(&action)?;
    let is_known = !matches!(result.outcome, Outcome::Opaque(_));
    is_known.then(|| LiveRelease::new(&probe, action, Some(result)))
}

/// Returns why a result is unknown, without the line numbers that differ between versions of a chart.
fn doubt_without_numbers(release: &Release) -> Option<String> {
    match &release.outcome {
        Outcome::Opaque(reason) => Some(reason.chars().filter(|c| !c.is_ascii_digit()).collect()),
        _ => None,
    }
}

impl<'a> Upgrade<'a> {
    fn new(probe: Probe<'a>, view: View) -> Self {
        let view = Arc::new(view);
        let action = Action {
            cluster: Some(view.clone()),
            ..Action::UPGRADE
        };
        Upgrade {
            probe,
            view,
            action,
        }
    }

    /// Returns the result, which is that of the installation unless an input of that differs.
    fn render(&self) -> Release {
        let installation = &self.probe.inputs.installation;
        let reads = &installation.reads;
        let may_differ = reads.has_release()
            || self.action.preserved.is_some()
            || self.probe.validates_differently()
            || reads.lookups.iter().any(|query| self.view.finds(query));

        if may_differ && let Some(release) = self.probe.render_for(&self.action) {
            return release;
        }
        Release::clone(installation)
    }

    /// Adds the objects that only an installation renders, and that the cluster still has. The
    /// release certainly has those that are `owned`, because its earlier upgrades render them.
    fn add_remnants(
        &self,
        result: &mut Release,
        installed: &[Arc<Object>],
        owned: &[Arc<Object>],
        holds_data: HoldsData<'_>,
    ) {
        let (installed, owned) = (by_identity(installed), by_identity(owned));
        let installation = &self.probe.inputs.installation;

        add_missing(result, &installation.objects, |object| {
            if let Some(events) = object.hook() {
                return !events.contains("-upgrade");
            }
            let Some(old) = installed.get(&object.identity) else {
                return false;
            };

            // A chart that creates an object only if it is missing may never have owned it.
            let mut lookups = installation.reads.lookups.iter();
            let is_conditional = lookups.any(|query| cluster::selects(query, &object.identity));
            old.annotation("helm.sh/resource-policy") == Some("keep")
                || is_conditional
                    && !owned.contains_key(&object.identity)
                    && !self.owns_data(object, holds_data)
        });
    }

    /// Adds the installed Secrets and objects with data. If upgrades omit one, the next deletes it.
    fn add_data(&self, result: &mut Release, installed: &[Arc<Object>], holds_data: HoldsData<'_>) {
        // With the revision in its name, the same object is there under another name.
        let count = |objects: &[Arc<Object>]| objects.iter().filter(|it| holds_data(it)).count();
        if result.reads.revision && count(&result.objects) == count(installed) {
            return;
        }

        // A Secret that nothing names any more may be meant only for the installation.
        let remaining = result.objects.clone();
        let is_secret = |it: &Object| {
            it.identity.kind == "Secret"
                && it.hook().is_none()
                && is_named(&it.identity.name, &remaining)
        };
        add_missing(result, installed, |it| {
            is_secret(it) || self.owns_data(it, holds_data)
        });
    }

    fn owns_data(&self, object: &Object, holds_data: HoldsData<'_>) -> bool {
        // These usually exist before a chart that would create them is installed.
        let kind = object.identity.kind.as_str();
        !matches!(kind, "Namespace" | "CustomResourceDefinition")
            && holds_data(object)
            && !self.view.has_other_owner(&object.identity)
    }

    /// Whether a result shows nothing that the installation does not.
    fn is_like_installation(&self, result: &Release) -> bool {
        let installation = &self.probe.inputs.installation;
        let mut pairs = installation.objects.iter().zip(&result.objects);
        installation.outcome == result.outcome
            && installation.objects.len() == result.objects.len()
            && pairs.all(|(old, new)| adds_nothing(&old.node, &new.node))
    }

    fn finish(self, result: Option<Release>) -> LiveRelease {
        LiveRelease::new(&self.probe, self.action, result)
    }
}

/// Whether a node of an upgrade equals that of the installation, apart from what `lookup` cannot
/// know: the values of Secrets, and the fields that the cluster sets, which are null.
fn adds_nothing(installed: &Node, upgraded: &Node) -> bool {
    if installed == upgraded || upgraded.unknown && !installed.unknown {
        return true;
    }

    if installed.is_map() && upgraded.is_map() {
        let [old, new] = [installed, upgraded]
            .map(|map| map.entries().iter().filter(|entry| !entry.value.is_null()));
        return old.clone().count() == new.clone().count()
            && old
                .zip(new)
                .all(|(a, b)| a.key == b.key && adds_nothing(&a.value, &b.value));
    }
    false
}

/// Whether the `spec` of any object has a name as a value.
fn is_named(name: &str, objects: &[Arc<Object>]) -> bool {
    let mut is_found = false;
    for spec in objects.iter().filter_map(|it| it.node.get("spec")) {
        spec.each_scalar(&mut |_, value| is_found |= value.as_str() == Some(name));
    }
    is_found
}

fn by_identity(objects: &[Arc<Object>]) -> FxHashMap<&Identity, &Arc<Object>> {
    objects.iter().map(|it| (&it.identity, it)).collect()
}

/// Adds the selected `candidates` that a result lacks.
fn add_missing(
    result: &mut Release,
    candidates: &[Arc<Object>],
    selects: impl Fn(&Object) -> bool,
) {
    let present = by_identity(&result.objects);
    let missing: Vec<_> = candidates
        .iter()
        .filter(|object| !present.contains_key(&object.identity) && selects(object))
        .cloned()
        .collect();
    result.objects.extend(missing);
}

/// The upgrade of a release for which nothing was rendered.
static PLAIN_UPGRADE: Action = Action::UPGRADE;

impl<'a> Probe<'a> {
    /// Adds how the release is rendered in a running cluster.
    pub fn with_live(self, live: Option<&'a LiveRelease>) -> Self {
        Probe { live, ..self }
    }

    /// Whether the release may render differently in a running cluster, and is yet to be rendered
    /// for one. This does not load the chart.
    pub fn needs_cluster(&self) -> bool {
        let mut objects = self.inputs.installation.objects.iter();
        self.live.is_none()
            && (self.reads_state()
                || self.flag("upgrade", "preserveValues")
                || self.validates_differently()
                || objects.any(|object| !object.placeholders().is_empty()))
    }

    /// Whether an installation stands for the upgrade, because that needs something outside Git.
    pub fn has_unknown_upgrade(&self) -> bool {
        self.live.is_some_and(|live| live.is_unknown)
    }

    /// Returns the objects of the installation, if another result has replaced them.
    pub fn replaced_installation(&self) -> Option<Rendered> {
        self.effective_action()?;
        let objects = self.inputs.installation.objects.clone();
        Some(Rendered { objects })
    }

    /// Returns the probe whose experiments are upgrades, if the chart can tell the difference.
    pub(super) fn as_upgrade(&self) -> Option<Self> {
        let action = Some(self.live.map_or(&PLAIN_UPGRADE, |live| &live.action));
        self.reads_state().then_some(Probe { action, ..*self })
    }

    /// Returns the action that the objects of the release were rendered for.
    pub(super) fn effective_action(&self) -> Option<&'a Action> {
        let live = self.live.filter(|live| live.replaces_installation());
        live.map(|live| &live.action)
    }

    /// Whether a flag in `spec.install` or `spec.upgrade` is set.
    pub(super) fn flag(&self, action: &str, field: &str) -> bool {
        flag(&self.inputs.object, action, field)
    }

    pub(super) fn render_for(&self, action: &Action) -> Option<Release> {
        let probe = Probe {
            action: Some(action),
            ..*self
        };
        probe.with_values(|request, _| Some(compose(request)))
    }

    fn reads_state(&self) -> bool {
        let reads = &self.inputs.installation.reads;
        reads.has_release() || !reads.lookups.is_empty()
    }

    fn validates_differently(&self) -> bool {
        let skips_schema = |action| self.flag(action, "disableSchemaValidation");
        skips_schema("install") != skips_schema("upgrade")
    }

    fn values_to_preserve(&self) -> Option<Arc<Preserved>> {
        self.with_values(|request, supplied| {
            let coalesced = helm::internal::coalesced(&request.loaded.package, &supplied)?;
            Some(Arc::new(Preserved {
                supplied,
                coalesced,
            }))
        })
    }
}
