//! The [`Mirror`] trait for resolving external sources, and its directory-based
//! implementations.

mod address;
pub(crate) mod auth;
mod charts;
mod failure;
mod index;
mod malformed;
pub(crate) mod url;

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use model::internal::FetchError;
use vfs::Tree;

pub use address::AddressMirror;
pub use charts::ChartContent;
pub(crate) use charts::ChartDirectory;
pub use failure::{Certainty, LookupFailure, RequestKey, absent_entry};
pub(crate) use failure::{FailedRequest, LookupFailures, failed_request};
pub use index::{IndexMirror, open_index};

use crate::inputs::mirror::auth::SourceAuth;
use crate::support::version_range;

/// An S3-compatible bucket and key prefix.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct BucketAddress {
    /// Host and port of the server.
    pub endpoint: EcoString,
    /// The bucket name.
    pub name: EcoString,
    /// The key prefix; empty for all objects.
    pub prefix: EcoString,
    /// The region; empty for the default.
    pub region: EcoString,
    /// Whether to use plain HTTP.
    pub insecure: bool,
}

impl BucketAddress {
    /// Returns `endpoint/name`, which identifies the bucket in mirrors and messages.
    pub fn address(&self) -> EcoString {
        eco_format!("{}/{}", self.endpoint, self.name)
    }
}

/// Additional content to include in a Git checkout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Checkout {
    /// Submodules, for `spec.recurseSubmodules`.
    Submodules,
    /// Submodules and symlink targets, as when kustomize clones a remote base.
    Clone,
}

/// Selects a version or tag from a list, if any matches.
pub type Choose<'a> = &'a dyn Fn(&[EcoString]) -> Option<EcoString>;

