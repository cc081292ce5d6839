//! Reports what an upgrade of Flux or Kubernetes needs besides valid manifests.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use ecow::eco_format;
use link::Linked;
use model::Versions;
use validation::internal::{Availability, FluxRelease, Schema, flux_availability};

use super::installers;
use crate::advice::premise::Premise;
use crate::message::message;
use crate::{ChangeSet, Severity, Sink, Status, phrases};

/// The index of the root Kustomization, which stands for the whole cluster.
const ROOT: usize = 0;

/// Returns the minor releases of Kubernetes that a minor release of Flux supports: from the oldest
/// that `flux check` accepts to the newest that it documents. For 2.10, both are from its notes.
fn supported_kubernetes(flux: u16) -> Option<RangeInclusive<u16>> {
    Some(match flux {
        0 => 24..=27,
        1 => 25..=28,
        2 => 26..=29,
        3 => 28..=30,
        4 => 28..=31,
        5 => 30..=32,
        6 => 31..=33,
        7 => 32..=34,
        8 => 33..=35,
        9 => 33..=36,
        10 => 35..=37,
        _ => return None,
    })
}

pub(crate) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    check_skipped_minors(change, sink);
    check_support(change, sink);
    check_configured_version(change, sink);
    check_coverage(change, sink);
    super::crds::check(change, sink);
    super::tokens::check(change, sink);
}

fn check_skipped_minors(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let (base, head) = (change.base.world.versions, change.head.world.versions);
    let (old, new) = (base.kubernetes, head.kubernetes);
    if base.kubernetes_is_guess || head.kubernetes_is_guess {
        return;
    }

    // FL-D035 reports the object that performs such an upgrade.
    let is_planned = change.edited_pairs().any(|sides| {
        matches!(
            sides.head.identity().kind.as_str(),
            "Plan" | "KubernetesUpgrade" | "KubeadmControlPlane"
        )
    });
    if is_planned {
        return;
    }

    let (first, last) = (old.0.saturating_add(1), new.0.saturating_sub(1));
    let skipped = match last.checked_sub(first) {
        None => return,
        Some(0) => format!("1.{first}"),
        Some(1) => format!("1.{first} and 1.{last}"),
        Some(_) => format!("1.{first} to 1.{last}"),
    };
    let (old, new) = (old.to_string(), new.to_string());
    sink.report(
        [ROOT],
        message!("the upgrade of Kubernetes from `{old}` to `{new}` skips {skipped}"),
    )
    .key("skipped-minor")
    .key(new.as_str())
    .status(Some(Status::Transition))
    .detail("a control plane can be upgraded by only one minor version at a time")
    .help(eco_format!("upgrade to 1.{first} first"))
    .done();
}

/// Returns the number of minor versions between a cluster's Kubernetes and one that its Flux supports.
fn skew(versions: &Versions) -> Option<u16> {
    if versions.kubernetes_is_guess {
        return None;
    }
    let kubernetes = versions.kubernetes.0;
    let distances = versions.possible_flux().map(|flux| {
        let (oldest, newest) = supported_kubernetes(flux)?.into_inner();
        Some(kubernetes.abs_diff(kubernetes.clamp(oldest, newest)))
    });

    // An unknown Flux may be older or newer than any guess, unless its API versions limit it.
    let is_limited = versions.flux < Versions::NEWEST_FLUX
        && kubernetes > *supported_kubernetes(versions.flux)?.end();
    distances
        .min()?
        .filter(|_| !versions.flux_is_guess || is_limited)
}

fn check_support(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let (base, head) = (change.base.world.versions, change.head.world.versions);
    let (Some(distance @ 1..), Some(supported)) = (skew(&head), supported_kubernetes(head.flux))
    else {
        return;
    };

    // A version from the command line has no location. A commit that states a version for the
    // first time, or that narrows the gap, does no harm.
    let configured = change.head.config.kube_version.as_ref();
    let is_requested = configured.is_some_and(|version| version.span.is_none());
    let is_worse = skew(&base).map_or(head.replaces_flux_crds, |before| before < distance);
    if !is_requested && !is_worse {
        return;
    }

    let (oldest, newest) = supported.into_inner();
    let help = if head.kubernetes.0 > newest {
        "upgrade Flux first"
    } else {
        "upgrade Kubernetes first"
    };
    let (flux, kubernetes) = (format!("2.{}", head.flux), head.kubernetes.to_string());

    // Kubernetes keeps its clients working across one minor version.
    let severity = if distance > 1 {
        Severity::Warning
    } else {
        Severity::Info
    };
    sink.report(
        [ROOT],
        message!("Flux `{flux}` does not support Kubernetes `{kubernetes}`"),
    )
    .key(flux.as_str())
    .key(kubernetes.as_str())
    .severity(severity)
    .status(Some(Status::Transition))
    .detail(eco_format!(
        "it was released for Kubernetes 1.{oldest} to 1.{newest}"
    ))
    .details(
        head.flux_is_guess
            .then(|| "no newer Flux serves the manifests".into()),
    )
    .help(help)
    .done();
}

