//! Selects from an inventory what belongs in the record, and names what is missing from it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use config::Spanned;
use config::internal::record::{Crd, Listing, Object, Producer, Record, qualified_name};
use engine::Snapshot;

use crate::inventory::{CRD, Inventory, KUSTOMIZATION, ROOT_KINDS, split_kind};
use crate::item::Id;
use crate::ownership::{Origin, Ownership};
use crate::scope::Scope;
use crate::withhold::fingerprint;

pub fn record(cluster: &Ownership<'_>, snapshot: &Snapshot) -> Record {
    let Ownership {
        linked,
        scope,
        inventory,
    } = cluster;
    let mut record = Record {
        entrypoint: linked.world.entrypoint.to_string(),
        with_values: inventory.with_values,
        kubernetes: inventory.kubernetes.clone().map(Spanned::detached),
        flux: flux_version(inventory).map(Spanned::detached),
        platforms: inventory
            .items("Node")
            .filter_map(|node| node.platform.clone())
            .collect(),
        apis: apis(cluster),
        all_apis: inventory.all_apis,
        ..Record::default()
    };

    for kind in scope.kinds.iter().map(String::as_str).chain(ROOT_KINDS) {
        let listing = listing(cluster, kind, snapshot);
        if listing != Listing::default() {
            record.kinds.insert(kind.into(), listing);
        }
    }

    // The path of a URL can be private, or even a token, so an unused source has only its name.
    let mut used = scope.targets.clone();
    for kind in ROOT_KINDS {
        for item in inventory.items(kind) {
            let is_needed = kind == KUSTOMIZATION || used.contains(&item.id(kind));
            if is_needed && matches!(cluster.origin(kind, item), Origin::Outside) {
                record.roots.extend(item.root.as_deref().cloned());
                used.extend(item.source());
            }
        }
    }

    for kind in &scope.schemas {
        if let Some(json) = inventory.crds.get(kind) {
            record.crds.insert(kind.clone(), Crd::new(json.clone()));
        }
    }

    record
}

fn listing(cluster: &Ownership<'_>, kind: &str, snapshot: &Snapshot) -> Listing {
    let Ownership {
        scope, inventory, ..
    } = cluster;
    let mut listing = Listing::default();
    let wanted = namespaces(scope, inventory, kind);

    for item in inventory
        .items(kind)
        .filter(|item| wanted.contains(&item.namespace))
    {
        let producer = match cluster.origin(kind, item) {
            Origin::Flux => continue,
            Origin::Outside => None,
            Origin::Derived(object) => Some(Producer {
                kind: object.identity.kind.to_string(),
                namespace: object.identity.namespace.to_string(),
                name: object.identity.name.to_string(),
                fingerprint: fingerprint(&object.node, snapshot),
            }),
        };

        let mut object = Object {
            keys: item.keys.clone().map(BTreeSet::from_iter),
            values: BTreeMap::new(),
            is_default: item.is_default,
            producer,
        };
        if scope.inputs.contains(&item.id(kind)) {
            object.values.clone_from(&item.values);
        }
        listing.objects.insert(
            qualified_name(&item.namespace, &item.name),
            Spanned::detached(object),
        );
    }

    listing.listed = wanted;
    listing
        .listed
        .retain(|namespace| inventory.is_complete(kind, namespace));
    listing
}

/// Returns the namespaces in which a kind is of interest.
fn namespaces(scope: &Scope<'_>, inventory: &Inventory, kind: &str) -> BTreeSet<String> {
    if inventory.is_namespaced(kind) {
        scope.namespaces.clone()
    } else {
        BTreeSet::from([String::new()])
    }
}

/// Returns the served kinds without those from Git, whose removal must stay visible.
fn apis(cluster: &Ownership<'_>) -> BTreeMap<String, BTreeSet<String>> {
    let Ownership {
        scope, inventory, ..
    } = cluster;
    let silent = inventory.silent_apis.iter();
    let mut apis: BTreeMap<_, _> = silent
        .map(|version| (version.clone(), BTreeSet::new()))
        .collect();

    for (qualified, api) in &inventory.apis {
        let (kind, group) = split_kind(qualified);
        let crd = inventory.get(CRD, "", &format!("{}.{group}", api.plural));
        let is_from_git = scope.provided.contains(qualified)
            || crd.is_some_and(|crd| matches!(cluster.origin(CRD, crd), Origin::Flux));
        if !is_from_git {
            for version in &api.versions {
                apis.entry(version.clone())
                    .or_default()
                    .insert(kind.to_owned());
            }
        }
    }

    apis.retain(|api_version, _| {
        let (group, version) = kubeapi::split_api_version(api_version);
        let service = Id::new(
            "APIService.apiregistration.k8s.io",
            "",
            &format!("{version}.{group}"),
        );
        !scope.objects.contains_key(&service)
    });
    apis
}

/// Returns the version with which every installer labels Flux's CRDs and namespace.
fn flux_version(inventory: &Inventory) -> Option<String> {
    let crd = inventory.get(CRD, "", "kustomizations.kustomize.toolkit.fluxcd.io");
    let labelled = crd.into_iter().chain(inventory.items("Namespace"));
    let mut versions = labelled.filter_map(|item| item.flux_version.clone());
    versions.find(|version| {
        version
            .trim_start_matches('v')
            .starts_with(|c: char| c.is_ascii_digit())
    })
}

/// A kind that the record needs, and that could not be listed.
pub struct Unread {
    /// The qualified kind.
    pub kind: String,
    /// The namespaces that are missing, or `None` for all.
    pub namespaces: Option<Vec<String>>,
}

impl Unread {
    /// Whether an earlier record has any of what is missing.
    pub fn is_in(&self, record: &Record) -> bool {
        let mut listed = record
            .kinds
            .get(&self.kind)
            .into_iter()
            .flat_map(|kind| &kind.listed);
        listed.any(|name| {
            self.namespaces
                .as_ref()
                .is_none_or(|missing| missing.contains(name))
        }) || (self.kind == CRD && !record.crds.is_empty())
            || (self.kind == "Node" && !record.platforms.is_empty())
    }
}

impl fmt::Display for Unread {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.namespaces {
            Some(names) => write!(f, "{} in {}", self.kind, names.join(", ")),
            None => f.write_str(&self.kind),
        }
    }
}

/// Returns the lists that the record needs and the inventory lacks.
pub fn unread(scope: &Scope<'_>, inventory: &Inventory) -> Vec<Unread> {
    let mut kinds: BTreeSet<&str> = scope.kinds.iter().map(String::as_str).collect();
    kinds.extend(["Node", CRD, KUSTOMIZATION]);

    let mut unread = Vec::new();
    for kind in kinds.into_iter().filter(|kind| !inventory.lacks(kind)) {
        let (read, missing): (Vec<_>, Vec<_>) = namespaces(scope, inventory, kind)
            .into_iter()
            .partition(|namespace| inventory.is_complete(kind, namespace));
        if !missing.is_empty() {
            unread.push(Unread {
                kind: kind.into(),
                namespaces: (!read.is_empty()).then_some(missing),
            });
        }
    }
    unread
}
