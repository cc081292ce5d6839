//! The record of what one cluster has outside Git, which `fluxlint externals` writes.
//!
//! The file is YAML. Its first document has everything but the CRDs. Those are far larger, so each
//! is a further document of one line, which is parsed when it is first needed.

mod fingerprint;
mod read;
mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use serde::Deserialize;
use yaml::{Node, Span};

use crate::{Error, Spanned};
pub use fingerprint::fingerprint;

/// The directory of the records, relative to the repository's root.
pub const DIRECTORY: &str = ".fluxlint/externals";

/// The end of a record's file name. Without a kustomization.yaml, Flux applies every `.yaml` and
/// `.yml` file below its path, including those in hidden directories.
pub const SUFFIX: &str = ".lock";

/// The version of the format.
const VERSION: i64 = 1;

/// The start of the line above a CRD, which ends with the kind that it defines.
const CRD_SEPARATOR: &str = "\n--- # CRD of ";

/// Returns the path of the record of an entrypoint, whose path must be normalized.
pub fn path_of(entrypoint: &str) -> String {
    // The escapes keep `a/b` and `a.b` apart.
    let name = match entrypoint {
        "" | "." => "_root".to_owned(),
        path => path.replace('_', "__").replace('.', "_-").replace('/', "."),
    };
    format!("{DIRECTORY}/{name}{SUFFIX}")
}

/// Returns the name of a kind in a record: `Secret`, or `Issuer.cert-manager.io`.
pub fn qualified_kind(group: &str, kind: &str) -> String {
    if group.is_empty() {
        kind.to_owned()
    } else {
        format!("{kind}.{group}")
    }
}

/// Returns the name of an object in a record: `namespace/name`, or `name` if it is cluster-scoped.
pub fn qualified_name(namespace: &str, name: &str) -> String {
    if namespace.is_empty() {
        name.to_owned()
    } else {
        format!("{namespace}/{name}")
    }
}

/// What one cluster has that Flux does not apply.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct Record {
    /// The normalized path of the entrypoint.
    pub entrypoint: String,
    /// The span of `entrypoint`, for findings about the whole record.
    #[serde(skip)]
    pub span: Span,
    /// Whether the record was written with `--values`.
    pub with_values: bool,
    /// The API server's version, such as `v1.33.4+k3s1`.
    pub kubernetes: Option<Spanned<String>>,
    /// The version of Flux, such as `v2.7.2`.
    pub flux: Option<Spanned<String>>,
    /// The platforms of the nodes, such as `linux/arm64`. Empty if they are unknown.
    pub platforms: BTreeSet<String>,
    /// The served kinds of each `apiVersion`, except those that Git provides. The set is empty if
    /// the version is served and its kinds are unknown.
    pub apis: BTreeMap<String, BTreeSet<String>>,
    /// Whether `apis` comes from the API server's discovery. An export shows only some APIs.
    pub all_apis: bool,
    /// The outside objects, by [`qualified_kind`].
    pub kinds: BTreeMap<String, Listing>,
    /// The Flux Kustomizations and sources that were applied by hand.
    pub roots: Vec<Root>,
    /// The CRDs that Git uses and does not contain, by [`qualified_kind`].
    #[serde(skip)]
    pub crds: BTreeMap<String, Crd>,
}

/// The outside objects of one kind.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Listing {
    /// The namespaces that were listed completely. A cluster-scoped kind has the empty one.
    pub listed: BTreeSet<String>,
    /// The objects, by [`qualified_name`].
    pub objects: BTreeMap<String, Spanned<Object>>,
}

/// An object that exists in the cluster.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Object {
    /// All keys of a Secret or ConfigMap. `None` for other kinds.
    pub keys: Option<BTreeSet<String>>,
    /// The values of a ConfigMap that a build reads, with `--values`.
    pub values: BTreeMap<String, String>,
    /// Whether it is the default StorageClass or IngressClass.
    #[serde(rename = "default")]
    pub is_default: bool,
    /// The object in Git from which an operator derives this one.
    pub producer: Option<Producer>,
}

