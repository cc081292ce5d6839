//! Resolves the backends of webhooks and APIServices, and the objects that webhooks intercept.

use std::collections::BTreeMap;

use admission::{Match, Namespace, Request};
use kubeapi::Scope;
use model::ObjectId;
use rustc_hash::FxHashMap;
use yaml::Node;

use crate::lookup::linked::Linked;
use crate::runtime::hook_order::is_installed;
use crate::types::{
    Backend, BackendFault, ClusterResourceRef, Deployed, Interception, Need, ResourceRef, Webhook,
    core_object, is_custom, is_early, is_hook, is_literal, items_at,
};

pub(crate) const ADMISSION_GROUP: &str = "admissionregistration.k8s.io";

/// Returns the webhooks and APIServices that refer to a Service.
pub(crate) fn collect(linked: &Linked<'_>) -> Vec<Webhook> {
    let mut matcher = Matcher::new(linked);
    let mut all = Vec::new();
    for kind in [
        "ValidatingWebhookConfiguration",
        "MutatingWebhookConfiguration",
    ] {
        for configuration in linked.objects_of_kind(ADMISSION_GROUP, kind) {
            for mut webhook in read_configuration(configuration) {
                webhook.backend = backend(linked, configuration, &webhook);
                if webhook.fails_closed {
                    webhook.intercepts = matcher.intercepted(configuration, &webhook.entries);
                }
                all.push(webhook);
            }
        }
    }

    for api in linked.objects_of_kind("apiregistration.k8s.io", "APIService") {
        if let Some(mut webhook) = read(api, api.field(&["spec", "service"]), true) {
            webhook.backend = backend(linked, api, &webhook);
            all.push(webhook);
        }
    }

    all
}

fn read_configuration(configuration: Deployed<'_>) -> Vec<Webhook> {
    let mut webhooks = BTreeMap::new();
    for entry in configuration.items(&["webhooks"]) {
        let fails_closed = matches!(entry.str_at(&["failurePolicy"]), None | Some("Fail"));
        if let Some(webhook) = read(
            configuration,
            entry.path(&["clientConfig", "service"]),
            fails_closed,
        ) {
            let key = (webhook.service.clone(), webhook.port, fails_closed);
            webhooks
                .entry(key)
                .or_insert(webhook)
                .entries
                .push(entry.clone());
        }
    }

    webhooks.into_values().collect()
}

fn read(
    configuration: Deployed<'_>,
    service: Option<&Node>,
    fails_closed: bool,
) -> Option<Webhook> {
    let service = service?;
    let (name, span) = catalog::named(service, "name")?;
    let (namespace, _) = catalog::named(service, "namespace")?;
    Some(Webhook {
        configuration: configuration.id,
        service: core_object("Service", &namespace, name),
        port: service.get("port").map_or(Some(443), Node::as_i64),
        span,
        fails_closed,
        backend: Backend::Unknown,
        intercepts: Vec::new(),
        entries: Vec::new(),
    })
}

fn backend(linked: &Linked<'_>, configuration: Deployed<'_>, webhook: &Webhook) -> Backend {
    let cluster = configuration.cluster();
    let (namespace, name) = webhook.service.namespaced_name();
    let absent = |kind, fault| {
        if linked.may_exist(cluster, kind, namespace, name) {
            Backend::Unknown
        } else {
            Backend::Unavailable {
                fault,
                is_certain: !linked.is_shared_namespace(cluster, namespace)
                    && (kind != "Pod" || !linked.has_pod_manager(cluster, namespace))
                    && linked.operands(cluster, namespace).next().is_none(),
            }
        }
    };

    let Some(service) = linked.find_object(cluster, "", "Service", namespace, name) else {
        return absent("Service", BackendFault::NoService);
    };
    let Some(mut workloads) = linked.backends(service) else {
        return Backend::Unknown;
    };

    let mut ports = service
        .items(&["spec", "ports"])
        .iter()
        .map(|port| port.get("port").and_then(Node::as_i64));
    if let Some(port) = webhook.port
        && ports.all(|number| number.is_some_and(|number| number != port))
    {
        return Backend::Unavailable {
            fault: BackendFault::NoPort(port),
            is_certain: true,
        };
    }

    // Charts often give their Jobs the labels of the server.
    workloads.retain(|workload| workload.identity().group != "batch");
    if workloads.is_empty() {
        return absent("Pod", BackendFault::NoPods);
    }

    workloads.retain(|workload| {
        workload.replicas() != Some(0)
            || linked
                .autoscalers()
                .iter()
                .any(|scaler| scaler.target.id == workload.id && scaler.kind.scales_from_zero)
    });

    if workloads.is_empty() {
        Backend::Unavailable {
            fault: BackendFault::ScaledToZero,
            is_certain: true,
        }
    } else {
        Backend::Workloads(workloads.iter().map(|workload| workload.id).collect())
    }
}

