//! Checks the references of workloads, certificates and routes.

use catalog::{Keys, Usage, pods};
use model::Object;
use rustc_hash::FxHashMap;

use crate::build::linked::Linked;
use crate::types::{
    BrokenReference, Cause, ClusterResourceRef, Defect, Event, Import, Phase, ResourceRef,
    core_object, is_typo, is_undecided, resource, waits_for,
};

impl Linked<'_> {
    /// Returns the references that do not resolve, with their imports.
    pub fn broken_references(&self) -> impl Iterator<Item = (&BrokenReference, &Import)> {
        self.broken_references
            .iter()
            .filter_map(|broken| Some((broken, self.imports.get(broken.import)?)))
    }

    /// Records the broken references. Returns whether any of them blocks an event.
    pub(crate) fn check_references(&mut self) -> bool {
        let mut keys = FxHashMap::default();
        let mut found = Vec::new();
        for (at, import) in self.imports.iter().enumerate() {
            let Cause::Reference(usage) = import.cause else {
                continue;
            };
            let defect = match (usage, &import.part) {
                // FL-G013 reports a producer that lacks its namespace.
                _ if self.is_missing(import) => self
                    .other_namespace(&import.place)
                    .is_none_or(|other| !other.is_empty())
                    .then_some(Defect::Missing),
                (_, Some(part)) if is_undecided(&part.name) => None,
                (Usage::Backend, _) => self.backend_defect(import),
                (Usage::Parent, _) => self.parent_defect(import),
                (_, Some(key)) => match keys
                    .entry(&import.place)
                    .or_insert_with(|| self.keys_of(&import.place))
                {
                    Keys::Known(keys) if !keys.contains(&key.name) => {
                        Some(Defect::MissingPart(keys.clone()))
                    }
                    _ => None,
                },
                (_, None) => None,
            };
            found.extend(defect.map(|defect| BrokenReference {
                import: at,
                usage,
                is_certain: self.is_certain(import, usage, &defect),
                defect,
            }));
        }
        self.broken_references = found;
        self.broken_references
            .iter()
            .any(|broken| !self.events_blocked_by(broken).is_empty())
    }

    fn is_certain(&self, import: &Import, usage: Usage, defect: &Defect) -> bool {
        match (usage, defect) {
            // The image may be public, or the node may have credentials.
            (Usage::PullSecret | Usage::UnmountedVolume, _) => false,
            // Labels and grants may come from outside Git.
            (_, Defect::NotAllowed | Defect::NotGranted) => false,
            (Usage::Backend, Defect::MissingPart(_)) => !self.is_ingress_to_target_port(import),
            (_, Defect::Missing) if self.is_often_external(import) => {
                self.config.strict
                    || !self.config.externals.is_empty()
                    || self.intended_name(&import.place).is_some()
            }
            _ => true,
        }
    }

    /// Whether such an object often exists without any trace in Git: a Secret, the backend of a
    /// component that only exposes what something else deploys, or a ServiceAccount whose namespace
    /// is not in Git either.
    fn is_often_external(&self, import: &Import) -> bool {
        match import.place.item.kind() {
            "Secret" => true,
            "Service" => self.component(import.component).is_some_and(|component| {
                !component
                    .objects()
                    .iter()
                    .any(|object| self.could_be_backend(object, import))
            }),
            "ServiceAccount" => {
                let namespace = ClusterResourceRef {
                    cluster: import.place.cluster.clone(),
                    item: ResourceRef::Namespace(import.place.item.namespaced_name().0.into()),
                };
                self.exports.producers(&namespace).is_empty() && !self.given.has(&namespace)
            }
            _ => false,
        }
    }

    /// Whether a route with a missing Service may be meant for `object`. An application with an
    /// unrelated name and a route of its own is not a candidate.
    fn could_be_backend(&self, object: &Object, import: &Import) -> bool {
        let (namespace, missing) = import.place.item.namespaced_name();
        let identity = &object.identity;
        let serves = match identity.kind.as_str() {
            "Service" | "HelmRelease" => true,
            "Job" | "CronJob" => false,
            _ => pods::template(resource(object)).is_some(),
        };
        if !serves || identity.namespace != namespace {
            return false;
        }
        let name = identity.name.as_str();
        object.template.is_some()
            || missing.contains(name)
            || self
                .objects(import)
                .any(|route| route.identity.name.contains(name))
            || !self.search_index().imported.contains(&ClusterResourceRef {
                cluster: import.place.cluster.clone(),
                item: core_object("Service", &identity.namespace, name.into()),
            })
    }

    /// Returns the near match of a missing resource, unless that evidently has another purpose: it
    /// is in use, and differs by more than a typo.
    pub fn intended_name(&self, missing: &ClusterResourceRef) -> Option<&str> {
        let (namespace, name) = missing.item.namespaced_name();
        self.near_match(missing).filter(|near| {
            let item = core_object(missing.item.kind(), &namespace.into(), (*near).into());
            is_typo(name, near)
                || !self.search_index().imported.contains(&ClusterResourceRef {
                    cluster: missing.cluster.clone(),
                    item,
                })
        })
    }

    /// Returns `ClusterIssuer` if one has the name of a missing Issuer, and vice versa.
    pub fn other_issuer_kind(&self, import: &Import) -> Option<&'static str> {
        let other = match import.place.item.kind() {
            "Issuer" => "ClusterIssuer",
            "ClusterIssuer" => "Issuer",
            _ => return None,
        };
        let own = &self.objects(import).next()?.identity.namespace;
        let known = self
            .exports
            .names(&import.place.cluster, "cert-manager.io", other);
        known
            .iter()
            .any(|(namespace, name)| {
                name == import.place.item.namespaced_name().1
                    && (other == "ClusterIssuer" || namespace == own)
            })
            .then_some(other)
    }

    /// Returns the events that a broken reference prevents.
    pub fn events_blocked_by(&self, broken: &BrokenReference) -> Vec<Event> {
        let mut events = Vec::new();
        if let Some(import) = self
            .imports
            .get(broken.import)
            .filter(|_| broken.is_certain)
            && let Some(component) = self.component(import.component)
            && let Some((position, object)) = import.objects.iter().zip(self.objects(import)).next()
        {
            let starts_pods = pods::template(resource(object)).is_some();
            if (starts_pods || broken.usage == Usage::Issuer)
                && self.has_reconcile_event(import.component, *position)
            {
                events.push(Event::Working(import.component, *position));
            }
            // The API server looks up the ServiceAccount when it admits a pod.
            if broken.usage == Usage::ServiceAccount && object.identity.kind == "Pod" {
                events.push(Event::Component(import.component, Phase::Applied));
            } else if starts_pods && waits_for(component, object) {
                events.push(import.event());
            }
        }
        events
    }
}
