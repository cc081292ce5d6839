//! The policy for facts: what held in the base must still hold.
//!
//! A rule derives facts from one object, such as "this mount has its key". Only this module compares
//! the revisions, and decides which false facts are findings. An unknown fact is never one.

use ecow::EcoString;
use link::internal::{LinkedContainer, resource};
use link::{Deployed, Linked};
use model::Artifact;
use rustc_hash::FxHashSet;
use yaml::{Node, Span};

use crate::advice::correction::{Correction, Site};
use crate::finding::Subject;
use crate::framework::supersession::Topic;
use crate::message::{Message, message};
use crate::query::change_set::Before;
use crate::query::embedded::{is_verbatim, line_in};
use crate::{Severity, Sink, Status, phrases};

/// How much of a false fact the manifests prove.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Basis {
    /// All of it. It is reported without a base too.
    Decided,
    /// Something outside Git may make it harmless. It is reported unless the base has it too.
    Inferred,
    /// It may be no requirement at all. It is reported only if it held in the base.
    Guessed,
}

impl Basis {
    /// Whether a false fact is a finding.
    pub fn is_reported(self, before: Before) -> bool {
        matches!(
            (self, before),
            (Basis::Decided, _) | (_, Before::Held) | (Basis::Inferred, Before::Absent)
        )
    }
}

/// A false fact.
pub(crate) struct Violation {
    basis: Basis,
    value: Node,
    /// The part of the value that is wrong.
    word: EcoString,
    /// Another word whose author is responsible too.
    cause: Option<EcoString>,
    /// The position of the problem in the value, in bytes.
    offset: Option<usize>,
    message: Message,
    notes: Vec<(EcoString, Span)>,
    /// A note that quotes parts of the value.
    quote: Option<EcoString>,
    /// Whether it is false in the base too, where it may not have been reported.
    is_existing: bool,
    help: EcoString,
    correction: Option<Correction>,
    topic: Option<Topic>,
}

impl Violation {
    pub fn new(basis: Basis, value: &Node, message: impl Into<Message>) -> Self {
        Violation {
            basis,
            value: value.clone(),
            word: value.text().cloned().unwrap_or_default(),
            cause: None,
            is_existing: false,
            quote: None,
            offset: None,
            message: message.into(),
            notes: Vec::new(),
            help: EcoString::new(),
            correction: None,
            topic: None,
        }
    }

    /// Narrows it to a word of the value.
    pub fn word(mut self, word: &str) -> Self {
        self.offset = self.word.find(word);
        self.word = word.into();
        self
    }

    /// Names another word that leads to it, which the values of a chart may have.
    pub fn caused_by(mut self, word: &str) -> Self {
        self.cause = Some(word.into());
        self
    }

    /// Points it at a position in the value.
    pub fn offset(self, offset: Option<usize>) -> Self {
        Violation { offset, ..self }
    }

    /// Adds the symptom in a cluster.
    pub fn note(self, text: impl Into<EcoString>) -> Self {
        self.note_at(text, Span::NONE)
    }

    /// Adds another location that takes part. A review moves the finding there if that is the edit.
    pub fn note_at(mut self, text: impl Into<EcoString>, span: Span) -> Self {
        self.notes.push((text.into(), span));
        self
    }

    /// Adds a note that is shown only if the value is written in place, and so is no substituted secret.
    pub fn quoting(self, text: EcoString) -> Self {
        Violation {
            quote: Some(text),
            ..self
        }
    }

    /// Names what it is about, for the rules that its rule supersedes.
    pub fn covers(mut self, topic: Topic) -> Self {
        self.topic = Some(topic);
        self
    }

    pub fn help(mut self, text: impl Into<EcoString>) -> Self {
        self.help = text.into();
        self
    }

    /// Proposes a replacement for the word, in place of the help.
    pub fn replace_with(mut self, new: Option<&str>) -> Self {
        self.correction = new.map(|new| Correction::new(Site::Value, &self.word, new));
        self
    }
}

/// The facts about one object, each with a key that is the same in both revisions.
#[derive(Default)]
pub(crate) struct Facts {
    /// Whether any facts but [`Basis::Decided`] ones matter. If not, a rule can save their work.
    pub is_compared: bool,
    /// The true facts, which are recorded only for the base.
    held: Option<FxHashSet<String>>,
    failed: Vec<(String, Violation)>,
}

