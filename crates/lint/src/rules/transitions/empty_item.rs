//! FL-D016: a change adds an empty list item, or a list without items.

use ecow::eco_format;
use link::{Deployed, Linked};
use yaml::{Node, SourceMap, Step};

use crate::facts::{self, Basis, Violation};
use crate::{Evidence, FindingSource, Rule, Severity, Sink};
use crate::{embedded, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D016",
    name: "empty-item",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change adds an empty list item, or a list without items",
    check,
};

/// The lists of a pod that nobody adds without meaning to fill them.
const LISTS: [&str; 8] = [
    "args",
    "command",
    "env",
    "envFrom",
    "imagePullSecrets",
    "ports",
    "volumeMounts",
    "volumes",
];

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    // Validation reports what the API server rejects.
    let invalid = rustc_hash::FxHashSet::from_iter(
        linked
            .validation
            .diagnostics
            .iter()
            .filter(|it| it.blocks.is_some())
            .filter_map(|it| it.object),
    );
    let edited = change
        .counterparts
        .edited
        .iter()
        .filter_map(|it| linked.deployed(it.id));
    // Templates print empty fields for the features that are off.
    let written = edited.filter(|it| {
        it.object.template.is_none()
            && linked.release_of(*it).is_none()
            && !transition::is_crd(it.identity())
    });
    let releases = linked
        .objects_of_kind("helm.toolkit.fluxcd.io", "HelmRelease")
        .filter(|it| change.counterparts.is_near(*it));
    for object in written
        .chain(releases)
        .filter(|it| !invalid.contains(&it.id))
    {
        let old = change
            .counterparts
            .of(object)
            .and_then(|it| content(change.base, it));
        let Some(new) = content(linked, object) else {
            continue;
        };
        new.each_scalar(&mut |path, value| {
            let Some(source_map) = sink.source_map.filter(|_| value.is_null()) else {
                return;
            };
            // All values from a ConfigMap have the span of its text.
            let span = embedded::value_in(value.span, path, source_map).unwrap_or(value.span);
            let value = Node::null().at(span);
            if is_blank(&value, source_map) {
                check_blank(object, old, path, &value, sink);
            }
        });
    }
}

/// Returns the effective values of a release, or any other object as a whole.
fn content<'a>(linked: &'a Linked<'_>, object: Deployed<'a>) -> Option<&'a Node> {
    match linked.release_of(object) {
        Some(at) => link::internal::values(linked, at),
        None => Some(&object.object.node),
    }
}

/// Whether nothing is written for a null. `null` is deliberate, and FL-S001 reports a variable.
fn is_blank(value: &Node, source_map: &SourceMap) -> bool {
    let line = source_map.location(value.span).and_then(|at| {
        let file = source_map.get(at.span.file)?;
        let written = file
            .text
            .get(at.span.start as usize..at.span.end as usize)?;
        Some(
            !written.contains(|c: char| c.is_alphabetic() || c == '~')
                && !file.line(at.line)?.contains("${"),
        )
    });
    line == Some(true)
}

/// Whether a value at a path satisfies a condition. An index stands for any item, because they shift.
fn has(node: &Node, path: &[Step<'_>], is_wanted: fn(&Node) -> bool) -> bool {
    match path {
        [] => is_wanted(node),
        [Step::Key(key), rest @ ..] => node.get(key).is_some_and(|it| has(it, rest, is_wanted)),
        [Step::Index(_), rest @ ..] => node.items().iter().any(|it| has(it, rest, is_wanted)),
    }
}

fn check_blank(
    object: Deployed<'_>,
    old: Option<&Node>,
    path: &[Step<'_>],
    value: &Node,
    sink: &mut Sink<'_>,
) {
    let (field, owner) = (
        yaml::display_path(path).to_string(),
        phrases::object(object.identity()),
    );
    let violation = match path.last() {
        Some(Step::Index(_)) if !old.is_some_and(|old| has(old, path, Node::is_null)) => {
            Violation::new(
                Basis::Inferred,
                value,
                eco_format!("{owner} gets the empty item `{field}`"),
            )
            .note("its reader gets a null, an empty string or an entry without fields")
            .help("fill in the item, or remove its `-`")
        }
        // Removing the last item of a list is deliberate.
        Some(Step::Key(key))
            if LISTS.contains(key) && !old.is_some_and(|old| has(old, path, |_| true)) =>
        {
            Violation::new(
                Basis::Inferred,
                value,
                eco_format!("{owner} gets `{field}` without any item"),
            )
            .help("add its items, indented below it, or remove the key")
        }
        _ => return,
    };
    facts::report(sink, object, &field, violation);
}
