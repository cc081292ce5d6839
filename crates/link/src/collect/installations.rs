//! Finds the controllers of the catalog among workloads and unrendered releases.

use std::sync::{Arc, OnceLock};

use catalog::SOURCE_GROUP;
use catalog::internal::{Catalog, Controller, Coverage, Release};
use ecow::EcoString;
use kubeapi::internal::image::ImageParts;
use model::{Component, Container, HelmReleaseSpec, Object, RenderedEntrypoint, Spec, State};
use yaml::{Node, Span};

use crate::collect::settings;

/// A container or unrendered release that runs a controller.
#[derive(Clone, Debug)]
pub struct Installation {
    /// The controller, by index in [`Catalog::controllers`].
    pub controller: usize,
    /// The version, if it is pinned.
    pub release: Option<Release>,
    /// The component, by index.
    pub component: usize,
    /// The cluster in which it runs.
    pub cluster: EcoString,
    /// The location of the version.
    pub span: Span,
    /// Its workload or HelmRelease.
    pub object: Arc<Node>,
    /// `self` in conditions.
    pub settings: Node,
    /// Whether something that cannot be read may change the settings.
    pub is_uncertain: bool,
    /// The result for each feature of the controller.
    pub(crate) coverage: Vec<OnceLock<Coverage>>,
}

/// Whether a container of an object has the image of a controller.
pub(crate) fn runs_controller(object: &Object, catalog: &Catalog) -> bool {
    let mut images = Container::all(object).filter_map(image);
    images.any(|(repository, ..)| catalog.controllers().any(|it| it.has_image(repository)))
}

/// Returns the repository, tag and location of a long-running container's image.
fn image(container: Container<'_>) -> Option<(&str, &str, Span)> {
    let node = container.node.get("image").filter(|_| !container.is_init)?;
    let parts = ImageParts::new(node.text()?);
    Some((parts.repository, parts.tag.unwrap_or_default(), node.span))
}

/// Looks up a manifest by its cluster, and its group, kind, namespace and name.
type FindManifest<'a> = &'a dyn Fn(&str, [&str; 4]) -> Option<&'a Node>;

/// The inputs of the search.
pub(crate) struct Search<'a> {
    pub world: &'a RenderedEntrypoint,
    pub catalog: &'a Catalog,
    pub manifest: FindManifest<'a>,
}

impl<'a> Search<'a> {
    pub fn run(
        &self,
        ranked: &[usize],
        runs_controller: impl Fn(usize, usize) -> bool,
        values: &[Option<Node>],
    ) -> Vec<Installation> {
        let mut found = Vec::new();
        for &at in ranked {
            let objects = self.world.components[at].objects().iter();
            let mut workloads =
                Vec::from_iter(objects.enumerate().filter(|it| runs_controller(at, it.0)));
            // Findings name the first installation, whatever the order of the manifests.
            workloads.sort_by_key(|(_, object)| &object.identity);
            for (_, object) in workloads {
                for container in Container::all(object) {
                    self.in_container(at, object, container, &mut found);
                }
            }
            self.in_release(at, values[at].as_ref(), &mut found);
        }

        found
    }

    fn controllers(&self) -> impl Iterator<Item = (usize, &'a Controller)> {
        self.catalog.controllers().enumerate()
    }

    fn in_container(
        &self,
        at: usize,
        object: &Object,
        container: Container<'_>,
        found: &mut Vec<Installation>,
    ) {
        let Some((repository, tag, span)) = image(container) else {
            return;
        };

        let (component, namespace) = (&self.world.components[at], &object.identity.namespace);
        let no_data = Node::null();
        let config_maps = |name: &str| {
            let found = (self.manifest)(&component.cluster, ["", "ConfigMap", namespace, name])?;
            found
                .get("data")
                .or(found.get("binaryData").is_none().then_some(&no_data))
        };

        for (index, controller) in self.controllers().filter(|it| it.1.has_image(repository)) {
            let is_other = |word: &str| controller.other_commands.iter().any(|it| it == word);
            if settings::arguments(container)
                .filter_map(Node::as_str)
                .any(is_other)
            {
                continue;
            }

            found.push(Installation {
                controller: index,
                release: Release::of_image(tag),
                component: at,
                cluster: component.cluster.clone(),
                span,
                object: object.node.clone(),
                settings: settings::of_container(controller, container, namespace, &config_maps),
                is_uncertain: self.has_unknown_values(component),
                coverage: vec![OnceLock::new(); controller.features.len()],
            });
        }
    }