impl Facts {
    /// Records a fact, unless it is unknown.
    pub fn require(
        &mut self,
        key: &[&str],
        holds: impl Into<Option<bool>>,
        violation: impl FnOnce() -> Violation,
    ) {
        if let Some(holds) = holds.into() {
            self.record(key, (!holds).then(violation));
        }
    }

    /// Records a fact that is true unless there is a violation.
    pub fn record(&mut self, key: &[&str], violation: Option<Violation>) {
        if let Some(violation) = violation {
            self.failed.push((key.join("/"), violation));
        } else if let Some(held) = &mut self.held {
            held.insert(key.join("/"));
        }
    }

    pub fn all_hold(&self) -> bool {
        self.failed.is_empty()
    }
}

/// The facts about an object in the base.
struct Earlier<'a> {
    held: Option<&'a FxHashSet<String>>,
    failed: FxHashSet<&'a str>,
    /// The wrong words, each with the scalar that has it.
    values: FxHashSet<(&'a str, &'a str)>,
}

impl<'a> Earlier<'a> {
    fn new(facts: &'a Facts) -> Self {
        Earlier {
            held: facts.held.as_ref(),
            failed: facts.failed.iter().map(|(key, _)| key.as_str()).collect(),
            values: facts
                .failed
                .iter()
                .filter_map(|(_, it)| Some((it.word.as_str(), it.value.text()?.as_str())))
                .collect(),
        }
    }

    fn state(&self, key: &str, new: &Violation) -> Before {
        // The same value under a new key has only moved.
        let has_moved = new
            .value
            .text()
            .is_some_and(|it| self.values.contains(&(new.word.as_str(), it.as_str())));
        match (
            self.failed.contains(key),
            self.held.is_some_and(|it| it.contains(key)),
        ) {
            (false, true) => Before::Held,
            (false, false) if !has_moved => Before::Absent,
            _ => Before::Failed,
        }
    }
}

/// Derives the facts about one object of a revision.
pub(crate) type Derive<'d> = &'d dyn for<'a> Fn(&'a Linked<'a>, Deployed<'a>, &mut Facts);

/// Reports the false facts about objects.
pub(crate) fn check<'a>(
    linked: &'a Linked<'a>,
    sink: &mut Sink<'_>,
    objects: impl IntoIterator<Item = Deployed<'a>>,
    derive: Derive<'_>,
) {
    for object in objects {
        let is_near = sink.change().is_some_and(|change| change.is_near(object));
        check_object(linked, sink, object, derive, is_near);
    }
}

/// Like [`check`], for objects that a change affects even from another namespace.
pub(crate) fn check_affected<'a>(
    linked: &'a Linked<'a>,
    sink: &mut Sink<'_>,
    objects: impl IntoIterator<Item = Deployed<'a>>,
    derive: Derive<'_>,
) {
    for object in objects {
        check_object(linked, sink, object, derive, true);
    }
}

fn check_object<'a>(
    linked: &'a Linked<'a>,
    sink: &mut Sink<'_>,
    object: Deployed<'a>,
    derive: Derive<'_>,
    is_affected: bool,
) {
    let change = if is_affected { sink.change() } else { None };
    let mut facts = Facts {
        is_compared: change.is_some(),
        ..Facts::default()
    };
    derive(linked, object, &mut facts);
    if facts.all_hold() {
        return;
    }

    let base = change.map(|change| {
        let mut facts = Facts {
            is_compared: true,
            held: Some(FxHashSet::default()),
            failed: Vec::new(),
        };
        if let Some(old) = change.earlier(object) {
            derive(change.base, old, &mut facts);
        }
        facts
    });

    let base = base.as_ref().map(Earlier::new);
    let (mut keys, mut values) = (FxHashSet::default(), FxHashSet::default());
    for (key, mut violation) in facts.failed {
        // A published chart works with its own oddities, and its users could not change them.
        let is_own = |word: &EcoString| is_authored(linked, object, word);
        if !is_own(&violation.word) && !violation.cause.as_ref().is_some_and(is_own) {
            violation.basis = match violation.basis {
                Basis::Decided => Basis::Inferred,
                Basis::Inferred | Basis::Guessed => Basis::Guessed,
            };
        }

        let before = base
            .as_ref()
            .map_or(Before::Unknown, |it| it.state(&key, &violation));
        violation.is_existing = base
            .as_ref()
            .is_some_and(|it| it.failed.contains(key.as_str()));

        if violation.basis.is_reported(before)
            && keys.insert(key.clone())
            && values.insert((violation.value.span, violation.word.clone()))
        {
            report(sink, object, &key, violation);
        }
    }
}

