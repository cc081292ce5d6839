//! Items of the `entrypoints` list.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Deserializer, MapAccess, Visitor};
use yaml::Node;

use crate::configuration::Configuration;
use crate::decode::Decoder;
use crate::internal::Many;
use crate::{Error, Externals, RepoSource, Spanned, Timing, Version};

/// The directory of a cluster's root Kustomization: the `--path` of `flux bootstrap`.
#[derive(Clone, Debug, PartialEq)]
pub struct Entrypoint {
    /// The directory, relative to the repository root.
    pub path: String,
    /// The Kubernetes version of this cluster. Overrides the top-level `kubeVersion`.
    pub kube_version: Option<Spanned<Version>>,
    /// Whether a Fail verdict of this cluster fails `check`. Overrides the top-level `gate`.
    pub gate: Option<Gate>,
}

/// The effect of verdicts on the exit status of `check`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Gate {
    /// A Fail verdict causes exit status 1.
    Required,
    /// Verdicts and findings are only reported.
    Advisory,
}

/// The mapping form of an entrypoint.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Long {
    /// The directory, relative to the repository root.
    pub path: String,
    /// Replaces the top-level `kubeVersion`.
    #[serde(default)]
    kube_version: Option<Spanned<Version>>,
    /// Replaces the top-level `gate`.
    #[serde(default)]
    gate: Option<Gate>,
    /// Replaces the top-level `repoSource`.
    #[serde(default)]
    #[schemars(schema_with = "crate::repo_source::one_or_many_schema")]
    repo_source: Option<Many<Spanned<RepoSource>>>,
    /// The files with the root Kustomizations that are applied to this cluster by hand, and with
    /// their sources, relative to the repository root. Default: discovered.
    #[serde(default)]
    pub roots: Vec<String>,
    /// Added to the top-level `externals`.
    #[serde(default)]
    externals: Option<Externals>,
    /// Each key replaces the top-level one.
    #[serde(default)]
    pub timing: Option<Timing>,
}

impl Long {
    /// Applies the settings that [`Entrypoint`] has no field for.
    pub(crate) fn apply(&self, config: &mut Configuration) {
        if let Some(sources) = &self.repo_source {
            config.repo_source = sources.to_vec();
        }
        if let Some(externals) = &self.externals {
            config.externals.extend(externals);
        }
        if let Some(own) = &self.timing {
            let shared = &mut config.timing;
            shared.max_bootstrap_bound = own.max_bootstrap_bound.or(shared.max_bootstrap_bound);
            shared.dominant_share = own.dominant_share.or(shared.dominant_share);
            // This key takes precedence over the top-level `timing.dependencyRequeue`.
            let requeue = &mut config.controllers.requeue_dependency;
            *requeue = own.dependency_requeue.or(*requeue);
        }
    }
}

/// Returns the entrypoints of a document that have settings for [`Long::apply`].
pub(crate) fn settings(document: &Node) -> Result<Vec<Long>, Error> {
    let items = document.get("entrypoints").map_or(&[][..], Node::items);
    let mut all = Vec::new();
    for (index, item) in items.iter().enumerate().filter(|(_, item)| item.is_map()) {
        let long = Long::deserialize(Decoder(item))?;
        if let Some(Err(error)) = long.timing.as_ref().map(Timing::check) {
            return Err(error
                .under_key(format!("[{index}]"))
                .under_key("entrypoints"));
        }
        if long.repo_source.is_some()
            || long.externals.is_some()
            || long.timing.is_some()
            || !long.roots.is_empty()
        {
            all.push(long);
        }
    }
    Ok(all)
}

impl<'de> Deserialize<'de> for Entrypoint {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Either;

        impl<'de> Visitor<'de> for Either {
            type Value = Entrypoint;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a directory, or a mapping with `path`")
            }

            fn visit_str<E: serde::de::Error>(self, path: &str) -> Result<Entrypoint, E> {
                Ok(Entrypoint {
                    path: path.into(),
                    kube_version: None,
                    gate: None,
                })
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Entrypoint, A::Error> {
                let long = Long::deserialize(MapAccessDeserializer::new(map))?;
                Ok(Entrypoint {
                    path: long.path,
                    kube_version: long.kube_version,
                    gate: long.gate,
                })
            }
        }

        deserializer.deserialize_any(Either)
    }
}

impl JsonSchema for Entrypoint {
    fn schema_name() -> Cow<'static, str> {
        "Entrypoint".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut long = Long::json_schema(generator);
        long.remove("description");
        json_schema!({
            "description": "A directory path, or a mapping with settings for that cluster.",
            "anyOf": [{ "type": "string" }, long]
        })
    }
}
