//! Answers `lookup` with the objects that Git is known to have created.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ecow::EcoString;
use helm::Data;
use helm::internal::{Cluster, Query};
use model::{Component, ComponentKey, Identity, Object, RenderedEntrypoint, State};
use rustc_hash::FxHashMap;
use yaml::Node;

use crate::release::chart::data;
use crate::release::compose;

/// A test for text that contains the value of a Secret.
pub type IsSecret = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// The component that applies an object.
pub(super) struct Owner {
    key: ComponentKey,
    cluster: EcoString,
    release: Option<helm::Release>,
}

impl Owner {
    pub fn new(component: &Component) -> Arc<Self> {
        let spec = component.release();
        Arc::new(Owner {
            key: component.key.clone(),
            cluster: component.cluster.clone(),
            release: spec.map(|spec| compose::release(&component.key, spec, None)),
        })
    }
}

struct Entry {
    owner: Arc<Owner>,
    object: Arc<Object>,
}

/// The objects of one revision of an entrypoint, by kind and name.
#[derive(Default)]
pub(super) struct Inventory(FxHashMap<EcoString, BTreeMap<EcoString, Vec<Entry>>>);

impl Inventory {
    pub fn of_entrypoint(rendered: &RenderedEntrypoint) -> Arc<Self> {
        let mut inventory = Inventory::default();
        for component in &rendered.components {
            if !matches!(component.state, State::Failed(_)) {
                inventory.add(&Owner::new(component), component.objects());
            }
        }
        Arc::new(inventory)
    }

    pub fn add(&mut self, owner: &Arc<Owner>, objects: &[Arc<Object>]) {
        for object in objects.iter().filter(|object| stays_in_cluster(object)) {
            let Identity { kind, name, .. } = &object.identity;
            let by_name = self.0.entry(kind.clone()).or_default();
            by_name.entry(name.clone()).or_default().push(Entry {
                owner: owner.clone(),
                object: object.clone(),
            });
        }
    }

    fn named(&self, kind: &str, name: &str) -> &[Entry] {
        let entries = self.0.get(kind).and_then(|by_name| by_name.get(name));
        entries.map_or(&[], Vec::as_slice)
    }

    fn matching(&self, cluster: &str, query: &Query) -> Vec<&Entry> {
        let mut entries: Vec<&Entry> = match self.0.get(query.kind.as_str()) {
            Some(by_name) if query.name.is_empty() => by_name.values().flatten().collect(),
            _ => self.named(&query.kind, &query.name).iter().collect(),
        };
        entries.retain(|it| it.owner.cluster == cluster && selects(query, &it.object.identity));
        entries
    }

    /// Iterates over the components that apply an object to a cluster.
    fn owners(&self, cluster: &str, identity: &Identity) -> impl Iterator<Item = &ComponentKey> {
        self.named(&identity.kind, &identity.name)
            .iter()
            .filter(move |entry| entry.owner.cluster == cluster)
            .filter(|entry| entry.object.identity.namespace == identity.namespace)
            .map(|entry| &entry.owner.key)
    }
}

fn stays_in_cluster(object: &Object) -> bool {
    let policy = object.annotation("helm.sh/hook-delete-policy");
    !object.is_skipped() && !policy.is_some_and(|policy| policy.contains("hook-succeeded"))
}

/// Whether a query returns an object. Helm ignores the namespace for a cluster-scoped kind.
pub(super) fn selects(query: &Query, identity: &Identity) -> bool {
    let (group, _) = query.api_version.rsplit_once('/').unwrap_or_default();
    let is_list = query.name.is_empty();
    let is_in_scope = identity.namespace.is_empty()
        || identity.namespace == query.namespace
        || is_list && query.namespace.is_empty();

    identity.group == group
        && identity.kind == query.kind
        && is_in_scope
        && (is_list || identity.name == query.name)
}

/// The cluster at the moment when helm-controller renders one release.
pub(super) struct View {
    pub release: Arc<Owner>,
    /// The objects that the release itself has installed.
    pub own: Inventory,
    pub before: Arc<Inventory>,
    pub after: Arc<Inventory>,
    /// The components that have applied the change by then.
    pub awaited: BTreeSet<ComponentKey>,
    pub is_secret: IsSecret,
}

impl View {
    pub fn finds(&self, query: &Query) -> bool {
        !self.entries(query).is_empty()
    }

    /// Whether another component has applied an object.
    pub fn has_other_owner(&self, identity: &Identity) -> bool {
        let mut owners = self.before.owners(&self.release.cluster, identity);
        owners.any(|owner| *owner != self.release.key)
    }

