//! Reports ConfigMaps and Secrets that a build reads and nothing creates.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{Cause, ClusterResourceRef, Export, Import, Linked, ResourceRef};
use rustc_hash::FxHashMap;
use yaml::Span;

use crate::compat::legacy;
use crate::message::message;
use crate::{External, Sink, phrases};

/// The maximum number of further components listed in notes.
const MAX_LISTED: usize = 6;

pub(crate) fn check(linked: &Linked<'_>, cause: Cause, sink: &mut Sink<'_>) {
    let mut missing: BTreeMap<&ClusterResourceRef, Vec<&Import>> = BTreeMap::new();
    for import in &linked.imports {
        if import.cause == cause && linked.is_missing(import) {
            missing.entry(&import.place).or_default().push(import);
        }
    }
    if missing.is_empty() {
        return;
    }
    let namesakes = Namesakes::new(linked);
    for imports in missing.into_values() {
        report(linked, &namesakes, &imports, sink);
    }
}

/// The objects that may explain why one of the same name is missing.
#[derive(Default)]
struct Namesakes<'a> {
    /// The namespace and first producer of each export, by cluster, group, kind and name.
    exports: FxHashMap<[&'a str; 4], Vec<(&'a EcoString, &'a Export)>>,
}

impl<'a> Namesakes<'a> {
    fn new(linked: &'a Linked<'_>) -> Self {
        let mut index = Namesakes::default();
        for (target, exports) in linked.exports.iter() {
            if let (
                ResourceRef::Object {
                    group,
                    kind,
                    namespace,
                    name,
                },
                Some(export),
            ) = (&target.item, exports.first())
            {
                index
                    .exports
                    .entry([&target.cluster, group, kind, name])
                    .or_default()
                    .push((namespace, export));
            }
        }

        for exports in index.exports.values_mut() {
            exports.sort_by_key(|(namespace, _)| *namespace);
        }

        index
    }
}

fn report(
    linked: &Linked<'_>,
    namesakes: &Namesakes<'_>,
    imports: &[&Import],
    sink: &mut Sink<'_>,
) {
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
            message!(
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

    let other_namespaces = if is_copied {
        // The copies usually have the same name.
        Vec::new()
    } else {
        other_namespaces(namesakes, import)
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
    let declared = linked.config.externals.substitutions.iter().find(|entry| {
        entry.kind.as_str() == kind.as_str()
            && entry.name == name.as_str()
            && entry.namespace != namespace.as_str()
    });
    if let Some(entry) = declared {
        let note = eco_format!(
            "this entry applies only to `{}`; add one with `namespace: {namespace}`",
            entry.namespace
        );
        report = report.detail_at(note, entry.span);
    }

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

/// Finds other namespaces that have an object of this kind and name.
fn other_namespaces(namesakes: &Namesakes<'_>, import: &Import) -> Vec<(EcoString, Span, usize)> {
    let ResourceRef::Object {
        kind, name, group, ..
    } = &import.place.item
    else {
        return Vec::new();
    };

    let found = namesakes
        .exports
        .get(&[import.place.cluster.as_str(), group, kind, name]);
    found
        .into_iter()
        .flatten()
        .take(3)
        .map(|(namespace, export)| ((*namespace).clone(), export.span, export.component))
        .collect()
}
