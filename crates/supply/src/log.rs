//! Records the results of source lookups.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use ecow::EcoString;
use flux::internal::FetchError;
use flux::{
    BucketAddress, ChartContent, Checkout, Choose, IndexMirror, LookupFailure, Mirror, RequestKey,
    SourceAuth, SourceRequest,
};
use vfs::Tree;

/// A thread-safe log of lookup results.
#[derive(Default)]
pub struct LookupLog(Mutex<Entries>);

/// The entries of a [`LookupLog`]. URLs and references are not normalized.
#[derive(Clone, Default)]
pub struct Entries {
    /// Git trees by URL and reference.
    pub git: BTreeMap<(EcoString, EcoString), Tree>,
    /// Resolved commits by URL and reference, where known.
    pub commits: BTreeMap<(EcoString, EcoString), EcoString>,
    /// OCI artifacts and charts by URL and tag or digest.
    pub oci: BTreeMap<(EcoString, EcoString), Content>,
    /// Resolved OCI digests by URL and tag.
    pub digests: BTreeMap<(EcoString, EcoString), EcoString>,
    /// Charts from Helm repositories by URL, name and version.
    pub helm: BTreeMap<(EcoString, EcoString, EcoString), Content>,
    /// Buckets, by address and prefix.
    pub buckets: BTreeMap<(EcoString, EcoString), Tree>,
    /// Remote files by URL.
    pub http: BTreeMap<EcoString, Arc<[u8]>>,
    /// Failed lookups.
    pub absent: BTreeMap<RequestKey, LookupFailure>,
}

/// Content in the form in which it was provided.
#[derive(Clone)]
pub enum Content {
    /// A gzipped tar archive.
    Archive(Arc<[u8]>),
    /// A file tree.
    Files(Tree),
}

impl LookupLog {
    /// Returns a snapshot of the entries.
    pub fn entries(&self) -> Entries {
        self.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, Entries> {
        match self.0.lock() {
            Ok(guard) => guard,
            Err(poisoned) => poisoned.into_inner(),
        }
    }
}

impl From<ChartContent> for Content {
    fn from(content: ChartContent) -> Self {
        match content {
            ChartContent::Archive(bytes) => Content::Archive(bytes),
            ChartContent::Directory(tree) => Content::Files(tree),
        }
    }
}

/// A [`Mirror`] that records the results of another.
pub struct Recording {
    inner: Arc<dyn Mirror>,
    log: Arc<LookupLog>,
}

impl Recording {
    /// Wraps `inner` and records its results in `log`.
    pub fn new(inner: Arc<dyn Mirror>, log: Arc<LookupLog>) -> Self {
        Recording { inner, log }
    }
}

fn pair(url: &str, reference: &str) -> (EcoString, EcoString) {
    (url.into(), reference.into())
}

impl Mirror for Recording {
    fn git(&self, url: &str, reference: &str) -> Option<Tree> {
        let tree = self.inner.git(url, reference)?;
        let commit = self.inner.commit(url, reference);
        let mut log = self.log.lock();
        if let Some(commit) = commit {
            log.commits.insert(pair(url, reference), commit);
        }
        // Do not replace a checkout that includes submodules.
        log.git
            .entry(pair(url, reference))
            .or_insert_with(|| tree.clone());
        Some(tree)
    }

    fn checkout(&self, url: &str, reference: &str, checkout: Checkout) -> Option<Tree> {
        let tree = self.inner.checkout(url, reference, checkout)?;
        let commit = self.inner.commit(url, reference);
        let mut log = self.log.lock();
        if let Some(commit) = commit {
            log.commits.insert(pair(url, reference), commit);
        }
        log.git.insert(pair(url, reference), tree.clone());
        Some(tree)
    }

    fn oci(&self, url: &str, tag: &str) -> Option<Tree> {
        let tree = self.inner.oci(url, tag)?;
        // The lookup records the digest.
        self.digest(url, tag);
        let mut log = self.log.lock();
        let stored = || Content::Files(tree.clone());
        // Do not replace the original archive if that was requested too.
        log.oci.entry(pair(url, tag)).or_insert_with(stored);
        Some(tree)
    }

    fn oci_layer(&self, url: &str, tag: &str, media_type: &str) -> Option<Tree> {
        let tree = self.inner.oci_layer(url, tag, media_type)?;
        self.digest(url, tag);
        let at = pair(url, &IndexMirror::layer(tag, media_type));
        self.log.lock().oci.insert(at, Content::Files(tree.clone()));
        Some(tree)
    }

    fn bucket(&self, bucket: &BucketAddress) -> Option<Tree> {
        let tree = self.inner.bucket(bucket)?;
        let at = (bucket.address(), bucket.prefix.clone());
        self.log.lock().buckets.insert(at, tree.clone());
        Some(tree)
    }

    fn file(&self, url: &str) -> Option<Arc<[u8]>> {
        let bytes = self.inner.file(url)?;
        self.log.lock().http.insert(url.into(), bytes.clone());
        Some(bytes)
    }

    fn chart_versions(&self, url: &str, chart: &str) -> Vec<EcoString> {
        self.inner.chart_versions(url, chart)
    }

    fn choose_version(&self, url: &str, chart: &str, choose: Choose<'_>) -> Option<EcoString> {
        self.inner.choose_version(url, chart, choose)
    }

    fn chart(&self, url: &str, chart: &str, version: &str) -> Option<ChartContent> {
        let content = self.inner.chart(url, chart, version)?;
        let at = (url.into(), chart.into(), version.into());
        self.log.lock().helm.insert(at, content.clone().into());
        Some(content)
    }

    fn tags(&self, url: &str) -> Vec<EcoString> {
        self.inner.tags(url)
    }

    fn choose_tag(&self, url: &str, choose: Choose<'_>) -> Option<EcoString> {
        self.inner.choose_tag(url, choose)
    }

    fn oci_chart(&self, url: &str, reference: &str) -> Option<ChartContent> {
        let content = self.inner.oci_chart(url, reference)?;
        let mut log = self.log.lock();
        log.oci.insert(pair(url, reference), content.clone().into());
        Some(content)
    }

    fn commit(&self, url: &str, reference: &str) -> Option<EcoString> {
        self.inner.commit(url, reference)
    }

    fn digest(&self, url: &str, tag: &str) -> Option<EcoString> {
        let digest = self.inner.digest(url, tag)?;
        let mut log = self.log.lock();
        log.digests.insert(pair(url, tag), digest.clone());
        Some(digest)
    }

    fn absence(&self, request: &SourceRequest<'_>) -> Option<LookupFailure> {
        self.failure(request).map(LookupFailure::of_error)
    }

    fn failure(&self, request: &SourceRequest<'_>) -> Option<FetchError> {
        let error = self.inner.failure(request)?;
        let absence = LookupFailure::of_error(error.clone());
        let mut log = self.log.lock();
        let known = log.absent.entry(request.name());
        let known = known.or_insert_with(|| absence.clone());
        if known.grounds <= absence.grounds {
            known.clone_from(&absence);
        }
        Some(error)
    }

    fn expect(&self, request: &SourceRequest<'_>) -> bool {
        self.inner.expect(request)
    }

    fn introduce(&self, source: &SourceAuth<'_>) {
        self.inner.introduce(source);
    }
}
