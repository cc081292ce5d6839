//! Infers connections from manifests, for Flux repositories and for packages.
//!
//! `outbound`, `inbound` and `scraping` add the connections that the manifests show. They, `references`
//! and `clients` record a doubt wherever there may be more. `certainty` then leaves each direction
//! with an unanswered doubt open, so that a generated policy does not block it. `flows` reuses the
//! first steps to list the traffic for checking existing policies.

mod certainty;
mod clients;
mod destination;
mod flows;
mod inbound;
mod outbound;
mod references;
mod roles;
mod scraping;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;

use catalog::internal::{Catalog, Operand};
use catalog::{Namespaces, Resource};
use ecow::{EcoString, eco_format};
use kubeapi::internal::workload::Pod;
use yaml::{Node, Span};

use crate::declared::InvalidDeclaration;
use crate::generate::Direction;
use crate::network::{Connection, Network, Peer, Reason};
use crate::service::{Port, Service};
use crate::strings::Hosts;
use crate::traffic::{Call, End, Flow, Purpose};
use crate::unknown::{Cause, Doubt};
use crate::workload::Workload;
use roles::Roles;

/// The number of connections after which the inference gives up.
const MAX_CONNECTIONS: usize = 500_000;

/// An object of the cluster.
#[derive(Clone, Copy)]
pub struct Manifest<'a> {
    /// The object.
    pub node: &'a Node,
    /// The model of its pods, if it has a template.
    pub pod: Option<&'a Pod>,
    /// The component or instance that installs it.
    pub unit: usize,
    /// Whether it is a template of a package, whose author writes every address as an output.
    pub is_authored: bool,
    /// The declared pod labels of a custom resource.
    pub selector: Option<&'a Node>,
}

impl<'a> Manifest<'a> {
    fn resource(self) -> Resource<'a> {
        let string = |path: &[&str]| self.node.str_at(path).unwrap_or_default();
        Resource {
            group: kubeapi::split_api_version(string(&["apiVersion"])).0,
            kind: string(&["kind"]),
            namespace: string(&["metadata", "namespace"]),
            name: string(&["metadata", "name"]),
            node: self.node,
        }
    }
}

/// The origin of the manifests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// A Flux repository, in which any workload may have the address of any other.
    Flux {
        /// Whether a component is not rendered, or an operator runs pods that are not described.
        has_unknown_pods: bool,
    },
    /// Packages, between whose instances only outputs pass addresses.
    Packages,
}

/// The result of an [`Inference`].
pub struct Inferred {
    /// The workloads, connections and gaps.
    pub network: Network,
    /// The workloads that may have addresses which no manifest shows.
    pub opaque: BTreeSet<usize>,
    /// The literal addresses that permit traffic: the manifests of the client and of the Service.
    pub literals: Vec<(usize, usize, Span)>,
    /// The connections of the literal addresses in packages that permit none.
    pub unpermitted: Vec<Connection>,
}

/// A namespace and a name.
type Name = (EcoString, EcoString);

/// A workload's requirement of an instance or import.
struct Requirement {
    client: usize,
    /// The manifests of the Services of what it requires.
    services: Vec<usize>,
    span: Span,
}

/// The category of the connections that are being added.
struct Activity {
    purpose: Purpose,
    /// Descriptions of the clients that are no known workloads.
    clients: Vec<End>,
}

impl Activity {
    fn new(purpose: Purpose, clients: Vec<End>) -> Self {
        Activity { purpose, clients }
    }
}

