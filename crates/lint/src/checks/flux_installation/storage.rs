//! Reports an upgrade of Flux that drops a storage version, where Git does not have the new CRDs.

use ecow::eco_format;
use validation::internal::{
    Availability, DEFAULT_FLUX_CONTROLLERS, FluxRelease, flux_availability, flux_controller,
    flux_kinds,
};

use super::{installers, instances};
use crate::advice::premise::Premise;
use crate::message::message;
use crate::{ChangeSet, Sink};

pub(crate) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let linked = change.head;
    let (base, head) = (change.base.world.versions, linked.world.versions);
    if base.flux_is_guess || head.flux_is_guess || base.flux >= head.flux {
        return;
    }
    // An edit of `fluxVersion` alone may catch up with several upgrades.
    if !head.replaces_flux_crds && installers(change.base).minor() == installers(linked).minor() {
        return;
    }

    for (api_version, kind) in flux_kinds() {
        let (group, version) = kubeapi::split_api_version(api_version);
        let Availability::Removed { release, .. } =
            flux_availability(api_version, kind, FluxRelease(head.flux))
        else {
            continue;
        };
        if storage_version(group, kind, base.flux).as_deref() != Some(api_version) {
            continue;
        }

        let is_rendered = !change.base.exports.crds("", group, kind).is_empty();
        let is_compared = is_rendered && !head.replaces_flux_crds;
        if is_compared || !(is_rendered || is_installed(change, group, kind)) {
            continue;
        }

        let doubt = (!is_rendered).then(|| Premise::Unknown("Flux's CRDs are not rendered".into()));
        sink.report(
            [0],
            message!("Flux {release} drops `{version}`, the storage version of `{kind}`"),
        )
        .key(kind)
        .key(version)
        .detail("the API server rejects the new CRD (\"missing from spec.versions\")")
        .premise(doubt)
        .help(eco_format!(
            "upgrade to the release before {release} first, and run `flux migrate` there"
        ))
        .done();
    }
}

/// Returns the `apiVersion` in which a release stores a kind, which is the newest that it serves.
fn storage_version(group: &str, kind: &str, minor: u16) -> Option<String> {
    // No kind has the version `v0`, so the answer names the version to use instead.
    match flux_availability(&format!("{group}/v0"), kind, FluxRelease(minor)) {
        Availability::NoSuchVersion { replacement } => replacement,
        _ => None,
    }
}

fn is_installed(change: &ChangeSet<'_>, group: &str, kind: &str) -> bool {
    let controller = flux_controller(group, kind).unwrap_or_default();
    let listed = instances(change.base)
        .first()
        .and_then(|(_, spec)| spec.get("components"));
    match listed {
        Some(names) => names
            .items()
            .iter()
            .any(|name| name.as_str() == Some(controller)),
        None => {
            DEFAULT_FLUX_CONTROLLERS.contains(&controller)
                || change.base.objects_of_kind(group, kind).next().is_some()
        }
    }
}
