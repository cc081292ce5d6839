//! What the record of `fluxlint externals` says about the resources of one revision.

use std::collections::BTreeSet;

use catalog::internal::Catalog;
use config::internal::Record;
use config::internal::record::{self, Lookup, Producer};
use model::{ObjectId, RenderedEntrypoint};
use rustc_hash::FxHashMap;

use crate::types::{ClusterResourceRef, ResourceRef, object_id, resource};

/// The state of a resource according to the record.
#[derive(Clone, Copy)]
pub(crate) enum InRecord<'a> {
    /// It exists independently of Git. A served kind has no entry.
    Present(Option<&'a record::Object>),
    /// An operator derives it from this object. It has its entry while that object is unchanged.
    Derived(ObjectId, Option<&'a record::Object>),
    /// Nothing outside Git provides it. Flux may still apply it.
    Absent,
    /// It is outside the record's scope.
    Unknown,
}

/// The object of this revision that the record names as a producer.
struct CurrentProducer<'a> {
    id: ObjectId,
    fingerprint: String,
    /// The kinds for which the catalog knows the names that it creates.
    described: Vec<&'a str>,
}

/// A record, if the entrypoint has one, with the producers that Git still has.
pub(crate) struct Recorded<'a> {
    record: Option<&'a Record>,
    producers: FxHashMap<[&'a str; 3], Option<CurrentProducer<'a>>>,
}

fn key(producer: &Producer) -> [&str; 3] {
    [&producer.kind, &producer.namespace, &producer.name]
}

impl<'a> Recorded<'a> {
    pub fn of(world: &'a RenderedEntrypoint, catalog: &Catalog) -> Self {
        let record = model::internal::record(world);
        let listings = record.into_iter().flat_map(|it| it.kinds.values());
        let mut producers: FxHashMap<_, _> = listings
            .flat_map(|listing| listing.objects.values())
            .filter_map(|object| Some((key(object.producer.as_ref()?), None)))
            .collect();

        for (at, component) in world.components.iter().enumerate() {
            if producers.is_empty() || !component.cluster.is_empty() {
                continue;
            }
            for (position, object) in component.objects().iter().enumerate() {
                let identity = &object.identity;
                let own = [&*identity.kind, &*identity.namespace, &*identity.name];
                if let Some(slot) = producers.get_mut(&own) {
                    let requests = catalog.requests(resource(object));
                    *slot = Some(CurrentProducer {
                        id: object_id(at, position),
                        fingerprint: record::fingerprint(&object.node),
                        described: requests.iter().map(|it| it.kind.kind).collect(),
                    });
                }
            }
        }

        Recorded { record, producers }
    }

    pub fn lookup(&self, resource: &ClusterResourceRef) -> InRecord<'a> {
        let Some(record) = self.of_cluster(&resource.cluster) else {
            return InRecord::Unknown;
        };
        let item = &resource.item;
        if let ResourceRef::Crd { group, kind } = item {
            return lookup_kind(record, group, kind);
        }

        let (namespace, name) = item.namespaced_name();
        let group = item.object_group().unwrap_or_default();
        match record.lookup(group, item.kind(), namespace, name) {
            Lookup::Present(object) => InRecord::Present(Some(&object.value)),
            Lookup::Derived(object, producer) => match self.producers.get(&key(producer)) {
                Some(Some(now)) if now.fingerprint == producer.fingerprint => {
                    InRecord::Derived(now.id, Some(&object.value))
                }
                // The edit may have renamed what it creates.
                Some(Some(now)) if now.described.contains(&item.kind()) => InRecord::Unknown,
                Some(Some(now)) => InRecord::Derived(now.id, None),
                _ => InRecord::Absent,
            },
            Lookup::Absent => InRecord::Absent,
            Lookup::Unknown => InRecord::Unknown,
        }
    }

    /// Whether the record shows that a resource exists.
    pub fn has(&self, resource: &ClusterResourceRef) -> bool {
        matches!(
            self.lookup(resource),
            InRecord::Present(_) | InRecord::Derived(..)
        )
    }

    /// Whether the record shows that nothing outside Git provides a resource.
    pub fn lacks(&self, resource: &ClusterResourceRef) -> bool {
        matches!(self.lookup(resource), InRecord::Absent)
    }

    /// Whether the record has the schema of a CRD, as it does for one that Flux applies from a
    /// component which is not rendered.
    pub fn has_schema(&self, resource: &ClusterResourceRef) -> bool {
        let ResourceRef::Crd { group, kind } = &resource.item else {
            return false;
        };
        self.of_cluster(&resource.cluster)
            .is_some_and(|record| record.crd(group, kind).is_some())
    }

    /// Returns the names with the kind and namespace of a resource, or the kinds of a CRD's group.
    pub fn names_beside(&self, resource: &ClusterResourceRef) -> Vec<&'a str> {
        let Some(record) = self.of_cluster(&resource.cluster) else {
            return Vec::new();
        };
        let item = &resource.item;
        if let ResourceRef::Crd { group, .. } = item {
            return versions(record, group)
                .flatten()
                .map(String::as_str)
                .collect();
        }

        record
            .objects(item.object_group().unwrap_or_default(), item.kind())
            .filter(|(namespace, ..)| ["", item.namespaced_name().0].contains(namespace))
            .map(|(_, name, _)| name)
            .collect()
    }

    /// Whether the record lists an API group.
    pub fn serves(&self, group: &str) -> bool {
        self.record
            .is_some_and(|record| versions(record, group).next().is_some())
    }

    /// A record says nothing about the clusters that Flux reaches through a kubeconfig.
    fn of_cluster(&self, cluster: &str) -> Option<&'a Record> {
        self.record.filter(|_| cluster.is_empty())
    }
}

fn lookup_kind<'a>(record: &'a Record, group: &str, kind: &str) -> InRecord<'a> {
    if versions(record, group).any(|kinds| kinds.contains(kind)) {
        InRecord::Present(None)
    } else if record.all_apis && !versions(record, group).any(BTreeSet::is_empty) {
        InRecord::Absent
    } else {
        InRecord::Unknown
    }
}

/// Iterates over the kinds of each served version of a group.
fn versions<'a>(
    record: &'a Record,
    group: &str,
) -> impl Iterator<Item = &'a BTreeSet<String>> + use<'a> {
    let prefix = format!("{group}/");
    record
        .apis
        .range(prefix.clone()..)
        .take_while(move |(version, _)| version.starts_with(&prefix))
        .map(|(_, kinds)| kinds)
}