/// An inference in progress. A front end adds what only it knows, then calls [`Inference::finish`].
pub struct Inference<'a> {
    manifests: &'a [Manifest<'a>],
    /// The identity of each manifest.
    resources: Vec<Resource<'a>>,
    catalog: &'a Catalog,
    origin: Origin,
    network: Network,
    /// The manifest of each workload, in ascending order.
    objects: Vec<usize>,
    /// The catalog's description of the workloads that are custom resources.
    operands: BTreeMap<usize, Operand>,
    by_kind: BTreeMap<(&'a str, &'a str), Vec<usize>>,
    /// By kind and name, the manifest of a core object, or else that of the object that creates it.
    core: BTreeMap<(&'a str, Name), usize>,
    /// The Services, by manifest.
    services: BTreeMap<usize, Service>,
    roles: Roles<'a>,
    doubts: BTreeMap<(usize, Direction), BTreeMap<Cause, Doubt>>,
    /// The lists of the declared directions.
    declared: BTreeMap<(usize, Direction), Node>,
    /// The workloads with the manifests whose address they have.
    addressed: BTreeSet<(usize, usize)>,
    required: Vec<Requirement>,
    /// The ConfigMaps and Secrets that pods use.
    mounted: BTreeSet<usize>,
    /// The hosts in their values, by manifest, position and key.
    scanned: BTreeMap<(usize, usize, &'a str), Rc<Hosts>>,
    /// The connections of scrapers.
    scrapes: Range<usize>,
    literals: Vec<(usize, usize, Span)>,
    unpermitted: Vec<Connection>,
    /// `None` while the added connections are only precautions, which are not recorded as flows.
    activity: Option<Activity>,
    /// Whether the result is [`crate::internal::Traffic`], from which no policy is generated.
    is_traffic: bool,
    flows: Vec<Flow>,
    calls: Vec<Call>,
}

impl<'a> Inference<'a> {
    /// Finds the workloads and Services.
    pub fn new(manifests: &'a [Manifest<'a>], catalog: &'a Catalog, origin: Origin) -> Self {
        let resources = Vec::from_iter(manifests.iter().map(|manifest| manifest.resource()));
        let mut workloads = Vec::new();
        let mut objects = Vec::new();
        let mut operands = BTreeMap::new();
        let mut core = BTreeMap::new();
        let mut services = BTreeMap::new();
        let mut by_kind: BTreeMap<_, Vec<usize>> = BTreeMap::new();

        for (at, manifest) in manifests.iter().enumerate() {
            let object = resources[at];
            by_kind
                .entry((object.group, object.kind))
                .or_default()
                .push(at);

            if object.group.is_empty() {
                let name = (object.namespace.into(), object.name.into());
                core.insert((object.kind, name), at);
                if object.kind == "Service" {
                    services.insert(at, Service::from_object(object.node));
                }
            }

            let workload = if let Some(pod) = manifest.pod {
                let mut workload = Workload::new(object.node, pod);
                if origin == Origin::Packages {
                    // A build appends a hash to the name of a Job.
                    workload.selector.remove("job-name");
                }
                Some(workload)
            } else if is_custom(object) {
                // A manifest of the created object takes precedence, wherever it is in the list.
                for created in catalog.creates(object) {
                    if created.kind.group.is_empty()
                        && let Namespaces::One(namespace) = created.namespaces
                    {
                        core.entry((created.kind.kind, (namespace, created.name)))
                            .or_insert(at);
                    }
                }

                let operand = catalog.operand(object);
                let workload = custom_workload(manifest, operand.as_ref());
                operands.extend(operand.map(|operand| (workloads.len(), operand)));
                workload
            } else {
                None
            };

            if let Some(workload) = workload {
                workloads.push(workload);
                objects.push(at);
            }
        }

        Inference {
            manifests,
            catalog,
            origin,
            network: Network::new(workloads),
            roles: Roles::new(manifests, &resources, &objects),
            resources,
            objects,
            operands,
            by_kind,
            core,
            services,
            doubts: BTreeMap::new(),
            declared: BTreeMap::new(),
            addressed: BTreeSet::new(),
            required: Vec::new(),
            mounted: BTreeSet::new(),
            scanned: BTreeMap::new(),
            scrapes: 0..0,
            literals: Vec::new(),
            unpermitted: Vec::new(),
            activity: None,
            is_traffic: false,
            flows: Vec::new(),
            calls: Vec::new(),
        }
    }

    /// Returns the network so far.
    pub fn network(&mut self) -> &mut Network {
        &mut self.network
    }

    /// Returns the manifest of each workload, in ascending order.
    pub fn objects(&self) -> &[usize] {
        &self.objects
    }

    /// Connects a workload to the Service or the pods of a manifest whose address it reads.
    pub fn add_address(&mut self, workload: usize, target: usize, reason: &Reason) {
        self.addressed.insert((workload, target));
        self.call(&Peer::Workload(workload), target, None, reason);
    }

    /// Records that a workload requires the instance or import that has these Services.
    pub fn add_requirement(&mut self, workload: usize, services: Vec<usize>, span: Span) {
        self.required.push(Requirement {
            client: workload,
            services,
            span,
        });
    }

    /// Applies a `network` field, whose lists are taken to be complete, and returns its errors.
    #[must_use]
    pub fn declare(&mut self, workload: usize, declaration: &Node) -> Vec<InvalidDeclaration> {
        for direction in Direction::BOTH {
            if let Some(list) = declaration.get(direction.field())
                && list.is_seq()
            {
                self.declared.insert((workload, direction), list.clone());
            }
        }

        self.network.declare(workload, declaration)
    }

    /// Adds the connections that the manifests show, and decides whose traffic is known.
    pub fn finish(self) -> Inferred {
        self.infer(true)
    }

    /// Like [`Inference::finish`], but does not search for unknown clients, which takes most of
    /// the time. Without declarations the connections are the same. Generate no policies from it.
    pub fn finish_connections(self) -> Inferred {
        self.infer(false)
    }

    fn infer(mut self, finds_unknown_clients: bool) -> Inferred {
        self.add_outbound();
        self.add_inbound();
        self.add_scraping();

        self.activity = None;
        if finds_unknown_clients {
            self.add_references();
        }
        self.check_requirements();

        let opaque = self.opaque();
        if finds_unknown_clients {
            self.check_clients(&opaque);
        }

        self.add_cooperation();
        self.leave_unknown_traffic_open();

        Inferred {
            network: self.network,
            opaque,
            literals: self.literals,
            unpermitted: self.unpermitted,
        }
    }

    fn of_kind(&self, group: &'a str, kind: &'a str) -> Vec<Resource<'a>> {
        let found = self.by_kind.get(&(group, kind)).into_iter().flatten();
        found.map(|at| self.resources[*at]).collect()
    }

    /// Returns the manifest of a core object, or that of the custom resource which creates it.
    fn find(&self, kind: &'a str, namespace: &str, name: &str) -> Option<usize> {
        let key = (kind, (namespace.into(), name.into()));
        self.core.get(&key).copied()
    }

    fn manifest_of(&self, workload: usize) -> Manifest<'a> {
        self.manifests[self.objects[workload]]
    }

    fn resource_of(&self, workload: usize) -> Resource<'a> {
        self.resources[self.objects[workload]]
    }

    /// Returns the workload that a manifest is.
    fn workload_of(&self, manifest: usize) -> Option<usize> {
        self.objects.binary_search(&manifest).ok()
    }

    /// Whether a workload has a list of its destinations, and therefore gets an egress policy.
    fn declares_egress(&self, workload: usize) -> bool {
        self.declared.contains_key(&(workload, Direction::Egress))
    }

    /// Returns the pod of a workload that has a template.
    fn pod(&self, workload: usize) -> Option<&'a Pod> {
        self.manifest_of(workload).pod
    }

    /// Returns the workloads behind a Service, or the one that a manifest is.
    fn servers(&self, target: usize) -> Vec<usize> {
        let Some(service) = self.services.get(&target) else {
            return Vec::from_iter(self.workload_of(target));
        };

        let peers = self.network.backends(service).into_iter();
        let workloads = peers.filter_map(|peer| match peer {
            Peer::Workload(at) => Some(at),
            _ => None,
        });
        workloads.collect()
    }

    /// Returns the connections to a Service, or to the pods of a manifest. Empty if they are unknown.
    fn route(
        &self,
        from: &Peer,
        target: usize,
        port: Option<u16>,
        reason: &Reason,
    ) -> Vec<Connection> {
        if let Some(service) = self.services.get(&target) {
            return self.network.route(from, service, port, reason);
        }

        let connections = self.servers(target).into_iter().map(|server| {
            // Without a port, the client may use any that the operator's Services have.
            let served = self
                .operands
                .get(&server)
                .map_or(&[][..], |operand| &operand.ports);
            let ports = port.as_ref().map_or(served, std::slice::from_ref);
            Connection {
                from: from.clone(),
                to: Peer::Workload(server),
                ports: ports.iter().copied().map(Port::tcp).collect(),
                reason: reason.clone(),
            }
        });
        connections.collect()
    }

    /// Connects a client to a target. If that fails, the traffic of both is unknown.
    fn call(&mut self, from: &Peer, target: usize, port: Option<u16>, reason: &Reason) {
        let connections = self.route(from, target, port, reason);
        if connections.is_empty() {
            self.doubt_unroutable_call(from, target, reason.span);
        }

        for connection in connections {
            self.connect(connection.from, connection.to, connection.ports, reason);
        }
    }

    fn doubt_unroutable_call(&mut self, from: &Peer, target: usize, span: Span) {
        let name = describe(self.resources[target]);

        if let Peer::Workload(client) = from {
            let text = eco_format!("calls {name}, whose pods or port are unknown");
            self.doubt(*client, Direction::Egress, Cause::UnknownPods, text, span);
        }

        for server in self.servers(target) {
            let text = eco_format!("is called on an unknown port of {name}");
            self.doubt(server, Direction::Ingress, Cause::UnknownPods, text, span);
        }
    }

    fn connect(&mut self, from: Peer, to: Peer, ports: Vec<Port>, reason: &Reason) {
        if self.is_exhausted() {
            return;
        }

        self.record_flow(&from, &to, &ports, reason);
        self.network.connect(Connection {
            from,
            to,
            ports,
            reason: reason.clone(),
        });
    }

    fn is_exhausted(&self) -> bool {
        self.network.connections().len() + self.unpermitted.len() >= MAX_CONNECTIONS
    }

    /// Records that a workload may have more traffic than is known. The first doubt of each cause stays.
    fn doubt(
        &mut self,
        workload: usize,
        direction: Direction,
        cause: Cause,
        text: impl Into<EcoString>,
        span: Span,
    ) {
        let doubts = self.doubts.entry((workload, direction)).or_default();
        let text = text.into();
        doubts.entry(cause).or_insert(Doubt { cause, text, span });
    }
}

