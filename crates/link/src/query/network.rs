//! Infers the connections between the workloads of an entrypoint.

use ecow::eco_format;
use model::ObjectId;
use netpol::{GapKind, Network, Workload};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::build::linked::Linked;
use crate::types::{Deployed, ResourceRef};

/// The groups and kinds of the other policies that can allow traffic.
const OTHER_POLICIES: &[(&str, &str)] = &[
    ("cilium.io", "CiliumNetworkPolicy"),
    ("cilium.io", "CiliumClusterwideNetworkPolicy"),
    ("crd.antrea.io", "NetworkPolicy"),
    ("crd.antrea.io", "ClusterNetworkPolicy"),
    ("crd.projectcalico.org", "NetworkPolicy"),
    ("crd.projectcalico.org", "GlobalNetworkPolicy"),
    ("projectcalico.org", "NetworkPolicy"),
    ("projectcalico.org", "GlobalNetworkPolicy"),
    ("policy.networking.k8s.io", "AdminNetworkPolicy"),
    ("policy.networking.k8s.io", "ClusterNetworkPolicy"),
];

/// The groups and kinds that cause traffic which is not inferred.
const OTHER_TRAFFIC: &[(&str, &str)] = &[
    ("monitoring.coreos.com", "PodMonitor"),
    ("monitoring.coreos.com", "ServiceMonitor"),
    ("networking.istio.io", "VirtualService"),
    ("projectcontour.io", "HTTPProxy"),
    ("route.openshift.io", "Route"),
    ("traefik.io", "IngressRoute"),
    ("traefik.io", "IngressRouteTCP"),
    ("traefik.io", "IngressRouteUDP"),
];

/// The connections that the manifests show, in the cluster that runs Flux.
pub struct InferredNetwork<'a> {
    /// The workloads, connections and gaps.
    pub network: Network,
    /// The object of each workload.
    pub objects: Vec<Deployed<'a>>,
    /// The workloads that may get addresses from Secrets, unknown values or the API server.
    pub opaque: FxHashSet<usize>,
    pub(crate) positions: FxHashMap<ObjectId, usize>,
}

impl<'a> Linked<'a> {
    /// Infers connections from addresses, routes, webhooks, exposed Services and RBAC.
    pub fn network(&self) -> InferredNetwork<'a> {
        let (objects, workloads): (Vec<_>, Vec<_>) = self
            .workloads()
            .filter(|object| object.cluster().is_empty())
            .filter_map(|object| Some((object, Workload::from_object(&object.object.node)?)))
            .unzip();
        let mut inferred = InferredNetwork {
            network: Network::new(workloads),
            positions: objects.iter().map(|object| object.id).zip(0..).collect(),
            opaque: FxHashSet::default(),
            objects,
        };
        inferred.add_outbound(self);
        inferred.add_inbound(self);
        self.list_uninferred(&mut inferred.network);
        inferred
    }

    /// Returns the objects of a kind in the cluster that runs Flux.
    pub fn local_objects(&self, group: &str, kind: &str) -> impl Iterator<Item = Deployed<'a>> {
        self.objects_of_kind(group, kind)
            .filter(|object| object.cluster().is_empty())
    }

    /// Whether anything but the rendered NetworkPolicies may allow traffic in a namespace.
    pub fn may_have_other_policies(&self, namespace: &str) -> bool {
        OTHER_POLICIES.iter().any(|(group, kind)| {
            // Kustomize also sets the namespace of cluster-scoped custom resources.
            let is_namespaced = matches!(*kind, "NetworkPolicy" | "CiliumNetworkPolicy");
            self.local_objects(group, kind)
                .any(|policy| !is_namespaced || policy.namespace() == namespace)
        }) || self.may_exist("", "NetworkPolicy", namespace, namespace)
            || self
                .inventory
                .policy_generator
                .get_or_init(|| self.generator_of("NetworkPolicy"))
                .is_some()
    }

    fn list_uninferred(&self, network: &mut Network) {
        for (component, is_incomplete) in self.world.components.iter().zip(&self.is_incomplete) {
            let problem = match (component.cluster.is_empty(), is_incomplete) {
                (false, _) => "deploys to another cluster",
                (true, true) => "is not fully rendered",
                (true, false) => continue,
            };
            let message = eco_format!("`{}` {problem}, so its traffic is unknown", component.key);
            network.add_gap(GapKind::UnknownValue, message, component.span());
        }
        let operands = self
            .populated_namespaces("")
            .into_iter()
            .flat_map(|namespace| self.operands("", namespace));
        let others = OTHER_TRAFFIC
            .iter()
            .flat_map(|(group, kind)| self.local_objects(group, kind));
        for object in operands.chain(others) {
            let message = eco_format!(
                "{} may cause traffic that has no rule",
                ResourceRef::of(object.identity())
            );
            network.add_gap(GapKind::Unresolved, message, object.span(&[]));
        }
    }
}
