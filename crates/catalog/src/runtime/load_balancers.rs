//! How Services request and share the addresses of load balancers.

use std::net::IpAddr;

use yaml::{Node, Span};

use crate::types::GroupKind;

/// The annotations that request addresses, and whether sharing one requires a key.
const ADDRESS_ANNOTATIONS: &[(&str, bool)] = &[
    ("metallb.io/loadBalancerIPs", true),
    ("metallb.universe.tf/loadBalancerIPs", true),
    ("lbipam.cilium.io/ips", true),
    ("io.cilium/lb-ipam-ips", true),
    ("purelb.io/addresses", true),
    ("kube-vip.io/loadbalancerIPs", false),
    ("service.beta.kubernetes.io/azure-load-balancer-ipv4", false),
];

const SHARING_ANNOTATIONS: &[&str] = &[
    "metallb.io/allow-shared-ip",
    "metallb.universe.tf/allow-shared-ip",
    "lbipam.cilium.io/sharing-key",
    "io.cilium/lb-ipam-sharing-key",
    "purelb.io/allow-shared-ip",
];

/// The address pools of the load balancers that require a sharing key.
pub const ADDRESS_POOLS: &[GroupKind] = &[
    GroupKind::new("metallb.io", "IPAddressPool"),
    GroupKind::new("cilium.io", "CiliumLoadBalancerIPPool"),
    GroupKind::new("purelb.io", "ServiceGroup"),
];

/// An address that a Service requests.
#[non_exhaustive]
pub struct AddressRequest {
    /// The address.
    pub address: IpAddr,
    /// The location of the request.
    pub span: Span,
    /// Whether the request names a load balancer that requires a key to share the address.
    pub requires_key: bool,
}

/// Returns the fixed addresses of a LoadBalancer Service.
pub fn requested_addresses(service: &Node) -> Vec<AddressRequest> {
    let annotated = ADDRESS_ANNOTATIONS
        .iter()
        .filter_map(|(name, requires_key)| {
            Some((
                service.path(&["metadata", "annotations", name])?,
                *requires_key,
            ))
        });
    let field = service
        .path(&["spec", "loadBalancerIP"])
        .map(|value| (value, false));
    let mut requests = Vec::new();
    for (value, requires_key) in annotated.chain(field) {
        let listed = value.as_str().unwrap_or_default().split(',');
        let addresses = listed.filter_map(|address| address.trim().parse::<IpAddr>().ok());
        // An unspecified address requests a DHCP lease, and a loopback address is a placeholder.
        requests.extend(
            addresses
                .filter(|address| !address.is_unspecified() && !address.is_loopback())
                .map(|address| AddressRequest {
                    address,
                    span: value.span,
                    requires_key,
                }),
        );
    }
    requests
}

/// Returns the key under which a Service shares its address.
pub fn sharing_key(service: &Node) -> Option<&str> {
    SHARING_ANNOTATIONS
        .iter()
        .find_map(|name| service.str_at(&["metadata", "annotations", name]))
}
