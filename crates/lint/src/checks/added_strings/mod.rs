//! Resolves the typed strings that a change adds. Each rule asks for the types whose faults it owns.

mod domains;
mod namespaces;
mod syntax;

pub(crate) use domains::{cluster_domains, served_domains};
use ecow::EcoString;
use link::Linked;
pub(crate) use namespaces::namespaces;
use netpol::internal::{Type, Word, classify};
use rustc_hash::FxHashSet;
pub(crate) use syntax::syntax;

use crate::checks::facts::{self, Basis, Violation};
use crate::message::message;
use crate::query::added_strings::{self, AddedString, spelt_out};
use crate::{ChangeSet, Sink, phrases};

/// What is wrong with an added string.
struct Fault {
    /// The wrong part. The other fields quote nothing else of the string.
    part: EcoString,
    /// Completes a sentence that starts with the object's name.
    problem: EcoString,
    note: &'static str,
    help: EcoString,
}

/// Reports the faults of the added strings that the repository spells out.
fn report_each<'a>(
    change: &ChangeSet<'a>,
    sink: &mut Sink<'_>,
    mut find: impl FnMut(&AddedString<'a>) -> Option<Fault>,
) {
    let Some(sources) = sink.source_map else {
        return;
    };

    let (mut places, mut keys) = (FxHashSet::default(), FxHashSet::default());
    for added in &change.strings {
        let object = added.object;
        if let Some(fault) = find(added)
            && !change.is_rejected(object)
            && let Some(value) = spelt_out(object, added.scalar.value, &fault.part, sources)
            && places.insert((value.span, fault.part.clone()))
            && keys.insert((object.id, fault.part.clone()))
        {
            let message = message!("{} {}", phrases::object(object.identity()), fault.problem);
            let violation = Violation::new(Basis::Inferred, value, message)
                .word(&fault.part)
                .note(fault.note)
                .help(fault.help);
            facts::report(sink, object, &format!("string/{}", fault.part), violation);
        }
    }
}

/// Collects something of each typed word of a revision. What the base uses evidently works, whether
/// or not Git shows why. This reads all objects, so call it only for a suspect.
fn in_use<'a>(
    linked: &'a Linked<'a>,
    select: impl Fn(Word<'_>, Type<'_>) -> Option<EcoString>,
) -> FxHashSet<EcoString> {
    let objects =
        link::internal::kinds(linked).flat_map(|(group, kind)| linked.objects_of_kind(group, kind));
    objects
        .flat_map(|object| added_strings::strings(linked, object))
        .flat_map(|scalar| classify(scalar.key, added_strings::text(&scalar)))
        .filter_map(|(word, kind)| select(word, kind))
        .collect()
}
