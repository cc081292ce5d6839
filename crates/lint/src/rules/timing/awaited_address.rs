//! FL-T012: a release that waits for the address of a load balancer.

use link::{Linked, field_span};
use model::{Component, ComponentKind, Identity, Object};
use yaml::Node;

use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T012",
    name: "awaited-address",
    severity: Severity::Info,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a HelmRelease waits for a LoadBalancer address, but the repository has no address \
         pool",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let components = || linked.world.components.iter();
    let mut pools = link::internal::catalog(linked).address_pools();
    // An unrendered component may define an address pool.
    if components().any(|component| !component.is_rendered() && !component.suspended)
        || pools.any(|pool| {
            linked
                .objects_of_kind(pool.group, pool.kind)
                .next()
                .is_some()
        })
    {
        return;
    }

    for (at, component) in components().enumerate() {
        if component.key.kind != ComponentKind::HelmRelease {
            continue;
        }
        if component.suspended || !waits_for_addresses(linked, component) {
            continue;
        }

        let services = component
            .objects()
            .iter()
            .filter(|object| needs_address(object));
        for service in services {
            let message = message!(
                "`{}` waits for a LoadBalancer address for {} and may time out after {}, \
                 because the repository has no address pool",
                linked.name(at),
                phrases::object(&service.identity),
                phrases::duration(component.timeout())
            );

            sink.report([at], message)
                .key(linked.name(at))
                .key(&service.identity)
                .object(&service.identity)
                .at(field_span(component, &["spec", "chart", "spec", "chart"]))
                .help(
                    "unless the platform assigns addresses, change the Service's `type`, or set \
                     `waitStrategy.name: poller` (Flux 2.8 and later), which does not wait for \
                     an address",
                )
                .done();
        }
    }
}

/// Whether the release uses Helm 3's wait strategy, which requires an address. The poller, the
/// default since Flux 2.8, does not.
fn waits_for_addresses(linked: &Linked<'_>, component: &Component) -> bool {
    linked.world.uses_legacy_wait(component) && component.waits_for_all()
}

fn needs_address(object: &Object) -> bool {
    let Identity { group, kind, .. } = &object.identity;
    let text = |field: &str| object.node.str_at(&["spec", field]);
    let has_own = object
        .node
        .path(&["spec", "externalIPs"])
        .is_some_and(|addresses| !Node::items(addresses).is_empty());
    group.is_empty()
        && kind == "Service"
        && text("type") == Some("LoadBalancer")
        && text("loadBalancerClass").is_none()
        && !has_own
}
