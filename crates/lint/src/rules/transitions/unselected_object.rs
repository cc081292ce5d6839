//! FL-D021: nothing selects an object that works only if it is selected.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use ecow::eco_format;
use link::internal::resource;
use link::{Deployed, Linked};
use model::{Component, State};
use rustc_hash::FxHashSet;
use yaml::Node;

use crate::checks::facts::{self, Basis, Violation};
use crate::message::{Message, message};
use crate::query::alerting::readers::Readers;
use crate::query::selectors::{self, Owned};
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D021",
    name: "unselected-object",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "nothing selects an object that works only if it is selected",
    check: |_, sink| sink.check_change(check),
};

/// The selectors of one revision.
struct Selectors<'a> {
    linked: &'a Linked<'a>,
    all: Vec<Owned<'a>>,
    readers: Readers<'a>,
    /// The indices of those that may select nothing, by the group and kind that they select.
    by_kind: BTreeMap<(&'a str, &'a str), Vec<usize>>,
}

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    // An edited selector counts as a change of connections, but the labels of a release do not.
    let labels = ["metadata", "labels"];
    let mut edits = change.edited_pairs();
    if change.connections.is_empty()
        && edits.all(|it| it.base.field(&labels) == it.head.field(&labels))
    {
        return;
    }

    let head = Selectors::new(change.head);
    let base = LazyCell::new(|| Selectors::new(change.base));
    let touched = change.edited().chain(change.removed());
    let touched_kinds: FxHashSet<_> = touched.map(|it| it.identity().kind.as_str()).collect();

    for ((group, kind), selectors) in &head.by_kind {
        // The labels of a Namespace, or an edited selector, can affect objects that stay the same.
        let mut owners = selectors.iter().map(|at| head.all[*at].owner.identity());
        let affects_all = touched_kinds.contains("Namespace")
            || owners.any(|owner| touched_kinds.contains(owner.kind.as_str()));

        for object in change.head.objects_of_kind(group, kind) {
            if !affects_all && !change.is_edited(object) {
                continue;
            }
            let Some(rejecting) = head.rejecting(object) else {
                continue;
            };

            let is_new = match change.earlier(object) {
                Some(old) => base.rejecting(old).is_none(),
                None => {
                    rejecting.selector.is_named() || !may_have_another(change.head, rejecting.owner)
                }
            };
            if is_new {
                report_unselected(change, object, rejecting, sink);
            }
        }
    }

    let removed: FxHashSet<_> = change.removed().map(kind_and_name).collect();
    let moved = change
        .added()
        .map(kind_and_name)
        .filter(|it| removed.contains(it));
    let moved_kinds: FxHashSet<_> = moved.map(|(kind, _)| kind).collect();

    for required in head.all.iter().filter(|it| it.selector.is_required()) {
        let Owned { owner, selector } = required;
        // A wildcard misses nothing if its last object is removed, but it does if that moves.
        let kinds = if selector.is_wildcard() {
            &moved_kinds
        } else {
            &touched_kinds
        };
        let is_affected =
            change.is_edited(*owner) || selector.kinds().any(|it| kinds.contains(it.kind));
        if is_affected
            && let Some(candidate) = head.missed(required)
            && !head.is_spare(required, candidate)
            && !change
                .earlier(*owner)
                .is_some_and(|old| base.misses_with(old, selector.node()))
        {
            report_empty(required, &candidate.identity().kind, sink);
        }
    }
}

fn kind_and_name(object: Deployed<'_>) -> (&str, &str) {
    (&object.identity().kind, &object.identity().name)
}

fn report_unselected(
    change: &ChangeSet<'_>,
    object: Deployed<'_>,
    Owned { owner, selector }: &Owned<'_>,
    sink: &mut Sink<'_>,
) {
    // The finding points at the side that the change edits.
    let value = if change.is_edited(object) {
        let own = object
            .field(&["spec", "hostnames"])
            .or(object.field(&["metadata", "labels"]));
        own.unwrap_or(&object.object.node)
    } else {
        selector.node()
    };

    let rejection = selector.rejection(resource(object.object));
    let mut note = eco_format!("it does not match {}", phrases::object(owner.identity()));
    if rejection.is_none()
        && let Some(wanted) = selector
            .node()
            .get("matchLabels")
            .or(selector.node().get("hostname"))
    {
        note = eco_format!("{note}, which requires `{}`", yaml::to_json(wanted));
    }

    let message = message!(
        "no {} selects {}",
        owner.identity().kind,
        phrases::object(object.identity())
    );
    let violation = violation(rejection.or(selector.effect()), value, message)
        .note_at(note, selector.node().span)
        .help("make it match, also in its namespace, or widen the selector");
    facts::report(sink, object, "selected", violation);
}

