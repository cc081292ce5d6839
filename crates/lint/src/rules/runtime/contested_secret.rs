//! FL-R011: several objects write one Secret, or create the same object.

use ecow::eco_format;
use link::internal::{catalog, mergers, resource, written_keys};
use link::{ClusterResourceRef, Export, Linked, ProducedBy};
use model::Object;
use yaml::Node;

use crate::checks::broken_reference::target_key;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R011",
    name: "contested-secret",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "several controllers, or a controller and a manifest, write the same Secret",
    check,
};

/// The way in which the producers of an object conflict.
#[derive(Clone, Copy, PartialEq)]
enum Conflict {
    /// Each requires that it owns the object, and detects the others.
    Owners,
    /// Each keeps writing the data of a Secret.
    Writers,
    /// Each creates it with its own content.
    Creators,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let is_merged = |target: &ClusterResourceRef| {
        target.item.kind() == "Secret" && mergers(linked, target).next().is_some()
    };
    let mut shared: Vec<_> = linked
        .exports
        .iter()
        .filter(|(target, exports)| {
            (exports.len() > 1 || is_merged(target)) && !target.item.is_undecided()
        })
        .collect();
    shared.sort_by_key(|(target, _)| *target);

    for (target, exports) in shared {
        let owners = writers(exports, |export| linked.exclusive_owner(export));
        if owners.len() > 1 {
            report(target, &owners, Conflict::Owners, sink);
            continue;
        }

        if target.item.kind() == "Secret" {
            let all = writers(exports, |export| writer(linked, export));
            if is_contested(linked, &all) {
                report(target, &all, Conflict::Writers, sink);
                continue;
            }
            if let [(object, export)] = all[..] {
                check_mergers(linked, target, object, export, sink);
            }
        }

        let creators = writers(exports, |export| creator(linked, target, export));
        if creators.len() > 1 {
            report(target, &creators, Conflict::Creators, sink);
        }
    }
}

/// Reports the objects that add keys to a Secret whose writer removes them again.
fn check_mergers(
    linked: &Linked<'_>,
    target: &ClusterResourceRef,
    writer: &Object,
    export: &Export,
    sink: &mut Sink<'_>,
) {
    if !matches!(written_keys(linked, writer), Some(catalog::Keys::Open)) {
        return;
    }

    // Another operator may write only when its own source changes.
    for merger in mergers(linked, target).filter(|it| it.identity().group == writer.identity.group)
    {
        let name = phrases::object(&writer.identity);
        let message = message!(
            "{name} removes the keys that {} adds to {}",
            phrases::object(merger.identity()),
            target.item
        );
        sink.report_object(merger, message)
            .key(target_key(target))
            .severity(Severity::Warning)
            .at(merger.object.node.span)
            .detail_of(
                "each refresh of this object replaces all data",
                export.span,
                export.component,
            )
            .help("combine their data in one object, or give each its own Secret")
            .done();
    }
}

/// Returns the custom resource behind an export, if it cannot share what it creates.
fn creator<'a>(
    linked: &'a Linked<'_>,
    target: &ClusterResourceRef,
    export: &Export,
) -> Option<&'a Object> {
    if !matches!(export.how, ProducedBy::Derived(_)) {
        return None;
    }

    let object = linked
        .component(export.component)?
        .objects()
        .get(export.object?)?;
    let is_exclusive = catalog(linked).is_exclusive(resource(object), target.item.kind())
        || target.item.kind() == "Secret" && written_keys(linked, object).is_some();
    is_exclusive.then_some(object)
}

/// Returns the distinct objects that `select` finds. One that is applied twice is still one writer.
fn writers<'a>(
    exports: &'a [Export],
    select: impl Fn(&Export) -> Option<&'a Object>,
) -> Vec<(&'a Object, &'a Export)> {
    let mut found: Vec<_> = exports
        .iter()
        .filter_map(|export| Some((select(export)?, export)))
        .collect();
    found.sort_by_key(|&(object, _)| (&object.identity.kind, &object.identity.name));
    found.dedup_by_key(|&mut (object, _)| (&object.identity.kind, &object.identity.name));
    found
}

/// Returns the object behind an export, if it keeps writing the data of the Secret.
fn writer<'a>(linked: &'a Linked<'_>, export: &Export) -> Option<&'a Object> {
    let object = linked
        .component(export.component)?
        .objects()
        .get(export.object?)?;

    let writes = match &export.how {
        ProducedBy::Manifest => {
            keys(object).next().is_some()
                && !link::apply_policy(object).shared
                && !link::is_hook(object)
                && !catalog(linked).is_handed_over(&object.node)
        }
        ProducedBy::Derived(_) => written_keys(linked, object).is_some(),
        _ => false,
    };
    writes.then_some(object)
}

/// Iterates over the keys of a Secret that have a value.
fn keys(secret: &Object) -> impl Iterator<Item = &str> {
    let fields = ["data", "stringData"].into_iter();
    let entries = fields
        .filter_map(|it| secret.node.get(it))
        .flat_map(Node::entries);
    entries
        .filter(|entry| entry.value.as_str().is_some_and(|value| !value.is_empty()))
        .filter_map(|entry| entry.key.as_str())
}

/// Whether the writers overwrite each other.
fn is_contested(linked: &Linked<'_>, writers: &[(&Object, &Export)]) -> bool {
    match writers {
        [(object, _), (manifest, export)] | [(manifest, export), (object, _)]
            if export.how == ProducedBy::Manifest =>
        {
            let written = written_keys(linked, object);
            written.is_some_and(|written| keys(manifest).any(|key| written.may_hold(key)))
        }
        _ => writers.len() > 1,
    }
}

fn report(
    target: &ClusterResourceRef,
    writers: &[(&Object, &Export)],
    conflict: Conflict,
    sink: &mut Sink<'_>,
) {
    let [others @ .., (last, export)] = writers else {
        return;
    };

    let describe = |object: &Object| match object.identity.kind.as_str() {
        "Secret" => "a manifest".into(),
        _ => phrases::object(&object.identity),
    };
    let names: Vec<_> = writers.iter().map(|(it, _)| describe(it)).collect();

    let (verb, consequence, help) = match conflict {
        Conflict::Owners => (
            "owned",
            "only the first to reconcile writes it; the others fail (\"SecretSyncedError\")",
            "give each its own `target.name`, or combine their data in one ExternalSecret",
        ),
        Conflict::Writers => (
            "written",
            "they overwrite each other's data, or the later one refuses a Secret that it does not own",
            "give each its own Secret, or remove all but one",
        ),
        Conflict::Creators => (
            "created",
            "only one of them gets the content that it requests, depending on timing",
            "rename one of them, or the object that it creates",
        ),
    };

    let message = message!("{} is {verb} by {}", target.item, phrases::join(&names));
    let mut report = sink
        .report(
            writers.iter().rev().map(|(_, export)| export.component),
            message,
        )
        .key(target_key(target))
        .object(&last.identity)
        .at(export.span)
        .detail(consequence);
    if conflict == Conflict::Creators {
        report = report.severity(Severity::Warning);
    }

    for (object, export) in others {
        report = report.detail_of(
            eco_format!("{} targets it here", describe(object)),
            export.span,
            export.component,
        );
    }
    report.help(help).done();
}
