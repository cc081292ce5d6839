//! Manifests of OCI artifacts.

use serde::Deserialize;

/// The supported manifest media types.
pub(crate) const ACCEPT: &str = "application/vnd.oci.image.manifest.v1+json, \
    application/vnd.docker.distribution.manifest.v2+json, \
    application/vnd.oci.image.index.v1+json, \
    application/vnd.docker.distribution.manifest.list.v2+json";
/// The media type of a chart layer.
pub(crate) const HELM_CHART: &str = "application/vnd.cncf.helm.chart.content.v1.tar+gzip";

/// An image manifest or an image index.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Manifest {
    /// Absent in an index.
    #[serde(default)]
    pub config: Option<Descriptor>,
    #[serde(default)]
    pub layers: Vec<Descriptor>,
    /// The per-platform manifests of an index.
    #[serde(default)]
    pub manifests: Vec<Descriptor>,
}

/// A reference to a layer or manifest.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Descriptor {
    #[serde(default)]
    pub media_type: String,
    #[serde(default)]
    pub digest: String,
    #[serde(default)]
    pub size: u64,
    #[serde(default)]
    pub platform: Option<Platform>,
}

#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Platform {
    #[serde(default)]
    pub architecture: String,
    #[serde(default)]
    pub os: String,
    #[serde(default)]
    pub variant: Option<String>,
}

impl Descriptor {
    /// Whether it refers to an index.
    pub fn is_index(&self) -> bool {
        self.media_type.ends_with(".image.index.v1+json")
            || self.media_type.ends_with(".manifest.list.v2+json")
    }
}

impl Platform {
    /// Returns `os/architecture[/variant]`, or `None` for an attestation or another artifact.
    pub fn name(&self) -> Option<String> {
        let variant = self.variant.as_deref().unwrap_or_default();
        let name = format!("{}/{}/{variant}", self.os, self.architecture);
        (!matches!(self.architecture.as_str(), "" | "unknown"))
            .then(|| name.trim_end_matches('/').into())
    }
}

impl Manifest {
    pub fn read(bytes: &[u8]) -> Result<Manifest, serde_json::Error> {
        serde_json::from_slice(bytes)
    }

    /// Returns the entry of an index that the controllers use: `linux/amd64`, or else the
    /// first.
    pub fn platform(&self) -> Option<&Descriptor> {
        let is_usual = |found: &&Descriptor| {
            let platform = found.platform.as_ref();
            platform.is_some_and(|p| p.os == "linux" && p.architecture == "amd64")
        };
        let usual = self.manifests.iter().find(is_usual);
        usual.or_else(|| self.manifests.first())
    }

    /// Returns the first layer, or the first with `media_type` if that is set.
    pub fn layer(&self, media_type: Option<&str>) -> Option<&Descriptor> {
        match media_type {
            Some(wanted) => self.layers.iter().find(|layer| layer.media_type == wanted),
            None => self.layers.first(),
        }
    }
}
