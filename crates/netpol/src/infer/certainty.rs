//! Decides whose traffic is known.

use std::collections::{BTreeMap, BTreeSet};

use catalog::internal::Catalog;
use ecow::eco_format;
use kubeapi::internal::words::OPT_OUTS;
use yaml::Node;

use super::{Inference, Requirement, describe};
use crate::evaluate::Evaluator;
use crate::generate::{Direction, policy_name};
use crate::network::Peer;
use crate::unknown::{Cause, Doubt};

/// A direction of a workload whose traffic is not fully known.
struct Uncertain {
    workload: usize,
    direction: Direction,
    doubt: Doubt,
    /// Whether an existing policy already restricts that direction.
    is_isolated: bool,
}

/// Returns the label or annotation of a pod or Namespace that asks for a sidecar.
fn injector<'a>(catalog: &Catalog, object: &'a Node) -> Option<&'a Node> {
    let maps = ["labels", "annotations"]
        .into_iter()
        .filter_map(|field| object.path(&["metadata", field]));
    let found = maps.flat_map(Node::entries).find(|entry| {
        catalog.injects_sidecar(entry.key.as_str().unwrap_or_default())
            && !entry
                .value
                .text()
                .is_some_and(|value| OPT_OUTS.matches(value))
    });
    found.map(|entry| &entry.key)
}

