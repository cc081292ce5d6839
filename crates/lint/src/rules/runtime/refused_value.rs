//! FL-R042: the installed release of a controller refuses a value.

use catalog::internal::{Controller, Refusal};
use ecow::{EcoString, eco_format};
use kubeapi::internal::selector;
use link::internal::{self, Installation, resource};
use link::{ClusterResourceRef, Deployed, Linked, ResourceRef};
use model::{Identity, Versions};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use crate::checks::{flux_installation, images, operator_validation};
use crate::finding::Subject;
use crate::framework::supersession::Topic;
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
    /// `None` if the version of Flux decides.
    installation: Option<&'a Installation>,
    object: Deployed<'a>,
    /// The value's key, or the `path` of a mapping. See [`problem_key`] for a `problem`.
    field: EcoString,
    value: &'a Node,
}

impl<'a> Refused<'a> {
    /// Identifies the value in any revision.
    fn key(&self) -> (&'a str, &'a Identity, EcoString) {
        (
            self.object.cluster(),
            self.object.identity(),
            self.field.clone(),
        )
    }
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    images::policies::check(linked, sink);
    images::push_branch::check(linked, sink);
    flux_installation::instance::check(linked, sink);
    operator_validation::check_objects(linked, sink);

    let mut versions = linked.world.versions;
    if sink
        .change()
        .is_some_and(flux_installation::upgrade::opens_range)
    {
        let newest = Versions::NEWEST_FLUX;
        versions = versions.within(versions.possible_kubernetes(), newest..=newest);
    }

    let found = find(linked, versions);
    let change = sink.change().filter(|_| !found.is_empty());
    let earlier = change
        .into_iter()
        .flat_map(|it| find(it.base, it.base.world.versions));
    let ranks = FxHashMap::from_iter(earlier.map(|it| (it.key(), it.rank)));
    for refused in found {
        let is_worse = ranks
            .get(&refused.key())
            .is_some_and(|old| refused.rank < *old);
        report(linked, refused, is_worse, sink);
    }
}

fn report(linked: &Linked<'_>, refused: Refused<'_>, is_worse: bool, sink: &mut Sink<'_>) {
    let Refused {
        controller,
        installation,
        object,
        field,
        value,
        rank,
    } = refused;
    let text = value.text().cloned().unwrap_or_default();
    let topic = Topic::Template {
        object: object.id,
        text: text.clone(),
    };
    if sink.superseding.contains(&topic) {
        return;
    }

    let refusal = &controller.refuses[rank];
    let owner = phrases::object(object.identity());
    let message = match &refusal.problem {
        Some(problem) => message!("{owner} {problem}"),
        None => message!(
            "{} refuses the {} `{field}` of {owner}",
            controller.name,
            refusal.name
        ),
    };

    let mut finding = sink
        .report_object(object, message)
        .key(&field)
        .at(value.span)
        .about(Subject::Value(text))
        .detail(refusal.effect.as_str())
        .help(refusal.help.as_str());
    if let Some(installation) = installation {
        let release = installation.release.as_ref();
        let version = release.map_or("it".into(), |it| eco_format!("version {it}"));
        let note = eco_format!(
            "`{}` installs {version}",
            linked.name(installation.component)
        );
        finding = finding.detail_of(note, installation.span, installation.component);
    } else if let Some(first @ 1..) =
        (0..=linked.world.versions.flux).find(|it| refusal.is_in_flux(*it))
    {
        finding = finding.detail(eco_format!("this applies since Flux 2.{first}"));
    }

    // The fingerprint stays when an ignored annotation starts to disable the whole object.
    if is_worse {
        finding = finding.known_status(Some(Status::New));
    }
    finding.done();
}

