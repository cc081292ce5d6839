//! Checks whether the target of a reference accepts it: ports, listeners, namespaces and grants.

use catalog::{GATEWAY_GROUP, named};
use ecow::EcoString;
use kubeapi::internal::selector::matches_namespace;
use model::{Identity, Object};
use yaml::Node;

use crate::lookup::linked::Linked;
use crate::lookup::providers::Providers;
use crate::types::{
    ClusterResourceRef, Declared, Defect, Export, Import, ProducedBy, ResourceRef, is_undecided,
    resource,
};

impl Linked<'_> {
    /// Checks a reference to a Service that exists.
    pub(crate) fn backend_defect(&self, import: &Import) -> Option<Defect> {
        let route = &self.objects(import).next()?.identity;
        let services = self.defining_objects(&import.place)?;
        if route.namespace != import.place.item.namespaced_name().0
            && !self.is_granted(route, &import.place)
        {
            return Some(Defect::NotGranted);
        }

        // An ExternalName Service is a DNS alias, so any port works.
        if services
            .iter()
            .any(|service| service.node.str_at(&["spec", "type"]) == Some("ExternalName"))
        {
            return None;
        }

        select(spec_entries(&services, "ports"), import).err()
    }

    /// Checks the conditions in the catalog, for a target that exists.
    pub(crate) fn refusal(&self, import: &Import, declared: &Declared) -> Option<Defect> {
        if declared.failure.is_some() {
            return Some(Defect::NotAllowed);
        }

        let (from, cluster) = (
            &self.objects(import).next()?.identity,
            &import.place.cluster,
        );

        let catalog = &self.exports.catalog;
        if from.namespace == import.place.item.namespaced_name().0
            || declared.is_unrestricted
            || from.namespace.is_empty()
            || is_undecided(&from.namespace)
            || catalog.is_cluster_scoped(&from.group, &from.kind)
        {
            return None;
        }

        let Providers::Made(exports) = self.providers_of(import) else {
            return None;
        };
        if declared.needs_grant && !self.is_granted(from, &import.place) {
            return Some(Defect::NotGranted);
        }

        let is_selected = |selector: &Node| self.may_select(selector, cluster, &from.namespace);
        let refuses = |export: &&Export| {
            let manifest = self
                .exported(export)
                .filter(|_| export.how == ProducedBy::Manifest);
            manifest.is_some_and(|it| !catalog.allows(resource(it), &from.namespace, &is_selected))
        };
        exports.iter().all(refuses).then_some(Defect::NotAllowed)
    }

    /// Checks a reference to a Gateway that exists.
    pub(crate) fn parent_defect(&self, import: &Import) -> Option<Defect> {
        let route = &self.objects(import).next()?.identity;
        match select(
            spec_entries(&self.defining_objects(&import.place)?, "listeners"),
            import,
        ) {
            Err(defect) => Some(defect),
            Ok(listeners) => (!listeners.is_empty()
                && !listeners.iter().any(|listener| {
                    self.listener_may_allow(listener, &import.place, &route.namespace)
                }))
            .then_some(Defect::NotAllowed),
        }
    }

    /// Whether an Ingress names a `targetPort` of its Service, which ingress-nginx accepts.
    pub(crate) fn is_ingress_to_target_port(&self, import: &Import) -> bool {
        let ports = spec_entries(
            &self.defining_objects(&import.place).unwrap_or_default(),
            "ports",
        );
        let wanted = import.part.as_ref().map(|part| &part.name);
        self.objects(import)
            .all(|object| object.identity.kind == "Ingress")
            && ports
                .iter()
                .any(|port| port.get("targetPort").and_then(Node::text) == wanted)
    }

    /// Returns the manifests of a resource, if it has any and no other producer.
    fn defining_objects(&self, target: &ClusterResourceRef) -> Option<Vec<&Object>> {
        let exports = self.exports.producers(target);
        if exports.is_empty() || target.item.is_undecided() {
            return None;
        }
        exports
            .into_iter()
            .map(|export| {
                self.exported(export)
                    .filter(|_| export.how == ProducedBy::Manifest)
            })
            .collect()
    }

    /// Whether a listener of a Gateway may allow the routes of a namespace.
    fn listener_may_allow(
        &self,
        listener: &Node,
        gateway: &ClusterResourceRef,
        namespace: &EcoString,
    ) -> bool {
        let selector = listener.path(&["allowedRoutes", "namespaces", "selector"]);
        match (
            listener.str_at(&["allowedRoutes", "namespaces", "from"]),
            selector,
        ) {
            _ if is_undecided(namespace) => true,
            (None | Some("Same"), _) => namespace == gateway.item.namespaced_name().0,
            (Some("Selector"), Some(selector)) => {
                self.may_select(selector, &gateway.cluster, namespace)
            }
            _ => true,
        }
    }

    /// Whether a label selector may match a namespace.
    fn may_select(&self, selector: &Node, cluster: &EcoString, namespace: &EcoString) -> bool {
        let target = ClusterResourceRef::namespace(cluster, namespace);
        self.defining_objects(&target).is_none_or(|manifests| {
            manifests.iter().any(|manifest| {
                let labels = manifest.node.path(&["metadata", "labels"]);
                matches_namespace(selector, namespace, labels) != Some(false)
            })
        })
    }

    /// Whether a ReferenceGrant permits an object to refer to one in another namespace.
    fn is_granted(&self, referrer: &Identity, target: &ClusterResourceRef) -> bool {
        let (namespace, name) = target.item.namespaced_name();
        let grants = self
            .exports
            .names(&target.cluster, GATEWAY_GROUP, "ReferenceGrant");
        grants
            .iter()
            .filter(|(other, _)| other == namespace)
            .any(|(namespace, grant)| {
                let item = ResourceRef::Object {
                    group: GATEWAY_GROUP.into(),
                    kind: "ReferenceGrant".into(),
                    namespace: namespace.clone(),
                    name: grant.clone(),
                };
                let grant = self
                    .defining_objects(&ClusterResourceRef::new(&target.cluster, item))
                    .unwrap_or_default();
                spec_entries(&grant, "from").iter().any(|from| {
                    may_equal(from, "kind", &referrer.kind)
                        && may_equal(from, "namespace", &referrer.namespace)
                }) && spec_entries(&grant, "to").iter().any(|to| {
                    may_equal(to, "kind", target.item.kind())
                        && (named(to, "name").is_none() || may_equal(to, "name", name))
                })
            })
    }
}