    fn in_release(&self, at: usize, values: Option<&Node>, found: &mut Vec<Installation>) {
        let component = &self.world.components[at];
        let (State::Opaque(_), Spec::HelmRelease(spec), Some(object)) =
            (&component.state, &component.spec, &component.object)
        else {
            return;
        };
        let Some((chart, version)) = self.chart(component, spec) else {
            return;
        };

        let chart = chart.rsplit('/').next().unwrap_or(chart);
        for (index, controller) in self.controllers().filter(|it| it.1.has_chart(chart)) {
            let values = values.cloned().unwrap_or_else(Node::null);
            // The version of the chart says nothing about another image.
            let has_own_image = values
                .str_at(&["image", "tag"])
                .is_some_and(|it| !it.is_empty());
            let version = version.filter(|_| !has_own_image && !component.suspended);
            let namespace = component.default_namespace().map_or("", |it| it);
            found.push(Installation {
                controller: index,
                release: version.and_then(|it| Release::of_chart(it.text()?)),
                component: at,
                cluster: component.cluster.clone(),
                span: version.map_or(component.span(), |it| it.span),
                object: object.node.clone(),
                settings: settings::of_values(controller, values, namespace),
                is_uncertain: component.suspended
                    || component.field(&["spec", "postRenderers"]).is_some()
                    || component
                        .field(&["spec", "chart", "spec", "valuesFiles"])
                        .is_some()
                    || self.has_unknown_values(component),
                coverage: vec![OnceLock::new(); controller.features.len()],
            });
        }
    }

    /// Whether an entry of `valuesFrom` cannot be read.
    fn has_unknown_values(&self, release: &Component) -> bool {
        let is_readable = |entry: &Node| {
            let (kind, name) = (entry.str_at(&["kind"])?, entry.str_at(&["name"])?);
            let source = (self.manifest)(&release.home, ["", kind, &release.key.namespace, name])?;
            let key = entry.str_at(&["valuesKey"]).unwrap_or("values.yaml");
            let text = model::internal::secret_value(source, key)?;
            Some(!yaml::unknown::is_marker(text.trim()) && !text.starts_with("ENC["))
        };
        let entries = release.field(&["spec", "valuesFrom"]).into_iter();
        entries
            .flat_map(Node::items)
            .any(|it| is_readable(it) != Some(true))
    }

    /// Returns the name or path of a release's chart, and its version.
    fn chart(
        &self,
        release: &'a Component,
        spec: &'a HelmReleaseSpec,
    ) -> Option<(&'a str, Option<&'a Node>)> {
        let source = spec.source.as_ref()?;
        let manifest = || {
            let key = [SOURCE_GROUP, &source.kind, &source.namespace, &source.name];
            (self.manifest)(&release.home, key)?.get("spec")
        };
        match source.kind.as_str() {
            "HelmRepository" => {
                let version = release.field(&["spec", "chart", "spec", "version"]);
                Some((spec.chart.as_ref()?, version))
            }
            "HelmChart" => {
                let spec = manifest()?;
                Some((spec.str_at(&["chart"])?, spec.get("version")))
            }
            "OCIRepository" => {
                let spec = manifest()?;
                let version = spec.path(&["ref", "semver"]).or(spec.path(&["ref", "tag"]));
                Some((spec.str_at(&["url"])?, version))
            }
            _ => Some((spec.chart.as_ref()?, None)),
        }
    }
}
