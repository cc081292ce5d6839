//! Automations that take their branch from the source of a FluxInstance.
//!
//! The operator writes `sync.ref` to `ref.name`, but an automation reads only `ref.branch`. The
//! catalog has the same condition for sources with a manifest.

use link::{Deployed, Linked};

use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::message::message;
use crate::{Sink, phrases};

pub(crate) fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let automations = linked.objects_of_kind("image.toolkit.fluxcd.io", "ImageUpdateAutomation");
    facts::check(linked, sink, automations, &derive);
}

fn derive(linked: &Linked<'_>, automation: Deployed<'_>, facts: &mut Facts) {
    let Some(git) = automation.field(&["spec", "git"]) else {
        return;
    };
    let is_suspended = automation
        .field(&["spec", "suspend"])
        .and_then(yaml::Node::as_bool)
        == Some(true);
    if is_suspended || git.get("checkout").is_some() {
        return;
    }

    let mut instances = linked.objects_of_kind("fluxcd.controlplane.io", "FluxInstance");
    let Some(instance) = instances.find(|it| creates_source(*it, automation)) else {
        return;
    };

    facts.require(&["branch"], git.path(&["push", "branch"]).is_some(), || {
        let message = message!(
            "{} has no branch to push to",
            phrases::object(automation.identity())
        );
        Violation::new(Basis::Decided, git, message)
            .note("no image is updated (\"push spec not provided, and cannot be inferred\")")
            .note_at(
                "the FluxInstance's source has no `ref.branch`",
                instance.span(&["spec", "sync", "ref"]),
            )
            .help("set `git.push.branch` or `git.checkout.ref.branch`")
    });
}

/// Whether an instance creates the source of an automation, and no patch may give that a branch.
fn creates_source(instance: Deployed<'_>, automation: Deployed<'_>) -> bool {
    let reference = |key| automation.string(&["spec", "sourceRef", key]);
    let sync = |key| instance.string(&["spec", "sync", key]);
    let patches = instance.items(&["spec", "kustomize", "patches"]).iter();
    let mut patches = patches.filter_map(|it| it.str_at(&["patch"]));

    instance.cluster() == automation.cluster()
        && sync("kind") == Some("GitRepository")
        && reference("namespace").unwrap_or(automation.namespace()) == instance.namespace()
        && reference("name") == Some(sync("name").unwrap_or(instance.namespace()))
        && !patches.any(|patch| patch.contains("branch"))
}
