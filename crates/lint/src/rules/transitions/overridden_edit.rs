//! FL-D027: a patch, another layer of values or an image automation overwrites an edit.

use kubeapi::internal::workload::{Container, Source};
use link::{Deployed, Linked};
use model::internal::EditEffect;
use rustc_hash::FxHashSet;
use transition::internal::Sides;
use yaml::Node;

use crate::checks::{flux_fields, images, values};
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D027",
    name: "overridden-edit",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a patch, another layer of values or an image automation overwrites an edit",
    check: |_, sink| sink.check_change(check),
};

const HELP: &str = "change the value there, or remove it there";

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for config in change.accepted_edits() {
        if config.head.identity().kind == "ConfigMap" && config.head.object.template.is_none() {
            report_hidden_variables(change.head, config, sink);
        }
    }
    report_empty_variables(change, sink);
    report_overridden_values(change, sink);
    flux_fields::report_overridden(change, sink);
    images::edits::check(change, sink);
}

fn report_overridden_values(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let mut seen = FxHashSet::default();
    for edited in &values::edits(change) {
        let (name, value) = (&edited.name, edited.value);
        let EditEffect::Overridden(winner) = value.effect else {
            continue;
        };
        // A replaced list hides all fields of a new item.
        if !seen.insert((name.clone(), winner, values::edited_file(value, sink))) {
            continue;
        }

        let note = match value.object {
            Some(_) if winner.is_none() => {
                "`images`, `replicas` or `replacements` of a kustomization sets it afterwards"
            }
            Some(_) => "a patch or transformer sets it afterwards",
            None => "a stronger layer of values sets it too",
        };
        let message = message!("the edit to `{}` of {name} has no effect", value.path);
        sink.report_edit(edited, message)
            .detail_at(note, winner)
            .help(HELP)
            .done();
    }
}

/// Reports the edited keys of a ConfigMap that `env` hides in every container that reads it.
fn report_hidden_variables(
    linked: &Linked<'_>,
    Sides { base, head }: Sides<Deployed<'_>>,
    sink: &mut Sink<'_>,
) {
    let Some(readers) = environment_readers(linked, head) else {
        return;
    };

    for entry in head.field(&["data"]).into_iter().flat_map(Node::entries) {
        let key = entry.key.as_str().unwrap_or_default();
        if base.field(&["data", key]) == Some(&entry.value) {
            continue;
        }

        let winners = readers.iter().map(|container| {
            let mut variables = container.variables.iter();
            variables.find(|it| it.name == key && it.node.get("value") != Some(&entry.value))
        });
        let winners: Option<Vec<_>> = winners.collect();
        let Some([winner, ..]) = winners.as_deref() else {
            continue;
        };

        let name = phrases::object(head.identity());
        sink.report_object(
            head,
            message!("the edit to `{key}` of {name} has no effect"),
        )
        .key(key)
        .at(entry.value.span)
        .detail_at("`env` takes precedence over `envFrom`", winner.node.span)
        .help(HELP)
        .done();
    }
}

/// Returns the containers that get a ConfigMap through `envFrom` without a prefix, or `None` if a
/// pod also reads it in another way.
fn environment_readers<'a>(
    linked: &'a Linked<'_>,
    config: Deployed<'_>,
) -> Option<Vec<&'a Container>> {
    let is_config =
        |source: &Source| source.kind == "ConfigMap" && source.name == config.identity().name;
    let pods = linked
        .pod_owners()
        .filter(|it| (it.cluster(), it.namespace()) == (config.cluster(), config.namespace()))
        .flat_map(|workload| linked.pods(workload.id));

    let (mut readers, mut uses) = (Vec::new(), 0);
    for pod in pods {
        uses += pod.sources().filter(|source| is_config(source)).count();
        readers.extend(pod.containers.iter().filter(|container| {
            let mut inherited = container.inherited.iter();
            inherited.any(|(prefix, source)| prefix.is_empty() && is_config(source))
        }));
    }
    (readers.len() >= uses).then_some(readers)
}

/// Reports the empty substitution variables that a change puts to use, and that a default replaces.
fn report_empty_variables(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let (base, head) = (change.base.world, change.head.world);
    for (id, scope) in &head.variables {
        if scope.defaulted.is_empty() {
            continue;
        }

        let component = &head.components[id.index()];
        let Some((_, old_scope)) = base.variables.iter().find(|(id, _)| {
            let old = &base.components[id.index()];
            (&old.home, &old.key) == (&component.home, &component.key)
        }) else {
            continue;
        };

        let mut seen = FxHashSet::default();
        for used in scope.defaulted.iter().filter(|it| seen.insert(&it.name)) {
            let definition = component.field(&["spec", "postBuild", "substitute", &used.name]);
            // A new expression may rely on its default where a shared ConfigMap leaves the value empty.
            let is_explicit = definition.is_some() || !old_scope.values.contains_key(&used.name);
            if !is_explicit || old_scope.resolved.contains(&used.name) {
                continue;
            }

            let message = message!(
                "the empty value of `{}` has no effect on {}",
                used.name,
                phrases::object(&used.object)
            );
            sink.report([id.index()], message)
                .key(change.head.name(id.index()))
                .key(&used.name)
                .at(definition.map_or(used.span, |node| node.span))
                .detail_at("Flux uses the default for an empty variable too", used.span)
                .help("remove the default from the expression, or patch the field")
                .done();
        }
    }
}
