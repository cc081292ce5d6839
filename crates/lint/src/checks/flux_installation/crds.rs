//! Reports a controller that moves to a later release of Flux while its CRDs stay behind.

use catalog::SOURCE_GROUP;
use catalog::internal::version_numbers;
use flux::internal::processes_of_object;
use link::Deployed;

use crate::message::message;
use crate::{ChangeSet, Evidence, Severity, Sink, Status};

pub(super) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for deployment in change.head.local_objects("apps", "Deployment") {
        let Some((controller, minor)) = release(deployment) else {
            continue;
        };
        let earlier = change.earlier(deployment).and_then(release);
        if earlier.is_none_or(|(_, old)| old >= minor) {
            continue;
        }
        let mut groups = watched_groups(controller).iter();
        let Some(group) = groups.find(|group| stays_behind(change, group, minor)) else {
            continue;
        };

        let image = deployment.containers().find_map(|it| it.get("image"));
        let message =
            message!("{controller} moves to a later release of Flux without the CRDs of `{group}`");
        sink.report_object(deployment, message)
            .key("crds")
            .severity(Severity::Warning)
            .evidence(Evidence::Heuristic)
            .known_status(Some(Status::New))
            .at(image.map_or(deployment.object.node.span, |it| it.span))
            .detail("a controller exits if it watches an API version that is not served (\"no matches for kind\")")
            .help("upgrade all of Flux at once, for example with `flux install --export`")
            .done();
    }
}

/// Returns the name of a controller, and its minor release of Flux.
fn release(deployment: Deployed<'_>) -> Option<(&'static str, u32)> {
    let process = processes_of_object(deployment.object).pop()?;
    Some((process.controller, process.flux_minor()?))
}

fn watched_groups(controller: &str) -> &'static [&'static str] {
    match controller {
        "kustomize-controller" => &["kustomize.toolkit.fluxcd.io", SOURCE_GROUP],
        "helm-controller" => &[super::HELM_GROUP, SOURCE_GROUP],
        "notification-controller" => &["notification.toolkit.fluxcd.io"],
        "image-reflector-controller" => &["image.toolkit.fluxcd.io"],
        "image-automation-controller" => &["image.toolkit.fluxcd.io", SOURCE_GROUP],
        "source-watcher" => &["source.extensions.fluxcd.io", SOURCE_GROUP],
        _ => &[SOURCE_GROUP],
    }
}

/// Whether Git has CRDs of a group, of which none is edited or already belongs to the release.
fn stays_behind(change: &ChangeSet<'_>, group: &str, minor: u32) -> bool {
    let mut crds = change
        .head
        .local_objects("apiextensions.k8s.io", "CustomResourceDefinition")
        .filter(|crd| crd.string(&["spec", "group"]) == Some(group))
        .peekable();

    crds.peek().is_some()
        && crds.all(|crd| {
            let label = crd.object.label("app.kubernetes.io/version");
            !change.is_edited(crd)
                && label.and_then(version_numbers) < Some(vec![2, u64::from(minor)])
        })
}
