//! Derives connections and NetworkPolicies from endpoint facts.

use std::collections::BTreeSet;

use netpol::{GapKind, Network, Peer, Reason, Service, Workload};
use packagespec::{Diagnostic, Str};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use crate::compiler::{Compiler, Result};
use crate::imports::import_manifest;
use crate::limits::NODE_BYTES;
use crate::{Connection, Edge, EdgeKind, Object, Role, Target, manifest};

/// The address of a Service in an object.
pub(crate) struct Address {
    pub(crate) service: usize,
    pub(crate) reason: Reason,
}

/// The relations between workloads, Services and configuration.
pub(crate) struct Topology {
    /// The object of each workload of the [`Network`], in ascending order.
    workloads: Vec<usize>,
    /// The workload objects that each Service selects.
    backends: FxHashMap<usize, Vec<usize>>,
    /// For each workload object: itself, and the ConfigMaps and Secrets that reach it.
    inputs: FxHashMap<usize, BTreeSet<usize>>,
}

impl Topology {
    pub(crate) fn backends(&self, service: usize) -> impl Iterator<Item = usize> {
        self.backends.get(&service).into_iter().flatten().copied()
    }

    /// Whether the addresses in `object` reach the pods of `workload`.
    pub(crate) fn reaches(&self, object: usize, workload: usize) -> bool {
        self.inputs
            .get(&workload)
            .is_some_and(|inputs| inputs.contains(&object))
    }
}

fn invalid(span: yaml::Span, message: impl Into<String>) -> Diagnostic {
    Diagnostic::error("invalid-network", span, message).with_help("write `network: {ingress: [{cidr, ports}], egress: [apiServer, {cidr, ports}]}`; a custom resource also needs `selector: {LABEL: VALUE}`")
}

