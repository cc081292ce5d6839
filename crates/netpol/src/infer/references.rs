//! Finds the Services that objects without pods refer to. Some controller calls them.

use std::collections::BTreeMap;

use catalog::internal::{Stored, stored_values};
use catalog::{Resource, Usage};
use ecow::eco_format;
use yaml::{Node, Span};

use super::destination::{Destination, stored_hosts};
use super::scraping::is_monitor;
use super::{Inference, describe, is_custom};
use crate::generate::Direction;
use crate::network::{Peer, Reason};
use crate::strings::{is_variable_name, scalars};
use crate::unknown::Cause;
use crate::words::{NON_HOST_KEYS, SERVICE_KEYS};

/// The API groups whose objects contain the manifests of others, which are read once rendered.
pub(super) const INSTALLERS: &[&str] = &["helm.toolkit.fluxcd.io", "kustomize.toolkit.fluxcd.io"];

/// A field that names a Service.
struct ServiceName<'a> {
    namespace: &'a str,
    name: &'a str,
    span: Span,
}

/// Returns the strings of an object that may contain a host, each with its key.
pub(super) fn settings(object: &Node) -> Vec<(&str, &Node)> {
    // A variable such as `IMAGE_PROXY_URL` does have a host.
    scalars(object)
        .into_iter()
        .filter(|it| is_variable_name(it.key) || !NON_HOST_KEYS.matches(it.key))
        .map(|it| (it.key, it.value))
        .collect()
}

/// Collects everything that looks like a reference to a Service.
fn service_names<'a>(
    key: &str,
    node: &'a Node,
    namespace: &'a str,
    found: &mut Vec<ServiceName<'a>>,
) {
    let namespace = node.str_at(&["namespace"]).unwrap_or(namespace);

    // An OpenShift Route has its Service under `to`.
    let is_reference =
        key == "to" || SERVICE_KEYS.matches(key) || node.str_at(&["kind"]) == Some("Service");
    if is_reference && let Some(name) = node.as_str().or(node.str_at(&["name"])) {
        found.push(ServiceName {
            namespace,
            name,
            span: node.span,
        });
    }

    for item in node.items() {
        service_names(key, item, namespace, found);
    }
    for entry in node.entries() {
        let key = entry.key.as_str().unwrap_or_default();
        service_names(key, &entry.value, namespace, found);
    }
}

impl Inference<'_> {
    /// Records that a field of a manifest without pods reads an output of a Service or workload.
    pub fn add_reference(&mut self, referrer: usize, field: &str, target: usize, span: Span) {
        let object = self.resources[referrer];
        let is_configuration = is_custom(object) || matches!(object.kind, "ConfigMap" | "Secret");

        // The clients behind routes and monitors are inferred elsewhere.
        let is_route = object.group == catalog::GATEWAY_GROUP;
        if is_configuration && !is_route && !is_monitor(object) && !NON_HOST_KEYS.matches(field) {
            self.mark_named(object, target, span);
        }
    }

    pub(super) fn add_references(&mut self) {
        let mut controllers = BTreeMap::new();
        for at in 0..self.manifests.len() {
            let object = self.resources[at];
            // The client of an address in a mounted ConfigMap or Secret is known: it is the pod.
            if INSTALLERS.contains(&object.group) || self.mounted.contains(&at) {
                continue;
            }

            let mut targets = self.addresses_in(at);
            targets.extend(self.names_in(object));
            targets.retain(|(target, _)| *target != at);

            for (target, span) in targets {
                self.mark_named(object, target, span);
                if !is_custom(object) {
                    continue;
                }

                // Its controller may be the client, which matters if that gets an egress policy.
                let controllers = controllers
                    .entry((object.group, object.kind))
                    .or_insert_with(|| self.roles.controllers(object));
                for &client in controllers.iter() {
                    if self.declares_egress(client) {
                        let reason = Reason::new(describe(object), span);
                        self.call(&Peer::Workload(client), target, None, &reason);
                    }
                }
            }
        }
    }

    /// Returns the manifests whose address is in a manifest, with the location of the address.
    fn addresses_in(&self, at: usize) -> Vec<(usize, Span)> {
        let object = self.resources[at];
        let plain = |(key, value)| Stored {
            key,
            value,
            is_encoded: false,
        };

        let values: Vec<Stored<'_>> = match (object.group, object.kind) {
            ("", "ConfigMap" | "Secret") => stored_values(object).collect(),
            ("", "Service") => {
                let alias = object.node.path(&["spec", "externalName"]);
                Vec::from_iter(alias.map(|name| plain(("host", name))))
            }
            // The settings of a workload have been scanned with its pods as the client.
            _ if self.workload_of(at).is_some() => Vec::new(),
            (_, kind) if kind == "Ingress" || is_custom(object) => {
                settings(object.node).into_iter().map(plain).collect()
            }
            _ => Vec::new(),
        };

        let mut found = Vec::new();
        for stored in values {
            for host in stored_hosts(stored.key, stored.value, stored.is_encoded, false).list {
                if let Destination::Manifest(target, _) = self.resolve(&host, object.namespace) {
                    found.push((target, stored.value.span));
                }
            }
        }
        found
    }

    /// Returns the manifests of the Services that a custom resource names, with the location of the name.
    fn names_in(&self, object: Resource<'_>) -> Vec<(usize, Span)> {
        if !is_custom(object) || is_monitor(object) {
            return Vec::new();
        }

        let is_cluster_scoped =
            |group: &str, kind: &str| self.catalog.is_cluster_scoped(group, kind);
        let links = self.catalog.links(object, &is_cluster_scoped);

        // If the catalog describes backends, the object is a route, and its proxy is the client.
        let mut names = Vec::new();
        if links.iter().all(|link| link.usage != Some(Usage::Backend)) {
            service_names("", object.node, object.namespace, &mut names);
        }

        for link in &links {
            if link.target.kind == "Service" && link.usage.is_none() {
                names.push(ServiceName {
                    namespace: link.target.namespace.as_deref().unwrap_or_default(),
                    name: &link.target.name,
                    span: link.target.span,
                });
            }
        }

        names
            .iter()
            .filter_map(|service| {
                let target = self.find("Service", service.namespace, service.name)?;
                Some((target, service.span))
            })
            .collect()
    }

    fn mark_named(&mut self, referrer: Resource<'_>, target: usize, span: Span) {
        let text = eco_format!("is called by whatever acts on {}", describe(referrer));
        for server in self.servers(target) {
            self.doubt(server, Direction::Ingress, Cause::Named, text.clone(), span);
        }
    }
}
