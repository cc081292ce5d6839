//! Build options and access to remote bases.

use std::sync::Arc;

use ecow::EcoString;
use vfs::Tree;
use yaml::Span;

/// Restrictions on the files that a kustomization can load.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LoadRestrictions {
    /// Any file of the tree.
    #[default]
    None,
    /// Only files in or below the directory of the kustomization file.
    RootOnly,
}

/// The output order if `sortOptions` is not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reorder {
    /// As listed, depth first.
    #[default]
    None,
    /// The fixed order of kinds of older releases.
    Legacy,
    /// Not specified; behaves like [`Reorder::Legacy`].
    Unspecified,
}

/// Build options. The defaults match kustomize-controller.
#[derive(Clone, Default)]
pub struct Options {
    /// Restrictions on loading files.
    pub load_restrictions: LoadRestrictions,
    /// The order of the result.
    pub reorder: Reorder,
    /// Resolves absolute paths from the root of the tree instead of rejecting them.
    pub absolute_paths: bool,
    /// Makes a schema in `openapi` replace the built-in one. The controllers merge the two
    /// instead.
    pub custom_schema_only: bool,
    /// The version in the managed-by label; empty for the controllers' value.
    pub version: EcoString,
    /// Adds the `app.kubernetes.io/managed-by` label.
    pub managed_by_label: bool,
    /// Serves remote bases and files. `None`: they are unavailable.
    pub remote: Option<Arc<dyn Remote>>,
    /// Continues if a remote is unavailable: a base contributes no objects, and a generator
    /// file gets placeholder content. The output is then partial; see [`RemoteUse::available`].
    pub leave_out_unavailable: bool,
    /// Skips failing entries of `resources`, `components` and generators, and records their
    /// errors in [`Output::faults`](crate::Output::faults). The output contains the remaining
    /// objects.
    pub keep_going: bool,
}

/// A provider of remote bases and files.
pub trait Remote: Send + Sync {
    /// Returns a repository at a reference (empty for the default branch), or `None` if it is
    /// unavailable.
    fn repository(&self, url: &str, reference: &str) -> Option<Tree>;
    /// Returns the contents of a file, or `None` if it is unavailable.
    fn file(&self, url: &str) -> Option<Arc<[u8]>>;
    /// Whether the files of a repository are reported by their paths alone, without the URL.
    #[doc(hidden)]
    fn is_local(&self, _url: &str) -> bool {
        false
    }
}

/// A remote URL that a build referenced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteUse {
    /// The URL as written.
    pub url: EcoString,
    /// The source location.
    pub span: Option<Span>,
    /// Whether it refers to a commit or version tag instead of a branch.
    pub pinned: bool,
    /// Whether it was available.
    pub available: bool,
}
