//! The objects that their controller does not watch.
//!
//! `--watch-label-selector` restricts a controller's cache to its own kinds with those labels. So
//! a Kustomization finds a source in any shard, but one source finds another only in its own.

use yaml::Node;

use super::fault::Fault;
use super::object::{FluxObject, literal};
use crate::message::{Message, message};

const SELECTOR: &str = "watch-label-selector";
const LABELS: &str = "metadata.labels";
const NOT_RECONCILED: &str = "it is never reconciled, and keeps the status that it has";
const FURTHER_CONTROLLER: &str = "a further controller may be installed outside Git";

pub(super) fn check(object: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    if object.is_registry() || !has_known_labels(object) {
        return;
    }

    faults.extend(unselected(object).or_else(|| outside_namespace(object)));
    if object.flags().value(SELECTOR).is_some() {
        for input in inputs(object)
            .iter()
            .filter(|input| has_known_labels(input))
        {
            faults.extend(hidden_input(object, input));
        }
    }
}

fn has_known_labels(object: &FluxObject<'_>) -> bool {
    let mut labels = object.get(LABELS).into_iter().flat_map(Node::entries);
    labels.all(|label| literal(&label.key).is_some() && literal(&label.value).is_some())
}

fn describe(object: &FluxObject<'_>) -> Message {
    if object.is_template() {
        message!("the {} of {}", object.kind, object.name())
    } else {
        object.name()
    }
}

fn unselected(object: &FluxObject<'_>) -> Option<Fault> {
    let controller = object.controller();
    let main = object
        .linked
        .world
        .flags
        .for_object(object.manifest.cluster(), controller, None);
    if main.selects(SELECTOR, object.node)? {
        return None;
    }

    // An object that no process selects gets the default flags.
    let own = object.flags();
    if own.is_complete() || own.value(SELECTOR).is_some() {
        return None;
    }

    let message = message!("no shard of {controller} selects {}", describe(object));
    let fault = Fault::new(object, LABELS, message)
        .note(NOT_RECONCILED)
        .doubt(FURTHER_CONTROLLER)
        .help("give it the label of an existing shard, or remove its shard label");
    Some(fault)
}

fn outside_namespace(object: &FluxObject<'_>) -> Option<Fault> {
    if object.flags().value("watch-all-namespaces")? != "false" {
        return None;
    }

    let (controller, own) = (object.controller(), object.text("metadata.namespace")?);
    let watched: Vec<&str> = object
        .linked
        .objects_of_kind("apps", "Deployment")
        .filter(|it| it.cluster() == object.manifest.cluster())
        .filter(|it| it.identity().name.contains(controller))
        .map(|it| it.namespace())
        .collect();
    if watched.is_empty() || watched.contains(&own) {
        return None;
    }

    let message = message!(
        "{controller} does not watch the namespace of {}",
        object.name()
    );
    let fault = Fault::new(object, "metadata.namespace", message)
        .note(NOT_RECONCILED)
        .doubt(FURTHER_CONTROLLER)
        .help("move it to the controller's namespace, or set `--watch-all-namespaces=true`");
    Some(fault)
}

/// Returns the sources that source-controller reads for an object.
fn inputs<'a>(object: &FluxObject<'a>) -> Vec<FluxObject<'a>> {
    match object.kind {
        "HelmChart" => Vec::from_iter(object.chart_source()),
        "GitRepository" => object
            .items("spec.include")
            .iter()
            .filter_map(|include| include.str_at(&["repository", "name"]))
            .filter_map(|name| object.source("GitRepository", name))
            .collect(),
        _ => Vec::new(),
    }
}

fn hidden_input(object: &FluxObject<'_>, input: &FluxObject<'_>) -> Option<Fault> {
    if object.flags().selects(SELECTOR, input.node)? {
        return None;
    }

    let is_disjoint = input.flags().selects(SELECTOR, object.node) == Some(false);
    let message = message!(
        "{} is not in the shard of {}",
        input.name(),
        describe(object)
    );
    let fault = Fault::new(object, LABELS, message)
        .key(&input.manifest.identity().name)
        .note_at(
            "that shard of source-controller does not see this source (\"not found\")",
            input.span(LABELS),
        )
        .doubt((!is_disjoint).then_some("another shard may watch both"))
        .help(format!(
            "set the same shard label on the source and in `{}`",
            object.full_path(LABELS)
        ));
    Some(fault)
}