/// Returns the worst refusal of each value.
fn find<'a>(linked: &'a Linked<'a>, versions: Versions) -> Vec<Refused<'a>> {
    let mut found = Vec::new();
    for (index, controller) in internal::catalog(linked).controllers().enumerate() {
        for rank in 0..controller.refuses.len() {
            find_refusal(linked, versions, index, controller, rank, &mut found);
        }
    }

    let mut seen = FxHashSet::default();
    found.retain(|it| seen.insert(it.key()));
    found
}

/// Adds the values to which one refusal applies. `index` is that of the controller in the catalog.
fn find_refusal<'a>(
    linked: &'a Linked<'a>,
    versions: Versions,
    index: usize,
    controller: &'a Controller,
    rank: usize,
    found: &mut Vec<Refused<'a>>,
) {
    let refusal = &controller.refuses[rank];
    let installations = internal::installations(linked)
        .iter()
        .filter(|it| it.controller == index && !refusal.depends_only_on_flux());
    let (strict, mut lenient): (Vec<_>, Vec<_>) =
        installations.partition(|it| enforces(linked, it, refusal));

    let is_in_flux = versions.possible_flux().all(|it| refusal.is_in_flux(it));
    if is_in_flux {
        // An image that is pinned to another release counts, unless an upgrade replaces it.
        lenient.retain(|it| it.release.is_some() && !versions.replaces_flux_crds);
    } else if strict.is_empty() {
        return;
    }

    let (group, kind) = refusal.kind();
    for object in linked.objects_of_kind(group, kind) {
        let keys = secret_keys(linked, refusal, object);
        let values = refusal.values(resource(object.object), keys.as_ref());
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
        let installation = strict
            .iter()
            .find(|it| serves(it) == Some(true) && is_intercepted(it));
        let is_enforced = installation.is_some()
            || is_in_flux && flux_enforces(linked, controller, refusal, object);
        if !is_enforced {
            continue;
        }

        found.extend(values.into_iter().map(|(key, value)| Refused {
            controller,
            rank,
            installation: installation.copied(),
            object,
            field: match refusal.problem {
                Some(_) => problem_key(refusal, value),
                None => value.str_at(&["path"]).unwrap_or(key).into(),
            },
            value: value.get("path").unwrap_or(value),
        }));
    }
}

/// Identifies a problem within its object. Each reference of a list has its own finding.
fn problem_key(refusal: &Refusal, value: &Node) -> EcoString {
    let mut parts = vec![refusal.name.as_str()];
    for key in ["kind", "namespace", "name"] {
        parts.extend(value.str_at(&[key]));
    }
    parts.join("/").into()
}

/// Returns the keys of the Secret that a refusal reads, unless they are unknown.
fn secret_keys(linked: &Linked<'_>, refusal: &Refusal, object: Deployed<'_>) -> Option<Node> {
    let Some((name, _)) = catalog::named(&object.object.node, refusal.secret.as_ref()?) else {
        return Some(Node::seq([]));
    };

    let item = ResourceRef::Object {
        group: EcoString::new(),
        kind: "Secret".into(),
        namespace: object.namespace().into(),
        name,
    };
    let cluster = object.cluster().into();
    match linked.keys_of(&ClusterResourceRef { cluster, item }) {
        catalog::Keys::Known(keys) => Some(Node::seq(keys.into_iter().map(Node::string))),
        catalog::Keys::Open => None,
    }
}

/// Whether a controller of Flux reads an object, and has the flags with which a refusal applies.
fn flux_enforces(
    linked: &Linked<'_>,
    controller: &Controller,
    refusal: &Refusal,
    object: Deployed<'_>,
) -> bool {
    let node = &*object.object.node;
    let flags = linked
        .world
        .flags
        .for_object(object.cluster(), &controller.name, Some(node));
    let lacks_gate = |gate: &String| flags.is_complete() && !flags.is_enabled(gate);

    object.field(&["spec", "suspend"]).and_then(Node::as_bool) != Some(true)
        && refusal.with_flag.iter().all(|flag| flags.is_set(flag))
        && refusal.without_gate.iter().all(lacks_gate)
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
