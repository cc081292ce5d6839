//! The objects that select a release of Flux without naming it: ranges, charts and images.

mod fields;
pub(crate) mod refusals;

use ecow::{EcoString, eco_format};
use kubeapi::internal::image::ImageParts;
use model::Object;
use yaml::Node;

use crate::objects::controllers::table::{Program, Release, parse_release};
use crate::objects::controllers::{self, KUSTOMIZE};
use crate::objects::instance::flux_version::Distribution;
use crate::objects::spec::{HELM_GROUP, SOURCE_GROUP};
use crate::support::version_range::is_exact;

/// The name of the artifact with Flux's install manifests, whose tags are the releases of Flux.
const MANIFESTS: &str = "flux-manifests";

/// What the objects of a cluster reveal about its release of Flux. The first of each sort counts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Installers {
    pub(crate) distribution: Option<Distribution>,
    operator_image: Option<Release>,
    operator_chart: Option<Release>,
    /// The release that has the version of kustomize-controller's image.
    of_image: Option<EcoString>,
    /// The release in the community's flux2 chart, or in a source of Flux's manifests.
    of_source: Option<EcoString>,
}

impl Installers {
    /// Reads a FluxInstance, a Deployment, a HelmRelease, or a source of a chart or of Flux's manifests.
    pub fn add(&mut self, object: &Object) {
        let Some(spec) = object.node.get("spec") else {
            return;
        };
        let identity = &object.identity;
        match (identity.group.as_str(), identity.kind.as_str()) {
            ("fluxcd.controlplane.io", "FluxInstance") => {
                self.distribution
                    .get_or_insert_with(|| Distribution::read(spec, false));
            }
            (HELM_GROUP, "HelmRelease") => {
                let field = |name| spec.str_at(&["chart", "spec", name]);
                self.add_source(field("chart"), field("version"));
            }
            (SOURCE_GROUP, "OCIRepository") => {
                let field = |name| spec.str_at(&["ref", name]);
                self.add_source(spec.str_at(&["url"]), field("semver").or(field("tag")));
            }
            (SOURCE_GROUP, "GitRepository") => {
                let url = spec.str_at(&["url"]).unwrap_or_default();
                let field = |name| spec.str_at(&["ref", name]);
                if url.trim_end_matches(".git").ends_with("/fluxcd/flux2") {
                    self.add_source(Some(MANIFESTS), field("tag").or(field("semver")));
                }
            }
            ("apps", "Deployment")
                if matches!(identity.name.as_str(), KUSTOMIZE | "flux-operator") =>
            {
                let containers = controllers::containers(&object.node);
                for image in containers.filter_map(|it| it.str_at(&["image"])) {
                    self.add_image(image);
                }
            }
            _ => {}
        }
    }

    /// Reads the values of a release whose chart is not rendered.
    pub fn add_values(&mut self, values: &Node) {
        if let Some(spec) = controllers::instance_in(values) {
            self.distribution
                .get_or_insert_with(|| Distribution::read(spec, true));
        }
    }

    fn add_source(&mut self, name: Option<&str>, version: Option<&str>) {
        let version = || {
            version
                .filter(|it| is_exact(it) || it.ends_with(".x"))
                .and_then(parse_release)
        };
        match name.and_then(|name| name.rsplit('/').next()) {
            Some("flux-operator") => self.operator_chart = self.operator_chart.or_else(version),
            Some(MANIFESTS) => {
                if let Some([2, minor, _]) = version() {
                    self.of_source
                        .get_or_insert_with(|| eco_format!("2.{minor}"));
                }
            }
            // The chart's `appVersion` has followed this rule in all versions that were read.
            Some("flux2") => {
                if let Some([2, minor @ 11..=18, _]) = version() {
                    self.of_source
                        .get_or_insert_with(|| eco_format!("2.{}", minor - 10));
                }
            }
            _ => {}
        }
    }

    fn add_image(&mut self, image: &str) {
        let parts = ImageParts::new(image);
        let version = parts.tag.and_then(parse_release);
        match parts.repository.rsplit('/').next() {
            Some("flux-operator") => self.operator_image = self.operator_image.or(version),
            Some(KUSTOMIZE) if self.of_image.is_none() => {
                let minor = version.and_then(|it| Program::named(KUSTOMIZE)?.flux_minor(it));
                self.of_image = minor.map(|minor| eco_format!("2.{minor}"));
            }
            _ => {}
        }
    }

    /// Fills unset fields from `other`.
    pub(crate) fn or(&mut self, other: &Installers) {
        self.distribution = self
            .distribution
            .take()
            .or_else(|| other.distribution.clone());
        self.operator_image = self.operator_image.or(other.operator_image);
        self.operator_chart = self.operator_chart.or(other.operator_chart);
        self.of_image = self.of_image.take().or_else(|| other.of_image.clone());
        self.of_source = self.of_source.take().or_else(|| other.of_source.clone());
    }

    pub(crate) fn operator(&self) -> Option<Release> {
        self.operator_image.or(self.operator_chart)
    }

    /// Returns the version or range of the FluxInstance.
    pub fn range(&self) -> Option<&str> {
        Some(&self.distribution.as_ref()?.range)
    }

    /// Returns the release of Flux, or a range if only its oldest minor version is known.
    pub(crate) fn version(&self) -> Option<EcoString> {
        match &self.distribution {
            Some(distribution) => distribution
                .select(self.operator())
                .or_else(|| distribution.open_range(self.operator())),
            None => self.of_image.clone().or_else(|| self.of_source.clone()),
        }
    }

    /// Returns the minor release of Flux 2, whatever the configuration states.
    pub fn minor(&self) -> Option<u16> {
        Some(schema::FluxRelease::parse(&self.version()?)?.0)
    }
}