/// Describes the pods of a custom resource. Declared labels take precedence in its selector.
fn custom_workload(manifest: &Manifest<'_>, operand: Option<&Operand>) -> Option<Workload> {
    if manifest.selector.is_none() && operand.is_none() {
        return None;
    }

    let mut workload = Workload::custom(manifest.node, manifest.selector.unwrap_or(&Node::null()));
    for (key, value) in operand.iter().flat_map(|operand| &operand.labels) {
        workload.labels.entry(key.clone()).or_insert(value.clone());
    }
    if manifest.selector.is_none() {
        workload.selector = workload.labels.clone();
    }

    let host_network = manifest.node.path(&["spec", "hostNetwork"]);
    workload.host_network = host_network.and_then(Node::as_bool) == Some(true);
    Some(workload)
}

fn is_custom(object: Resource<'_>) -> bool {
    !object.group.is_empty() && kubeapi::scope(object.group, object.kind).is_none()
}

fn describe(object: Resource<'_>) -> EcoString {
    match object.namespace {
        "" => eco_format!("{} `{}`", object.kind, object.name),
        namespace => eco_format!("{} `{namespace}/{}`", object.kind, object.name),
    }
}

fn anyone(description: &str) -> Peer {
    Peer::Unidentified(description.into())
}

/// Returns the `dnsPolicy` of a pod, if it bypasses the cluster's DNS servers.
fn own_dns_policy(pod: &Pod) -> Option<&Node> {
    let policy = pod.spec.get("dnsPolicy")?;
    matches!(policy.as_str(), Some("Default" | "None")).then_some(policy)
}