    /// Returns the results of a query, in the order of the API server.
    fn entries(&self, query: &Query) -> Vec<&Entry> {
        let Owner { key, cluster, .. } = &*self.release;
        let mut entries = self.after.matching(cluster, query);
        entries.retain(|entry| self.awaited.contains(&entry.owner.key));

        // An object that the change removes may be gone already.
        for entry in self.before.matching(cluster, query) {
            let mut owners = self.after.owners(cluster, &entry.object.identity);
            if owners.next().is_some() {
                entries.push(entry);
            }
        }
        entries.retain(|entry| entry.owner.key != *key);
        entries.extend(self.own.matching(cluster, query));

        let mut by_name = BTreeMap::new();
        for entry in entries {
            let identity = &entry.object.identity;
            let name = (&identity.namespace, &identity.name);
            by_name.entry(name).or_insert(entry);
        }
        by_name.into_values().collect()
    }

    /// Returns an object as a template gets it. A template can transform a value so that no
    /// redactor recognises it, so it never gets that of a Secret.
    fn live_object(&self, Entry { owner, object }: &Entry) -> Data {
        let mut node = Node::clone(&object.node);
        let seed = object.identity.to_string();
        if object.identity.kind == "Secret" {
            hide_data(&mut node, &seed);
        }

        // Charts test these to tell their own objects from those of others.
        if let Some(release) = &owner.release {
            let entry = |key: &str, value: &str| (key.into(), Node::string(value));
            let annotations = [
                entry("meta.helm.sh/release-name", &release.name),
                entry("meta.helm.sh/release-namespace", &release.namespace),
            ];
            compose::objects::set(&mut node, "annotations", &annotations);
            let label = entry("app.kubernetes.io/managed-by", "Helm");
            compose::objects::set_labels(&mut node, &[label]);
        }
        if let Some(metadata) = node.get_mut("metadata") {
            metadata.insert("uid", Node::string(yaml::unknown::marker(&seed)));
        }

        let mut live = data::from_node(&node);
        self.convert_scalars(&mut live, &seed);
        live
    }

    /// Hides the secrets that were substituted into an object, and restores its integers.
    fn convert_scalars(&self, data: &mut Data, seed: &str) {
        match data {
            Data::String(text) if (self.is_secret)(&String::from_utf8_lossy(text)) => {
                *data = Data::text(&yaml::unknown::marker(seed));
            }
            // Unlike values, the objects of the Kubernetes client have integers.
            Data::Float(number) if number.fract() == 0.0 => *data = Data::Int(*number as i64),
            Data::List(items) => {
                for item in items {
                    self.convert_scalars(item, seed);
                }
            }
            Data::Map(entries) => {
                for value in entries.values_mut() {
                    self.convert_scalars(value, seed);
                }
            }
            _ => {}
        }
    }
}

/// Gives each key of a Secret an unknown value. The API server moves `stringData` to `data`.
fn hide_data(secret: &mut Node, seed: &str) {
    let fields = [secret.remove("data"), secret.remove("stringData")];
    let entries = fields.iter().flatten().flat_map(Node::entries);

    let hidden = entries.filter_map(|entry| entry.key.text()).map(|key| {
        let marker = yaml::unknown::marker(&format!("{seed}#{key}"));
        (
            key.clone(),
            Node::string(STANDARD.encode(marker.as_bytes())),
        )
    });
    secret.insert("data", Node::map(hidden));
}

impl Cluster for View {
    fn find(&self, query: &Query) -> Vec<Data> {
        let entries = self.entries(query).into_iter();
        entries.map(|entry| self.live_object(entry)).collect()
    }
}

impl fmt::Debug for View {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("View").finish_non_exhaustive()
    }
}

/// Returns the components that apply their objects before a release is rendered: its parents, their
/// dependencies and its own, and the children that those dependencies wait for.
pub(super) fn awaited(
    rendered: &RenderedEntrypoint,
    release: &Component,
) -> BTreeSet<ComponentKey> {
    let components = &rendered.components;
    let mut seen = BTreeSet::new();
    let mut pending = vec![(release, false)];

    while let Some((component, is_ready)) = pending.pop() {
        if !seen.insert((&component.key, is_ready)) {
            continue;
        }
        let parents = component.parents.iter();
        pending.extend(parents.filter_map(|index| Some((components.get(*index)?, false))));

        for other in components {
            let mut parents = other.parents.iter().filter_map(|at| components.get(*at));
            let is_child = parents.any(|parent| std::ptr::eq(parent, component));
            if depends_on(component, other) || is_ready && is_child && checks(component, other) {
                pending.push((other, true));
            }
        }
    }

    seen.into_iter().map(|(key, _)| key.clone()).collect()
}

fn depends_on(component: &Component, other: &Component) -> bool {
    let mut dependencies = component.spec.depends_on().iter();
    other.key.kind == component.key.kind
        && other.home == component.home
        && dependencies.any(|it| it.name == other.key.name && it.namespace == other.key.namespace)
}

/// Whether a Kustomization checks the health of one of its children.
fn checks(parent: &Component, child: &Component) -> bool {
    let listed = parent.field(&["spec", "healthChecks"]);
    let mut listed = listed.into_iter().flat_map(Node::items);
    parent.field(&["spec", "wait"]).and_then(Node::as_bool) == Some(true)
        || listed.any(|check| check.str_at(&["name"]) == Some(child.key.name.as_str()))
}
