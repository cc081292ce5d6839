//! Reports ConfigMaps and Secrets that a build reads and nothing creates.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{Cause, ClusterResourceRef, Import, Linked, ResourceRef};
use yaml::Span;

use crate::{External, Sink, legacy, phrases};

/// The maximum number of further components listed in notes.
const MAX_LISTED: usize = 6;

pub(crate) fn check(linked: &Linked<'_>, cause: Cause, sink: &mut Sink<'_>) {
    let mut missing: BTreeMap<&ClusterResourceRef, Vec<&Import>> = BTreeMap::new();
    for import in &linked.imports {
        if import.cause == cause && linked.is_missing(import) {
            missing.entry(&import.place).or_default().push(import);
        }
    }
    for imports in missing.into_values() {
        report(linked, &imports, sink);
    }
}

fn report(linked: &Linked<'_>, imports: &[&Import], sink: &mut Sink<'_>) {
    let Some(import) = imports.first() else {
        return;
    };
    let ResourceRef::Object {
        kind,
        namespace,
        name,
        ..
    } = &import.place.item
    else {
        return;
    };
    let is_copied = linked
        .component(import.component)
        .is_some_and(|component| component.resource_set().is_some());
    let (content, field, reader) = match import.cause {
        _ if is_copied => ("data", "copyFrom", "ResourceSet"),
        Cause::Values => ("values", "valuesFrom", "HelmRelease"),
        _ => ("variables", "substituteFrom", "Kustomization"),
    };
    let mut users: Vec<EcoString> = imports
        .iter()
        .map(|import| linked.name(import.component))
        .collect();
    if import.cause == Cause::Values {
        users.dedup();
    }
    let mut report = sink
        .report(
            imports.iter().map(|import| import.component),
            eco_format!(
                "{} is never created, but {} {} {content} from it",
                import.place.item,
                phrases::list(&users),
                if users.len() == 1 { "reads" } else { "read" }
            ),
        )
        .key(legacy::quoted_in(&import.place.item))
        .key(legacy::names(&users))
        .at(import.span)
        .detail(match users.len() {
            _ if is_copied => "the ResourceSet fails to copy it, so none of its objects is applied",
            _ if import.cause == Cause::Values => {
                "a release without its values is never installed (\"ValuesError\")"
            }
            1 => {
                "the Kustomization fails to build (\"post build failed\"), so none of its \
                 objects is applied"
            }
            _ => {
                "these Kustomizations fail to build (\"post build failed\"), so none of their \
                 objects is applied"
            }
        });
    for import in imports.iter().skip(1).take(MAX_LISTED) {
        report = report.detail_of(
            eco_format!("also `{}`", linked.name(import.component)),
            import.span,
            import.component,
        );
    }
    for (reason, span, producer) in non_creating_external_secrets(linked, import) {
        report = report.detail_of(reason, span, producer);
    }
    let other_namespaces = match is_copied {
        // The copies usually have the same name.
        true => Vec::new(),
        false => other_namespaces(linked, import),
    };
    for (other, span, producer) in &other_namespaces {
        report = report.detail_of(
            eco_format!(
                "`{}` creates {kind} `{other}/{name}`, but `{field}` can only read from \
                 the {reader}'s own namespace, `{namespace}`",
                linked.name(*producer)
            ),
            *span,
            *producer,
        );
    }
    let near = linked.near_match(&import.place);
    let help: EcoString = match (other_namespaces.first(), near) {
        (Some((other, ..)), _) => eco_format!(
            "create {kind} `{name}` in namespace `{namespace}`, or move the {reader} to \
             `{other}`"
        ),
        (None, Some(near)) => eco_format!("did you mean {kind} `{near}`?"),
        (None, None) => {
            "add its manifest to a Kustomization that is applied earlier; if it is created \
             outside Git, list it under `externals.substitutions` in the fluxlint configuration"
                .into()
        }
    };
    let is_outside = other_namespaces.is_empty() && near.is_none();
    let external = is_outside.then(|| External::Substitution {
        kind: kind.clone(),
        namespace: namespace.clone(),
        name: name.clone(),
        variable: None,
    });
    report.help(help).external(external).missing(imports).done();
}

/// Finds ExternalSecrets that target the object without creating it.
fn non_creating_external_secrets(
    linked: &Linked<'_>,
    import: &Import,
) -> Vec<(EcoString, Span, usize)> {
    let ResourceRef::Object {
        namespace, name, ..
    } = &import.place.item
    else {
        return Vec::new();
    };
    let components = linked.world.components.iter().enumerate();
    let mut found = Vec::new();
    for (at, component) in components.filter(|(_, c)| c.cluster == import.place.cluster) {
        for object in component.objects() {
            let identity = &object.identity;
            let Some(target) = object.node.path(&["spec", "target"]) else {
                continue;
            };
            let policy = target.str_at(&["creationPolicy"]);
            let target_name = target.str_at(&["name"]).unwrap_or(&identity.name);
            if identity.kind == "ExternalSecret"
                && identity.namespace == *namespace
                && target_name == name
                && let Some(policy @ ("Merge" | "None")) = policy
            {
                let reason = eco_format!(
                    "{} of `{}` does not create it, because it has `creationPolicy: {policy}`",
                    phrases::object(identity),
                    linked.name(at)
                );
                found.push((reason, object.node.span, at));
            }
        }
    }
    found
}

/// Finds other namespaces that have an object of this kind and name.
fn other_namespaces(linked: &Linked<'_>, import: &Import) -> Vec<(EcoString, Span, usize)> {
    let ResourceRef::Object {
        kind, name, group, ..
    } = &import.place.item
    else {
        return Vec::new();
    };
    let mut found: Vec<(EcoString, Span, usize)> = linked
        .exports
        .iter()
        .filter(|(place, _)| is_namesake(place, &import.place.cluster, group, kind, name))
        .filter_map(|(place, exports)| {
            let ResourceRef::Object { namespace, .. } = &place.item else {
                return None;
            };
            let export = exports.first()?;
            Some((namespace.clone(), export.span, export.component))
        })
        .collect();
    found.sort();
    found.truncate(3);
    found
}

fn is_namesake(
    place: &ClusterResourceRef,
    cluster: &str,
    group: &str,
    kind: &str,
    name: &str,
) -> bool {
    place.cluster == cluster
        && matches!(&place.item, ResourceRef::Object { group: g, kind: k, name: n, .. }
            if g == group && k == kind && n == name)
}
