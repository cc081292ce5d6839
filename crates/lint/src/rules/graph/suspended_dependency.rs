//! FL-G010: a component waits for a suspended object.

use ecow::{EcoString, eco_format};
use link::{Linked, ResourceRef, SuspendedWait, WaitRelation};
use yaml::Node;

use crate::compat::legacy;
use crate::message::{Message, message};
use crate::{ChangeSet, Evidence, FindingKey, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G010",
    name: "suspended-dependency",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a component waits for a suspended object, which never becomes ready on an empty \
         cluster",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for held in linked.suspended_waits() {
        let (needs, other, help) = clauses(linked, &held);
        let message = message!("{needs}, which is suspended: on an empty cluster {other}");
        let ready = link::Event::Component(held.component, link::Phase::Ready);

        let is_running = sink
            .change()
            .is_some_and(|change| keeps_artifact(change, &held));
        let severity = if is_running {
            Severity::Warning
        } else {
            RULE.severity
        };
        let note = "the running cluster keeps the last artifact, and gets no newer one";
        sink.report([held.component], message)
            .severity(severity)
            .key(linked.name(held.component))
            .key(suspended_key(linked, &held))
            .at(held.span)
            .detail_at("suspended here", held.suspended)
            .details(is_running.then(|| note.into()))
            .details(phrases::blocked(linked, &[ready], &[held.component]))
            .help(help)
            .done();
    }
}

/// Whether the change suspends a source that has produced an artifact in the base.
fn keeps_artifact(change: &ChangeSet<'_>, held: &SuspendedWait) -> bool {
    let WaitRelation::Source(import) = held.by else {
        return false;
    };
    let source = &change.head.imports[import].place;
    let ResourceRef::Object {
        group,
        kind,
        namespace,
        name,
    } = &source.item
    else {
        return false;
    };

    let old = change
        .base
        .find_object(&source.cluster, group, kind, namespace, name);
    let was_active = old
        .is_some_and(|old| old.field(&["spec", "suspend"]).and_then(Node::as_bool) != Some(true));
    // The commit that resumes the source of a root would never arrive.
    was_active && !change.head.is_root(held.component)
}

/// Describes the dependency, its consequence and the remedy.
fn clauses(linked: &Linked<'_>, held: &SuspendedWait) -> (Message, EcoString, EcoString) {
    let consumer = linked.name(held.component);
    let on = |at| linked.name(at);
    match held.by {
        WaitRelation::DependsOn(at) => (
            message!("`{consumer}` depends on `{}`", on(at)),
            "it never becomes ready".into(),
            eco_format!(
                "remove `suspend: true` from `{}`, or remove it from `dependsOn` of `{consumer}`",
                on(at)
            ),
        ),
        WaitRelation::HealthCheck(at) => (
            message!("`{consumer}` has a health check on `{}`", on(at)),
            "it never becomes ready".into(),
            eco_format!(
                "remove `suspend: true` from `{}`, or remove it from `healthChecks` of \
                 `{consumer}`",
                on(at)
            ),
        ),
        WaitRelation::Waits(at) if waits_by_default(linked, held) => (
            message!("`{consumer}` installs and waits for `{}`", on(at)),
            "neither becomes ready".into(),
            eco_format!(
                "remove `suspend: true` from `{}`, or set `install.disableWait: true` on \
                 `{consumer}`",
                on(at)
            ),
        ),
        WaitRelation::Waits(at) => (
            message!("`{consumer}` has `wait: true` and applies `{}`", on(at)),
            "neither becomes ready".into(),
            eco_format!(
                "remove `suspend: true` from `{}`, move it out of `{consumer}`, or remove `wait: \
                 true` from `{consumer}`",
                on(at)
            ),
        ),
        WaitRelation::WaitsSource(position) => {
            let component = linked.component(held.component);
            let object = component.and_then(|component| component.objects().get(position));
            let source = object.map_or_else(Message::default, |o| phrases::object(&o.identity));
            (
                message!("`{consumer}` applies and waits for {source}"),
                "neither becomes ready".into(),
                eco_format!("remove `suspend: true` from {source}, or move it out of `{consumer}`"),
            )
        }
        WaitRelation::Source(import) => {
            let item = linked.imports.get(import).map(|import| &import.place.item);
            let item = item.map_or_else(EcoString::new, |item| eco_format!("{item}"));
            (
                message!("`{consumer}` uses the source {item}"),
                "it never produces an artifact".into(),
                eco_format!("remove `suspend: true` from {item}"),
            )
        }
    }
}

/// Returns the part of the key that identifies the suspended object.
fn suspended_key(linked: &Linked<'_>, held: &SuspendedWait) -> FindingKey {
    match held.by {
        WaitRelation::Waits(at) if !waits_by_default(linked, held) => {
            FindingKey::new(["wait: true", linked.name(at).as_str()])
        }
        WaitRelation::DependsOn(at) | WaitRelation::HealthCheck(at) | WaitRelation::Waits(at) => {
            linked.name(at).into()
        }
        WaitRelation::WaitsSource(position) => linked
            .component(held.component)
            .and_then(|component| component.objects().get(position))
            .map(|object| FindingKey::from(&object.identity))
            .unwrap_or_default(),
        WaitRelation::Source(import) => linked
            .imports
            .get(import)
            .map(|import| legacy::quoted_in(&import.place.item))
            .unwrap_or_default(),
    }
}

fn waits_by_default(linked: &Linked<'_>, held: &SuspendedWait) -> bool {
    linked
        .component(held.component)
        .is_some_and(model::Component::waits_by_default)
}
