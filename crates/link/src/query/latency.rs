//! The delay until Flux notices a commit or a changed ConfigMap or Secret.

use catalog::SOURCE_GROUP;
use model::{Component, Object, SourceKey};
use schedule::{Delay, Producer};
use yaml::Node;

use crate::build::linked::Linked;
use crate::types::{Cause, Event, FetchTrigger, Import, Reason, SourceLatency};

/// The interval that `flux bootstrap` sets on the root source, in nanoseconds.
const DEFAULT: u64 = 60_000_000_000;
const NOTIFICATION_GROUP: &str = "notification.toolkit.fluxcd.io";

impl Linked<'_> {
    /// Returns the delay between a commit and the next fetch of a component's source.
    pub fn source_latency(&self, component: usize) -> SourceLatency {
        let source = self.component(component).and_then(|c| c.source.clone());
        let found = source.as_ref().and_then(|source| self.source(source));
        let interval = found
            .and_then(|object| object.node.str_at(&["spec", "interval"]))
            .and_then(|text| text.parse::<config::Duration>().ok());
        let has_receiver = source
            .as_ref()
            .is_some_and(|source| self.has_receiver(source));
        let (delay, basis) = match interval {
            _ if has_receiver => (0, FetchTrigger::Receiver),
            Some(interval) => (interval.nanos, FetchTrigger::Interval),
            None => (DEFAULT, FetchTrigger::Assumed),
        };
        SourceLatency {
            delay,
            source,
            basis,
        }
    }

    fn source(&self, key: &SourceKey) -> Option<&Object> {
        self.every_object().find(|object| {
            let identity = &object.identity;
            identity.group == SOURCE_GROUP
                && identity.kind == key.kind
                && identity.name == key.name
                && identity.namespace == key.namespace
        })
    }

    /// Whether a Receiver names the source.
    fn has_receiver(&self, key: &SourceKey) -> bool {
        let mut receivers = self.every_object().filter(|object| {
            object.identity.kind == "Receiver" && object.identity.group == NOTIFICATION_GROUP
        });
        receivers.any(|receiver| {
            let resources = receiver.node.path(&["spec", "resources"]);
            resources
                .map_or(&[][..], Node::items)
                .iter()
                .any(|resource| {
                    let namespace = resource.str_at(&["namespace"]);
                    resource.str_at(&["kind"]) == Some(&key.kind)
                        && resource
                            .str_at(&["name"])
                            .is_some_and(|name| name == "*" || name == key.name)
                        && namespace.unwrap_or(&receiver.identity.namespace) == key.namespace
                })
        })
    }

    /// Iterates over the objects of all components.
    pub(crate) fn every_object(&self) -> impl Iterator<Item = &Object> {
        let components = self.world.components.iter();
        components.flat_map(|component| component.objects().iter().map(AsRef::as_ref))
    }

    /// Whether a change to a ConfigMap or Secret triggers its consumers immediately. This
    /// requires the label `reconcile.fluxcd.io/watch: Enabled` and Flux 2.7 or later.
    pub fn is_watched(&self, object: &Object) -> bool {
        const WATCH: &str = "reconcile.fluxcd.io/watch";
        self.is_flux_since(2, 7) && object.label(WATCH).is_some_and(|value| value == "Enabled")
    }

    /// Returns the delay until a component is reconciled after its variables or values change.
    pub(crate) fn change_latency(&self, import: &Import, producer: &Producer<Reason>) -> Delay {
        if !matches!(import.cause, Cause::Substitute | Cause::Values) {
            return Delay::ZERO;
        }
        let provider = self.graph.key(producer.event).and_then(Event::component);
        let exports = self.exports.producers(&import.place);
        let watched = provider.is_some_and(|(provider, _)| {
            exports.iter().any(|export| {
                let objects = self.component(provider).map_or(&[][..], |c| c.objects());
                let object = export.object.and_then(|at| objects.get(at));
                export.component == provider && object.is_some_and(|object| self.is_watched(object))
            })
        });
        if watched {
            return Delay::ZERO;
        }
        let interval = self
            .component(import.component)
            .and_then(Component::interval);
        Delay::up_to(interval.unwrap_or(0))
    }
}
