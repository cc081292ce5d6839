//! FL-D016: a change adds an empty list item, or a list without items.

use link::{Deployed, Linked};
use rustc_hash::FxHashSet;
use yaml::{Node, SourceMap, Span, Step};

use crate::checks::facts::{self, Basis, Violation};
use crate::message::message;
use crate::query::embedded;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D016",
    name: "empty-item",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a change adds an empty list item, or a list without items",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let head = change.head;
    let Some(source_map) = sink.source_map else {
        return;
    };

    // Templates print empty fields for the features that are off.
    let written = change.edited().filter(|object| {
        object.object.template.is_none()
            && head.release_of(*object).is_none()
            && !transition::is_crd(object.identity())
    });
    // The values of an unedited release can change too, through `valuesFrom`.
    let releases = head
        .objects_of_kind("helm.toolkit.fluxcd.io", "HelmRelease")
        .filter(|release| change.is_near(*release));

    // Nothing reads the items of an object that the API server rejects.
    let diagnostics = head.validation.diagnostics.iter();
    let invalid: FxHashSet<_> = diagnostics
        .filter(|diagnostic| diagnostic.blocks.is_some())
        .filter_map(|diagnostic| diagnostic.object)
        .collect();

    for object in written.chain(releases) {
        if !invalid.contains(&object.id) {
            check_object(change, object, source_map, sink);
        }
    }
}

fn check_object<'a>(
    change: &ChangeSet<'a>,
    object: Deployed<'a>,
    source_map: &SourceMap,
    sink: &mut Sink<'_>,
) {
    let old = change
        .earlier(object)
        .and_then(|old| content(change.base, old));
    let Some(new) = content(change.head, object) else {
        return;
    };

    new.each_scalar(&mut |path, value| {
        if !value.is_null() {
            return;
        }
        // All values from a ConfigMap have the span of its text.
        let span = embedded::value_in(value.span, path, source_map).unwrap_or(value.span);
        if is_blank(span, source_map) == Some(true) {
            check_blank(object, old, path, &Node::null().at(span), sink);
        }
    });
}

/// Returns the effective values of a release, or any other object as a whole.
fn content<'a>(linked: &'a Linked<'_>, object: Deployed<'a>) -> Option<&'a Node> {
    match linked.release_of(object) {
        Some(at) => link::internal::values(linked, at),
        None => Some(&object.object.node),
    }
}

/// Whether nothing is written for a null. `null` and `~` are deliberate, and an empty variable is
/// a problem of substitution.
fn is_blank(span: Span, source_map: &SourceMap) -> Option<bool> {
    let at = source_map.location(span)?;
    let file = source_map.get(at.span.file)?;
    let written = file
        .text
        .get(at.span.start as usize..at.span.end as usize)?;

    let is_deliberate = written.contains(|c: char| c.is_alphabetic() || c == '~');
    Some(!is_deliberate && !file.line(at.line)?.contains("${"))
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
    let field = yaml::display_path(path).to_string();
    let owner = phrases::object(object.identity());
    let base_has = |is_wanted| old.is_some_and(|old| has(old, path, is_wanted));

    let violation = match path.last() {
        Some(Step::Index(_)) if !base_has(Node::is_null) => {
            let message = message!("{owner} gets the empty item `{field}`");
            Violation::new(Basis::Inferred, value, message)
                .note("its reader gets a null, an empty string or an entry without fields")
                .help("fill in the item, or remove its `-`")
        }
        // Removing the last item of a list is deliberate.
        Some(Step::Key(key)) if words::FILLED_LISTS.matches(key) && !base_has(|_| true) => {
            let message = message!("{owner} gets `{field}` without any item");
            Violation::new(Basis::Inferred, value, message)
                .help("add its items, indented below it, or remove the key")
        }
        _ => return,
    };
    facts::report(sink, object, &field, violation);
}
