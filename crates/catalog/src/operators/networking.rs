//! Services, Ingress and the Gateway API.

use crate::entry::{Entry, Field, SECRET};
use crate::types::GroupKind;

const GATEWAY_GROUP: &str = "gateway.networking.k8s.io";
const SERVICE: GroupKind = GroupKind::new("", "Service");

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Reference(Field::Name(&["serviceName"]), SERVICE),
    Entry::Reference(Field::Object("service"), SERVICE),
    Entry::Reference(Field::List(&["backendRefs"]), SERVICE),
    Entry::Reference(Field::List(&["certificateRefs"]), SECRET),
    Entry::Reference(
        Field::List(&["parentRefs"]),
        GroupKind::new(GATEWAY_GROUP, "Gateway"),
    ),
    Entry::Reference(
        Field::Name(&["gatewayClassName"]),
        GroupKind::new(GATEWAY_GROUP, "GatewayClass"),
    ),
    Entry::Reference(
        Field::Name(&["ingressClassName", "ingressClass"]),
        GroupKind::new("networking.k8s.io", "IngressClass"),
    ),
];
