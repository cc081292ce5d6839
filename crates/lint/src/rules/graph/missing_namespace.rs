//! FL-G004: objects are applied to a namespace that is never created.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{Cause, ClusterResourceRef, Import, Linked, Providers, ResourceRef};
use model::Component;

use crate::suggest::nearest;
use crate::{Evidence, External, FindingSource, Rule, Severity, Sink, legacy, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-G004",
    name: "missing-namespace",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "an object is applied to a namespace that is never created",
    check,
};

/// The maximum number of components listed in notes.
const MAX_LISTED: usize = 6;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut missing: BTreeMap<&ClusterResourceRef, Vec<(usize, &Import)>> = BTreeMap::new();
    for (at, import) in linked.imports.iter().enumerate() {
        if matches!(import.cause, Cause::Namespace | Cause::TargetNamespace)
            && linked.is_known(&import.place.cluster)
            && matches!(linked.providers_of(import), Providers::Nothing)
        {
            missing.entry(&import.place).or_default().push((at, import));
        }
    }
    for (place, imports) in missing {
        let (at, imports): (Vec<usize>, Vec<&Import>) = imports.into_iter().unzip();
        if let ResourceRef::Namespace(name) = &place.item {
            report(linked, place, name, (&at, &imports), sink);
        }
    }
}

fn report(
    linked: &Linked<'_>,
    place: &ClusterResourceRef,
    name: &str,
    (at, imports): (&[usize], &[&Import]),
    sink: &mut Sink<'_>,
) {
    let Some(first) = imports.first() else { return };
    let mut users: Vec<EcoString> = imports
        .iter()
        .map(|import| linked.name(import.component))
        .collect();
    // A release and its hooks import the namespace separately.
    users.dedup();
    let verb = if users.len() == 1 { "needs" } else { "need" };
    let message = eco_format!(
        "namespace `{name}` is never created, but {} {verb} it",
        phrases::list(&users)
    );
    let mut report = sink
        .report(imports.iter().map(|import| import.component), message)
        .key(name)
        .key(legacy::names(&users))
        .at(first.span);
    if let Some(object) = linked.objects(first).next() {
        report = report.object(&object.identity);
    }
    for import in imports.iter().take(MAX_LISTED) {
        report = report.detail_of(demand(linked, import), import.span, import.component);
    }
    report = report.detail(eco_format!(
        "the apply fails with: namespaces \"{name}\" not found"
    ));
    for reason in ineffective_producers(linked, name, imports) {
        report = report.detail(reason);
    }
    let known: Vec<&str> = linked
        .exports
        .namespaces(&place.cluster)
        .into_iter()
        .map(EcoString::as_str)
        .collect();
    let near = nearest(name, known);
    let external = match near {
        Some(_) => None,
        None => Some(External::Namespace(name.into())),
    };
    let help = match near {
        Some(near) => eco_format!("did you mean namespace `{near}`? Otherwise "),
        None => EcoString::new(),
    };
    let user = linked.name(first.component);
    let add = eco_format!(
        "add a manifest for Namespace `{name}` to `{user}` or its parent Kustomization; if it is \
         created outside Git, list it under `externals.namespaces` in the fluxlint configuration"
    );
    report
        .help(eco_format!("{help}{add}"))
        .external(external)
        .downgrade_if_unrendered(at)
        .done();
}

/// Describes the objects that a component applies to the namespace.
fn demand(linked: &Linked<'_>, import: &Import) -> EcoString {
    let mut objects = linked.objects(import);
    match objects.next() {
        None => linked.describe_import(import),
        Some(first) => {
            let more = match objects.count() {
                0 => EcoString::new(),
                more => eco_format!(" and {}", phrases::count(more, "other object")),
            };
            eco_format!(
                "`{}` applies {}{more}",
                linked.name(import.component),
                phrases::object(&first.identity)
            )
        }
    }
}

/// Explains settings and objects that appear to create the namespace but do not.
fn ineffective_producers(linked: &Linked<'_>, name: &str, imports: &[&Import]) -> Vec<EcoString> {
    let mut reasons = Vec::new();
    let release = linked.world.components.iter().find(|component| {
        component.creates_namespace()
            && component.target_namespace().is_none()
            && component.key.namespace == name
    });
    if let Some(release) = release {
        reasons.push(eco_format!(
            "`install.createNamespace` of `{}` has no effect, because the HelmRelease itself is \
             in that namespace and is rejected first",
            release.key
        ));
    }
    let cluster = imports.first().map(|import| &import.place.cluster);
    let namesake = linked
        .world
        .components
        .iter()
        .filter(|component| Some(&component.cluster) == cluster)
        .flat_map(Component::objects)
        .map(|object| &object.identity)
        .find(|identity| {
            identity.kind == "Namespace" && !identity.group.is_empty() && identity.name == name
        });
    if let Some(namesake) = namesake {
        reasons.push(eco_format!(
            "Namespace `{name}` of API group `{}` is a custom resource, not a Kubernetes \
             namespace",
            namesake.group
        ));
    }
    reasons
}