/// Whether a webhook has rules, and all of them are for resources that nothing serves. A server may
/// fill in missing rules at run time.
pub fn matches_no_served_kind(linked: &Linked<'_>, webhook: &Webhook) -> bool {
    let Some(configuration) = linked.deployed(webhook.configuration) else {
        return false;
    };

    let is_idle = |rule: &Node| {
        let (groups, resources) = (
            items_at(rule, &["apiGroups"]),
            items_at(rule, &["resources"]),
        );
        let is_unserved =
            |group: &str| !may_serve(linked, configuration.cluster(), group, resources);
        !groups.is_empty() && groups.iter().all(|it| it.as_str().is_some_and(is_unserved))
    };
    !webhook.entries.is_empty()
        && webhook.entries.iter().all(|entry| {
            let rules = items_at(entry, &["rules"]);
            !rules.is_empty() && rules.iter().all(is_idle) && candidates(linked, entry).is_empty()
        })
}

/// Whether a cluster may serve one of the `resources` of an API group.
fn may_serve(linked: &Linked<'_>, cluster: &str, group: &str, resources: &[Node]) -> bool {
    if group == "*" || !is_literal(group) || !is_custom(group) || !linked.is_known(cluster) {
        return true;
    }

    let kinds = linked.exports.kinds_of_group(cluster, group);
    let is_listed = |plural: &str| {
        let mut names = resources
            .iter()
            .filter_map(|it| it.as_str()?.split('/').next());
        names.any(|name| name == "*" || name == plural || !is_literal(name))
    };
    let mut crds = kinds
        .iter()
        .flat_map(|kind| linked.exports.crds(cluster, group, kind));
    if crds.any(|export| is_listed(&export.crd.plural)) {
        return true;
    }

    // An object without a CRD in Git shows that something else serves its group.
    let any_kind = ResourceRef::Crd {
        group: group.into(),
        kind: "".into(),
    };
    let crd = ClusterResourceRef::new(cluster, any_kind);
    let mut aggregated = linked.objects_of_kind("apiregistration.k8s.io", "APIService");
    kinds.is_empty() && linked.inventory.kinds.contains_key(group)
        || aggregated.any(|api| api.string(&["spec", "group"]) == Some(group))
        || linked.given.recorded.serves(group)
        || linked.given.runtime_crds(group).next().is_some()
        || linked.is_preexisting(&crd)
        || linked.close_provider(Need::new(&crd, &[])).is_some()
}

/// Matches objects against the entries of webhook configurations.
pub(crate) struct Matcher<'a, 'b> {
    linked: &'b Linked<'a>,
    namespaces: FxHashMap<(&'a str, &'a str), Namespace>,
}

impl<'a, 'b> Matcher<'a, 'b> {
    pub fn new(linked: &'b Linked<'a>) -> Self {
        Matcher {
            linked,
            namespaces: FxHashMap::default(),
        }
    }