impl Compiler<'_> {
    pub(crate) fn link_network(&mut self) -> Result<(Network, Vec<Connection>)> {
        let (workloads, described) = (0..self.objects.len())
            .filter_map(|index| Some((index, self.workload(index)?)))
            .unzip();
        let mut network = Network::new(described);
        network.dns = self.dns();
        let topology = self.topology(&network, workloads)?;
        let mut addresses = self.check_literals(&topology);
        for (addresses, object) in addresses.iter_mut().zip(&self.objects) {
            addresses.extend(
                object
                    .targets(EdgeKind::Endpoint)
                    .map(|(service, edge)| Address {
                        service,
                        reason: Reason::new(edge.expression.clone(), edge.span),
                    }),
            );
        }
        let connections = self.connect(&mut network, &topology, &addresses)?;
        for item in 0..self.items.len() {
            let errors = self.declare(&mut network, &topology, item);
            self.report_all(errors);
        }
        self.add_unknown_clients(&mut network, &topology);
        self.link_backends(&topology)?;
        if self.cluster.spec.network_policies {
            self.add_policies(&network, &topology);
        }
        Ok((network, connections))
    }

    fn declaration(&self, object: usize) -> Option<&Node> {
        self.items[*self.item_of.get(&object)?].network.as_ref()
    }

    /// Returns the pod labels that a template declares in `network.selector`.
    pub(crate) fn declared_selector(&self, object: usize) -> Option<&Node> {
        self.declaration(object)?
            .get("selector")
            .filter(|_| self.body_of(object).is_none())
    }

    fn workload(&self, index: usize) -> Option<Workload> {
        let manifest = &Some(&self.objects[index])
            .filter(|object| object.role.is_managed())?
            .manifest;
        Workload::from_object(manifest)
            .or_else(|| Some(Workload::custom(manifest, self.declared_selector(index)?)))
    }

    /// Returns the Service with the role `dns`, if its pods are known.
    fn dns(&self) -> Option<Service> {
        let is_dns = |roles: &[Str]| roles.iter().any(|role| role.value == "dns");
        let instances = self
            .resolved
            .instances
            .iter()
            .zip(&self.instances)
            .filter(|(instance, _)| is_dns(&instance.package.spec.roles));
        let managed = instances
            .filter_map(|(_, state)| Some(self.objects[state.primary.service?].manifest.clone()));
        let imported = self
            .resolved
            .imports
            .iter()
            .filter(|import| is_dns(&import.spec.roles))
            .map(import_manifest);
        managed
            .chain(imported)
            .map(|manifest| Service::from_object(&manifest))
            .find(|service| !service.selector.is_empty())
    }

    fn topology(&mut self, network: &Network, workloads: Vec<usize>) -> Result<Topology> {
        let (mut backends, mut inputs) = (FxHashMap::default(), FxHashMap::default());
        for index in 0..self.objects.len() {
            if self.objects[index].is("Service") {
                let peers = network.backends(&Service::from_object(&self.objects[index].manifest));
                self.charge(peers.len() * NODE_BYTES, self.objects[index].span)?;
                let objects = peers.into_iter().filter_map(|peer| match peer {
                    Peer::Workload(workload) => Some(workloads[workload]),
                    _ => None,
                });
                backends.insert(index, objects.collect());
            }
        }
        for &workload in &workloads {
            let found = self.inputs(workload);
            self.charge(found.len() * NODE_BYTES, self.objects[workload].span)?;
            inputs.insert(workload, found);
        }
        Ok(Topology {
            workloads,
            backends,
            inputs,
        })
    }

    fn inputs(&self, workload: usize) -> BTreeSet<usize> {
        let read = |index: usize| {
            self.objects[index]
                .targets(EdgeKind::Identity)
                .map(|(target, _)| target)
        };
        let manifest = &self.objects[workload].manifest;
        let mut pending: Vec<_> = match manifest::workload(manifest) {
            Some(_) => manifest::pod_references(manifest)
                .iter()
                .filter_map(|reference| self.managed.get(&reference.key).copied())
                .collect(),
            // The fields through which an operator mounts configuration are unknown.
            None => read(workload).collect(),
        };
        let mut inputs = BTreeSet::from([workload]);
        while let Some(index) = pending.pop() {
            if self.objects[index].has_keys() && inputs.insert(index) {
                pending.extend(read(index));
            }
        }
        inputs
    }

    fn connect(
        &mut self,
        network: &mut Network,
        topology: &Topology,
        addresses: &[Vec<Address>],
    ) -> Result<Vec<Connection>> {
        let mut connections = Vec::new();
        for (position, &workload) in topology.workloads.iter().enumerate() {
            let mut seen = FxHashSet::default();
            for Address { service, reason } in topology.inputs[&workload]
                .iter()
                .flat_map(|input| &addresses[*input])
            {
                // A connection becomes a rule in two policies.
                self.charge(
                    (1 + topology.backends(*service).count()) * NODE_BYTES * 16,
                    reason.span,
                )?;
                if seen.insert((*service, reason.span)) {
                    network.call(
                        Peer::Workload(position),
                        &Service::from_object(&self.objects[*service].manifest),
                        None,
                        reason.clone(),
                    );
                    connections.push(Connection {
                        workload,
                        service: *service,
                        span: reason.span,
                    });
                }
            }
        }
        Ok(connections)
    }

    /// Applies the `network` field of an item to its workloads, and returns its errors.
    fn declare(&self, network: &mut Network, topology: &Topology, item: usize) -> Vec<Diagnostic> {
        let Some(declaration) = self.items[item]
            .network
            .as_ref()
            .filter(|node| !node.is_null())
        else {
            return Vec::new();
        };
        let objects = self.items[item].objects.clone();
        let workloads: Vec<_> = objects
            .clone()
            .filter_map(|object| topology.workloads.binary_search(&object).ok())
            .collect();
        let has_pod_template = self.objects[objects]
            .iter()
            .any(|object| manifest::workload(&object.manifest).is_some());
        let is_labels = |node: &Node| {
            !node.entries().is_empty()
                && node
                    .entries()
                    .iter()
                    .all(|label| label.value.as_str().is_some())
        };
        let mut errors = Vec::new();
        for entry in declaration.entries() {
            let problem = match entry.key.as_str().unwrap_or_default() {
                "selector" if has_pod_template => {
                    "`network.selector` applies only to custom resources".to_owned()
                }
                "selector" if !is_labels(&entry.value) => {
                    "`network.selector` must map labels to strings".to_owned()
                }
                "selector" | "ingress" | "egress" => continue,
                key => format!("unknown field `network.{key}`"),
            };
            errors.push(invalid(entry.key.span, problem));
        }
        if !declaration.is_map() {
            errors.push(invalid(declaration.span, "`network` must be a mapping"));
        } else if workloads.is_empty() && errors.is_empty() {
            errors.push(invalid(
                declaration.span,
                "`network` is set on a resource without known pods",
            ));
        }
        for workload in workloads {
            errors.extend(
                network
                    .declare(workload, declaration)
                    .into_iter()
                    .map(|error| invalid(error.span, error.message)),
            );
        }
        errors
    }

    /// Records the traffic that comes from a controller or from outside the cluster, unless the
    /// workloads that receive it declare their ingress.
    fn add_unknown_clients(&self, network: &mut Network, topology: &Topology) {
        let is_undeclared = |workload| {
            self.declaration(workload)
                .is_none_or(|node| node.get("ingress").is_none())
        };
        for (index, object) in self.objects.iter().enumerate() {
            if object.has_keys() || topology.inputs.contains_key(&index) {
                continue;
            }
            let forwards = ["Ingress", "Route", "WebhookConfiguration", "APIService"]
                .iter()
                .any(|kind| object.kind().ends_with(kind));
            let targets = object
                .targets(EdgeKind::Endpoint)
                .chain(object.targets(EdgeKind::Identity).filter(|_| forwards));
            let mut services: Vec<_> = targets.map(|(service, _)| service).collect();
            if let Some(body) = self.body_of(index).filter(|_| forwards) {
                services.extend(self.items[body].objects.clone());
            }
            if matches!(
                object.manifest.str_at(&["spec", "type"]),
                Some("LoadBalancer" | "NodePort")
            ) {
                services.push(index);
            }
            for workload in services
                .into_iter()
                .flat_map(|service| topology.backends(service))
                .filter(|workload| is_undeclared(*workload))
            {
                let message = format!(
                    "traffic from {} `{}` to `{}` has no rule, because its source is unknown",
                    object.kind(),
                    object.id,
                    self.objects[workload].id
                );
                network.add_gap(GapKind::Unresolved, message.into(), object.span);
            }
        }
    }

    /// Orders the reader of an address after the workloads behind it.
    fn link_backends(&mut self, topology: &Topology) -> Result<()> {
        for index in 0..self.objects.len() {
            let mut edges = Vec::new();
            for (service, edge) in self.objects[index].targets(EdgeKind::Endpoint) {
                let backends = topology
                    .backends(service)
                    .filter(|workload| !topology.reaches(index, *workload));
                edges.extend(backends.map(|workload| Edge {
                    target: Target::Object(workload),
                    ..edge.clone()
                }));
            }
            self.add_edges([index], &edges)?;
        }
        Ok(())
    }

    fn add_policies(&mut self, network: &Network, topology: &Topology) {
        let first = self.objects.len();
        for policy in network.policies() {
            let workload = topology.workloads[policy.workload];
            let Object {
                ref id,
                instance,
                span,
                ..
            } = self.objects[workload];
            let object = Object::new(
                format!("{id}/policy"),
                manifest::located(policy.object, span),
                span,
                Role::Policy,
            );
            let index = self.add_object(Object { instance, ..object });
            self.objects[workload].edges.push(Edge::implied(
                index,
                EdgeKind::Policy,
                "networkPolicies",
                span,
            ));
        }
        self.index_objects(first);
        self.report_all(network.gaps().map(|gap| match gap.kind {
            GapKind::BroadRule => Diagnostic::info("network-gap", gap.span, gap.message.as_str()),
            GapKind::Unresolved => Diagnostic::warning("network-gap", gap.span, gap.message.as_str())
                .with_note("the generated NetworkPolicies block traffic that has no rule")
                .with_help("make the Service's `selector` match the pods, and its `targetPort` a number or the name of a container port; for an import, set `selector` and `ports`; or declare the traffic in the workload's `network`"),
            _ => Diagnostic::warning("network-gap", gap.span, gap.message.as_str())
                .with_help("declare the traffic in the workload's `network`, or set `selector` and `ports` on the import"),
        }));
    }
}
