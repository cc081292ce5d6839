//! The connections of one cluster, with the answer of its policies for each.

use ecow::EcoString;
use netpol::internal::{Access, Inference, Origin, Policies, Traffic};

use crate::lookup::linked::Linked;
use crate::query::enforcement::enforcement;
use crate::types::{Deployed, resource};

/// The connections and policies of one cluster.
pub struct ClusterTraffic<'a> {
    /// The object of each manifest that `traffic` and `policies` refer to.
    pub objects: Vec<Deployed<'a>>,
    /// The connections and addresses.
    pub traffic: Traffic,
    /// The policies.
    pub policies: Policies,
    /// The answer for each flow.
    pub access: Vec<Access>,
}

impl<'a> ClusterTraffic<'a> {
    /// Infers and evaluates the connections of a cluster.
    pub fn new(linked: &Linked<'a>, cluster: &str) -> Self {
        let mut objects = linked.objects_in(cluster);
        // A cached build has only the digests of a chart's Secrets, and Flux rarely runs its tests.
        objects.retain(|it| {
            it.object.template.is_none()
                || it.identity().kind != "Secret" && !it.object.is_test_hook()
        });

        let manifests = Vec::from_iter(objects.iter().map(|it| linked.network_manifest(*it)));
        let origin = Origin::Flux {
            has_unknown_pods: true,
        };
        let mut inference = Inference::new(&manifests, &linked.exports.catalog, origin);
        for (index, object) in objects.iter().enumerate() {
            if let Some(at) = linked.release_of(*object)
                && let Some(release) = linked
                    .component(at)
                    .filter(|it| !it.is_rendered() && it.cluster == cluster)
                && let Some((namespace, values)) =
                    release.default_namespace().zip(linked.values(at))
            {
                let has_secret = release
                    .value_sources()
                    .iter()
                    .any(|it| it.reference.kind == "Secret");
                inference.add_values(index, namespace, values, has_secret);
            }
        }

        let traffic = inference.finish_traffic();
        let resources = Vec::from_iter(objects.iter().map(|it| resource(it.object)));
        let policies =
            Policies::new(&traffic.network, &resources).enforced(enforcement(linked, cluster));
        ClusterTraffic {
            access: traffic
                .flows
                .iter()
                .map(|it| policies.access(&traffic.network, it))
                .collect(),
            objects,
            traffic,
            policies,
        }
    }

    /// Returns the object of a workload.
    pub fn workload(&self, at: usize) -> Deployed<'a> {
        self.objects[self.traffic.workloads[at]]
    }
}

impl Linked<'_> {
    /// Returns the component of a HelmRelease's manifest.
    #[doc(hidden)]
    pub fn release_of(&self, object: Deployed<'_>) -> Option<usize> {
        let identity = Some(object.identity()).filter(|it| it.kind == "HelmRelease")?;
        let key = model::ComponentKey {
            kind: model::ComponentKind::HelmRelease,
            namespace: identity.namespace.clone(),
            name: identity.name.clone(),
        };
        self.find(object.cluster(), &key)
    }

    /// Names something that may create further policies in a namespace, as a clause.
    #[doc(hidden)]
    pub fn unrendered_policies(&self, cluster: &str, namespace: &str) -> Option<EcoString> {
        let generator = self
            .inventory
            .policy_generator
            .get_or_init(|| self.generator_of("NetworkPolicy"));
        generator
            .clone()
            .or_else(|| self.unrendered_provisioner(cluster, "NetworkPolicy", namespace))
            .or_else(|| {
                let mut failed = self
                    .world
                    .components
                    .iter()
                    .filter(|it| matches!(it.state, model::State::Failed(_)));
                let component =
                    failed.find(|it| it.cluster == cluster && !it.key.kind.installs_chart())?;
                Some(ecow::eco_format!(
                    "`{}` does not build, and may have further policies",
                    component.key
                ))
            })
    }
}
