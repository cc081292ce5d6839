//! Checks the queries and templates of alerting rules against the programs that read them.

use catalog::internal::{GoTemplate, Syntax};
use ecow::eco_format;
use link::internal::{self, resource};
use link::{Deployed, Linked};
use rustc_hash::FxHashMap;
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation};
use crate::message::{Message, message};
use crate::query::alerting::Reader;
use crate::query::alerting::readers::{
    ComparedReaders, reads_logs, rejection, with_changed_readers,
};
use crate::query::syntax::{self, Malformed};
use crate::{ChangeSet, Sink, phrases};

/// Reports the queries that a change breaks.
pub(crate) fn check_queries(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    check(change, sink, derive_queries);
}

/// Reports the well-formed templates that start to use what their reader does not define.
pub(crate) fn check_templates(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    check(change, sink, derive_templates);
}

fn check(
    change: &ChangeSet<'_>,
    sink: &mut Sink<'_>,
    derive: fn(&ComparedReaders<'_>, &Linked<'_>, Deployed<'_>, &mut Facts),
) {
    let readers = ComparedReaders::new(change);

    // A finding quotes parts of the string, which the redactor would not recognise as a secret.
    let objects = change
        .edited()
        .chain(with_changed_readers(change))
        .filter(|object| object.identity().kind != "Secret");
    facts::check_affected(change.head, sink, objects, &|linked, object, facts| {
        derive(&readers, linked, object, facts);
    });
}

fn derive_queries(
    readers: &ComparedReaders<'_>,
    linked: &Linked<'_>,
    object: Deployed<'_>,
    facts: &mut Facts,
) {
    let catalog = internal::catalog(linked);
    let queries = catalog.typed_strings(resource(object.object), Syntax::is_query);
    let queries = queries.into_iter().map(|(syntax, _, node)| (syntax, node));

    each_string(object, queries, |declared, field, value, text| {
        let default = catalog.dialects().find(|it| it.syntax == Some(declared));
        let readers = readers.of(linked, object, |dialect| {
            default.is_some_and(|it| it.name == dialect.name)
        });
        let Some((reader, error)) = rejection(&readers, |reader| reader.check_query(text)) else {
            return facts.record(&[field], None);
        };

        let message = message!(
            "`{field}` of {} is not {}",
            phrases::object(object.identity()),
            syntax::name(reader.dialect.syntax.unwrap_or(declared))
        );
        let violation = violation(value, message, reader, error)
            .help("correct it: the API server stores any text here, so only its reader fails");
        facts.record(&[field], Some(violation));
    });
}

fn derive_templates(
    readers: &ComparedReaders<'_>,
    linked: &Linked<'_>,
    object: Deployed<'_>,
    facts: &mut Facts,
) {
    let mut templates = internal::catalog(linked).go_templates(resource(object.object));
    templates.retain(|(template, _)| !template.dialects.is_empty());

    each_string(object, templates, |template, field, value, text| {
        if !is_well_formed(template, text) {
            return;
        }

        // Unlike a query, a template does not show whether it is meant for logs.
        let mut readers = readers.of(linked, object, |dialect| {
            template.dialects.contains(&dialect.name)
        });
        readers.retain(|reader| reader.is_certain || !reads_logs(reader));
        let Some((reader, error)) = rejection(&readers, |reader| reader.check_template(text))
        else {
            return facts.record(&[field], None);
        };

        let message = message!(
            "`{field}` of {} uses a function or variable that {} does not define",
            phrases::object(object.identity()),
            reader.dialect.name.as_str()
        );
        let violation = violation(value, message, reader, error)
            .note(template.effect.as_str())
            .help("see its template reference; Helm's functions are not available, but `or` can replace `default`");
        facts.record(&[field], Some(violation));
    });
}

/// Whether a template parses for some reader. The general check of templates reports the others.
fn is_well_formed(template: &GoTemplate, text: &str) -> bool {
    gotmpl::internal::inputs(&(template.declarations() + text)).is_ok()
}

/// Visits the readable ones of some strings of an object, each with its tag, path, node and text.
fn each_string<'n, T: Copy>(
    object: Deployed<'_>,
    strings: impl IntoIterator<Item = (T, &'n Node)>,
    mut visit: impl FnMut(T, &str, &Node, &str),
) {
    let tags: FxHashMap<_, _> = strings
        .into_iter()
        .map(|(tag, node)| (std::ptr::from_ref(node), tag))
        .collect();
    if tags.is_empty() {
        return;
    }

    // Only a walk from the root knows the path of a node.
    object.object.node.each_scalar(&mut |path, value| {
        if let Some(tag) = tags.get(&std::ptr::from_ref(value))
            && let Some(text) = value.as_str()
            && (!value.unknown || yaml::unknown::contains_part(text))
        {
            visit(
                *tag,
                &phrases::field(&object.object.node, path),
                value,
                text,
            );
        }
    });
}

fn violation(value: &Node, message: Message, reader: Reader<'_>, error: Malformed) -> Violation {
    let violation = Violation::new(Basis::Inferred, value, message)
        .offset(error.offset)
        .quoting(error.cause);
    match reader.owner {
        Some(owner) => {
            let version = owner
                .field(&["spec", "version"])
                .unwrap_or(&owner.object.node);
            violation.note_at(
                eco_format!("{} reads it", phrases::object(owner.identity())),
                version.span,
            )
        }
        None => violation,
    }
}