/// An object in Git, as it was when the record was written.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Producer {
    /// The kind, without its group.
    pub kind: String,
    /// The namespace, which is empty if it is cluster-scoped.
    #[serde(default)]
    pub namespace: String,
    /// The name.
    pub name: String,
    /// The [`fingerprint`] of the rendered object.
    pub fingerprint: String,
}

/// A Flux Kustomization or source that was applied by hand.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Root {
    /// The whole manifest, without credentials and the parts below.
    #[serde(skip, default = "Node::null")]
    pub manifest: Node,
    /// The variables of `spec.postBuild.substitute` whose values are not recorded.
    #[serde(default)]
    pub variables: BTreeSet<String>,
    /// The fields of `spec` that are set and not recorded, such as `patches`.
    #[serde(default)]
    pub omitted: BTreeSet<String>,
}

/// A CustomResourceDefinition.
#[derive(Clone, Debug)]
pub struct Crd {
    json: String,
    span: Span,
    parsed: OnceLock<Result<Node, Error>>,
}

impl PartialEq for Crd {
    fn eq(&self, other: &Self) -> bool {
        self.json == other.json
    }
}

impl Crd {
    /// Wraps a manifest, which must be JSON without a line break.
    pub fn new(json: String) -> Self {
        Crd {
            json,
            span: Span::NONE,
            parsed: OnceLock::new(),
        }
    }

    /// Returns the manifest without parsing it, for a digest.
    pub fn json(&self) -> &str {
        &self.json
    }

    /// Returns the manifest. All its nodes have the span of the line above it.
    ///
    /// # Errors
    ///
    /// Fails if the line was damaged after it was written.
    pub fn manifest(&self) -> Result<&Node, &Error> {
        self.parsed.get_or_init(|| read::crd(self)).as_ref()
    }
}

/// What a record says about an object.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Lookup<'a> {
    /// It exists independently of Git.
    Present(&'a Spanned<Object>),
    /// It exists as long as Git has its producer, and has these keys as long as that is unchanged.
    Derived(&'a Spanned<Object>, &'a Producer),
    /// It does not exist, or Flux applies it, possibly from a component that cannot be rendered.
    Absent,
    /// Its kind was not listed in its namespace.
    Unknown,
}

impl Record {
    /// Looks up an object. `namespace` is ignored for a cluster-scoped kind.
    pub fn lookup(&self, group: &str, kind: &str, namespace: &str, name: &str) -> Lookup<'_> {
        let Some(listing) = self.kinds.get(&qualified_kind(group, kind)) else {
            return Lookup::Unknown;
        };

        let namespace = if listing.listed.contains("") {
            ""
        } else {
            namespace
        };
        match listing.objects.get(&qualified_name(namespace, name)) {
            Some(object) => match &object.producer {
                Some(producer) => Lookup::Derived(object, producer),
                None => Lookup::Present(object),
            },
            None if listing.listed.contains(namespace) => Lookup::Absent,
            None => Lookup::Unknown,
        }
    }

    /// Iterates over the objects of a kind, each with its namespace and name.
    pub fn objects<'a>(
        &'a self,
        group: &str,
        kind: &str,
    ) -> impl Iterator<Item = (&'a str, &'a str, &'a Spanned<Object>)> + use<'a> {
        let listing = self.kinds.get(&qualified_kind(group, kind));
        let objects = listing.into_iter().flat_map(|listing| &listing.objects);
        objects.map(|(name, object)| {
            let (namespace, name) = name.split_once('/').unwrap_or(("", name));
            (namespace, name, object)
        })
    }

    /// Whether the cluster serves a kind without the help of Git, or `None` if that is unknown.
    pub fn serves(&self, api_version: &str, kind: &str) -> Option<bool> {
        match self.apis.get(api_version) {
            Some(kinds) if kinds.contains(kind) => Some(true),
            Some(kinds) if kinds.is_empty() => None,
            _ => self.all_apis.then_some(false),
        }
    }

    /// Returns the CRD of a kind.
    pub fn crd(&self, group: &str, kind: &str) -> Option<&Crd> {
        self.crds.get(&qualified_kind(group, kind))
    }
}
