//! Deprecated names from earlier releases.

use crate::types::{GroupKind, Resource};

#[doc(hidden)]
#[deprecated(note = "the kind alone does not show whether a custom resource requests storage")]
pub fn holds_data(group: &str, kind: &str) -> bool {
    let catalog = crate::catalog::Catalog::built_in();
    let object = Resource {
        group,
        kind,
        namespace: "",
        name: "",
        node: &yaml::Node::map([("spec", yaml::Node::null())]),
    };

    let mut entries = catalog.entries_of(group, kind);
    entries.any(|entry| entry.data == Some(true))
        || catalog.external_data(object) == Some(true)
        || (group, kind) == ("", "Secret")
}

#[doc(hidden)]
#[deprecated(note = "the catalog's data has the current list")]
pub const ADDRESS_POOLS: &[GroupKind] = &[
    GroupKind::new("metallb.io", "IPAddressPool"),
    GroupKind::new("cilium.io", "CiliumLoadBalancerIPPool"),
    GroupKind::new("purelb.io", "ServiceGroup"),
];

#[doc(hidden)]
#[deprecated(note = "the catalog's data has the current list")]
pub const EXCLUSIVE_INGRESS_WEBHOOKS: &[(&str, &str)] =
    &[("validate.nginx.ingress.kubernetes.io", "nginx")];

#[doc(hidden)]
#[deprecated(note = "the catalog's data has the current list")]
pub const CA_INJECTORS: &[(&str, &str)] = &[
    ("cert-manager.io/inject-ca-from", "cert-manager"),
    ("cert-manager.io/inject-ca-from-secret", "cert-manager"),
    ("cert-manager.io/inject-apiserver-ca", "cert-manager"),
    (
        "service.beta.openshift.io/inject-cabundle",
        "OpenShift's service CA operator",
    ),
];
