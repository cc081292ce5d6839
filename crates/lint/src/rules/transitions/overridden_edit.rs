//! FL-D027: a patch or another layer of values overwrites an edit.

use ecow::eco_format;
use kubeapi::internal::workload::Source;
use link::Linked;
use model::internal::EditEffect;

use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases, values};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D027",
    name: "overridden-edit",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a patch or another layer of values overwrites an edit",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    report_hidden_variables(linked, sink);
    report_empty_variables(linked, sink);
    let mut seen = rustc_hash::FxHashSet::default();
    for edited @ (_, name, edit) in &values::edits(linked, sink) {
        let EditEffect::Overridden(winner) = edit.effect else {
            continue;
        };
        // A replaced list hides all fields of a new item.
        if !seen.insert((name, winner)) {
            continue;
        }
        let note = match edit.object {
            Some(_) if winner.is_none() => {
                "`images`, `replicas` or `replacements` of a kustomization sets it afterwards"
            }
            Some(_) => "a patch or transformer sets it afterwards",
            None => "a stronger layer of values sets it too",
        };
        sink.report_edit(
            edited,
            eco_format!("the edit to `{}` of {name} has no effect", edit.path),
        )
        .detail_at(note, winner)
        .help("change the value there, or remove it there")
        .done();
    }
}

/// Reports the edited keys of a ConfigMap that `env` hides in every container that reads it.
fn report_hidden_variables(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    for [old, new] in change
        .updates()
        .filter(|[_, it]| it.identity().kind == "ConfigMap" && it.object.template.is_none())
    {
        let is_own = |it: &Source| it.kind == "ConfigMap" && it.name == new.identity().name;
        let workloads = linked
            .pod_owners()
            .filter(|it| (it.cluster(), it.namespace()) == (new.cluster(), new.namespace()));
        let pods = Vec::from_iter(
            workloads
                .flat_map(|it| linked.pods(it.id))
                .filter(|it| it.sources().any(is_own)),
        );
        let containers = pods.iter().flat_map(|it| &it.containers);
        let readers = Vec::from_iter(containers.filter(|it| {
            it.inherited
                .iter()
                .any(|(prefix, source)| prefix.is_empty() && is_own(source))
        }));
        if readers.len()
            < pods
                .iter()
                .flat_map(|it| it.sources())
                .filter(|it| is_own(it))
                .count()
        {
            continue;
        }
        for entry in new.field(&["data"]).into_iter().flat_map(|it| it.entries()) {
            let key = entry.key.as_str().unwrap_or_default();
            let winners = readers.iter().map(|it| {
                it.variables
                    .iter()
                    .find(|it| it.name == key && it.node.get("value") != Some(&entry.value))
            });
            if old.field(&["data", key]) != Some(&entry.value)
                && let Some([winner, ..]) = winners.collect::<Option<Vec<_>>>().as_deref()
            {
                sink.report_object(
                    new,
                    eco_format!(
                        "the edit to `{key}` of {} has no effect",
                        phrases::object(new.identity())
                    ),
                )
                .key(key)
                .at(entry.value.span)
                .detail_at("`env` takes precedence over `envFrom`", winner.node.span)
                .help("change the value there, or remove it there")
                .done();
            }
        }
    }
}

/// Reports the empty substitution variables that a change puts to use, and that a default replaces.
fn report_empty_variables(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    let base = change.base.world;
    for (id, scope) in linked
        .world
        .variables
        .iter()
        .filter(|it| !it.1.defaulted.is_empty())
    {
        let component = &linked.world.components[id.index()];
        let mut earlier = base
            .variables
            .iter()
            .map(|(id, it)| (&base.components[id.index()], it));
        let Some((_, old_scope)) =
            earlier.find(|(it, _)| (&it.home, &it.key) == (&component.home, &component.key))
        else {
            continue;
        };
        let mut seen = rustc_hash::FxHashSet::default();
        for used in scope.defaulted.iter().filter(|it| seen.insert(&it.name)) {
            let definition = component.field(&["spec", "postBuild", "substitute", &used.name]);
            // A new expression may rely on its default where a shared ConfigMap leaves the value empty.
            let is_explicit = definition.is_some() || !old_scope.values.contains_key(&used.name);
            if !is_explicit || old_scope.resolved.contains(&used.name) {
                continue;
            }
            let message = eco_format!(
                "the empty value of `{}` has no effect on {}",
                used.name,
                phrases::object(&used.object)
            );
            sink.report([id.index()], message)
                .key(linked.name(id.index()))
                .key(&used.name)
                .at(definition.map_or(used.span, |it| it.span))
                .detail_at("Flux uses the default for an empty variable too", used.span)
                .help("remove the default from the expression, or patch the field")
                .done();
        }
    }
}
