//! FL-D035: a program gets a version that cannot open its stored data.

use catalog::internal::VersionConflict;
use link::Deployed;
use link::internal::{LinkedContainer, resource};
use transition::internal::{ImageUpdate, Sides, replaces_pods};
use yaml::Node;

use crate::checks::updates::{containers, kept_mounts};
use crate::message::{Message, message};
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D035",
    name: "incompatible-data",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a program gets a version that cannot open its stored data",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for update in change.image_updates() {
        if let Some(workload) = change.head.deployed(update.object)
            && let Some(conflict) = of_container(change, update)
        {
            sink.report_image(workload, update, message(workload, &conflict))
                .key(&update.place)
                .details(conflict.effect)
                .help(conflict.help)
                .done();
        }
    }

    // An operator takes the version from a field of its custom resource.
    for Sides { base, head } in change.accepted_edits() {
        let found = change
            .catalog
            .resource_conflict(resource(base.object), resource(head.object));
        if let Some((conflict, span)) = found {
            sink.report_object(head, message(head, &conflict))
                .at(span)
                .details(conflict.effect)
                .help(conflict.help)
                .done();
        }
    }
}

fn message(object: Deployed<'_>, conflict: &VersionConflict) -> Message {
    let name = phrases::object(object.identity());
    message!("{name} goes {}, but {}", conflict.step, conflict.limit)
}

/// Returns the reason why the new image of a container cannot open the data of the old one.
pub(super) fn of_container(
    change: &ChangeSet<'_>,
    update: &ImageUpdate,
) -> Option<VersionConflict> {
    let (old, new) = containers(change.head, change, update)?;

    // A Job or an init container runs the image as a client.
    let is_sidecar = new.container.node.str_at(&["restartPolicy"]) == Some("Always");
    if !replaces_pods(new.owner.object) || new.container.is_init && !is_sidecar {
        return None;
    }

    let keeps_data = !kept_mounts(&old?, &new).is_empty();
    let images = [update.old.as_ref()?.as_str(), &update.new];
    change
        .catalog
        .image_conflict(images, keeps_data, |word| mentions(&new, word))
}

/// Whether a word, such as the name of an upgrade tool, is in an image of the pod or in the
/// container's settings.
fn mentions(linked: &LinkedContainer<'_>, word: &str) -> bool {
    let has_word = |node: &Node| node.as_str().is_some_and(|text| text.contains(word));
    let containers = linked.pod.containers.iter();
    if containers
        .filter_map(|it| it.node.get("image"))
        .any(has_word)
    {
        return true;
    }

    linked.settings().iter().any(|setting| {
        let is_enabled = setting.name == word && setting.value.as_str() != Some("false");
        is_enabled || has_word(setting.value)
    })
}
