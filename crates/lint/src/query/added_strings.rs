//! The typed words that a change adds to settings, Helm values and custom resources.

use link::{Deployed, Linked};
use model::State;
use netpol::internal::{Scalar, Type, Word, classify, scalars, words};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::{Node, SourceMap};

use crate::query::counterparts::Counterparts;
use crate::query::embedded::source_has;
use crate::query::setting::MAX_SETTING;

/// A word that its object does not have in the base.
pub(crate) struct AddedString<'a> {
    pub object: Deployed<'a>,
    pub reader: Reader,
    pub scalar: Scalar<'a>,
    pub word: Word<'a>,
    pub kind: Type<'a>,
    /// The word that the base has under the same key.
    pub replaces: Option<&'a str>,
}

/// The consumer of a string.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reader {
    /// A container, through its variables, its arguments or a ConfigMap.
    Program,
    /// The controller of a custom resource or an Ingress.
    Controller,
    /// A chart whose objects are known.
    RenderedChart,
    UnrenderedChart,
}

/// Types the new words of all edited objects.
pub(crate) fn collect<'a>(
    base: &'a Linked<'a>,
    head: &'a Linked<'a>,
    counterparts: &Counterparts<'a>,
) -> Vec<AddedString<'a>> {
    let content = |scalar: &Scalar<'a>| (scalar.key, text(scalar));

    // The strings of a renamed or moved object are not new.
    let removed = counterparts
        .removed
        .iter()
        .flat_map(|old| strings(base, *old));
    let moved: FxHashSet<_> = removed.map(|scalar| content(&scalar)).collect();

    let mut found = Vec::new();
    for &object in &counterparts.edited {
        let Some(reader) = reader(head, object) else {
            continue;
        };

        let old = counterparts
            .of(object)
            .map(|old| strings(base, old))
            .unwrap_or_default();
        let kept: FxHashSet<_> = old.iter().map(content).collect();
        let mut new = strings(head, object);
        new.retain(|scalar| !kept.contains(&content(scalar)) && !moved.contains(&content(scalar)));
        if new.is_empty() {
            continue;
        }

        let (mut old_words, mut by_key) = (FxHashSet::default(), FxHashMap::default());
        for scalar in &old {
            for (word, _) in classify(scalar.key, text(scalar)) {
                old_words.insert(word.text);
                by_key.insert(place(scalar, word), word.text);
            }
        }

        for scalar in new {
            for (word, kind) in classify(scalar.key, text(&scalar)) {
                // Whatever else a rendered chart does with a value shows in its objects.
                let is_repeated = reader == Reader::RenderedChart && kind != Type::Switch;
                if !is_repeated && !old_words.contains(word.text) {
                    let replaces = by_key.get(&place(&scalar, word)).copied();
                    found.push(AddedString {
                        object,
                        reader,
                        scalar,
                        word,
                        kind,
                        replaces,
                    });
                }
            }
        }
    }
    found
}

/// Returns the keys that lead to a word, from the outside.
pub(crate) fn place<'a>(scalar: &Scalar<'a>, word: Word<'a>) -> [&'a str; 4] {
    [scalar.section, scalar.key, word.section, word.key]
}

pub(crate) fn text<'a>(scalar: &Scalar<'a>) -> &'a str {
    scalar.value.as_str().unwrap_or_default()
}

fn reader(linked: &Linked<'_>, object: Deployed<'_>) -> Option<Reader> {
    if let Some(release) = linked.release_of(object) {
        return match linked.component(release)?.state {
            State::Rendered(_) => Some(Reader::RenderedChart),
            State::Partial(..) | State::Opaque(_) => Some(Reader::UnrenderedChart),
            State::Failed(_) => None,
        };
    }

    let is_running = catalog::internal::is_active(link::internal::resource(object.object));
    if !is_running || object.object.is_test_hook() {
        None
    } else if object.identity().kind == "ConfigMap" || object.pod_spec().is_some() {
        Some(Reader::Program)
    } else {
        Some(Reader::Controller)
    }
}

/// Returns the strings of an object that configure something. A Secret has none.
pub(crate) fn strings<'a>(linked: &Linked<'_>, object: Deployed<'a>) -> Vec<Scalar<'a>> {
    let identity = object.identity();
    let mut roots = Vec::new();
    if linked.release_of(object).is_some() {
        roots.extend(object.field(&["spec", "values"]));
    } else if identity.kind == "ConfigMap" {
        roots.extend(object.field(&["data"]));
    } else if object.pod_spec().is_some() {
        for container in object.containers() {
            roots.extend(
                ["env", "command", "args"]
                    .iter()
                    .filter_map(|field| container.get(field)),
            );
        }
    } else if !identity.group.is_empty()
        && !kubeapi::is_flux(&identity.group)
        && !transition::is_crd(identity)
    {
        // What a Flux object passes on is typed where it arrives.
        roots.extend(object.field(&["spec"]));
        roots.extend(object.field(&["metadata", "annotations"]));
    }

    let mut found: Vec<_> = roots.into_iter().flat_map(scalars).collect();
    found.retain(|scalar| !scalar.is_disabled && text(scalar).len() < MAX_SETTING);
    found
}

/// Returns the scalar whose source spells out a part of a value: the value itself, or one of the
/// inline values of its release.
///
/// Without one, the part is a chart's default, or may come from a Secret through a variable or
/// `valuesFrom`. The redactor need not recognise a fragment of that Secret, so it must not be printed.
pub(crate) fn spelt_out<'a>(
    object: Deployed<'a>,
    value: &'a Node,
    part: &str,
    sources: &SourceMap,
) -> Option<&'a Node> {
    let has_part = |node: &Node| source_has(node, sources, |text| text.contains(part));
    if object.object.template.is_none() {
        return has_part(value).then_some(value);
    }

    let (mut same, mut containing) = (None, None);
    object
        .component
        .field(&["spec", "values"])?
        .each_scalar(&mut |_, node| {
            let text = node.text().map_or("", |text| text.as_str());
            if !text.contains(part) || !has_part(node) {
                return;
            }

            // A short part, such as a namespace, occurs inside other words by chance.
            if node.text() == value.text() {
                same = same.or(Some(node));
            } else if part.contains(['.', '/']) || words("", text).any(|word| word.text == part) {
                containing = containing.or(Some(node));
            }
        });
    same.or(containing)
}
