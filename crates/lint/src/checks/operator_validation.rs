//! Reports the objects and updates that their own operator refuses, according to the catalog.

use std::collections::BTreeSet;

use catalog::internal::{Objection, Undecided};
use config::Level;
use ecow::eco_format;
use link::internal::{self, Installation, resource};
use link::{Deployed, Linked};
use rustc_hash::FxHashSet;
use transition::internal::{Sides, may_recreate};
use yaml::Node;

use crate::finding::Subject;
use crate::message::message;
use crate::{ChangeSet, Evidence, Severity, Sink, phrases};

/// Checks all objects of the kinds that have conditions.
pub(crate) fn check_objects(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let catalog = internal::catalog(linked);
    let kinds = internal::kinds(linked).filter(|(group, kind)| catalog.validates(group, kind));

    for (group, kind) in BTreeSet::from_iter(kinds) {
        for object in linked.objects_of_kind(group, kind) {
            let mut found = objections(linked, object, None);
            found.retain(|it| !has_schema_problem(linked, object, &it.value));
            report(object, &found, None, sink);
        }
    }
}

/// Whether a value or one of its keys is reported already. A misspelt field is also a missing one.
fn has_schema_problem(linked: &Linked<'_>, object: Deployed<'_>, value: &Node) -> bool {
    let is_at = |span| value.span == span || value.entries().iter().any(|it| it.key.span == span);
    linked.validation.diagnostics.iter().any(|it| {
        it.object == Some(object.id)
            && matches!(it.level, Level::Error | Level::Warning)
            && !it.is_silent
            && is_at(it.span)
    })
}

/// Checks the objects that a change edits against their versions in the base.
pub(crate) fn check_updates(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let catalog = internal::catalog(change.head);
    for pair in change.transition.edited() {
        let Some(Sides { base, head }) = change.sides(pair) else {
            continue;
        };
        if !catalog.validates(&head.identity().group, &head.identity().kind)
            || link::apply_policy(head.object).shared
            || link::is_hook(head.object)
            || change.is_deleted(base.id)
            || change.has_update_problem(head.id)
        {
            continue;
        }

        let mut found = objections(change.head, head, Some(&base.object.node));
        if found.is_empty() {
            continue;
        }

        // The cluster does not have a version that the operator refused, so this may be a repair.
        let earlier = objections(change.base, base, None);
        if earlier.iter().any(|it| it.undecided.is_none()) {
            for objection in &mut found {
                objection.undecided = Some(Undecided::RefusedBase);
            }
        }

        let note = may_recreate(change.compared(), pair).then_some(
            "`force` deletes and recreates the object if the operator's webhook rejects it as invalid",
        );
        report(head, &found, note, sink);
    }
}

/// Returns the objections of the operator that the object's cluster runs.
fn objections<'a>(
    linked: &'a Linked<'_>,
    object: Deployed<'_>,
    old: Option<&Node>,
) -> Vec<Objection<'a>> {
    let mut found = internal::catalog(linked).objections(resource(object.object), old);
    if found.is_empty() || !link::apply_policy(object.object).applied {
        return Vec::new();
    }

    let is_incomplete = is_incomplete(linked, object);
    found.retain_mut(|objection| {
        let is_enforced = is_enforced(linked, object.cluster(), objection);
        if is_enforced.is_none() {
            objection.undecided = Some(Undecided::UnknownVersion);
        } else if is_incomplete {
            objection.undecided = Some(Undecided::UnknownValue);
        }
        is_enforced != Some(false)
    });
    found
}

/// Whether the operator may see fields that the rendered object lacks.
fn is_incomplete(linked: &Linked<'_>, object: Deployed<'_>) -> bool {
    if object.object.template.is_some() {
        validation::internal::has_unknown_values(linked.world, object.component)
    } else {
        object
            .object
            .is_marked("kustomize.toolkit.fluxcd.io/ssa", "Merge")
    }
}