/// A provider of external source content, such as a local directory or the network.
///
/// Lookups return `None` if the content is unavailable. [`Mirror::absence`] then gives the
/// reason.
pub trait Mirror: Send + Sync {
    /// Returns a Git tree. `reference` is a commit, tag, branch or full ref name, or empty for
    /// the default branch.
    fn git(&self, url: &str, reference: &str) -> Option<Tree>;
    /// Like [`Mirror::git`], with additional content. By default, the tree is assumed to
    /// include it already.
    fn checkout(&self, url: &str, reference: &str, _checkout: Checkout) -> Option<Tree> {
        self.git(url, reference)
    }
    /// Returns the content of an OCI artifact (`oci://…`) at a tag.
    fn oci(&self, url: &str, tag: &str) -> Option<Tree>;
    /// Returns an artifact's first layer with a media type. Defaults to [`Mirror::oci`].
    fn oci_layer(&self, url: &str, tag: &str, _media_type: &str) -> Option<Tree> {
        self.oci(url, tag)
    }
    /// Returns the objects in a bucket.
    fn bucket(&self, _bucket: &BucketAddress) -> Option<Tree> {
        None
    }
    /// Returns the file at a URL.
    fn file(&self, url: &str) -> Option<Arc<[u8]>>;
    /// Returns the available versions of a chart in a Helm repository (`https://…`).
    fn chart_versions(&self, _url: &str, _chart: &str) -> Vec<EcoString> {
        Vec::new()
    }
    /// Selects a chart version. A caching implementation should refresh its list before
    /// returning `None`.
    fn choose_version(&self, url: &str, chart: &str, choose: Choose<'_>) -> Option<EcoString> {
        choose(&self.chart_versions(url, chart))
    }
    /// Returns a chart from a Helm repository.
    fn chart(&self, _url: &str, _chart: &str, _version: &str) -> Option<ChartContent> {
        None
    }
    /// Returns the available tags of an OCI artifact (`oci://…`).
    fn tags(&self, _url: &str) -> Vec<EcoString> {
        Vec::new()
    }
    /// Selects a tag. A caching implementation should refresh its list before returning `None`.
    fn choose_tag(&self, url: &str, choose: Choose<'_>) -> Option<EcoString> {
        choose(&self.tags(url))
    }
    /// Returns the chart in an OCI artifact at a tag or digest.
    fn oci_chart(&self, _url: &str, _reference: &str) -> Option<ChartContent> {
        None
    }
    /// Resolves a Git reference to a commit, if known.
    fn commit(&self, _url: &str, _reference: &str) -> Option<EcoString> {
        None
    }
    /// Resolves an OCI tag to a digest, if known.
    fn digest(&self, _url: &str, _tag: &str) -> Option<EcoString> {
        None
    }
    /// Returns the reason why an earlier lookup failed, if known.
    fn absence(&self, _request: &SourceRequest<'_>) -> Option<LookupFailure> {
        None
    }
    /// Like [`Mirror::absence`], with the cause.
    #[doc(hidden)]
    fn failure(&self, request: &SourceRequest<'_>) -> Option<FetchError> {
        self.absence(request).map(LookupFailure::into_error)
    }
    /// Announces a lookup so that the mirror can prefetch it. Returns whether the mirror has
    /// the content or will try to fetch it.
    fn expect(&self, request: &SourceRequest<'_>) -> bool {
        match request {
            SourceRequest::Git(url, reference) => self.git(url, reference).is_some(),
            SourceRequest::Oci(url, reference) => {
                !self.tags(url).is_empty() || self.oci(url, reference).is_some()
            }
            SourceRequest::Checkout(url, reference, checkout) => {
                self.checkout(url, reference, *checkout).is_some()
            }
            SourceRequest::Layer(url, reference, kind) => {
                self.oci_layer(url, reference, kind).is_some()
            }
            SourceRequest::Bucket(bucket) => self.bucket(bucket).is_some(),
            SourceRequest::File(url) => self.file(url).is_some(),
            SourceRequest::Chart(url, chart, version) => {
                version_range::select_chart_version(&self.chart_versions(url, chart), version)
                    .is_some()
            }
        }
    }
    /// Registers a source's credentials before its content is requested. The first registration
    /// of a URL wins.
    fn introduce(&self, _source: &SourceAuth<'_>) {}
    /// Returns the archive that a Git tree is unpacked from, if its commit does not vouch for it.
    #[doc(hidden)]
    fn git_archive(&self, _url: &str, _reference: &str) -> Option<Arc<[u8]>> {
        None
    }

    /// Returns the mirror itself if it is an [`AddressMirror`], which ignores most references.
    #[doc(hidden)]
    fn as_address_mirror(&self) -> Option<&AddressMirror> {
        None
    }
}

/// A request for content from a mirror.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceRequest<'a> {
    /// The tree of a Git repository at a reference.
    Git(&'a str, &'a str),
    /// An OCI artifact at a tag, digest or range (`semver:…`).
    Oci(&'a str, &'a str),
    /// Like `Git`, with additional content.
    Checkout(&'a str, &'a str, Checkout),
    /// An OCI layer, by URL, reference (tag, digest or range) and media type.
    Layer(&'a str, &'a str, &'a str),
    /// A bucket.
    Bucket(&'a BucketAddress),
    /// A file at a URL.
    File(&'a str),
    /// A chart, by repository URL, name and version or range.
    Chart(&'a str, &'a str, &'a str),
}

impl SourceRequest<'_> {
    /// Returns the URL or bucket address.
    pub fn address(&self) -> EcoString {
        match self {
            SourceRequest::Git(url, _) | SourceRequest::Checkout(url, ..) => (*url).into(),
            SourceRequest::Oci(url, _) | SourceRequest::Layer(url, ..) => (*url).into(),
            SourceRequest::File(url) | SourceRequest::Chart(url, ..) => (*url).into(),
            SourceRequest::Bucket(bucket) => bucket.address(),
        }
    }
}

/// Announces a request to each mirror in order, until one accepts it.
pub(crate) fn prefetch(mirrors: &[Arc<dyn Mirror>], request: &SourceRequest<'_>) {
    let mut mirrors = mirrors.iter();
    let _ = mirrors.any(|mirror| mirror.expect(request));
}

/// Selects a tag in the first mirror that has a match. Fails if the range has tags, but the
/// filter excludes all of them.
pub(crate) fn select_tag(
    mirrors: &[Arc<dyn Mirror>],
    url: &str,
    selector: &version_range::TagSelector<'_>,
) -> Result<Option<EcoString>, EcoString> {
    let is_excluded = std::cell::Cell::new(false);
    let choose = |tags: &[EcoString]| {
        let tag = selector.select(tags);
        if tag.is_none() && version_range::select_artifact_tag(tags, selector.range).is_some() {
            is_excluded.set(true);
        }
        tag
    };

    match mirrors
        .iter()
        .find_map(|mirror| mirror.choose_tag(url, &choose))
    {
        None if is_excluded.get() => Err(eco_format!(
            "no available tag of {} in the range {} matches `semverFilter`",
            url::canonical_url(url),
            selector.range
        )),
        tag => Ok(tag),
    }
}

/// The setting that names a directory which is read in place of remote content.
#[derive(PartialEq, Eq)]
pub enum CopyOrigin {
    /// The entry of `sources.overrides` at this index.
    Override(usize),
    /// An entry of `sources.mirrors`.
    Mirror {
        /// The path of the entry.
        path: EcoString,
        /// The directory below it that has the content.
        subdirectory: EcoString,
    },
}
