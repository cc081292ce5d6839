//! Detects the Flux version and feature gates from sources, labels and controller flags.

use ecow::EcoString;
use model::Object;
use yaml::Node;

use crate::flux_version::FluxHints;
use crate::source::definition::SourceDefinition;

/// Reads the version from the tag of a source of Flux's install manifests.
pub(super) fn from_source(definition: &SourceDefinition) -> FluxHints {
    let url = definition.url.as_deref().unwrap_or_default();
    let url = url.trim_end_matches('/').trim_end_matches(".git");
    let tag = definition.reference.as_deref().unwrap_or_default();
    let tag = tag.strip_prefix("refs/tags/").unwrap_or(tag);
    let manifests = match definition.key.kind.as_str() {
        "OCIRepository" => url.ends_with("/flux-manifests"),
        "GitRepository" => url.ends_with("/fluxcd/flux2"),
        _ => false,
    };
    let flux = manifests && (tag.starts_with("v2.") || tag.starts_with("v0."));
    FluxHints {
        version: flux.then(|| tag.into()),
        strict: None,
    }
}

/// Reads the labels and flags in Flux's install manifests.
pub(super) fn from_object(object: &Object) -> FluxHints {
    if object.label("app.kubernetes.io/part-of") != Some("flux") {
        return FluxHints::default();
    }
    let version = object.label("app.kubernetes.io/version");
    let controller =
        object.identity.kind == "Deployment" && object.identity.name == "kustomize-controller";
    FluxHints {
        version: version
            .filter(|version| version.starts_with("v2.") || version.starts_with("v0."))
            .map(EcoString::from),
        strict: if controller {
            strict_gate(&object.node)
        } else {
            None
        },
    }
}

/// Searches `node` for the strict substitution feature gate, in a controller argument or in a
/// patch that adds one.
pub(super) fn strict_gate(node: &Node) -> Option<bool> {
    const GATE: &str = "StrictPostBuildSubstitutions=";
    if let Some(text) = node.text() {
        let value = text.split_once(GATE)?.1;
        return Some(value.starts_with("true"));
    }
    let entries = node.entries().iter().map(|entry| &entry.value);
    entries.chain(node.items()).find_map(strict_gate)
}
