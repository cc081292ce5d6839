//! Sources and the revisions that were analysed.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A Flux source object. Prints as `Kind/namespace/name`.
#[derive(
    Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
pub struct Source {
    /// The kind, such as `GitRepository`.
    pub kind: String,
    /// The namespace.
    pub namespace: String,
    /// The name.
    pub name: String,
    /// The Kustomization that applies the source object; null if it is created outside Git.
    pub parent: Option<String>,
    /// The analysed revision; null if the content has none, as for a HelmRepository or a local
    /// directory.
    pub revision: Option<Revision>,
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.kind, self.namespace, self.name)
    }
}

/// The revision that a source's artifact must have.
#[derive(
    Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Revision {
    /// The hash of a Git commit. An OCI artifact names its commit in the annotation
    /// `org.opencontainers.image.revision`.
    Commit(String),
    /// The digest of an OCI manifest, as `sha256:HEX`.
    Digest(String),
    /// A Git or OCI tag whose commit or digest is unknown.
    Tag(String),
}

impl Revision {
    /// Whether a revision as Flux reports it, such as `main@sha1:HEX`, is this one.
    pub fn matches(&self, reported: &str) -> bool {
        let (name, digest) = reported.rsplit_once('@').unwrap_or(("", reported));
        let (expected, found) = match self {
            // Before Flux 2.0 the format was `main/HEX`, which annotations still use.
            Revision::Commit(hash) => (hash, digest.rsplit([':', '/']).next().unwrap_or_default()),
            Revision::Digest(expected) => (expected, digest),
            Revision::Tag(tag) => (tag, name.strip_prefix("refs/tags/").unwrap_or(name)),
        };
        !expected.is_empty() && expected == found
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Revision::Commit(text) | Revision::Digest(text) | Revision::Tag(text)) = self;
        f.write_str(text)
    }
}
