//! FL-R042: the installed release of a controller refuses a value.

use catalog::internal::{Controller, Refusal};
use ecow::eco_format;
use kubeapi::internal::selector;
use link::internal::{self, Installation, resource};
use link::{Deployed, Linked};
use model::Identity;
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use crate::finding::Subject;
use crate::message::message;
use crate::query::ingress::{class_name, ingress_classes};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, Status, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R042",
    name: "refused-value",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "the installed release of a controller refuses a value",
    check,
};

/// A value that an installed controller refuses.
struct Refused<'a> {
    controller: &'a Controller,
    /// The index in the controller's `refuses`, which starts with the worst.
    rank: usize,
    installation: &'a Installation,
    object: Deployed<'a>,
    /// The value's key, or the `path` of a mapping.
    field: &'a str,
    value: &'a Node,
}

impl<'a> Refused<'a> {
    /// Identifies the value in any revision.
    fn key(&self) -> (&'a str, &'a Identity, &'a str) {
        (self.object.cluster(), self.object.identity(), self.field)
    }
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let found = find(linked);
    let change = sink.change().filter(|_| !found.is_empty());
    let earlier = change.into_iter().flat_map(|it| find(it.base));
    let ranks = FxHashMap::from_iter(earlier.map(|it| (it.key(), it.rank)));
    for refused in found {
        let Refused {
            controller,
            installation,
            object,
            field,
            value,
            rank,
        } = refused;

        let refusal = &controller.refuses[rank];
        let owner = phrases::object(object.identity());
        let message = message!(
            "{} refuses the {} `{field}` of {owner}",
            controller.name,
            refusal.name
        );

        let version = installation
            .release
            .as_ref()
            .map_or("it".into(), |it| eco_format!("version {it}"));
        let note = eco_format!(
            "`{}` installs {version}",
            linked.name(installation.component)
        );
        let mut finding = sink
            .report_object(object, message)
            .key(field)
            .at(value.span)
            .about(Subject::Value(value.text().cloned().unwrap_or_default()))
            .detail(refusal.effect.as_str())
            .detail_of(note, installation.span, installation.component)
            .help(refusal.help.as_str());

        // The fingerprint stays when an ignored annotation starts to disable the whole object.
        if ranks.get(&refused.key()).is_some_and(|old| rank < *old) {
            finding = finding.known_status(Some(Status::New));
        }
        finding.done();
    }
}

/// Returns the worst refusal of each value.
fn find<'a>(linked: &'a Linked<'a>) -> Vec<Refused<'a>> {
    let mut found = Vec::new();
    for (index, controller) in internal::catalog(linked).controllers().enumerate() {
        for (rank, refusal) in controller.refuses.iter().enumerate() {
            let installations = internal::installations(linked)
                .iter()
                .filter(|it| it.controller == index);
            let (strict, lenient): (Vec<_>, Vec<_>) =
                installations.partition(|it| enforces(linked, it, refusal));
            if strict.is_empty() {
                continue;
            }

            let (group, kind) = refusal.kind();
            for object in linked.objects_of_kind(group, kind) {
                let values = refusal.values(resource(object.object));
                let serves = |it| serves(linked, controller, it, object);
                if values.is_empty() || lenient.iter().any(|it| serves(it) != Some(false)) {
                    continue;
                }

                let is_intercepted = |it| {
                    refusal
                        .webhook
                        .iter()
                        .all(|name| has_webhook(linked, it, name, object))
                };
                let Some(installation) = strict
                    .iter()
                    .find(|it| serves(it) == Some(true) && is_intercepted(it))
                else {
                    continue;
                };

                found.extend(values.into_iter().map(|(key, value)| Refused {
                    controller,
                    rank,
                    installation,
                    object,
                    field: value.str_at(&["path"]).unwrap_or(key),
                    value: value.get("path").unwrap_or(value),
                }));
            }
        }
    }

    let mut seen = FxHashSet::default();
    found.retain(|it| seen.insert(it.key()));
    found
}

/// Whether an installation's version and settings are known, and have the refusal.
fn enforces(linked: &Linked<'_>, it: &Installation, refusal: &Refusal) -> bool {
    !it.is_uncertain
        && linked.world.components[it.component].is_rendered()
        && refusal.is_in_force(it.release.as_ref(), &it.object, &it.settings)
}

fn serves<'a>(
    linked: &Linked<'a>,
    controller: &Controller,
    installation: &Installation,
    object: Deployed<'a>,
) -> Option<bool> {
    if installation.cluster != object.cluster() {
        return Some(false);
    }
    let name = class_name(linked, object).filter(|_| object.identity().kind == "Ingress");
    let class =
        ingress_classes(linked, object.cluster()).find(|it| name == Some(&it.identity().name));
    controller.serves(
        &installation.settings,
        resource(object.object),
        class.map(|it| &*it.object.node),
    )
}

/// Whether an installation has a webhook that certainly receives an object.
fn has_webhook(
    linked: &Linked<'_>,
    installation: &Installation,
    name: &str,
    object: Deployed<'_>,
) -> bool {
    let configurations = linked.objects_of_kind(
        "admissionregistration.k8s.io",
        "ValidatingWebhookConfiguration",
    );
    let own = configurations.filter(|it| it.owner() == installation.component);
    own.flat_map(|it| it.items(&["webhooks"])).any(|it| {
        it.str_at(&["name"]) == Some(name)
            && it
                .get("namespaceSelector")
                .is_none_or(|it| it.entries().is_empty())
            && it
                .get("objectSelector")
                .is_none_or(|it| selector::matches(it, &object.object.node) == Some(true))
    })
}
