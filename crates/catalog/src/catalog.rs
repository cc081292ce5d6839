//! The built-in entries together with those of a repository.

use std::fmt;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, LazyLock};

use config::internal::{Many, parse};
use config::{Error, Producer};
use kubeapi::Scope as ObjectScope;
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::SourceMap;

use crate::budget::Budget;
use crate::controllers::Controller;
use crate::dialects::Dialect;
use crate::expression::{Scope, applies};
use crate::families::{ExternalKinds, Family};
use crate::format::{
    ANY, Convention, Creation, Destination, Entry, File, Group, Installation, Kind, KindName,
    Platform, Preexisting,
};
use crate::ineffective::Review;
use crate::path::Template;
use crate::programs::Program;
use crate::runtime::tables::Tables;
use crate::types::{GroupKind, Resource};

/// The name and text of each file in `data`.
pub const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

static BUILT_IN: LazyLock<Catalog> = LazyLock::new(|| Catalog::embedded(FILES));

/// The behaviour of kinds. Cheap to clone. The default has the built-in entries.
#[derive(Clone)]
pub struct Catalog {
    layers: Vec<Arc<AssertUnwindSafe<Layer>>>,
    /// The catalogs that a union consists of.
    pub(crate) revisions: Vec<Catalog>,
}

/// The contents of several files.
#[derive(Default)]
pub(crate) struct Layer {
    by_group: FxHashMap<String, Vec<Entry>>,
    pub installs: Vec<Installation>,
    pub preexisting: Vec<Preexisting>,
    pub platforms: Vec<Platform>,
    pub review: Review,
    pub conventions: Vec<Convention>,
    pub adds_keys: Vec<String>,
    pub controllers: Vec<Controller>,
    pub programs: Vec<Program>,
    pub dialects: Vec<Dialect>,
    pub families: Vec<Family>,
    pub external_kinds: Vec<ExternalKinds>,
    pub runtime: Tables,
    budget: Arc<Budget>,
}

impl Layer {
    fn add(&mut self, entries: impl IntoIterator<Item = Entry>) {
        for entry in entries {
            let of_group = self.by_group.entry(entry.group.0.clone()).or_default();
            of_group.push(entry);
        }
    }
}

impl FromIterator<File> for Layer {
    fn from_iter<I: IntoIterator<Item = File>>(files: I) -> Self {
        let mut layer = Layer::default();
        for file in files {
            layer.add(file.kinds.into_iter().map(|it| it.value));
            layer
                .controllers
                .extend(file.controllers.into_iter().map(|it| it.value));
            layer.programs.extend(file.programs);
            layer.dialects.extend(file.dialects);
            layer.families.extend(file.families);
            layer.external_kinds.extend(file.external_kinds);
            layer.runtime.append(file.runtime);

            for installation in file.installs {
                layer.platforms.extend(Platform::of(&installation));
                layer.installs.push(installation.value);
            }

            layer
                .preexisting
                .extend(file.preexisting.into_iter().map(|it| it.value));
            layer
                .platforms
                .extend(file.platforms.into_iter().map(|it| it.value));
            layer.conventions.extend(file.conventions);
            layer.adds_keys.extend(file.adds_keys.0);
        }

        layer
    }
}

impl Default for Catalog {
    fn default() -> Self {
        BUILT_IN.clone()
    }
}

impl fmt::Debug for Catalog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Catalog").finish_non_exhaustive()
    }
}