fn spec_entries<'a>(objects: &[&'a Object], list: &str) -> Vec<&'a Node> {
    objects
        .iter()
        .filter_map(|object| object.node.path(&["spec", list]))
        .flat_map(Node::items)
        .collect()
}

fn may_equal(entry: &Node, field: &str, expected: &str) -> bool {
    named(entry, field).is_some_and(|(value, _)| value == expected || is_undecided(&value))
}

/// Returns the ports or listeners that an import selects by name or number.
fn select<'a>(entries: Vec<&'a Node>, import: &Import) -> Result<Vec<&'a Node>, Defect> {
    let Some(part) = import.part.as_ref().filter(|_| !entries.is_empty()) else {
        return Ok(entries);
    };

    let field = if part.name.parse::<u32>().is_ok() {
        "port"
    } else {
        "name"
    };
    let (selected, others): (Vec<_>, Vec<_>) = entries.into_iter().partition(|entry| {
        may_equal(entry, "name", &part.name) || may_equal(entry, field, &part.name)
    });
    if selected.is_empty() {
        let known = others
            .iter()
            .filter_map(|entry| named(entry, field).or_else(|| named(entry, "port")));
        return Err(Defect::MissingPart(known.map(|(name, _)| name).collect()));
    }

    Ok(selected)
}
