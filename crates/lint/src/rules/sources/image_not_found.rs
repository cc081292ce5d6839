//! FL-X004: a registry does not have an image, or not for a platform.

use ecow::{EcoString, eco_format};
use link::{Deployed, Linked};
use model::{Container, ImageStatus, Object};
use transition::internal::ImageUpdate;
use yaml::Node;

use crate::advice::premise::Premise;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::query::platforms::{lacks_platform, node_platforms};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-X004",
    name: "image-not-found",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "an image does not exist in its registry, or not for a required platform",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    check_updates(linked, sink);
    if linked.world.images.is_empty() {
        return;
    }
    for (at, component) in linked.world.components.iter().enumerate() {
        for object in component.objects() {
            let mut seen = std::collections::BTreeSet::new();
            for container in Container::all(object)
                .filter(|container| seen.insert(container.node.str_at(&["image"])))
            {
                check_container(linked, at, object, container, sink);
            }
        }
    }
}

fn check_container(
    linked: &Linked<'_>,
    at: usize,
    object: &Object,
    container: Container<'_>,
    sink: &mut Sink<'_>,
) {
    let Some((image, span)) = container.image() else {
        return;
    };

    let status = linked.world.images.get(image);
    let is_invalid = status == Some(&ImageStatus::Invalid);
    let (mut citation, mut may_avoid_nodes) = (None, false);
    let (problem, note, help): (EcoString, _, _) = match status {
        None => return,
        Some(ImageStatus::Invalid) => (
            "is not a valid reference".into(),
            "its pods fail with \"InvalidImageName\"".into(),
            "use `registry/repository:tag`, with the repository in lower case",
        ),
        Some(ImageStatus::Missing(cause)) => (
            "does not exist".into(),
            eco_format!("its pods fail with \"ImagePullBackOff\": {cause}"),
            "correct the reference, or push the image",
        ),
        Some(ImageStatus::Found(available)) => {
            let nodes = node_platforms(linked, at);
            let missing: Vec<_> = nodes
                .names
                .iter()
                .copied()
                .filter(|platform| lacks_platform(container.pod, available, platform))
                .collect();
            if missing.is_empty() || available.is_empty() {
                return;
            }

            may_avoid_nodes = nodes.citation.is_some() && missing.len() < nodes.names.len();
            citation = nodes.citation;
            (
                eco_format!("is not available for {}", phrases::list(&missing)),
                eco_format!(
                    "it supports {}; on other nodes, its pods fail with \"no match for platform in manifest\" or \"exec format error\"",
                    phrases::list(available)
                ),
                "publish the image for that platform, or set `kubernetes.io/arch` in the pod's `nodeSelector`",
            )
        }
    };

    let identity = &object.identity;
    let mut finding = sink
        .report(
            [at],
            message!("image `{image}` of {} {problem}", phrases::object(identity)),
        )
        .key(identity)
        .key(image)
        .object(identity)
        .covers(is_invalid.then(|| Topic::InvalidImage(image.clone())))
        .at(span)
        .detail(note)
        .details(citation);

    let field = |name| object.node.path(&["spec", name]);
    if field("replicas").and_then(Node::as_i64) == Some(0)
        || field("suspend").and_then(Node::as_bool) == Some(true)
    {
        finding = finding
            .severity(Severity::Warning)
            .detail("the workload is scaled to zero or suspended");
    } else if may_avoid_nodes {
        finding = finding.premise(Premise::Unknown(
            "taints may keep its pods off those nodes".into(),
        ));
    } else if linked
        .component(at)
        .is_some_and(|component| !component.is_rendered())
    {
        finding = finding.premise(Premise::Unknown(
            "the component is not completely rendered".into(),
        ));
    }
    finding.help(help).done();
}

/// Reports the missing images that a review has looked up without `images.verify`.
fn check_updates(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(updates) = sink.change().and_then(|it| it.effects.updates()) else {
        return;
    };

    for update in updates
        .images
        .iter()
        .filter(|it| !linked.world.images.contains_key(&it.new))
    {
        if updates.is_denied(update) {
            check_denied(linked, update, sink);
        }

        let Some((answer, object)) = updates.absence(update).zip(linked.deployed(update.object))
        else {
            continue;
        };

        let is_verified = linked
            .config
            .images
            .verify
            .iter()
            .any(|it| model::internal::matches_image(it, &update.new));
        sink.report_image(
            object,
            update,
            message!(
                "image `{}` of {} does not exist",
                update.new,
                phrases::object(object.identity())
            ),
        )
        .key(&update.new)
        .severity(if is_verified {
            Severity::Error
        } else {
            Severity::Warning
        })
        .detail(eco_format!(
            "its pods fail with \"ImagePullBackOff\": {answer}"
        ))
        .help("correct the reference, or push the image")
        .done();
    }
}

/// Reports an image that needs a login which its pod lacks. GHCR and Docker Hub also deny access to
/// a repository that does not exist.
fn check_denied(linked: &Linked<'_>, update: &ImageUpdate, sink: &mut Sink<'_>) {
    let Some(object) = linked.deployed(update.object) else {
        return;
    };
    if may_have_pull_secret(linked, object) {
        return;
    }

    let message = message!(
        "image `{}` of {} does not exist or is private",
        update.new,
        phrases::object(object.identity())
    );
    sink.report_image(object, update, message)
        .key(&update.new)
        .severity(Severity::Warning)
        .detail("the registry serves the old image to anyone, but denies access to this one")
        .detail("the pod has no pull secret, so it fails with \"ImagePullBackOff\" unless its node has credentials")
        .help("correct the image's path, or add `imagePullSecrets`")
        .done();
}

fn may_have_pull_secret(linked: &Linked<'_>, workload: Deployed<'_>) -> bool {
    // An operator can add one to the pods of a custom resource.
    let Some(pod) = workload.pod_spec() else {
        return true;
    };
    if has_pull_secrets(pod) {
        return true;
    }

    // A pod without any inherits those of its ServiceAccount.
    let account = catalog::pods::service_account(pod);
    let name = account
        .as_ref()
        .map_or("default", |(name, _)| name.as_str());
    let account = linked
        .objects_of_kind("", "ServiceAccount")
        .find(|account| {
            account.cluster() == workload.cluster()
                && account.namespace() == workload.namespace()
                && account.identity().name == name
        });

    match account {
        Some(account) => has_pull_secrets(&account.object.node),
        None => name != "default",
    }
}

/// Whether `imagePullSecrets` has an entry or an unknown value.
fn has_pull_secrets(owner: &Node) -> bool {
    owner
        .get("imagePullSecrets")
        .is_some_and(|list| !list.items().is_empty() || list.as_str().is_some())
}
