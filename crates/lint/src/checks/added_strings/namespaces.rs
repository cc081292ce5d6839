//! Finds a setting that names a namespace which the cluster lacks.

use std::cell::LazyCell;

use ecow::eco_format;
use link::{is_literal, is_typo};
use netpol::internal::Type;
use rustc_hash::FxHashMap;

use super::{Fault, in_use, report_each};
use crate::query::added_strings::{self, AddedString, Reader, place};
use crate::query::namespaces::known_namespaces;
use crate::{ChangeSet, Sink, words};

/// The length from which a name is not one edit from another by chance.
const MIN_TYPO: usize = 4;

pub(crate) fn namespaces(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let head = change.head;
    let used = LazyCell::new(|| {
        in_use(change.base, |word, kind| {
            (kind == Type::Namespace).then(|| word.text.into())
        })
    });
    let mut by_cluster = FxHashMap::default();

    report_each(change, sink, |added| {
        if added.kind != Type::Namespace || !may_be_required(added) {
            return None;
        }

        let (name, cluster) = (added.word.text, added.object.cluster());
        let known = by_cluster
            .entry(cluster)
            .or_insert_with(|| known_namespaces(head, cluster));
        if known.contains(&name)
            || head.is_shared_namespace(cluster, name)
            || !head.is_known(cluster)
        {
            return None;
        }

        // Many programs have namespaces of their own, so something must show that this one is of Kubernetes.
        let similar = known
            .iter()
            .filter(|other| name.len() >= MIN_TYPO && is_typo(other, name))
            .min();
        if similar.is_none() {
            let replaces_known = added.replaces.is_some_and(|old| known.contains(&old));
            let may_be_created = added.reader == Reader::UnrenderedChart
                && added.word.key == "namespace"
                || !known.iter().all(|other| is_literal(other))
                || head.may_exist(cluster, "Pod", name, name);
            if may_be_created || !replaces_known && !is_of_kubernetes(added) {
                return None;
            }
        }

        (!used.contains(name)).then(|| Fault {
            part: name.into(),
            problem: eco_format!("names the namespace `{name}`, which nothing in Git creates"),
            note: "its reader finds nothing there, and cannot create anything there",
            help: match similar {
                Some(other) => eco_format!("did you mean `{other}`?"),
                None => {
                    "correct the name, add the Namespace, or declare it under `externals`".into()
                }
            },
        })
    });
}

/// Whether a word may be a namespace that has to exist, and that no other rule resolves.
fn may_be_required(added: &AddedString<'_>) -> bool {
    let name = added.word.text;
    let is_label = name.starts_with(|c: char| c.is_ascii_lowercase())
        && !name.ends_with('-')
        && name
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));

    // A field of a custom resource is part of a reference or a selector.
    let is_field = added.reader == Reader::Controller && added_strings::text(&added.scalar) == name;
    let keys = place(&added.scalar, added.word);

    is_label
        && is_literal(name)
        && !is_field
        && !words::NAMESPACE_KEYWORDS.matches(name)
        && !keys
            .iter()
            .any(|key| words::OPTIONAL_NAMESPACES.matches(key))
}

fn is_of_kubernetes(added: &AddedString<'_>) -> bool {
    // A query may be about the metrics of another cluster.
    let keys = [added.scalar.section, added.word.section, added.word.key];
    added.reader != Reader::Controller
        && keys
            .iter()
            .any(|key| words::KUBERNETES_NAMESPACES.matches(key))
}