/// Reports an upgrade in Git that `fluxVersion` hides from all other rules.
fn check_configured_version(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let versions = change.head.world.versions;
    let Some(configured) = &change.head.config.flux_version else {
        return;
    };
    let (Some(old), Some(new)) = (
        installers(change.base).minor(),
        installers(change.head).minor(),
    ) else {
        return;
    };
    if old == new || new == versions.flux || versions.replaces_flux_crds {
        return;
    }

    let (new, stated) = (format!("2.{new}"), format!("2.{}", versions.flux));
    sink.report(
        [ROOT],
        message!("the change installs Flux `{new}`, but is checked against `{stated}`"),
    )
    .key("fluxVersion")
    .key(new.as_str())
    .at(configured.span)
    .status(Some(Status::Transition))
    .help("update `fluxVersion` in .fluxlint.yaml, or remove it")
    .done();
}

/// Reports what cannot be checked about the release of Flux that an upgrade installs.
fn check_coverage(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let (base, head) = (change.base.world.versions, change.head.world.versions);
    let is_upgrade = head.replaces_flux_crds || base.flux < head.flux;
    if !is_upgrade || head.flux_is_guess || head.flux < Versions::NEWEST_FLUX {
        return;
    }

    let release = FluxRelease(head.flux).to_string();
    let finding = if head.flux > Versions::NEWEST_FLUX {
        let message = message!("Flux `{release}` is newer than this version of fluxlint");
        sink.report([ROOT], message)
            .detail("the API versions, fields and flags that it removes are not known")
    } else {
        let kinds = Vec::from_iter(kinds_without_schema(change.head)).join(", ");
        if kinds.is_empty() {
            return;
        }
        let message = message!("the changes of Flux `{release}` to {kinds} are not checked");
        sink.report([ROOT], message)
            .severity(Severity::Info)
            .detail("fluxlint has only the schemas of an earlier release")
    };

    finding
        .key("coverage")
        .key(release.as_str())
        .status(Some(Status::Transition))
        .help("read Flux's release notes, or upgrade fluxlint")
        .done();
}

/// Returns the kinds of Flux in use that are validated against the schema of another release.
fn kinds_without_schema<'a>(linked: &'a Linked<'a>) -> BTreeSet<&'a str> {
    let versions = linked.world.versions;
    let mut found = BTreeSet::new();

    for (group, kind) in link::internal::kinds(linked).filter(|(group, _)| kubeapi::is_flux(group))
    {
        let has_crd = !linked.exports.crds("", group, kind).is_empty();
        if has_crd && !versions.replaces_flux_crds {
            continue;
        }

        for object in linked.objects_of_kind(group, kind) {
            let api_version = format!("{group}/{}", object.identity().version);
            let schema = Schema::flux(&api_version, kind, FluxRelease(versions.flux), false);
            if schema.is_some_and(|schema| !schema.is_exact()) {
                found.insert(kind);
            }
        }
    }
    found
}

/// Whether a change lets a FluxInstance follow the newest release of Flux, from a known one.
///
/// For an open range, the release is inferred from the API versions in use. That is right for a
/// running cluster, but not for the commit that lets the operator upgrade it.
pub(crate) fn opens_range(change: &ChangeSet<'_>) -> bool {
    if change.base.world.versions.flux_is_guess || !change.head.world.versions.flux_is_guess {
        return false;
    }
    let (base, head) = (installers(change.base), installers(change.head));
    base.minor().is_some() && head.range().is_some()
}

/// Reports the API versions that a FluxInstance gives up if the change [opens its range](opens_range).
pub(crate) fn check_opened_range(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    if !opens_range(change) {
        return;
    }
    let linked = change.head;
    let head = linked.world.versions;

    let kinds = link::internal::kinds(linked).filter(|(group, _)| kubeapi::is_flux(group));
    for object in kinds.flat_map(|(group, kind)| linked.objects_of_kind(group, kind)) {
        let identity = object.identity();
        let api_version = format!("{}/{}", identity.group, identity.version);
        let availability =
            |minor| flux_availability(&api_version, &identity.kind, FluxRelease(minor));
        let Availability::Removed {
            release,
            replacement: Some(replacement),
        } = availability(Versions::NEWEST_FLUX)
        else {
            continue;
        };
        if availability(head.flux) != Availability::Served || !object.cluster().is_empty() {
            continue;
        }

        let node = &object.object.node;
        let name = phrases::object(identity);
        let doubt = "the FluxInstance selects the newest release that its operator has".into();
        sink.report_object(
            object,
            message!("{name} uses `{api_version}`, which was removed in Flux {release}"),
        )
        .key(api_version.as_str())
        .at(node.get("apiVersion").map_or(node.span, |it| it.span))
        .status(Some(Status::Transition))
        .premise(Premise::Unknown(doubt))
        .help(eco_format!(
            "migrate the object to `apiVersion: {replacement}`"
        ))
        .done();
    }
}
