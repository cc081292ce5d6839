//! Indexes for explaining unresolved imports without scanning all objects for each.

use config::Producer;
use ecow::EcoString;
use model::{Object, ObjectId, RenderedEntrypoint};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Span;

use crate::build::exports::Exports;
use crate::build::preexisting::Preexisting;
use crate::build::producers;
use crate::types::{
    ClusterResourceRef, Export, Import, NameKey, Names, ProducedBy, ResourceRef, is_custom,
    object_id, resource,
};

/// The number of names on either side of a name, in sorted order, that are compared with it.
const MAX_NEIGHBOURS: usize = 128;

/// A kind, and a name or namespace in a cluster.
type Key = (EcoString, NameKey);

/// Exports and custom resources by name and namespace. Built on first use.
#[derive(Default)]
pub(crate) struct SearchIndex {
    /// The sorted names of the exports in each namespace.
    names: FxHashMap<Key, Vec<EcoString>>,
    /// Those of `names` that contain an unknown value.
    patterns: FxHashMap<Key, Vec<(EcoString, Span)>>,
    /// The sorted namespaces of the exports of each name.
    namespaces: FxHashMap<Key, Vec<EcoString>>,
    /// The created namespaces, by cluster.
    pub created_namespaces: FxHashMap<EcoString, Names<()>>,
    /// The custom resources that may create undescribed objects, by namespace.
    pub undescribed: FxHashMap<NameKey, Vec<ObjectId>>,
    /// The objects that may generate others anywhere, by cluster.
    pub generators: FxHashMap<EcoString, Vec<ObjectId>>,
    /// The resources that anything imports.
    pub imported: FxHashSet<ClusterResourceRef>,
    /// The namespaces in which Git has pods or Services.
    pub with_workloads: FxHashSet<NameKey>,
    /// The kinds of which Git defines an object, other than in a chart or as a part of Flux.
    managed: FxHashSet<Key>,
}

fn key(target: &ClusterResourceRef, name: &str) -> Key {
    (
        target.item.kind().into(),
        NameKey::new(&target.cluster, name),
    )
}

impl SearchIndex {
    pub fn new(
        world: &RenderedEntrypoint,
        ranked: &[usize],
        exports: &Exports,
        imports: &[Import],
        declared: &[Producer],
        given: &Preexisting<'_>,
    ) -> Self {
        let mut index = SearchIndex::default();
        index
            .imported
            .extend(imports.iter().map(|import| import.place.clone()));
        for (target, producers) in exports.iter() {
            index.add_export(
                target,
                producers.first().map_or(Span::NONE, |first| first.span),
            );
            let is_defined = |export: &Export| match &export.how {
                _ if world.components[export.component].key.kind.installs_chart() => false,
                // An ExternalSecret or SealedSecret stands for the Secret, but a Certificate does not.
                ProducedBy::Derived(kind) => kind.contains(target.item.kind()),
                _ => true,
            };
            let is_flux_crd = target.item.defined_group().is_some_and(kubeapi::is_flux);
            if producers.iter().any(is_defined) && !given.has_bootstrap(target) && !is_flux_crd {
                index.managed.insert(key(target, ""));
            }
        }
        for list in index
            .names
            .values_mut()
            .chain(index.namespaces.values_mut())
        {
            list.sort();
        }
        for (at, component) in ranked
            .iter()
            .filter_map(|at| Some((*at, world.components.get(*at)?)))
        {
            for (position, object) in component.objects().iter().enumerate() {
                if object.identity.kind == "Service"
                    || catalog::pods::template(resource(object)).is_some()
                {
                    let namespace = NameKey::new(&component.cluster, &object.identity.namespace);
                    index.with_workloads.insert(namespace);
                }
                if is_custom(&object.identity.group)
                    && producers::matching(declared, object).next().is_none()
                {
                    index.add_custom(&component.cluster, object_id(at, position), object);
                }
            }
        }
        index
    }

    fn add_export(&mut self, target: &ClusterResourceRef, span: Span) {
        if let ResourceRef::Namespace(name) = &target.item {
            self.created_namespaces
                .entry(target.cluster.clone())
                .or_default()
                .insert(name.clone(), ());
        }
        let ResourceRef::Object {
            namespace, name, ..
        } = &target.item
        else {
            return;
        };
        // kustomize sets a namespace on cluster-scoped custom resources too.
        let namespace = if target.item.kind().ends_with("ClusterIssuer") {
            ""
        } else {
            namespace
        };
        self.names
            .entry(key(target, namespace))
            .or_default()
            .push(name.clone());
        self.namespaces
            .entry(key(target, name))
            .or_default()
            .push(namespace.into());
        if yaml::unknown::contains(name) {
            self.patterns
                .entry(key(target, namespace))
                .or_default()
                .push((name.clone(), span));
        }
    }

    fn add_custom(&mut self, cluster: &EcoString, id: ObjectId, object: &Object) {
        if object.identity.group.ends_with("kyverno.io")
            || object.identity.kind == "PushSecret"
            || object
                .node
                .path(&["spec", "writeOutputsToSecret"])
                .is_some()
        {
            self.generators.entry(cluster.clone()).or_default().push(id);
        } else if catalog::may_create_undescribed(resource(object)) {
            self.undescribed
                .entry(NameKey::new(cluster, &object.identity.namespace))
                .or_default()
                .push(id);
        }
    }

    /// Returns the names of the exports with the kind and namespace of `target`, or of many, those
    /// that sort next to it.
    pub fn siblings(&self, target: &ClusterResourceRef) -> &[EcoString] {
        let (namespace, name) = target.item.namespaced_name();
        let names = self
            .names
            .get(&key(target, namespace))
            .map_or(&[][..], Vec::as_slice);
        let at = names.partition_point(|other| other.as_str() < name);
        &names[at.saturating_sub(MAX_NEIGHBOURS)..names.len().min(at + MAX_NEIGHBOURS)]
    }

    /// Whether Git defines an object of the kind of `target`.
    pub fn manages(&self, target: &ClusterResourceRef) -> bool {
        self.managed.contains(&key(target, ""))
    }

    /// Returns the partly unknown names of the exports with the kind and namespace of `target`.
    pub fn patterns(&self, target: &ClusterResourceRef) -> &[(EcoString, Span)] {
        self.patterns
            .get(&key(target, target.item.namespaced_name().0))
            .map_or(&[], Vec::as_slice)
    }

    /// Returns the namespaces of the exports with the kind and name of `target`.
    pub fn namespaces(&self, target: &ClusterResourceRef) -> &[EcoString] {
        self.namespaces
            .get(&key(target, target.item.namespaced_name().1))
            .map_or(&[], Vec::as_slice)
    }
}