impl Inference<'_> {
    pub(super) fn egress_causes(&self, workload: usize) -> impl Iterator<Item = Cause> {
        let doubts = self.doubts.get(&(workload, Direction::Egress));
        doubts.into_iter().flat_map(BTreeMap::keys).copied()
    }

    /// Returns the workloads that may have addresses which no manifest shows.
    pub(super) fn opaque(&self) -> BTreeSet<usize> {
        let workloads = 0..self.objects.len();
        workloads
            .filter(|at| self.egress_causes(*at).any(Cause::hides_addresses))
            .collect()
    }

    /// Doubts both ends of each requirement that no connection explains.
    pub(super) fn check_requirements(&mut self) {
        let connections = self.network.connections().iter();
        let connected: BTreeSet<_> = connections
            .filter_map(|connection| match (&connection.from, &connection.to) {
                (Peer::Workload(from), Peer::Workload(to)) => Some((*from, *to)),
                _ => None,
            })
            .collect();

        for requirement in std::mem::take(&mut self.required) {
            self.check_requirement(&requirement, &connected);
        }
    }

    /// `connected` has the client and the server of each connection between workloads.
    fn check_requirement(
        &mut self,
        requirement: &Requirement,
        connected: &BTreeSet<(usize, usize)>,
    ) {
        let Requirement {
            client,
            ref services,
            span,
        } = *requirement;
        let Some(&first_service) = services.first() else {
            return;
        };

        // A custom resource requires its operator, which its pods do not call.
        if self.pod(client).is_none() || self.declares_egress(client) {
            return;
        }

        let servers: Vec<_> = services
            .iter()
            .flat_map(|service| self.servers(*service))
            .collect();
        let has_address = services
            .iter()
            .any(|service| self.addressed.contains(&(client, *service)));
        if has_address
            || servers
                .iter()
                .any(|server| connected.contains(&(client, *server)))
        {
            return;
        }

        let service = describe(self.resources[first_service]);
        let text = eco_format!("requires {service}, but shows no address of it");
        self.doubt(client, Direction::Egress, Cause::Required, text, span);

        let name = describe(self.resource_of(client));
        for server in servers {
            let text = eco_format!("is required by {name}, which shows no address of it");
            self.doubt(server, Direction::Ingress, Cause::Required, text, span);
        }
    }

    /// Generates no policy for a direction with unknown traffic that nothing declares. If an existing
    /// policy isolates it, reports that rules may be missing.
    pub(super) fn leave_unknown_traffic_open(&mut self) {
        self.check_pods();

        for Uncertain {
            workload,
            direction,
            doubt,
            is_isolated,
        } in self.uncertain_directions()
        {
            if is_isolated {
                // Policies add up, so a further one can only allow more.
                let message = eco_format!(
                    "{} is already isolated and may lack {} rules: it {}",
                    self.network.workloads()[workload],
                    direction.field(),
                    doubt.text
                );
                self.network
                    .add_gap_of(workload, doubt.cause.kind(), message, doubt.span);
            } else {
                self.network.leave_open(workload, direction, doubt);
            }
        }

        for direction in Direction::BOTH {
            self.open_overlaps(direction);
        }
        self.network.recheck_breadth();
    }

    /// Returns each direction with the first doubt that its declaration does not answer.
    fn uncertain_directions(&self) -> Vec<Uncertain> {
        let existing = self.existing_policies();
        let evaluator = Evaluator::new(&self.network, &existing, []);

        let mut uncertain = Vec::new();
        for (&(workload, direction), doubts) in &self.doubts {
            // Beyond the limit connections are dropped, which no declaration makes up for.
            let declared = if self.is_exhausted() {
                None
            } else {
                self.declared.get(&(workload, direction))
            };
            let is_answered =
                |cause: Cause| declared.is_some_and(|list| cause.is_answered_by(list.items()));

            if let Some(doubt) = doubts.values().find(|doubt| !is_answered(doubt.cause)) {
                uncertain.push(Uncertain {
                    workload,
                    direction,
                    doubt: doubt.clone(),
                    is_isolated: evaluator.is_isolated(workload, direction),
                });
            }
        }
        uncertain
    }

    /// Returns the NetworkPolicies, except for an earlier output, which is about to be replaced.
    fn existing_policies(&self) -> Vec<&Node> {
        let generated: BTreeSet<_> = self
            .network
            .workloads()
            .iter()
            .map(|workload| (workload.namespace.as_str(), policy_name(workload)))
            .collect();

        self.of_kind("networking.k8s.io", "NetworkPolicy")
            .iter()
            .filter(|policy| !generated.contains(&(policy.namespace, policy.name.into())))
            .map(|policy| policy.node)
            .collect()
    }

    /// Doubts both directions of the workloads whose pods differ from their template.
    fn check_pods(&mut self) {
        for at in 0..self.objects.len() {
            let object = self.resource_of(at);
            let template = self.pod(at).map(|pod| &pod.template);
            let namespace = self.find("Namespace", "", object.namespace);
            let namespace = namespace.map(|manifest| self.manifests[manifest].node);
            let sidecar = template
                .into_iter()
                .chain(namespace)
                .find_map(|object| injector(self.catalog, object));

            for direction in Direction::BOTH {
                if let Some(key) = sidecar {
                    self.doubt(at, direction, Cause::Sidecar, "may get a sidecar", key.span);
                } else if self.is_exhausted() {
                    let text = "is in a cluster with too many connections";
                    self.doubt(at, direction, Cause::Unresolved, text, object.node.span);
                }
            }

            self.network.has_node_dns |= self.is_node_dns(at);
        }
    }

    /// Whether a workload answers DNS queries on each node, where no pod selector matches it.
    fn is_node_dns(&self, at: usize) -> bool {
        let workload = &self.network.workloads()[at];
        if !workload.host_network {
            return false;
        }

        let mut ports = self.pod(at).into_iter().flat_map(|pod| pod.ports());
        ports.any(|port| port.get("containerPort").and_then(Node::as_i64) == Some(53))
            || workload
                .labels
                .values()
                .any(|value| self.catalog.is_dns_cache(value))
    }

    /// Drops the policies that would isolate the pods of a workload with unknown traffic.
    fn open_overlaps(&mut self, direction: Direction) {
        // Each policy that is dropped opens a further workload, so repeat until nothing changes.
        let mut open_before = 0;
        while open_before < self.network.open.len() {
            open_before = self.network.open.len();

            for at in 0..self.objects.len() {
                if let Some(doubt) = self.overlap(at, direction) {
                    self.network.leave_open(at, direction, doubt);
                }
            }
        }
    }

    /// Returns a doubt if the policy of a workload would also select one that must stay open.
    fn overlap(&self, at: usize, direction: Direction) -> Option<Doubt> {
        let is_open = |workload: usize| self.network.open.contains_key(&(workload, direction));
        if is_open(at) {
            return None;
        }

        // Policies do not apply to pods in the host's network.
        let workloads = self.network.workloads();
        let own = &workloads[at];
        let mut selected = self.network.select(&own.namespace, &own.selector);
        let other = selected.find(|other| is_open(*other) && !workloads[*other].host_network)?;

        Some(Doubt {
            cause: Cause::Overlap,
            text: eco_format!("has a selector that also matches {}", workloads[other]),
            span: own.span,
        })
    }
}
