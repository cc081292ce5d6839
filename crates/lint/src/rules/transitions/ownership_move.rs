//! FL-D003: an object moves away from a component that deletes it.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use link::{Deployed, Linked};
use model::{Component, ObjectId};
use transition::internal::{Sides, may_hold_data, renames_only_chart, unapplied_mark};
use transition::reinstall_reason;

use crate::checks::removal::deletion::pitfall;
use crate::checks::removal::recreation::Recreation;
use crate::checks::removal::{annotate_command, first_step, flux};
use crate::framework::package_advice::PackageAdvice;
use crate::message::{Message, message};
use crate::phrases::{self, omitted, summarise};
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D003",
    name: "ownership-move",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an object moves away from a component that deletes it",
    check: |_, sink| sink.check_change(check),
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::Help(
    "for a renamed instance, add its former name to `lifecycle.renamed` of the cluster file; \
     otherwise annotate the objects with `kix.run/holds-data: \"true\"` in an earlier change",
);

/// The objects that move from one component to another.
#[derive(Default)]
struct Move<'a> {
    objects: Vec<Sides<Deployed<'a>>>,
    /// The objects of the base that are deleted with those.
    endangered: Vec<ObjectId>,
}

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let mut dependents: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for cascade in &change.transition.endangered {
        dependents
            .entry(cascade.with)
            .or_default()
            .push(cascade.object);
    }

    let mut moves: BTreeMap<_, Move<'_>> = BTreeMap::new();
    for pair in change.transition.deleted_by_move() {
        let owners = (pair.base.component(), pair.head.component());
        let moved = moves.entry(owners).or_default();
        moved.objects.extend(change.sides(pair));
        moved
            .endangered
            .extend(dependents.get(&pair.base).into_iter().flatten());
    }

    let recreation = LazyCell::new(|| Recreation::new(change));
    for moved in moves.values() {
        report(change, moved, &affected(change, moved, &recreation), sink);
    }
}

/// Names the objects that are harmed if the old owner deletes what moves.
fn affected<'a>(
    change: &ChangeSet<'a>,
    moved: &Move<'a>,
    recreation: &Recreation<'_, 'a>,
) -> Vec<Message> {
    let mut objects = Vec::new();
    for object in &moved.objects {
        if !is_fetched_again(change, *object) {
            objects.extend(recreation.affected(object.base));
        }
        if !is_restored(*object) {
            objects.push(object.base.object);
        }
    }
    for old in moved
        .endangered
        .iter()
        .filter_map(|id| change.base.deployed(*id))
    {
        objects.extend(recreation.affected(old));
    }

    let identities: BTreeSet<_> = objects.iter().map(|it| &it.identity).collect();
    identities.into_iter().map(phrases::object).collect()
}

/// Whether an object only mirrors a registry, and its new owner reconciles without it. Its users
/// keep what they have applied until it is back.
fn is_fetched_again(change: &ChangeSet<'_>, object: Sides<Deployed<'_>>) -> bool {
    let Sides { base, head } = object;
    let identity = head.identity();
    let is_mirror = kubeapi::is_flux(&identity.group)
        && matches!(
            identity.kind.as_str(),
            "HelmRepository" | "OCIRepository" | "ImageRepository" | "ImagePolicy"
        );

    // A suspended object fetches nothing, and a policy may keep the first digest that it saw.
    let has_state = head
        .field(&["spec", "suspend"])
        .and_then(yaml::Node::as_bool)
        == Some(true)
        || head.string(&["spec", "digestReflectionPolicy"]) == Some("IfNotPresent");
    if !is_mirror
        || has_state
        || flux::consequence(change.base.world, base.component, base.object).is_some()
    {
        return false;
    }

    // A dependency or a generated artifact may need the deleted source, which then never returns.
    let may_wait_for_it = |owner: &Component| {
        let dependencies = owner.field(&["spec", "dependsOn"]);
        let is_source = identity.group == "source.toolkit.fluxcd.io";
        is_source
            && (dependencies.is_some_and(|list| !list.items().is_empty())
                || owner.spec.source().is_some_and(|source| {
                    !matches!(source.kind.as_str(), "GitRepository" | "OCIRepository")
                        || source.kind == identity.kind && source.name == identity.name
                }))
    };
    change
        .head
        .lineage(head.owner())
        .into_iter()
        .filter_map(|at| change.head.component(at))
        .all(|owner| owner.is_rendered() && !owner.suspended && !may_wait_for_it(owner))
}

/// Whether the new owner creates a deleted object again. Helm does so only with an installation, an
/// upgrade or drift detection.
fn is_restored(object: Sides<Deployed<'_>>) -> bool {
    let (old, new) = (object.base.component, object.head.component);
    let drift = new.field(&["spec", "driftDetection", "mode"]);

    unapplied_mark(object.head.object).is_none()
        && (new.release().is_none()
            || old.key == new.key
            || drift.and_then(yaml::Node::as_str) == Some("enabled"))
}

