//! The `contracts` and `images` sections.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::{Pattern, Spanned};

/// Sources of component contracts, in addition to `fluxlint-contract.yaml` files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Contracts {
    /// Images whose attached contract is read. Supports `*` wildcards.
    #[serde(default)]
    pub images: Vec<Spanned<Pattern>>,
}

/// Images to verify in their registries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Images {
    /// Images that must exist. Supports `*` wildcards.
    #[serde(default)]
    pub verify: Vec<Spanned<Pattern>>,
    /// Platforms that the images must support, such as `linux/amd64`.
    #[serde(default)]
    pub platforms: Vec<Spanned<String>>,
}
