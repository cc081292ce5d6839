//! The data behind a composite resource or claim of Crossplane, whose kind only its XRD defines.

use catalog::Resource;
use catalog::internal::PolicyDefaults;
use ecow::{EcoString, eco_format};
use link::Deployed;
use link::internal::Catalog;
use yaml::Node;

use crate::{ChangeSet, phrases};

const GROUP: &str = "apiextensions.crossplane.io";

/// Names a resource with data that a Composition in Git creates for an object of the base.
///
/// A patch or function can still change its policy, so this proves no loss.
pub(crate) fn composed_data(change: &ChangeSet<'_>, old: Deployed<'_>) -> Option<EcoString> {
    let (group, kind) = (old.identity().group.as_str(), old.identity().kind.as_str());
    let mut definitions = change
        .base
        .objects_of_kind(GROUP, "CompositeResourceDefinition");
    let definition = definitions.find(|definition| {
        let defines = |names| definition.string(&["spec", names, "kind"]) == Some(kind);
        definition.string(&["spec", "group"]) == Some(group)
            && (defines("names") || defines("claimNames"))
    })?;
    let composite = (group, definition.string(&["spec", "names", "kind"])?);
    let chosen = old
        .string(&["spec", "compositionRef", "name"])
        .or(old.string(&["spec", "crossplane", "compositionRef", "name"]));

    for composition in change.base.objects_of_kind(GROUP, "Composition") {
        let target = composition
            .field(&["spec", "compositeTypeRef"])
            .and_then(as_resource);
        if target.is_some_and(|it| (it.group, it.kind) == composite)
            && chosen.is_none_or(|name| composition.identity().name == name)
            && let Some(kind) = deleted_kind(change.catalog, &composition.object.node)
        {
            return Some(eco_format!(
                "Crossplane deletes the {kind} that {} creates for it, which holds data",
                phrases::object(composition.identity())
            ));
        }
    }
    None
}

/// Returns the kind of an embedded manifest that holds data, and does not retain it.
fn deleted_kind<'a>(catalog: &Catalog, composition: &'a Node) -> Option<&'a str> {
    let mut pending = vec![composition];
    while let Some(node) = pending.pop() {
        if let Some(composed) = as_resource(node)
            && catalog.external_data(composed) == Some(true)
            && !catalog.retains_resource(composed, PolicyDefaults::default())
        {
            return Some(composed.kind);
        }
        pending.extend(node.items());
        pending.extend(node.entries().iter().map(|it| &it.value));
    }
    None
}

fn as_resource(node: &Node) -> Option<Resource<'_>> {
    let (group, _) = node.str_at(&["apiVersion"])?.split_once('/')?;
    Some(Resource {
        group,
        kind: node.str_at(&["kind"])?,
        namespace: "",
        name: "",
        node,
    })
}