fn report_empty(Owned { owner, selector }: &Owned<'_>, kind: &str, sink: &mut Sink<'_>) {
    let message = message!("{} selects no {kind}", phrases::object(owner.identity()));
    let violation = violation(selector.effect(), selector.node(), message)
        .help("correct the labels or the namespace");
    facts::report(sink, *owner, kind, violation);
}

/// Starts a violation with the effect that the catalog knows of a selector.
fn violation(effect: Option<&str>, value: &Node, message: Message) -> Violation {
    let violation = Violation::new(Basis::Inferred, value, message);
    match effect {
        Some(effect) => violation.note(effect),
        None => violation,
    }
}

/// Whether a release that is not rendered is named like the kind of an object, and may have one too.
fn may_have_another(linked: &Linked<'_>, object: Deployed<'_>) -> bool {
    let kind = object.identity().kind.to_lowercase();
    linked.world.components.iter().any(|component| {
        let name = &component.key.name;
        !component.is_rendered()
            && name.contains(kind.as_str())
            && !words::COMPANION_RELEASES.matches(name)
    })
}

impl<'a> Selectors<'a> {
    fn new(linked: &'a Linked<'a>) -> Self {
        let all = selectors::all(linked);
        let mut by_kind: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (at, Owned { selector, .. }) in all.iter().enumerate() {
            if !selector.is_required() {
                for target in selector.kinds() {
                    by_kind
                        .entry((target.group, target.kind))
                        .or_default()
                        .push(at);
                }
            }
        }
        Selectors {
            linked,
            all,
            readers: Readers::new(linked),
            by_kind,
        }
    }

    /// Returns a selector that is responsible for an object, if none of those selects it.
    fn rejecting(&self, object: Deployed<'a>) -> Option<&Owned<'a>> {
        let identity = object.identity();
        let indices = self
            .by_kind
            .get(&(identity.group.as_str(), identity.kind.as_str()))?;
        let selectors = indices.iter().map(|at| &self.all[*at]);
        let mut results = selectors.filter_map(|it| Some((it, it.test(self.linked, object)?)));
        let first = first_if_none(results.clone())?;
        if self.readers.is_forwarded(object) {
            return None;
        }

        // A listener with another hostname is closer to a route than one with another protocol.
        let closest =
            results.find(|(it, _)| it.selector.rejection(resource(object.object)).is_none());
        Some(closest.map_or(first, |(owned, _)| owned))
    }

    /// Returns an object that a selector is responsible for, if it selects none of those.
    fn missed(&self, owned: &Owned<'_>) -> Option<Deployed<'a>> {
        let kinds = owned.selector.kinds();
        let objects = kinds.flat_map(|it| self.linked.objects_of_kind(it.group, it.kind));
        first_if_none(objects.filter_map(|it| Some((it, owned.test(self.linked, it)?))))
    }

    /// Whether a wildcard that selects nothing is probably meant for objects that are not rendered,
    /// or is one of a series that covers each namespace.
    fn is_spare(&self, owned: &Owned<'_>, candidate: Deployed<'_>) -> bool {
        if !owned.selector.is_wildcard() {
            return false;
        }

        // A build that fails is no excuse, because it applies nothing.
        let is_unknown = |it: &Component| matches!(it.state, State::Opaque(_) | State::Partial(..));
        let mut components = self.linked.world.components.iter();
        if components.any(|it| is_unknown(it) && !it.key.kind.installs_chart()) {
            return true;
        }

        self.all.iter().any(|other| {
            other.selector.is_wildcard()
                && kind_and_name(other.owner) == kind_and_name(owned.owner)
                && other.test(self.linked, candidate).is_some()
                && self.missed(other).is_none()
                && other.selector.node().str_at(&["name"])
                    == owned.selector.node().str_at(&["name"])
        })
    }

    /// Whether an object has a selector with this value that selects none of its candidates.
    fn misses_with(&self, owner: Deployed<'_>, value: &Node) -> bool {
        self.all.iter().any(|owned| {
            owned.owner.id == owner.id
                && owned.selector.node().same_value(value)
                && self.missed(owned).is_some()
        })
    }
}

/// Returns the first candidate, unless any matches. Without candidates, the match may be outside Git.
fn first_if_none<T>(mut candidates: impl Iterator<Item = (T, bool)>) -> Option<T> {
    let (first, matches) = candidates.next()?;
    (!matches && !candidates.any(|(_, matches)| matches)).then_some(first)
}
