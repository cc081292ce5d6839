//! The mode in which the network plugin of a cluster enforces policies.

use netpol::internal::Enforcement;
use yaml::Node;

use crate::lookup::linked::Linked;

/// Returns the mode that Git shows, or else that of Kubernetes.
pub fn enforcement(linked: &Linked<'_>, cluster: &str) -> Enforcement {
    if has_feature(linked, cluster, "network/allow-all") {
        Enforcement::Never
    } else if has_feature(linked, cluster, "network/default-deny") {
        Enforcement::Always
    } else {
        Enforcement::Selected
    }
}

/// Whether all installations of some controller certainly have a feature.
fn has_feature(linked: &Linked<'_>, cluster: &str, name: &str) -> bool {
    let mut controllers = linked.exports.catalog.controllers().enumerate();
    controllers.any(|(index, controller)| {
        let Some(feature) = controller.features.iter().find(|it| it.name == name) else {
            return false;
        };

        let all = linked.exports.installations.iter();
        let mut own = all
            .filter(|it| it.controller == index && it.cluster == cluster)
            .peekable();
        if own.peek().is_some() {
            return own.all(|it| feature.is_certain(it.release.as_ref(), &it.object, &it.settings));
        }

        // A network plugin is often installed before Flux, which then manages only its ConfigMap.
        linked.objects_of_kind("", "ConfigMap").any(|config| {
            if config.cluster() != cluster
                || controller.config_map.as_deref() != Some(config.identity().name.as_str())
            {
                return false;
            }
            let data = config.field(&["data"]).cloned().unwrap_or_else(Node::null);
            let settings = controller.with_options(Node::map([("config", data)]));
            feature.is_certain(None, &config.object.node, &settings)
        })
    })
}