    /// Returns the labels of an object's namespace.
    pub fn namespace(&mut self, object: Deployed<'a>) -> &Namespace {
        let (cluster, name) = (object.cluster(), object.namespace());
        self.namespaces.entry((cluster, name)).or_insert_with(|| {
            let resource = ClusterResourceRef::namespace(cluster, name);
            let manifests: Vec<&Node> = self
                .linked
                .manifests(&resource)
                .iter()
                .map(|manifest| &*manifest.object.node)
                .collect();
            Namespace::new(name, &manifests)
        })
    }

    /// Returns one object per component that the entries of a configuration match.
    pub fn intercepted(
        &mut self,
        configuration: Deployed<'a>,
        entries: &[Node],
    ) -> Vec<Interception> {
        let linked = self.linked;
        let mut by_component: BTreeMap<_, Interception> = BTreeMap::new();
        // Match conditions usually test the requesting user, which is unknown.
        for entry in entries
            .iter()
            .filter(|entry| items_at(entry, &["matchConditions"]).is_empty())
        {
            for object in linked.all_deployed(&candidates(linked, entry)) {
                let key = (&object.component.home, &object.component.key);
                if object.cluster() != configuration.cluster()
                    || !is_installed(object)
                    || by_component.get(&key).is_some_and(|found| found.is_certain)
                    || (object.owner() == configuration.owner()
                        && !follows_in_release(linked, configuration, object))
                {
                    continue;
                }

                let result = self.matches(entry, object);
                if result != Match::No {
                    by_component.insert(
                        key,
                        Interception {
                            object: object.id,
                            is_certain: result == Match::Yes,
                        },
                    );
                }
            }
        }

        by_component.into_values().collect()
    }

    fn matches(&mut self, entry: &Node, object: Deployed<'a>) -> Match {
        let identity = object.identity();
        let plural = self.linked.plural(object);
        let scope = self
            .linked
            .exports
            .scope(object.cluster(), &identity.group, &identity.kind);
        let is_namespaced = scope != Some(Scope::Cluster) && !identity.namespace.is_empty();
        let namespace = is_namespaced.then(|| self.namespace(object));
        Request::create(Node::clone(&object.object.node), Some(&plural), namespace)
            .match_webhook(entry)
    }
}

/// Returns the objects whose group and resource occur in the rules of an entry.
fn candidates(linked: &Linked<'_>, entry: &Node) -> Vec<ObjectId> {
    let listed = |field| -> Vec<&str> {
        let values = items_at(entry, &["rules"])
            .iter()
            .flat_map(|rule| items_at(rule, &[field]));
        values
            .filter_map(Node::as_str)
            .map(|value| value.trim_end_matches("/*"))
            .collect()
    };
    let (groups, resources) = (listed("apiGroups"), listed("resources"));
    let includes = |list: &[&str], value: &str| list.contains(&"*") || list.contains(&value);

    // The API server never calls a webhook for admission configuration.
    let kinds = linked
        .inventory
        .kinds
        .iter()
        .filter(|(group, _)| *group != ADMISSION_GROUP && includes(&groups, group));
    kinds
        .flat_map(|(_, kinds)| kinds.values())
        .filter(|ids| {
            linked
                .all_deployed(ids)
                .next()
                .is_some_and(|first| includes(&resources, &linked.plural(first)))
        })
        .flatten()
        .copied()
        .collect()
}

/// Whether Helm creates an object after a webhook configuration without waiting in between.
/// kustomize-controller applies webhook configurations last.
fn follows_in_release(
    linked: &Linked<'_>,
    configuration: Deployed<'_>,
    object: Deployed<'_>,
) -> bool {
    if !object.component.key.kind.installs_chart() || is_early(object.object) {
        return false;
    }
    if is_hook(object.object) {
        return !object.component.waits_for_all();
    }
    if is_hook(configuration.object) {
        return is_early(configuration.object);
    }
    // Helm 3 sorts webhook configurations alphabetically among the custom kinds.
    is_custom(&object.identity().group)
        && (linked.is_flux_since(2, 8) || object.identity().kind > configuration.identity().kind)
}
