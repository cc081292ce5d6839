//! Checks of the way in which a cluster installs Flux itself.

pub(crate) mod arguments;
mod crds;
pub(crate) mod instance;
pub(crate) mod storage;
mod tokens;
pub(crate) mod upgrade;

use flux::internal::{Installers, InstanceSpec};
use link::{Deployed, Linked};
use yaml::Node;

const OPERATOR_GROUP: &str = "fluxcd.controlplane.io";
const HELM_GROUP: &str = "helm.toolkit.fluxcd.io";

/// Returns the HelmReleases that are named after Flux and whose chart is unavailable, each with its
/// values. For other releases, the rendered objects are checked.
fn unrendered_releases<'a>(linked: &'a Linked<'a>) -> Vec<(Deployed<'a>, &'a Node)> {
    let mut found = Vec::new();
    for (index, component) in linked.world.components.iter().enumerate() {
        let key = &component.key;
        let source = component.spec.source().map(|source| &source.name);
        let chart = component.chart().or(source);
        let is_flux = [Some(&key.name), chart]
            .into_iter()
            .flatten()
            .any(|name| name.contains("flux"));
        if is_flux
            && key.kind.installs_chart()
            && matches!(component.state, model::State::Opaque(_))
        {
            let release = linked.find_object(
                &component.home,
                HELM_GROUP,
                "HelmRelease",
                &key.namespace,
                &key.name,
            );
            let release = release.filter(|_| component.cluster.is_empty());
            found.extend(release.zip(link::internal::values(linked, index)));
        }
    }
    found
}

/// Returns the FluxInstances of the entrypoint's own cluster, and the releases that stand for one.
fn instances<'a>(linked: &'a Linked<'a>) -> Vec<(Deployed<'a>, InstanceSpec<'a>)> {
    let mut found = Vec::new();
    for instance in linked.objects_of_kind(OPERATOR_GROUP, "FluxInstance") {
        if instance.cluster().is_empty()
            && let Some(node) = instance.object.node.get("spec")
        {
            found.push((
                instance,
                InstanceSpec {
                    node,
                    is_values: false,
                },
            ));
        }
    }
    for (release, values) in unrendered_releases(linked) {
        found.extend(InstanceSpec::in_values(values).map(|spec| (release, spec)));
    }
    found
}

/// Reads what installs Flux in the entrypoint's own cluster.
fn installers(linked: &Linked<'_>) -> Installers {
    let mut installers = Installers::default();
    for (_, values) in unrendered_releases(linked) {
        installers.add_values(values);
    }

    for (group, kind) in [
        (OPERATOR_GROUP, "FluxInstance"),
        (HELM_GROUP, "HelmRelease"),
        ("source.toolkit.fluxcd.io", "OCIRepository"),
        ("source.toolkit.fluxcd.io", "GitRepository"),
        ("apps", "Deployment"),
    ] {
        for deployed in linked
            .objects_of_kind(group, kind)
            .filter(|it| it.cluster().is_empty())
        {
            installers.add(deployed.object);
        }
    }
    installers
}
