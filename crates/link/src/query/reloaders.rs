//! Decides whether a controller restarts a workload whose ConfigMap or Secret changes.

use std::cell::Cell;

use catalog::SOURCE_GROUP;
use catalog::internal::{Catalog, Controller, ReloadEvent, Reloads, Skip};
use ecow::EcoString;
use kubeapi::internal::selector::{Label, NAMESPACE_NAME, is_known};
use kubeapi::internal::workload::Pod;
use kustomize::label_selector::LabelSelector;
use model::{Object, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use yaml::{Node, Span};

use crate::collect::installations::{Search, runs_controller};
use crate::collect::settings;

/// A ConfigMap or Secret that gets new values.
#[derive(Clone, Copy)]
pub struct ChangedConfig<'a> {
    /// `ConfigMap` or `Secret`.
    pub kind: &'a str,
    /// Its name.
    pub name: &'a str,
    /// Its manifest, or that of the object that creates it.
    pub manifest: &'a Object,
}

/// The reaction of a controller to a change. Each variant has the controller's name.
pub enum Reload<'a> {
    /// It restarts the workload.
    Restarts(&'a str),
    /// It would if the workload requested that.
    NotRequested(&'a str, &'a Reloads),
    /// A setting of the installation at this location, or an annotation, prevents that.
    Skipped(&'a str, &'a Skip, Span),
    /// The workload requests it, and Git does not install the controller.
    NotInstalled(&'a str),
}

struct Reloader<'a> {
    controller: &'a Controller,
    cluster: EcoString,
    settings: Node,
    span: Span,
}

/// Manifests by cluster, kind, namespace and name.
type Manifests<'a> = FxHashMap<[EcoString; 4], &'a Node>;

/// The installations of the controllers that have `reloads` in the catalog.
pub struct Reloaders<'a> {
    catalog: &'a Catalog,
    installed: Vec<Reloader<'a>>,
    manifests: Manifests<'a>,
}

impl<'a> Reloaders<'a> {
    /// Finds them in an entrypoint, which need not be linked.
    pub fn new(world: &'a RenderedEntrypoint, catalog: &'a Catalog) -> Self {
        let manifests = manifests(world);
        let values = model::internal::all_effective_values(world);
        let search = Search {
            world,
            catalog,
            manifest: &|cluster, [_, kind, namespace, name]| {
                manifests
                    .get(&[cluster, kind, namespace, name].map(EcoString::from))
                    .copied()
            },
        };
        let found = search.run(
            &Vec::from_iter(0..world.components.len()),
            |at, object| runs_controller(&world.components[at].objects()[object], catalog),
            &values,
        );

        let mut installed = Vec::new();
        for (index, controller) in catalog.controllers().enumerate() {
            if controller.reloads.is_none() {
                continue;
            }
            let mut add = |cluster: &str, settings, span| {
                installed.push(Reloader {
                    controller,
                    cluster: cluster.into(),
                    settings,
                    span,
                });
            };

            let own = found.iter().filter(|it| it.controller == index);
            for installation in own.clone() {
                if installation
                    .object
                    .path(&["spec", "replicas"])
                    .and_then(Node::as_i64)
                    != Some(0)
                {
                    add(
                        &installation.cluster,
                        installation.settings.clone(),
                        installation.span,
                    );
                }
            }

            // Of a remote Kustomization, a failed release or a helmfile, only the name shows it.
            for (at, component) in world.components.iter().enumerate() {
                let mut names = component.chart().into_iter().chain([&component.key.name]);
                if !component.is_rendered()
                    && names.any(|name| controller.is_suggested_by(name))
                    && own.clone().all(|it| it.component != at)
                {
                    let values = values[at].clone().unwrap_or_else(Node::null);
                    let namespace = component.default_namespace().map_or("", |it| it);
                    add(
                        &component.cluster,
                        settings::of_values(controller, values, namespace),
                        component.span(),
                    );
                }
            }

            // Flux takes over a release of the bootstrap, with its own values.
            let mut releases = world.helmfiles.iter();
            if let Some(release) = releases.find(|it| controller.is_suggested_by(&it.name))
                && own.clone().all(|it| !it.cluster.is_empty())
            {
                add("", defaults(controller), release.span);
            }
        }

        Reloaders {
            catalog,
            installed,
            manifests,
        }
    }