/// Whether a cluster's operator has the condition, or `None` if its version does not decide.
fn is_enforced(linked: &Linked<'_>, cluster: &str, objection: &Objection<'_>) -> Option<bool> {
    let Objection {
        validation,
        condition,
        ..
    } = objection;
    let own = validation
        .controller
        .iter()
        .flat_map(|name| installations(linked, cluster, name));
    let mut answers = own.map(|it| condition.is_in(it.release.as_ref()));
    if let Some(first) = answers.next() {
        return if answers.all(|other| other == first) {
            first
        } else {
            None
        };
    }

    // The object must have a reader, so without a replacement the operator is installed outside Git.
    let mut replacements = validation.replaced_by.iter();
    if replacements.any(|name| !installations(linked, cluster, name).is_empty()) {
        return Some(false);
    }
    condition.is_in(None)
}

fn installations<'a>(linked: &'a Linked<'_>, cluster: &str, name: &str) -> Vec<&'a Installation> {
    let catalog = internal::catalog(linked);
    let is_named = |index| {
        catalog
            .controllers()
            .nth(index)
            .is_some_and(|it| it.name == name)
    };
    internal::installations(linked)
        .iter()
        .filter(|it| it.cluster == cluster && is_named(it.controller))
        .collect()
}

fn report(
    object: Deployed<'_>,
    objections: &[Objection<'_>],
    note: Option<&str>,
    sink: &mut Sink<'_>,
) {
    // A repository's entry may repeat a built-in one.
    let mut seen = FxHashSet::default();
    let (refused, undecided): (Vec<_>, Vec<_>) = objections
        .iter()
        .filter(|&it| seen.insert((&it.condition.name.value, &it.field, &it.template_key)))
        .partition(|it| it.undecided.is_none());

    for objection in refused {
        let Objection {
            field,
            value,
            condition,
            template_key,
            ..
        } = objection;
        let owner = phrases::object(object.identity());
        let problem = &condition.problem;
        let message = match template_key {
            Some(key) => message!("`{field}` of {owner} reads `.{key}`, which {problem}"),
            None => message!("`{field}` of {owner} {problem}"),
        };

        let mut finding = sink
            .report_object(object, message)
            .key(condition.name.as_str())
            .key(field)
            .key(template_key.as_deref().unwrap_or_default())
            .severity(Severity::Warning)
            .evidence(Evidence::Heuristic)
            .at(value.span)
            .detail(objection.validation.effect.as_str())
            .details(note.map(Into::into));
        if let Some(text) = value.text() {
            finding = finding.about(Subject::Value(text.clone()));
        }
        finding.help(condition.help.as_str()).done();
    }

    // A user who makes refusals errors does not mean that unknown values should fail a run.
    sink.without_configured_severity(|sink| report_undecided(object, &undecided, sink));
}

/// Reports the conditions that could not be evaluated, in one note for the object.
fn report_undecided(object: Deployed<'_>, objections: &[&Objection<'_>], sink: &mut Sink<'_>) {
    let Some(first) = objections.first() else {
        return;
    };

    let details = objections.iter().filter_map(|objection| {
        let reason = match objection.undecided? {
            Undecided::UnknownValue => "depends on a value that is not in Git",
            Undecided::UnknownVersion => "depends on the version of the operator",
            Undecided::RefusedBase => "depends on the applied object, and the base's is refused",
            Undecided::TooExpensive => "takes too much work",
            Undecided::Failed => "fails on a value of an unexpected type or format",
        };
        let name = objection.condition.name.as_str();
        Some(eco_format!("the condition `{name}` {reason}"))
    });

    let owner = phrases::object(object.identity());
    let message = message!(
        "cannot check whether the operator accepts `{}` of {owner}",
        first.field
    );
    sink.report_object(object, message)
        .key("undecided")
        .severity(Severity::Info)
        .evidence(Evidence::Heuristic)
        .at(first.value.span)
        .details(BTreeSet::from_iter(details))
        .help("try the object in the cluster with `kubectl apply --dry-run=server`")
        .done();
}
