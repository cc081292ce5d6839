//! Finds the Helm value behind a reference in a chart's object.
//!
//! Templates do not preserve spans, and one name often serves for a release, its Service and its
//! Secret. A value therefore matches only below keys that suit the purpose of the reference.

use link::{Import, Linked, Part, Usage};
use yaml::{Node, Span};

/// Returns the location at which the user wrote the name of an import, or its `part`.
pub(crate) fn locate(
    linked: &Linked<'_>,
    import: &Import,
    usage: Usage,
    part: Option<&Part>,
) -> Span {
    let (text, span) = part.map_or(
        (import.place.item.namespaced_name().1, import.span),
        |part| (&part.name, part.span),
    );
    let is_from_template = linked
        .objects(import)
        .any(|object| object.template.is_some() && object.node.span == span);
    let Some(release) = linked
        .component(import.component)
        .filter(|_| is_from_template)
    else {
        return span;
    };
    let search = Search {
        text,
        release: &release.key.name,
        words: key_words(usage, import.place.item.kind(), part.is_some()),
    };
    release
        .field(&["spec", "values"])
        .and_then(|values| search.best(values, 0))
        .map_or(span, |(_, found)| found)
}

/// Returns lowercase parts of the keys under which charts accept such a reference.
fn key_words(usage: Usage, kind: &str, is_part: bool) -> &'static [&'static str] {
    match (usage, kind) {
        (Usage::ServiceAccount, _) => &["serviceaccount"],
        (Usage::PullSecret, _) => &["pullsecret"],
        (Usage::Issuer, _) => &["issuer"],
        (Usage::Backend, _) => &["backend", "ingress", "route", "paths"],
        (Usage::Parent, _) => &["parent", "gateway"],
        _ if is_part => &["key"],
        (_, "Secret") => &["secret", "envfrom", "persistence", "volume"],
        _ => &["configmap", "envfrom", "persistence", "volume"],
    }
}

struct Search<'a> {
    text: &'a str,
    release: &'a str,
    words: &'a [&'a str],
}

impl Search<'_> {
    /// Returns the first of the matching values with the most suitable keys above them.
    fn best(&self, node: &Node, score: usize) -> Option<(usize, Span)> {
        if let Some(text) = node.text() {
            let is_match = score > 0
                && !node.span.is_none()
                && text.replace("{{ .Release.Name }}", self.release) == self.text;
            return is_match.then_some((score, node.span));
        }
        let items = node
            .items()
            .iter()
            .filter_map(|item| self.best(item, score));
        let entries = node.entries().iter().filter_map(|entry| {
            let key = entry.key.text()?.to_lowercase();
            // Keys such as `secret.reloader.stakater.com/reload` only mention the object.
            let is_suitable = self.words.iter().any(|word| {
                key.rsplit('/')
                    .next()
                    .is_some_and(|name| name.contains(word))
            });
            self.best(&entry.value, score + usize::from(is_suitable))
        });
        items.chain(entries).rev().max_by_key(|(score, _)| *score)
    }
}
