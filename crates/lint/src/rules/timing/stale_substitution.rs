//! FL-T010: variables may be read before they are updated.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use link::{Cause, Linked, Providers};
use model::{ComponentKind, Object};
use schedule::Closure;
use yaml::Span;

use crate::advice::dependency;
use crate::finding::Proposal;
use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink, Status, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T010",
    name: "stale-substitution",
    severity: Severity::Warning,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a Kustomization reads variables from an object without depending on the component that \
         updates it",
    check,
};

/// A `substituteFrom` reference to an object that another component applies.
struct Read {
    reader: usize,
    span: Span,
    namespace: EcoString,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let key = |linked: &Linked<'_>, object: &Object, read: &Read| {
        (linked.name(read.reader), object.identity.name.clone())
    };
    let mut existing = BTreeSet::new();
    if let Some(base) = sink.change().map(|change| change.base) {
        for (object, reads) in stale_reads(base).into_values() {
            existing.extend(reads.iter().map(|read| key(base, object, read)));
        }
    }

    for ((producer, _), (object, reads)) in stale_reads(linked) {
        let (old, new): (Vec<_>, Vec<_>) = reads
            .into_iter()
            .partition(|read| existing.contains(&key(linked, object, read)));
        report(linked, producer, object, &old, Some(Status::Existing), sink);
        report(linked, producer, object, &new, None, sink);
    }
}

/// Returns the reads by the producer and location of the object.
fn stale_reads<'a>(linked: &Linked<'a>) -> BTreeMap<(usize, Span), (&'a Object, Vec<Read>)> {
    let dependencies = LazyCell::new(|| dependencies(linked));
    // A manifest that is applied to several namespaces is reported once.
    let mut found: BTreeMap<(usize, Span), (&Object, Vec<Read>)> = BTreeMap::new();
    for import in linked
        .imports
        .iter()
        .filter(|i| i.cause == Cause::Substitute)
    {
        let Providers::Made(exports) = linked.providers_of(import) else {
            continue;
        };
        let [export] = exports.as_slice() else {
            continue;
        };

        let (reader, producer) = (import.component, export.component);
        let Some(position) = export.object else {
            continue;
        };
        let Some(object) = object(linked, producer, position) else {
            continue;
        };

        if reader == producer
            || !linked.share_source(reader, producer)
            || !is_live(linked, reader)
            || linked.is_triggered_by(import)
            || has_hash_suffix(&object.identity.name)
            || dependencies.reaches(reader, producer)
        {
            continue;
        }

        let key = (producer, object.node.span);
        let (_, reads) = found.entry(key).or_insert_with(|| (object, Vec::new()));
        reads.push(Read {
            reader,
            span: import.span,
            namespace: object.identity.namespace.clone(),
        });
    }

    found
}

fn object<'a>(linked: &Linked<'a>, producer: usize, position: usize) -> Option<&'a Object> {
    let objects = linked.component(producer)?.objects();
    objects.get(position).map(AsRef::as_ref)
}

/// Whether a name ends in the content hash of a kustomize generator. A change then renames the
/// object, which changes the reader's spec and so triggers it.
fn has_hash_suffix(name: &str) -> bool {
    model::internal::without_hash(name).is_some()
}

fn is_live(linked: &Linked<'_>, at: usize) -> bool {
    linked.component(at).is_some_and(|c| !c.suspended)
}

/// Indexes the transitive dependencies, for which the controller waits to have the same revision.
fn dependencies(linked: &Linked<'_>) -> Closure {
    let mut next = vec![Vec::new(); linked.world.components.len()];
    for import in &linked.imports {
        if let (Cause::DependsOn { ready_expr: false }, link::Target::Component(on)) =
            (import.cause, linked.target(import))
        {
            next[import.component].push(on);
        }
    }
    Closure::new(&next)
}

fn report(
    linked: &Linked<'_>,
    producer: usize,
    object: &Object,
    reads: &[Read],
    status: Option<Status>,
    sink: &mut Sink<'_>,
) {
    let namespaces: BTreeSet<_> = reads.iter().map(|read| &read.namespace).collect();
    let what = match namespaces.len() {
        0 | 1 => phrases::object(&object.identity),
        several => message!(
            "{} `{}` (in {several} namespaces)",
            object.identity.kind,
            object.identity.name
        ),
    };

    let readers: Vec<usize> = reads.iter().map(|read| read.reader).collect();
    let Some(first) = reads.first() else { return };
    let who = match readers.as_slice() {
        [one] => message!("`{}` reads", linked.name(*one)),
        several => message!("{} read", phrases::count(several.len(), "Kustomization")),
    };
    let message = message!(
        "{who} variables from {what} without depending on `{}`, which applies it, so stale \
         values may be used until the next interval",
        linked.name(producer)
    );

    let only_reader = (reads.len() == 1).then(|| linked.name(first.reader));
    let source = match namespaces.len() {
        0 | 1 => FindingKey::from(&object.identity),
        _ => FindingKey::from(&object.identity.name),
    };
    let mut report = sink
        .report(readers.iter().copied().chain([producer]), message)
        .key(FindingKey::new(only_reader))
        .key(source)
        .key(linked.name(producer))
        .object(&object.identity)
        .status(status)
        .at(first.span);

    for read in reads.iter().skip(1) {
        let name = eco_format!("`{}` reads it", linked.name(read.reader));
        report = report.detail_of(name, read.span, read.reader);
    }

    let fix = fix(linked, producer, &readers);
    report
        .help(help(linked, producer, &readers))
        .propose(fix)
        .done();
}

/// Proposes that all readers depend on the producer. It is a guess, because most of a cluster may
/// then stop whenever the producer is not ready.
fn fix(linked: &Linked<'_>, producer: usize, readers: &[usize]) -> Option<Proposal> {
    let (other, mut all) = (linked.component(producer)?, None::<Proposal>);
    for reader in readers {
        let one = linked.component(*reader)?;
        if (one.key.kind, &one.home) != (other.key.kind, &other.home)
            || linked.is_root(producer)
            || dependency::creates_cycle(linked, *reader, producer)
        {
            return None;
        }

        let added = dependency::add(linked, *reader, producer)?;
        match &mut all {
            // Readers may get their `dependsOn` from one patch.
            Some(all) if added.edits.iter().all(|it| all.edits.contains(it)) => {}
            Some(all) => all.edits.extend(added.edits),
            None => all = Some(added),
        }
    }

    all.map(|all| Proposal::guess(all.title, all.edits))
}

fn help(linked: &Linked<'_>, producer: usize, readers: &[usize]) -> EcoString {
    let is_kustomization = linked
        .component(producer)
        .is_some_and(|c| c.key.kind == ComponentKind::Kustomization);
    let possible = is_kustomization
        && readers
            .iter()
            .all(|reader| !dependency::creates_cycle(linked, *reader, producer));

    let reader = readers.first().and_then(|at| linked.component(*at));
    let flags = reader.map(|reader| linked.world.flags.of(reader));
    let mut label = match flags.and_then(|flags| flags.value("watch-configs-label-selector")) {
        Some(selector) => eco_format!("label the object so that it matches `{selector}`"),
        None => "label the object `reconcile.fluxcd.io/watch: Enabled` (Flux 2.7 and later)".into(),
    };
    if flags.is_some_and(|flags| flags.is_enabled("DisableConfigWatchers")) {
        label.push_str(" and remove the feature gate `DisableConfigWatchers`");
    }

    if possible {
        eco_format!(
            "{label}, or add `{}` to `dependsOn` of each Kustomization that reads it",
            linked.name(producer)
        )
    } else {
        label
    }
}
