//! Detects the Flux version from sources and labels.

use ecow::EcoString;
use model::Object;

use crate::objects::flux_version::FluxHints;
use crate::objects::source::definition::SourceDefinition;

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

/// Reads the labels in Flux's install manifests.
pub(super) fn from_object(object: &Object) -> FluxHints {
    if object.label("app.kubernetes.io/part-of") != Some("flux") {
        return FluxHints::default();
    }
    let version = object.label("app.kubernetes.io/version");

    // The flux2 chart omits the `v`. Other charts put a version of their own into the label.
    let chart = object.label("helm.sh/chart").unwrap_or_default();
    let prefix = if chart.starts_with("flux2-2.") {
        "2."
    } else {
        "v2."
    };
    FluxHints {
        version: version
            .filter(|version| version.starts_with(prefix) || version.starts_with("v0."))
            .map(EcoString::from),
        strict: None,
    }
}
