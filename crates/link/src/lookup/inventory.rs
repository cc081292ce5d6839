//! Looks up applied objects by kind, name and selector. Results do not depend on the order of files.

use admission::{Match, match_labels};
use catalog::runtime::{RUNTIME_POD_LABELS, SCALERS, Scaler};
use ecow::{EcoString, eco_format};
use kubeapi::internal::workload::Pod;
use model::ObjectId;
use yaml::Node;

use crate::collect::kubelet::Refusal;
use crate::collect::rbac::manages_pods;
use crate::collect::workloads::Workload;
use crate::lookup::linked::Linked;
use crate::types::{
    ClusterResourceRef, Deployed, NameKey, NamespaceIndex, ProducedBy, ResourceRef, object_id,
    resource,
};

impl<'a> Linked<'a> {
    fn workloads_of(&self, id: ObjectId) -> impl Iterator<Item = &Workload> {
        let build = self.workloads.get(id.component().index());
        build
            .into_iter()
            .flat_map(move |it| it.of_object(id.index()))
    }

    /// Iterates over the pods of an object.
    #[doc(hidden)]
    pub fn pods(&self, id: ObjectId) -> impl Iterator<Item = &Pod> {
        self.workloads_of(id).map(|it| &it.pod)
    }

    /// Iterates over the objects with a pod template, including custom resources.
    #[doc(hidden)]
    pub fn pod_owners(&self) -> impl Iterator<Item = Deployed<'a>> {
        let namespaces = self.inventory.clusters.values().flat_map(|it| it.values());
        namespaces.flat_map(|index| self.all_deployed(&index.workloads.all))
    }

    /// Iterates over the reasons why the kubelet does not start the pods of an object.
    #[doc(hidden)]
    pub fn refusals(&self, id: ObjectId) -> impl Iterator<Item = &Refusal> {
        self.workloads_of(id).flat_map(|it| &it.refusals)
    }

    /// Looks up an object with its component.
    pub fn deployed(&self, id: ObjectId) -> Option<Deployed<'a>> {
        Some(Deployed {
            id,
            component: self.world.component(id.component())?,
            object: self.world.object(id)?,
        })
    }

    pub(crate) fn all_deployed(&self, ids: &[ObjectId]) -> impl Iterator<Item = Deployed<'a>> {
        ids.iter().filter_map(|id| self.deployed(*id))
    }

    /// Returns the objects of a kind in all clusters.
    pub fn objects_of_kind(&self, group: &str, kind: &str) -> impl Iterator<Item = Deployed<'a>> {
        let ids = self
            .inventory
            .kinds
            .get(group)
            .and_then(|kinds| kinds.get(kind));
        self.all_deployed(ids.map_or(&[], Vec::as_slice))
    }

    /// Returns the manifest of an object.
    pub fn find_object(
        &self,
        cluster: &str,
        group: &str,
        kind: &str,
        namespace: &str,
        name: &str,
    ) -> Option<Deployed<'a>> {
        let item = ResourceRef::Object {
            group: group.into(),
            kind: kind.into(),
            namespace: namespace.into(),
            name: name.into(),
        };
        let resource = ClusterResourceRef::new(cluster, item);
        self.manifests(&resource).into_iter().next()
    }

    pub(crate) fn manifests(&self, resource: &ClusterResourceRef) -> Vec<Deployed<'a>> {
        let mut exports = self.exports.producers(resource);
        if exports.is_empty() {
            exports = self.exports.producers_ignoring_namespace(resource);
        }
        exports
            .into_iter()
            .filter(|export| export.how == ProducedBy::Manifest)
            .filter_map(|export| self.deployed(export.id()?))
            .collect()
    }

    /// Returns the built-in objects that run pods.
    pub fn workloads(&self) -> impl Iterator<Item = Deployed<'a>> {
        self.pod_owners().filter(|it| it.pod_spec().is_some())
    }

    /// Returns the namespaces of a cluster that contain objects.
    pub fn populated_namespaces(&self, cluster: &str) -> Vec<&str> {
        let names = self
            .inventory
            .clusters
            .get(cluster)
            .into_iter()
            .flat_map(|cluster| cluster.keys());
        names
            .map(EcoString::as_str)
            .filter(|name| !name.is_empty())
            .collect()
    }

    fn namespace_index(&self, cluster: &str, namespace: &str) -> Option<&NamespaceIndex> {
        self.inventory.clusters.get(cluster)?.get(namespace)
    }

    /// Whether a namespace contains a rendered workload.
    pub fn has_workloads(&self, cluster: &str, namespace: &str) -> bool {
        self.namespace_index(cluster, namespace)
            .is_some_and(|index| !index.workloads.all.is_empty())
    }

    /// Returns the workloads whose pods may match a `LabelSelector`. Unknown values match, and so
    /// do the labels that Kubernetes adds to pods.
    pub fn select_pods(
        &self,
        cluster: &str,
        namespace: &str,
        selector: &Node,
    ) -> Vec<Deployed<'a>> {
        self.matching_pods(cluster, namespace, selector).collect()
    }

    /// Iterates over the result of [`Linked::select_pods`].
    pub fn matching_pods(
        &self,
        cluster: &str,
        namespace: &str,
        selector: &Node,
    ) -> impl Iterator<Item = Deployed<'a>> {
        let selector = without_runtime_labels(selector);
        let candidates = self
            .namespace_index(cluster, namespace)
            .map(|index| index.workloads.candidates(&selector))
            .unwrap_or_default();
        candidates
            .into_iter()
            .flat_map(|ids| self.all_deployed(ids))
            .filter(move |workload| {
                self.pods(workload.id)
                    .any(|pod| match_labels(&selector, &pod.template) != Match::No)
            })
    }

    /// Returns the Services that may match a `LabelSelector`.
    pub fn select_services(
        &self,
        cluster: &str,
        namespace: &str,
        selector: &Node,
    ) -> Vec<Deployed<'a>> {
        self.matching_services(cluster, namespace, selector)
            .collect()
    }

    /// Iterates over the result of [`Linked::select_services`].
    pub fn matching_services(
        &self,
        cluster: &str,
        namespace: &str,
        selector: &Node,
    ) -> impl Iterator<Item = Deployed<'a>> {
        let candidates = self
            .namespace_index(cluster, namespace)
            .map(|index| index.services.candidates(selector))
            .unwrap_or_default();
        candidates
            .into_iter()
            .flat_map(|ids| self.all_deployed(ids))
            .filter(|service| match_labels(selector, &service.object.node) != Match::No)
    }

    /// Returns the workloads behind a Service, or `None` if it does not select pods.
    pub fn backends(&self, service: Deployed<'_>) -> Option<Vec<Deployed<'a>>> {
        Some(self.select_pods(
            service.cluster(),
            service.namespace(),
            &service_selector(service)?,
        ))
    }

    /// Returns each autoscaler with its rendered target.
    pub fn autoscalers(&self) -> Vec<Autoscaler<'a>> {
        let objects = SCALERS.iter().flat_map(|kind| {
            self.objects_of_kind(kind.kind.group, kind.kind.kind)
                .map(move |object| (kind, object))
        });
        objects
            .filter_map(|(kind, object)| {
                Some(Autoscaler {
                    kind,
                    object,
                    target: self.scale_target(object, kind.target)?,
                })
            })
            .collect()
    }

    /// Resolves the reference to a workload in a field of an autoscaler's `spec`.
    pub fn scale_target(&self, scaler: Deployed<'_>, field: &str) -> Option<Deployed<'a>> {
        let part = |name| scaler.string(&["spec", field, name]);
        let (group, _) = kubeapi::split_api_version(part("apiVersion").unwrap_or("apps/v1"));
        self.find_object(
            scaler.cluster(),
            group,
            part("kind").unwrap_or("Deployment"),
            scaler.namespace(),
            part("name")?,
        )
    }

    /// Returns the custom resources in a namespace for which an operator may create pods or
    /// Services.
    pub fn operands(&self, cluster: &str, namespace: &str) -> impl Iterator<Item = Deployed<'a>> {
        self.all_deployed(
            self.namespace_index(cluster, namespace)
                .map_or(&[], |index| &index.operands),
        )
    }

    /// Whether the platform or the bootstrap may run workloads of its own in a namespace.
    pub fn is_shared_namespace(&self, cluster: &str, namespace: &str) -> bool {
        let resource = ClusterResourceRef::namespace(cluster, namespace);
        namespace == "kube-system"
            || self.given.is_declared(&resource)
            || (self.given.recorded.has(&resource) && !self.given.has_bootstrap(&resource))
            || self.assumed.contains_key(&resource)
    }

    /// Whether a workload or Role in a namespace has permission to create or relabel pods.
    pub fn has_pod_manager(&self, cluster: &str, namespace: &str) -> bool {
        let managed = self.inventory.managed.get_or_init(|| {
            let workloads = self
                .exports
                .permissions
                .pod_managers()
                .filter_map(|found| self.deployed(object_id(found.component, found.object)));

            let roles = self
                .objects_of_kind("rbac.authorization.k8s.io", "Role")
                .filter(|role| role.items(&["rules"]).iter().any(manages_pods));
            workloads
                .chain(roles)
                .map(|found| NameKey::new(found.cluster(), found.namespace()))
                .collect()
        });
        managed.contains(&NameKey::new(cluster, namespace))
    }

    /// Names a policy or tenant that may generate objects of a kind.
    pub(crate) fn generator_of(&self, kind: &str) -> Option<EcoString> {
        let ids = self
            .inventory
            .kinds
            .values()
            .flat_map(|kinds| kinds.values());
        let generator = ids.flat_map(|ids| self.all_deployed(ids)).find(|found| {
            self.exports
                .catalog
                .may_generate(resource(found.object), kind)
        })?;
        Some(eco_format!(
            "{} may generate a {kind}",
            ResourceRef::of(generator.identity())
        ))
    }

    /// Returns the resource name of an object's kind, such as `deployments`.
    pub(crate) fn plural(&self, object: Deployed<'_>) -> EcoString {
        let identity = object.identity();
        let crd = self
            .exports
            .crds(object.cluster(), &identity.group, &identity.kind)
            .first();
        crd.map_or_else(
            || admission::pluralize(&identity.kind).into(),
            |export| export.crd.plural.clone(),
        )
    }
}

