//! FL-D016: a change adds an empty list item, or a list without items.

use ecow::eco_format;
use link::internal::has_value;
use link::{ClusterResourceRef, Deployed, Linked, ResourceRef};
use rustc_hash::FxHashSet;
use yaml::{Node, SourceMap, Span, Step};

use crate::checks::facts::{self, Basis, Violation};
use crate::message::message;
use crate::query::embedded;
use crate::query::readers::{Input, Readers};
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
            check_blank(change, object, old, path, &Node::null().at(span), sink);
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

/// Returns the values at a path. An index stands for any item, because they shift.
fn values_at<'a>(node: &'a Node, path: &[Step<'_>]) -> Vec<&'a Node> {
    match path {
        [] => vec![node],
        [Step::Key(key), rest @ ..] => node
            .get(key)
            .map(|it| values_at(it, rest))
            .unwrap_or_default(),
        [Step::Index(_), rest @ ..] => node
            .items()
            .iter()
            .flat_map(|it| values_at(it, rest))
            .collect(),
    }
}

/// Finds a ConfigMap or Secret that one of the old `lists` names, and that stays without a reader.
fn abandoned_input<'a>(
    change: &ChangeSet<'a>,
    object: Deployed<'a>,
    lists: &[&Node],
) -> Option<ResourceRef> {
    if lists.iter().all(|list| list.is_null()) {
        return None;
    }

    // A chart that is not rendered may still read it.
    let release = change
        .head
        .release_of(object)
        .and_then(|at| change.head.component(at));
    let (cluster, namespace) = match release {
        Some(release) if !release.is_rendered() => return None,
        Some(release) => (
            release.cluster.as_str(),
            release.default_namespace()?.as_str(),
        ),
        None => (object.cluster(), object.namespace()),
    };

    let (old, new) = (Readers::new(change.base), Readers::new(change.head));
    let is_named = |input: &Input<'_>| {
        (input.cluster, input.namespace) == (cluster, namespace)
            && input.kind != "ServiceAccount"
            && lists.iter().any(|list| has_value(list, input.name))
    };
    let unread = old
        .inputs()
        .filter(is_named)
        .filter(|it| new.of(*it).is_empty());

    unread
        .map(|input| ResourceRef::Object {
            group: "".into(),
            kind: input.kind.into(),
            namespace: namespace.into(),
            name: input.name.into(),
        })
        .filter(|item| {
            let resource = ClusterResourceRef {
                cluster: cluster.into(),
                item: item.clone(),
            };
            !change.head.exports.producers(&resource).is_empty()
        })
        .min()
}

fn check_blank<'a>(
    change: &ChangeSet<'a>,
    object: Deployed<'a>,
    old: Option<&'a Node>,
    path: &[Step<'_>],
    value: &Node,
    sink: &mut Sink<'_>,
) {
    let field = yaml::display_path(path).to_string();
    let owner = phrases::object(object.identity());
    let before = old.map(|old| values_at(old, path)).unwrap_or_default();

    let violation = match path.last() {
        Some(Step::Index(_)) if !before.iter().any(|it| it.is_null()) => {
            let message = message!("{owner} gets the empty item `{field}`");
            Violation::new(Basis::Inferred, value, message)
                .note("its reader gets a null, an empty string or an entry without fields")
                .help("fill in the item, or remove its `-`")
        }
        Some(Step::Key(key)) if words::FILLED_LISTS.matches(key) && before.is_empty() => {
            let message = message!("{owner} gets `{field}` without any item");
            Violation::new(Basis::Inferred, value, message)
                .help("add its items, indented below it, or remove the key")
        }
        // Removing the last item of a list is deliberate, unless what it named is left behind.
        Some(Step::Key(key)) if words::FILLED_LISTS.matches(key) => {
            let Some(input) = abandoned_input(change, object, &before) else {
                return;
            };
            let message = message!("{owner} keeps `{field}` without any item");
            Violation::new(Basis::Inferred, value, message)
                .note(eco_format!(
                    "its pods start without {input}, which nothing reads any more"
                ))
                .help("restore the item, or remove the key")
        }
        _ => return,
    };
    facts::report(sink, object, &field, violation);
}