    /// Returns the reaction that comes closest to a restart, if any controller is concerned.
    pub fn react(
        &self,
        cluster: &str,
        workload: &Object,
        pod: &Pod,
        config: ChangedConfig<'_>,
    ) -> Option<Reload<'a>> {
        let namespace = workload.identity.namespace.as_str();
        let target = self.describe(config, namespace, pod);
        let manifest = self
            .manifests
            .get(&[cluster, "Namespace", "", namespace].map(EcoString::from));
        let unset = Node::null();
        let event = ReloadEvent {
            settings: &unset,
            workload: &workload.node,
            config: &target,
            namespace: manifest.and_then(|it| it.get("metadata")),
        };

        let mut closest = None;
        for reloader in self.installed.iter().filter(|it| it.cluster == cluster) {
            let controller = reloader.controller;
            let (name, reloads) = (controller.name.as_str(), controller.reloads.as_ref()?);
            let event = ReloadEvent {
                settings: &reloader.settings,
                ..event
            };
            if let Some(skip) = reloads.skip(event, rejects) {
                closest.get_or_insert(Reload::Skipped(name, skip, reloader.span));
                continue;
            }

            // Unknown flags must not make every workload look annotated.
            let is_requested = reloads.is_requested(event);
            if is_requested.unwrap_or_else(|| is_requested_by_default(controller, event)) {
                return Some(Reload::Restarts(name));
            }
            closest = Some(Reload::NotRequested(name, reloads));
        }

        closest.or_else(|| {
            let mut controllers = self.catalog.controllers();
            let missing = controllers.find(|it| is_requested_by_default(it, event))?;
            Some(Reload::NotInstalled(&missing.name))
        })
    }

    /// Returns `target` for the conditions of the catalog.
    fn describe(&self, config: ChangedConfig<'_>, namespace: &str, pod: &Pod) -> Node {
        let mapping = |metadata: Option<&Node>, key: &str| {
            let found = metadata
                .and_then(|it| it.get(key))
                .filter(|it| !it.is_null());
            found.cloned().unwrap_or_else(|| Node::map::<&str>([]))
        };
        let metadata = self.catalog.config_metadata(&config.manifest.node);
        let is_used = pod
            .sources()
            .any(|it| it.kind == config.kind && it.name == config.name);

        Node::map([
            ("kind", Node::string(config.kind)),
            ("name", Node::string(config.name)),
            ("namespace", Node::string(namespace)),
            ("labels", mapping(metadata, "labels")),
            ("annotations", mapping(metadata, "annotations")),
            (
                "podAnnotations",
                mapping(pod.template.get("metadata"), "annotations"),
            ),
            ("isUsed", Node::bool(is_used)),
        ])
    }
}

fn defaults(controller: &Controller) -> Node {
    settings::of_values(controller, Node::null(), "")
}

fn is_requested_by_default(controller: &Controller, event: ReloadEvent<'_>) -> bool {
    controller.reloads.as_ref().is_some_and(|reloads| {
        let settings = &defaults(controller);
        reloads.is_requested(ReloadEvent { settings, ..event }) == Some(true)
    })
}

/// Indexes the objects that can have settings, the name of a chart, or the labels of a namespace.
fn manifests(world: &RenderedEntrypoint) -> Manifests<'_> {
    let mut found = Manifests::default();
    for component in &world.components {
        for object in component.objects() {
            let identity = &object.identity;
            if identity.group.is_empty() || identity.group == SOURCE_GROUP {
                let key = [
                    &component.cluster,
                    &identity.kind,
                    &identity.namespace,
                    &identity.name,
                ];
                found
                    .entry(key.map(EcoString::clone))
                    .or_insert(&*object.node);
            }
        }
    }
    found
}

/// Whether the labels in `metadata` certainly fail a selector in its text form.
fn rejects(selector: &str, metadata: &Node) -> bool {
    let Ok(selector) = LabelSelector::parse(selector) else {
        return false;
    };

    let is_certain = Cell::new(true);
    let matches = selector.matches(|key| {
        match catalog::internal::applied_label(metadata.get("labels"), key) {
            _ if key == NAMESPACE_NAME => metadata.str_at(&["name"]),
            Label::Value(value) if is_known(value) => Some(value),
            Label::Absent => None,
            _ => {
                is_certain.set(false);
                None
            }
        }
    });
    !matches && is_certain.get()
}
