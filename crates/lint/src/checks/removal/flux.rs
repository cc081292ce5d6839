//! Recognises the objects that Flux itself consists of.

use kubeapi::internal::words::FLUX_CONTROLLERS;
use model::{Component, Object, RenderedEntrypoint};

use crate::words;

/// Returns the consequence of deleting an object in the entrypoint's own cluster or another one,
/// if Flux needs the object to run.
pub(crate) fn consequence(
    entrypoint: &RenderedEntrypoint,
    owner: &Component,
    object: &Object,
) -> Option<&'static str> {
    let identity = &object.identity;
    let name = identity.name.as_str();
    let mut roots = entrypoint
        .components
        .iter()
        .filter(|root| root.parents.is_empty() && root.home == owner.cluster);

    let is_labelled = object.label("app.kubernetes.io/part-of") == Some("flux")
        || object.label("app.kubernetes.io/name") == Some("flux-operator");
    match (identity.group.as_str(), identity.kind.as_str()) {
        ("fluxcd.controlplane.io", "FluxInstance") => Some(
            "the Flux Operator uninstalls Flux's controllers and CRDs, and with them every source, Kustomization and HelmRelease",
        ),
        ("apiextensions.k8s.io", "CustomResourceDefinition") => {
            kubeapi::is_flux(name.split_once('.')?.1)
                .then_some("every Flux object of this kind is deleted, in all namespaces")
        }
        ("apps", "Deployment") => ((name == "flux-operator" || FLUX_CONTROLLERS.contains(&name))
            && (is_labelled || roots.any(|root| root.key.namespace == identity.namespace)))
        .then_some("nothing reconciles this controller's objects or removes their finalizers"),
        ("", "ServiceAccount")
        | ("rbac.authorization.k8s.io", "ClusterRole" | "ClusterRoleBinding") => {
            is_labelled.then_some("Flux's controllers lose their permissions")
        }
        ("", "Service") => (is_labelled && name == "source-controller")
            .then_some("no controller can download an artifact, not even that of a revert"),
        ("", "Namespace") => (is_labelled || roots.any(|root| root.key.namespace == name))
            .then_some(
                "everything in the namespace is deleted, including Flux's objects and credentials",
            ),
        ("kustomize.toolkit.fluxcd.io", "Kustomization") => roots
            .any(|root| root.key.namespace == identity.namespace && root.key.name == name)
            .then_some("it is the root Kustomization, so nothing applies later commits"),
        ("source.toolkit.fluxcd.io", kind) => roots
            .filter_map(|root| root.spec.source())
            .any(|to| to.kind == kind && to.namespace == identity.namespace && to.name == name)
            .then_some(
                "it is the source of the root Kustomization, so Flux fetches no later commit",
            ),
        ("helm.toolkit.fluxcd.io", "HelmRelease") => installs_flux(entrypoint, owner, object)
            .then_some("uninstalling this release removes Flux or its operator"),
        _ => None,
    }
}

/// Whether a HelmRelease has one of Flux's charts. Unless it is rendered, names are the only evidence.
pub(crate) fn installs_flux(
    entrypoint: &RenderedEntrypoint,
    owner: &Component,
    release: &Object,
) -> bool {
    let chart = release.node.str_at(&["spec", "chart", "spec", "chart"]);
    let reference = release.node.str_at(&["spec", "chartRef", "name"]);
    let url = reference.and_then(|name| {
        let siblings = entrypoint
            .components
            .iter()
            .filter(|other| other.cluster == owner.cluster);
        let mut objects = siblings.flat_map(Component::objects);
        let source = objects.find(|source| {
            source.identity.kind == "OCIRepository" && source.identity.name == name
        })?;
        source.node.str_at(&["spec", "url"])
    });

    let name = chart
        .or(url)
        .or(reference)
        .and_then(|path| path.rsplit('/').next());
    name.is_some_and(|name| words::FLUX_CHARTS.matches(name))
}