fn report(change: &ChangeSet<'_>, moved: &Move<'_>, affected: &[Message], sink: &mut Sink<'_>) {
    let Some(&first) = moved.objects.first() else {
        return;
    };
    let Some(help) = help(change, first) else {
        return;
    };

    let (old, new) = (first.base.component, first.head.component);
    let names = change.names(moved.objects.iter().map(|object| object.base.id));
    let (message, consequence) = describe(change.head, old, new, &summarise(&names));
    let extensions = change
        .names(moved.endangered.iter().copied())
        .into_iter()
        .map(|name| eco_format!("the deletion extends to {name}"));

    let mut finding = sink
        .report([first.head.owner()], message)
        .component(&old.key);
    if moved.objects.len() == 1 {
        finding = finding.object(first.head.identity());
    }
    finding = finding
        .key(eco_format!("{}", old.key))
        .at(first.head.object.node.span)
        .detail(consequence)
        .details(change.late_protection(first.base.id.component()));

    finding = if affected.is_empty() {
        finding
            .severity(Severity::Info)
            .detail("the new owner restores what is deleted, and no running workload uses it")
    } else {
        finding
            .details(stakes(change, moved))
            .detail(eco_format!("this affects {}", phrases::join(affected)))
    };
    finding
        .details(moved.objects.iter().filter_map(|it| unadopted(it.head)))
        .details(
            moved
                .objects
                .iter()
                .filter_map(|it| pitfall(old, it.base.object)),
        )
        .details(omitted(&names))
        .details(extensions)
        .help(help)
        .done();
}

/// Returns the notes on the data and the parts of Flux that a move can delete.
fn stakes(change: &ChangeSet<'_>, moved: &Move<'_>) -> Vec<EcoString> {
    let endangered = moved
        .endangered
        .iter()
        .filter_map(|id| change.base.deployed(*id));
    let (mut data, mut of_flux) = (Vec::new(), Vec::new());
    for old in moved.objects.iter().map(|it| it.base).chain(endangered) {
        if may_hold_data(change.catalog, old.object) {
            data.push(phrases::object(old.identity()));
        }
        if flux::consequence(change.base.world, old.component, old.object).is_some() {
            of_flux.push(phrases::object(old.identity()));
        }
    }

    let mut notes = Vec::new();
    if !data.is_empty() {
        notes.push(eco_format!("data can be lost: {}", phrases::join(&data)));
    }
    if !of_flux.is_empty() {
        notes.push(eco_format!("Flux itself needs {}", phrases::join(&of_flux)));
    }
    notes
}

/// Returns a note if the new owner does not apply an object that already exists.
fn unadopted(new: Deployed<'_>) -> Option<EcoString> {
    let (key, value) = unapplied_mark(new.object)?;
    Some(eco_format!(
        "the new owner does not adopt {}, which has `{key}: {value}`; to keep it, run `{}`",
        phrases::object(new.identity()),
        annotate_command(new.object)
    ))
}

fn help(change: &ChangeSet<'_>, object: Sides<Deployed<'_>>) -> Option<EcoString> {
    let (old, new) = (object.base.component, object.head.component);
    if old.key == new.key && renames_only_chart(old, new) && change.head.is_flux_since(2, 9) {
        let help = "to upgrade the release instead, set \
                    `spec.upgrade.chartNameChangeStrategy: InPlaceUpdate`";
        return Some(help.into());
    }

    let step = first_step::before_move(change.compared(), object.base.id)?;
    Some(first_step::help(&step))
}

/// Returns the message and the consequence of a move.
fn describe(
    linked: &Linked<'_>,
    old: &Component,
    new: &Component,
    objects: &Message,
) -> (Message, &'static str) {
    let (from, to) = (&old.key, &new.key);
    if from != to {
        let consequence = match old.release() {
            Some(_) if linked.is_flux_since(2, 10) && linked.find(&old.home, from).is_none() => {
                "an uninstall by Helm 4.2 or older deletes an object even if another owner has \
                 adopted it; later versions may spare it"
            }
            Some(_) => "Helm deletes an object even if another owner has adopted it",
            None => {
                "the old owner deletes an object unless the new owner applies it first, which \
                 depends on timing"
            }
        };
        let message = message!("moving {objects} from `{from}` to `{to}` can cause a deletion");
        return (message, consequence);
    }

    // Within one component, an object can only leave its Helm release.
    match reinstall_reason(old, new) {
        Some(reason) => (
            message!("changing the {reason} of `{from}` deletes and recreates {objects}"),
            "helm-controller uninstalls the old release before it installs the new one",
        ),
        None => (
            message!("moving {objects} to the chart's `crds/` makes `{from}` delete the CRD"),
            "Helm deletes what the templates no longer render, and `crds/` is not part of the release",
        ),
    }
}
