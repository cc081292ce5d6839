//! Finds a host whose domain is nearly that of the cluster, or one that its routes serve.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use link::{Linked, is_typo};
use netpol::internal::{Host, Type, is_host_key, service_addresses};
use rustc_hash::FxHashSet;
use yaml::Node;

use super::{Fault, in_use, report_each};
use crate::query::added_strings::AddedString;
use crate::{ChangeSet, Sink};

const CLUSTER_DOMAIN: &str = "cluster.local";

/// The length from which two registered names are not alike by chance.
const MIN_TYPO: usize = 6;

/// Reports the addresses of Services that the cluster's DNS does not answer.
pub(crate) fn cluster_domains(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let used = LazyCell::new(|| {
        called_in(change.base, |host| {
            Some(service_addresses(host).next()?.domain)
        })
    });

    report_each(change, sink, |added| {
        let Type::Host(host) = &added.kind else {
            return None;
        };
        if !is_called(added, host) {
            return None;
        }

        let services = change
            .head
            .exports
            .names(added.object.cluster(), "", "Service");
        let (name, namespace) = match service_addresses(&host.name).next() {
            Some(address) if is_garbled(address.domain) && !used.contains(address.domain) => {
                // The namespace may be wrong too.
                let homes = services
                    .iter()
                    .filter(|(_, name)| name == address.name)
                    .map(|(home, _)| home.as_str());
                let home = homes.min_by_key(|home| (*home != address.namespace, *home));
                (address.name, home.unwrap_or(address.namespace))
            }
            Some(_) => return None,
            None => incomplete_name(&host.name, services)?,
        };

        Some(Fault {
            part: host.name.clone(),
            problem: eco_format!(
                "calls `{}`, which is not the DNS name of a Service",
                host.name
            ),
            note: "the name does not resolve (\"no such host\")",
            help: eco_format!("did you mean `{name}.{namespace}.svc.{CLUSTER_DOMAIN}`?"),
        })
    });
}

/// Lists of accepted hosts and the names in a certificate have every prefix of the full name.
fn is_called(added: &AddedString<'_>, host: &Host) -> bool {
    !added.word.is_pattern()
        && (host.scheme.is_some() || host.port.is_some() || is_host_key(added.word.key))
}

/// Whether the part after `.svc` is a slip, rather than the domain of this or another cluster.
fn is_garbled(domain: &str) -> bool {
    matches!(
        domain,
        "cluster" | "local" | "local.cluster" | "svc.cluster.local"
    ) || domain.len() <= CLUSTER_DOMAIN.len() + 1 && is_typo(CLUSTER_DOMAIN, domain)
}

/// Returns the name and namespace of the Service in a host that omits or misplaces `svc`.
fn incomplete_name<'a>(
    host: &str,
    services: &'a [(EcoString, EcoString)],
) -> Option<(&'a str, &'a str)> {
    let (name, rest) = host.strip_suffix(".cluster.local")?.split_once('.')?;
    let (namespace, name) = services.iter().find(|(namespace, other)| {
        other == name && rest.split('.').any(|label| namespace == label)
    })?;
    Some((name, namespace))
}

/// Reports the hosts in a new domain that is one typo from a domain of the routes in the base.
pub(crate) fn served_domains(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let served = LazyCell::new(|| route_domains(change.base));
    let kept = LazyCell::new(|| route_domains(change.head));
    let used = LazyCell::new(|| called_in(change.base, domain));

    report_each(change, sink, |added| {
        let Type::Host(host) = &added.kind else {
            return None;
        };
        let written = domain(&host.name)?;
        let (label, top) = written.split_once('.')?;

        // One owner often has the same name under several top-level domains, and with a hyphen.
        let intended = served.iter().find(|other| {
            other
                .split_once('.')
                .is_some_and(|(other_label, other_top)| {
                    other_top == top
                        && label.len() >= MIN_TYPO
                        && is_typo(other_label, label)
                        && other_label.replace('-', "") != label.replace('-', "")
                })
        })?;

        // A change that leaves no route in the old domain corrects or replaces it.
        let is_slip =
            !served.contains(written) && kept.contains(intended) && !used.contains(written);
        is_slip.then(|| Fault {
            part: written.into(),
            problem: eco_format!(
                "names the domain `{written}`, which is nearly that of the existing routes"
            ),
            note: "requests for that name probably do not reach this cluster",
            help: "compare it with the hosts of the other Ingresses and routes".into(),
        })
    });
}

/// Returns the last two labels of a host.
fn domain(host: &str) -> Option<&str> {
    let (rest, _) = host.rsplit_once('.')?;
    Some(&host[rest.rfind('.').map_or(0, |at| at + 1)..])
}

fn route_domains<'a>(linked: &Linked<'a>) -> BTreeSet<&'a str> {
    let ingresses = linked.objects_of_kind("networking.k8s.io", "Ingress");
    let rules = ingresses.flat_map(|ingress| ingress.items(&["spec", "rules"]));
    let routes = linked.objects_of_kind(catalog::GATEWAY_GROUP, "HTTPRoute");

    rules
        .filter_map(|rule| rule.get("host"))
        .chain(routes.flat_map(|route| route.items(&["spec", "hostnames"])))
        .filter_map(Node::as_str)
        .filter_map(domain)
        .collect()
}

/// Collects a part of each address with a scheme or a port.
fn called_in<'a>(linked: &'a Linked<'a>, part: fn(&str) -> Option<&str>) -> FxHashSet<EcoString> {
    in_use(linked, |_, kind| match kind {
        Type::Host(host) if host.scheme.is_some() || host.port.is_some() => {
            part(&host.name).map(EcoString::from)
        }
        _ => None,
    })
}