impl Catalog {
    /// Returns the built-in entries.
    pub fn built_in() -> &'static Catalog {
        &BUILT_IN
    }

    /// Parses built-in files. Tests check them, so expressions are compiled only when they are needed.
    pub(crate) fn embedded(files: &[(&str, &str)]) -> Catalog {
        let sources = SourceMap::new();
        let files = files.iter().map(|(name, text)| parse(name, text, &sources));
        let layer = files.flatten().flatten().collect();
        Catalog {
            layers: vec![Arc::new(AssertUnwindSafe(layer))],
            revisions: Vec::new(),
        }
    }

    /// Whether it has only the built-in entries.
    pub fn is_built_in(&self) -> bool {
        matches!(&self.layers[..], [layer] if Arc::ptr_eq(layer, &BUILT_IN.layers[0]))
    }

    /// Adds files, given by name and text, to the built-in entries and to `sources`.
    ///
    /// # Errors
    ///
    /// Returns the first malformed entry.
    pub fn parse<'a>(
        files: impl IntoIterator<Item = (&'a str, &'a str)>,
        sources: &SourceMap,
    ) -> Result<Catalog, Error> {
        let (mut parsed, budget) = (Vec::new(), Arc::default());
        let mut review = Review::default();
        for (name, text) in files {
            if let Some(mut file) = parse::<File>(name, text, sources)? {
                file.check(&budget)?;
                review.add(&file, sources);
                parsed.push(file);
            }
        }

        check_feature_names(&parsed)?;
        check_validations(&parsed)?;
        check_dialect_names(&parsed)?;
        Ok(BUILT_IN.with(Layer {
            budget,
            review,
            ..parsed.into_iter().collect()
        }))
    }

    /// Returns the catalog for one entrypoint, with the `producers` of a configuration.
    pub fn with_producers(&self, producers: &[Producer]) -> Catalog {
        self.layers().for_each(|layer| layer.budget.refill());
        if producers.is_empty() {
            return self.clone();
        }

        let creation = |object: &config::ProducedObject| Creation {
            kind: Many(vec![Kind(GroupKind::new("", object.kind.as_str()))]),
            name: Many(Vec::from_iter(Template::parse(&object.name))),
            namespace: object
                .namespace
                .as_ref()
                .and_then(|template| Template::parse(template).map(Destination::One)),
            keys: object.keys.as_ref().map(|keys| Many(keys.value.clone())),
            ..Creation::default()
        };

        let mut layer = Layer::default();
        layer.add(producers.iter().map(|producer| Entry {
            group: Group(producer.group.value.clone()),
            kind: Many(vec![KindName(producer.kind.value.clone())]),
            creates: producer.creates.iter().map(creation).collect(),
            complete: true,
            ..Entry::default()
        }));

        self.with(layer)
    }

    /// Adds the entries of another revision, for objects that only that revision has. An object
    /// holds data if either revision says so.
    pub fn union(&self, other: &Catalog) -> Catalog {
        let is_own = |layer: &&Arc<_>| !self.layers.iter().any(|known| Arc::ptr_eq(known, layer));
        let layers = other.layers.iter().filter(is_own).chain(&self.layers);
        Catalog {
            layers: layers.cloned().collect(),
            revisions: vec![self.clone(), other.clone()],
        }
    }

    /// Adds a layer that takes precedence.
    fn with(&self, layer: Layer) -> Catalog {
        let mut layers = vec![Arc::new(AssertUnwindSafe(layer))];
        layers.extend_from_slice(&self.layers);
        Catalog {
            layers,
            revisions: Vec::new(),
        }
    }

    pub(crate) fn layers(&self) -> impl Iterator<Item = &Layer> {
        self.layers.iter().map(|layer| &layer.0)
    }

    /// Iterates over the entries of a kind, regardless of their conditions.
    pub(crate) fn entries_of(&self, group: &str, kind: &str) -> impl Iterator<Item = &Entry> {
        let groups = [Some(group), (!group.is_empty()).then_some(ANY)];
        let is_named = move |own: &KindName| own.0 == ANY || own.0.eq_ignore_ascii_case(kind);
        self.layers()
            .flat_map(move |layer| groups.map(|group| layer.by_group.get(group?)))
            .flatten()
            .flatten()
            .filter(move |entry| entry.kind.iter().any(is_named))
    }

    /// Iterates over the entries that have a `fact` and apply to an object. `if_unknown` decides
    /// where that depends on an unknown value.
    pub(crate) fn entries(
        &self,
        object: Resource<'_>,
        if_unknown: bool,
        fact: impl Fn(&Entry) -> bool,
    ) -> impl Iterator<Item = &Entry> {
        self.entries_of(object.group, object.kind)
            .filter(move |entry| {
                fact(entry)
                    && entry.meter.iter().all(|(budget, weight)| {
                        budget.spend(weight.saturating_mul(size(object.node)))
                    })
                    && applies(&entry.when, &entry.unless, Scope::of(object)).unwrap_or(if_unknown)
            })
    }

    /// Whether an entry with a `fact` certainly applies to an object.
    pub(crate) fn has(&self, object: Resource<'_>, fact: impl Fn(&Entry) -> bool) -> bool {
        self.entries(object, false, fact).next().is_some()
    }

    /// Whether the objects of a kind have no namespace. A custom kind without an entry is classified
    /// by its name.
    pub fn is_cluster_scoped(&self, group: &str, kind: &str) -> bool {
        let is_named_so = || {
            kind.strip_prefix("Cluster")
                .is_some_and(|rest| !rest.is_empty())
                || kind.ends_with("ClusterIssuer")
                || kind.ends_with("Class")
        };
        kubeapi::scope(group, kind)
            .map(|scope| scope == ObjectScope::Cluster)
            .or_else(|| {
                self.entries_of(group, kind)
                    .find_map(|it| it.cluster_scoped)
            })
            .unwrap_or_else(is_named_so)
    }

    /// Whether the objects of a kind can send traffic to a backend.
    pub fn may_route(&self, group: &str, kind: &str) -> bool {
        let mut rules = self.entries_of(group, kind).flat_map(Entry::rules);
        rules.any(|rule| matches!(rule.role, Some(crate::format::Role::Backend)))
    }

    /// Whether an object fails health checks until it is reconciled.
    pub fn is_unhealthy_until_reconciled(&self, object: Resource<'_>) -> bool {
        self.has(object, |entry| entry.unhealthy_until_reconciled)
    }

    /// Whether the entries of the repository were given up, because they take too much work.
    pub fn is_exhausted(&self) -> bool {
        self.layers().any(|layer| layer.budget.is_exhausted())
    }
}

