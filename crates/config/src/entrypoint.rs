//! Items of the `entrypoints` list.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Deserializer, MapAccess, Visitor};

use crate::{Spanned, Version};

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
#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Long {
    /// The directory, relative to the repository root.
    path: String,
    /// The Kubernetes version of this cluster. Overrides the top-level `kubeVersion`.
    #[serde(default)]
    kube_version: Option<Spanned<Version>>,
    /// Whether a Fail verdict of this cluster fails `check`. Overrides the top-level `gate`.
    #[serde(default)]
    gate: Option<Gate>,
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
            "description": "A directory path, or a mapping that also sets the cluster's Kubernetes version or gate.",
            "anyOf": [{ "type": "string" }, long]
        })
    }
}