/// An object that sets the replica count of another.
#[non_exhaustive]
pub struct Autoscaler<'a> {
    /// The behaviour of its kind.
    pub kind: &'static Scaler,
    /// The autoscaler.
    pub object: Deployed<'a>,
    /// The scaled object.
    pub target: Deployed<'a>,
}

/// Returns the selector of a Service as a `LabelSelector`, or `None` if it does not select pods.
pub fn service_selector(service: Deployed<'_>) -> Option<Node> {
    let labels = service.field(&["spec", "selector"])?;
    let selects =
        !labels.entries().is_empty() && service.string(&["spec", "type"]) != Some("ExternalName");
    selects.then(|| Node::map([("matchLabels", labels.clone())]).at(labels.span))
}

fn without_runtime_labels(selector: &Node) -> Node {
    let is_static = |key: Option<&str>| key.is_none_or(|key| !RUNTIME_POD_LABELS.contains(&key));
    let mut selector = selector.clone();
    if let Some(pairs) = selector.get_mut("matchLabels").and_then(Node::entries_mut) {
        pairs.retain(|pair| is_static(pair.key.as_str()));
    }
    if let Some(expressions) = selector
        .get_mut("matchExpressions")
        .and_then(Node::items_mut)
    {
        expressions.retain(|expression| is_static(expression.str_at(&["key"])));
    }
    selector
}
