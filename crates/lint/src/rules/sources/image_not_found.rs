//! FL-X004: a registry does not have an image, or not for a platform.

use ecow::{EcoString, eco_format};
use link::Linked;
use model::{Container, ImageStatus, Object};
use yaml::Node;

use crate::advice::premise::Premise;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::query::platforms::lacks_platform;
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
            let required = linked
                .config
                .images
                .platforms
                .iter()
                .map(|platform| platform.as_str());
            let missing: Vec<_> = required
                .filter(|platform| lacks_platform(container.pod, available, platform))
                .collect();
            if missing.is_empty() || available.is_empty() {
                return;
            }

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
        .detail(note);

    let field = |name| object.node.path(&["spec", name]);
    if field("replicas").and_then(Node::as_i64) == Some(0)
        || field("suspend").and_then(Node::as_bool) == Some(true)
    {
        finding = finding
            .severity(Severity::Warning)
            .detail("the workload is scaled to zero or suspended");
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
