//! The delay until Flux notices a commit or a changed ConfigMap or Secret.

use catalog::SOURCE_GROUP;
use model::{Object, SourceKey};
use schedule::Delay;
use yaml::Node;

use crate::build::linked::Linked;
use crate::types::{Cause, FetchTrigger, Import, SourceLatency};

/// The interval that `flux bootstrap` sets on the root source, in nanoseconds.
const DEFAULT: u64 = 60_000_000_000;
const NOTIFICATION_GROUP: &str = "notification.toolkit.fluxcd.io";

impl Linked<'_> {
    /// Returns the delay between a commit and the next fetch of a component's source.
    pub fn source_latency(&self, component: usize) -> SourceLatency {
        let home = self.component(component).map_or("", |c| c.home.as_str());
        let source = self.component(component).and_then(|c| c.source.clone());
        let found = source.as_ref().and_then(|source| self.source(source));
        let interval = found
            .and_then(|object| object.node.str_at(&["spec", "interval"]))
            .and_then(|text| text.parse::<config::Duration>().ok());
        let has_receiver = source
            .as_ref()
            .is_some_and(|source| self.has_receiver(source, found));
        let node = found.map(|object| &*object.node);
        let flags = self.world.flags.for_object(home, "source-controller", node);
        let (delay, basis) = match interval {
            _ if has_receiver => (0, FetchTrigger::Receiver),
            Some(interval) => (interval.nanos, FetchTrigger::Interval),
            None => (DEFAULT, FetchTrigger::Assumed),
        };
        SourceLatency {
            delay: flags.with_jitter(delay),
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

    /// Whether an active Receiver selects the source.
    fn has_receiver(&self, key: &SourceKey, source: Option<&Object>) -> bool {
        let mut receivers = self.every_object().filter(|object| {
            object.identity.kind == "Receiver"
                && object.identity.group == NOTIFICATION_GROUP
                && object
                    .node
                    .path(&["spec", "suspend"])
                    .and_then(Node::as_bool)
                    != Some(true)
        });
        receivers.any(|receiver| {
            let resources = receiver.node.path(&["spec", "resources"]);
            resources
                .map_or(&[][..], Node::items)
                .iter()
                .any(|resource| {
                    let namespace = resource.str_at(&["namespace"]);
                    resource.str_at(&["kind"]) == Some(&key.kind)
                        && resource.str_at(&["name"]).is_some_and(|name| {
                            name == key.name || (name == "*" && matches_labels(resource, source))
                        })
                        && namespace.unwrap_or(&receiver.identity.namespace) == key.namespace
                })
        })
    }

    /// Iterates over the objects of all components.
    pub(crate) fn every_object(&self) -> impl Iterator<Item = &Object> {
        let components = self.world.components.iter();
        components.flat_map(|component| component.objects().iter().map(AsRef::as_ref))
    }

    /// Returns the delay until a component is reconciled after its variables or values change.
    pub(crate) fn change_latency(&self, import: &Import) -> Delay {
        let is_read = matches!(import.cause, Cause::Substitute | Cause::Values);
        match self.component(import.component) {
            Some(reader) if is_read && !self.is_triggered_by(import) => {
                let interval = reader.interval().unwrap_or(0);
                Delay::up_to(self.world.flags.of(reader).with_jitter(interval))
            }
            _ => Delay::ZERO,
        }
    }
}

/// Whether a Receiver's wildcard entry selects a source. It is invalid without `matchLabels`.
fn matches_labels(entry: &Node, source: Option<&Object>) -> bool {
    let labels = entry.get("matchLabels").filter(|labels| labels.is_map());
    labels.is_some_and(|labels| {
        labels.entries().iter().all(|label| {
            let value = source.and_then(|source| source.label(label.key.as_str()?));
            value.is_some() && value == label.value.as_str()
        })
    })
}
