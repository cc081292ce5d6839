//! The keys that [`Config`] and its parts cannot gain, because they are exhaustive.
//!
//! A new key is a `#[doc(hidden)] pub` field, which the other crates can read but the released
//! interface does not include.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use yaml::{Node, Span};

use crate::decode::{Decoder, keys};
use crate::entrypoint::Long;
use crate::error::suggestion;
use crate::rule_lists::RuleLists;
use crate::updates::Updates;
use crate::{Config, Error, Ignore, Spanned};

/// The keys of the configuration file that are not in [`Config`].
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Extensions {
    /// The file with the findings to suppress, relative to the repository root, like
    /// `--baseline`. Default: none.
    #[serde(default)]
    pub baseline: Option<Spanned<String>>,
    /// The evaluation of Kyverno policies.
    #[serde(default)]
    #[doc(hidden)]
    pub kyverno: Kyverno,
    /// Whether an empty cluster must be able to bootstrap. With `advisory`, errors that affect only
    /// such a rebuild, and no running cluster, are warnings. Default: `required`.
    #[serde(default)]
    #[doc(hidden)]
    pub rebuild: Option<Rebuild>,
    /// The review of new chart and image versions.
    #[serde(default)]
    #[doc(hidden)]
    pub updates: Updates,
    #[serde(skip)]
    pub(crate) rules: RuleLists,
    #[serde(skip)]
    pub(crate) sources: SourceExtensions,
    /// Shared, because each of these entrypoints has a copy of the configuration.
    #[serde(skip)]
    pub(crate) entrypoints: Arc<[Long]>,
    /// The spans of the `ignore` entries with `permanent: true`. Unlike an index, a span stays
    /// valid when a caller edits the list.
    #[serde(skip)]
    #[doc(hidden)]
    pub permanent_ignores: Vec<Span>,
}

/// The severity of problems that affect only the bootstrap of an empty cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[doc(hidden)]
pub enum Rebuild {
    /// They are errors.
    Required,
    /// They are warnings.
    Advisory,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[doc(hidden)]
pub struct Kyverno {
    /// The program: a name on `PATH`, or a path from the current directory. Default: `kyverno`.
    /// Any other runs only if `--allow-program` names it too.
    #[serde(default)]
    pub command: Option<Spanned<String>>,
}

/// The additional keys of `sources`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SourceExtensions {
    /// Not read, because the schemas of Kubernetes are built in.
    #[serde(default)]
    pub kubernetes_schemas: Option<Spanned<String>>,
}

/// The additional keys of an `ignore` entry.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
pub(crate) struct IgnoreExtensions {
    /// Whether the entry also approves every later loss of data, incompatible data or immutable
    /// change that it matches. Cannot be combined with `until`. Default: `false`.
    #[serde(default)]
    permanent: bool,
}

impl Extensions {
    /// Whether errors that affect only a rebuild are warnings.
    #[doc(hidden)]
    pub fn is_rebuild_advisory(&self) -> bool {
        self.rebuild == Some(Rebuild::Advisory)
    }

    /// Reads the keys of this type from a document, and returns the document without them.
    pub(crate) fn split(node: &Node) -> Result<(Self, Node), Error> {
        let own = keys::<Self>();
        check_keys(node, &[keys::<Config>(), own].concat())?;

        let mut extensions = Self::deserialize(Decoder(node))?;
        if let Some(path) = &extensions.baseline {
            check_path(path).map_err(|error| error.at(path.span).under_key("baseline"))?;
        }
        extensions.updates.validate()?;

        let mut rest = node.clone();
        for key in own {
            rest.remove(key);
        }
        extensions.rules = take(&mut rest, "rules")?;
        extensions.sources = take(&mut rest, "sources")?;
        extensions.permanent_ignores = take_permanent_ignores(&mut rest)?;
        Ok((extensions, rest))
    }
}

/// Rejects a key of a mapping that is not among the `known` ones.
fn check_keys(mapping: &Node, known: &[&str]) -> Result<(), Error> {
    for entry in mapping.entries() {
        if let Some(key) = entry.key.text()
            && !known.contains(&key.as_str())
        {
            return Err(Error::new(format!("unknown key `{}`", key.as_str()))
                .with_help(suggestion(key, known, "keys"))
                .at(entry.key.span));
        }
    }
    Ok(())
}

/// Removes the additional keys from each `ignore` entry, and returns the spans of the permanent
/// entries.
fn take_permanent_ignores(document: &mut Node) -> Result<Vec<Span>, Error> {
    let Some(entries) = document.get_mut("ignore").and_then(Node::items_mut) else {
        return Ok(Vec::new());
    };

    let mut permanent = Vec::new();
    for (index, entry) in entries.make_mut().iter_mut().enumerate() {
        // The decoder of `Config` reports an entry of another type.
        if !entry.is_map() {
            continue;
        }
        let extensions = take_from_ignore(entry)
            .map_err(|error| error.under_key(format!("[{index}]")).under_key("ignore"))?;
        if extensions.permanent {
            permanent.push(entry.span);
        }
    }
    Ok(permanent)
}

fn take_from_ignore(entry: &mut Node) -> Result<IgnoreExtensions, Error> {
    let own = keys::<IgnoreExtensions>();
    check_keys(entry, &[keys::<Ignore>(), own].concat())?;

    let extensions = IgnoreExtensions::deserialize(Decoder(entry))?;
    if extensions.permanent
        && let Some(until) = entry.get("until").filter(|until| !until.is_null())
    {
        return Err(Error::new("a permanent entry cannot expire")
            .with_help("remove `until` or `permanent`")
            .at(until.span)
            .under_key("until"));
    }

    for key in own {
        entry.remove(key);
    }
    Ok(extensions)
}

/// Reads the keys of `T` from a section of a document, and removes them.
fn take<T: DeserializeOwned + Default>(document: &mut Node, name: &str) -> Result<T, Error> {
    let Some(section) = document.get_mut(name).filter(|section| section.is_map()) else {
        return Ok(T::default());
    };
    let taken = T::deserialize(Decoder(section)).map_err(|error| error.under_key(name))?;
    for key in keys::<T>() {
        section.remove(key);
    }
    Ok(taken)
}

/// Rejects a path that does not name a file of the repository on every platform.
fn check_path(path: &str) -> Result<(), Error> {
    let is_outside = |name: &str| name == ".." || name.eq_ignore_ascii_case(".git");
    let is_directory = matches!(path.rsplit('/').next(), Some("" | "."));
    if is_directory
        || path.starts_with('/')
        || path.contains(|c: char| matches!(c, '\\' | ':') || c.is_control())
        || path.split('/').any(is_outside)
    {
        return Err(
            Error::new("the path must name a file inside the repository")
                .with_help("use a path relative to the repository root: `fluxlint-baseline.json`"),
        );
    }
    Ok(())
}