/// Rejects a `without` that names no feature, because it would never apply.
fn check_feature_names(files: &[File]) -> Result<(), Error> {
    let own = files.iter().flat_map(|file| &file.controllers);
    let controllers = own.map(|it| &it.value).chain(BUILT_IN.controllers());
    let features = controllers.flat_map(|it| &it.features);
    let known: FxHashSet<&String> = features.map(|it| &it.name).collect();
    let entries = files.iter().flat_map(|file| &file.kinds);
    let mut names = entries
        .flat_map(|it| it.failures())
        .flat_map(|it| &it.without);
    match names.find(|name| !known.contains(&name.value)) {
        Some(name) => Err(Error {
            span: Some(name.span),
            ..Error::new(format!("unknown feature `{}`", name.value))
        }
        .with_help("add it to the `features` of an item of `controllers`")),
        None => Ok(()),
    }
}

/// Checks each `validation`, whose controller can be in another file.
fn check_validations(files: &[File]) -> Result<(), Error> {
    let own = files.iter().flat_map(|file| &file.controllers);
    let controllers = own.map(|it| &it.value).chain(BUILT_IN.controllers());
    let known: FxHashSet<&str> = controllers.map(|it| it.name.as_str()).collect();

    let entries = files.iter().flat_map(|file| &file.kinds);
    entries
        .flat_map(|entry| &entry.validation)
        .try_for_each(|validation| validation.check(|name| known.contains(name)))
}

/// Rejects the name of a dialect that no file describes.
fn check_dialect_names(files: &[File]) -> Result<(), Error> {
    let own = files.iter().flat_map(|file| &file.dialects);
    let known: FxHashSet<&String> = own.chain(BUILT_IN.dialects()).map(|it| &it.name).collect();

    for entry in files.iter().flat_map(|file| &file.kinds) {
        let of_templates = entry.go_templates.iter().flat_map(|it| it.dialects.iter());
        let mut names = entry
            .selects
            .iter()
            .flat_map(|it| &it.dialect)
            .chain(of_templates);
        if let Some(name) = names.find(|name| !known.contains(name)) {
            let error = Error {
                span: Some(entry.span),
                ..Error::new(format!("unknown dialect `{name}`"))
            };
            return Err(error.with_help("add it to the section `dialects`"));
        }
    }
    Ok(())
}

fn size(node: &yaml::Node) -> usize {
    let children = node.entries().iter().map(|entry| &entry.value);
    1 + children.chain(node.items()).map(size).sum::<usize>()
}