/// Like [`check`], for each container of the workloads that run.
pub(crate) fn check_containers(
    linked: &Linked<'_>,
    sink: &mut Sink<'_>,
    derive: impl Fn(&LinkedContainer<'_>, &mut Facts),
) {
    check(linked, sink, running(linked), &|linked, workload, facts| {
        for container in LinkedContainer::all(linked, workload) {
            derive(&container, facts);
        }
    });
}

/// Iterates over the workloads that start pods, at once or on a schedule.
pub(crate) fn running<'a>(linked: &Linked<'a>) -> impl Iterator<Item = Deployed<'a>> {
    linked
        .pod_owners()
        .filter(|it| catalog::internal::is_active(resource(it.object)) && !it.object.is_test_hook())
}

/// Whether an object is rendered from a chart that is not in the repository.
pub(crate) fn is_published(linked: &Linked<'_>, object: Deployed<'_>) -> bool {
    let mut sources = linked.world.sources.iter();
    object.object.template.is_some()
        && !sources.any(|(key, artifact, ..)| {
            matches!(artifact, Artifact::Repository | Artifact::Generated)
                && object.component.source.as_ref() == Some(key)
        })
}

/// Whether the repository has a word of an object: in its manifest, its chart or its release.
pub(crate) fn is_authored(linked: &Linked<'_>, object: Deployed<'_>, word: &str) -> bool {
    fn mentions(node: &Node, word: &str) -> bool {
        let continues = |it: char| it.is_alphanumeric() || matches!(it, '-' | '_' | ':');
        let text = node.text().map_or("", |it| it.as_str());
        text.match_indices(word).any(|(at, _)| {
            word.len() > 8
                || !text[..at].ends_with(char::is_alphanumeric)
                    && !text[at + word.len()..].starts_with(continues)
        }) || node.items().iter().any(|it| mentions(it, word))
            || node.entries().iter().any(|it| mentions(&it.value, word))
    }

    let values = link::internal::values(linked, object.owner());
    let patches = object.component.field(&["spec", "postRenderers"]);
    let word = word.trim();
    word.is_empty()
        || !is_published(linked, object)
        || values
            .into_iter()
            .chain(patches)
            .any(|it| mentions(it, word))
}

/// Reports a false fact that [`Basis::is_reported`] admits.
pub(crate) fn report(sink: &mut Sink<'_>, object: Deployed<'_>, key: &str, violation: Violation) {
    let (value, word) = (&violation.value, &violation.word);
    let is_written = !value.span.is_none() && value.span != object.object.node.span;
    let line = violation
        .offset
        .zip(sink.source_map)
        .and_then(|(at, map)| line_in(value, at, map));

    let is_open = is_written && sink.source_map.is_some_and(|it| is_verbatim(value, it));
    let is_new = violation.basis != Basis::Decided && !sink.rule().needs_base();
    let subject = match value.text() {
        Some(text) if text != word => Subject::Part(word.clone()),
        _ => Subject::Value(word.clone()),
    };
    let mut finding = sink
        .report_object(object, violation.message)
        .key(key)
        .severity(Severity::Warning)
        .at(line.unwrap_or(if is_written {
            value.span
        } else {
            object.object.node.span
        }))
        .about(subject)
        .covers(violation.topic)
        .details(violation.quote.filter(|_| is_open))
        .help(violation.help)
        .correct(violation.correction, is_written.then_some(value.span))
        .known_status(
            is_new
                .then_some(Status::New)
                .or(violation.is_existing.then_some(Status::Existing)),
        );

    for (note, span) in violation.notes {
        finding = finding.detail_at(note, span);
    }
    finding.done();
}

/// Names a container, or only its workload if that has no other.
pub(crate) fn describe(it: &LinkedContainer<'_>) -> Message {
    let workload = phrases::object(it.owner.identity());
    match it.pod.containers.len() {
        1 => workload,
        _ => message!("container `{}` of {workload}", it.container.name),
    }
}
