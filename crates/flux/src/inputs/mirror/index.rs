//! A mirror backed by an indexed directory of archives.

use std::sync::{Arc, Mutex, MutexGuard};

use ecow::{EcoString, eco_format};
use model::internal::Summaries;
use rustc_hash::FxHashMap;
use vfs::{ArchiveLimits, Tree, unpack_tar_gz};

use crate::inputs::mirror::url::{index_key, storable_url};
use crate::inputs::mirror::{
    BucketAddress, ChartContent, LookupFailure, LookupFailures, Mirror, SourceRequest,
};

/// A directory of archives, with an `index.json` that maps URLs and references to them:
///
/// ```json
/// {"git":  {"<url>": {"<ref>": {"file": "<path>", "commit": "<commit>"}}},
///  "helm": {"<url>": {"<chart>": {"<version>": "<path>"}}},
///  "oci":  {"<oci url>": {"<tag>": "<path>"}},
///  "bucket": {"<endpoint>/<name>": {"<prefix>": "<path>"}},
///  "http": {"<url>": "<path>"},
///  "absent": [{"kind": "helm", "url": "<url>", "chart": "<chart>", "reference": "<version>",
///              "missing": true, "reason": "<reason>"}]}
/// ```
///
/// Paths are relative to the directory, or to its parent if they start with the directory's
/// name. Git trees are gzipped tar files without a top-level directory. Charts are stored as
/// published. An OCI entry may be an object with `file` and `digest`.
///
/// `absent` lists requests for content that the server did not have. `missing` means that it
/// had other content of that kind.
pub struct IndexMirror {
    tree: Tree,
    index: Arc<Index>,
    summaries: Arc<Summaries>,
    unpacked: Mutex<FxHashMap<EcoString, Option<Tree>>>,
}

/// The contents of `index.json`.
struct Index {
    git: FxHashMap<EcoString, Vec<IndexEntry>>,
    oci: FxHashMap<EcoString, Vec<IndexEntry>>,
    bucket: FxHashMap<EcoString, Vec<IndexEntry>>,
    /// By repository and chart.
    helm: FxHashMap<(EcoString, EcoString), Vec<IndexEntry>>,
    http: FxHashMap<EcoString, EcoString>,
    absent: LookupFailures,
}

/// The index entry for one reference of a URL.
struct IndexEntry {
    reference: EcoString,
    /// The commit or digest.
    commit: EcoString,
    file: EcoString,
}

/// Like [`IndexMirror::open`]. Parses and unpacks only the files that `summaries` has not seen.
pub fn open_index(tree: Tree, summaries: Arc<Summaries>) -> Result<IndexMirror, EcoString> {
    let bytes = tree
        .read("index.json")
        .map_err(|error| eco_format!("{error}"))?;
    let index = summaries.of_shared(&bytes, "", || Index::parse(&bytes).map(Arc::new));
    Ok(IndexMirror {
        tree,
        index: Result::clone(&index)?,
        summaries,
        unpacked: Mutex::default(),
    })
}

impl Index {
    fn parse(bytes: &[u8]) -> Result<Self, EcoString> {
        let text =
            config::decode_text(bytes).map_err(|error| eco_format!("index.json: {error}"))?;
        let index: serde_json::Value =
            serde_json::from_str(&text).map_err(|error| eco_format!("index.json: {error}"))?;
        let section = |kind: &str| {
            let urls = index
                .get(kind)
                .and_then(|urls| urls.as_object())
                .into_iter()
                .flatten();

            let mut found: FxHashMap<EcoString, Vec<IndexEntry>> = FxHashMap::default();
            for (url, references) in urls {
                let references = references.as_object().into_iter().flatten();
                let entries = found.entry(index_key(url)).or_default();
                entries.extend(
                    references.filter_map(|(reference, value)| IndexEntry::read(reference, value)),
                );
            }

            found
        };

        let repositories = index.get("helm").and_then(|urls| urls.as_object());
        let mut helm: FxHashMap<_, Vec<IndexEntry>> = FxHashMap::default();
        for (url, charts) in repositories.into_iter().flatten() {
            for (chart, versions) in charts.as_object().into_iter().flatten() {
                let versions = versions.as_object().into_iter().flatten();
                helm.entry((index_key(url), chart.into()))
                    .or_default()
                    .extend(
                        versions.filter_map(|(version, value)| IndexEntry::read(version, value)),
                    );
            }
        }

        let http = index
            .get("http")
            .and_then(|urls| urls.as_object())
            .into_iter()
            .flatten();
        Ok(Index {
            git: section("git"),
            oci: section("oci"),
            bucket: section("bucket"),
            helm,
            absent: LookupFailures::read(index.get("absent")),
            http: http
                .filter_map(|(url, file)| Some((storable_url(url), file.as_str()?.into())))
                .collect(),
        })
    }
}

impl IndexMirror {
    /// Returns the index reference for a non-default layer of an artifact.
    pub fn layer(tag: &str, media_type: &str) -> EcoString {
        eco_format!("{tag} {media_type}")
    }

    /// Opens a mirror directory. Fails if `index.json` is missing or is not valid JSON.
    pub fn open(tree: Tree) -> Result<Self, EcoString> {
        open_index(tree, Arc::default())
    }

    fn lookup(
        &self,
        index: &FxHashMap<EcoString, Vec<IndexEntry>>,
        url: &str,
        reference: &str,
    ) -> Option<Tree> {
        self.archive(&find(index, url, reference)?.file)
    }

    /// Unpacks an archive and caches the result.
    fn archive(&self, file: &EcoString) -> Option<Tree> {
        if let Some(tree) = self.lock().get(file) {
            return tree.clone();
        }
        // Unpack outside the lock: it is slow, and duplicate work is harmless.
        let tree = self.read(file).and_then(|bytes| {
            let unpack = || {
                unpack_tar_gz(&bytes, ArchiveLimits::default())
                    .ok()
                    .map(Tree::new)
            };
            Option::clone(&self.summaries.of_shared(&bytes, "unpacked", unpack))
        });
        self.lock().entry(file.clone()).or_insert(tree).clone()
    }

    fn artifact(&self, url: &str, reference: &str) -> Option<&IndexEntry> {
        find(&self.index.oci, url, reference)
    }

    fn read(&self, file: &str) -> Option<Arc<[u8]>> {
        if let Ok(bytes) = self.tree.read(file) {
            return Some(bytes);
        }
        self.tree.read(file.split_once('/')?.1).ok()
    }

    fn lock(&self) -> MutexGuard<'_, FxHashMap<EcoString, Option<Tree>>> {
        match self.unpacked.lock() {
            Ok(guard) => guard,
            Err(poisoned) => poisoned.into_inner(),
        }
    }
}

/// Finds the entry for a reference, preferring its full name over its short name.
fn find<'a>(
    index: &'a FxHashMap<EcoString, Vec<IndexEntry>>,
    url: &str,
    reference: &str,
) -> Option<&'a IndexEntry> {
    let entries = index.get(&index_key(url))?;
    let exact = entries.iter().find(|entry| entry.reference == reference);
    exact.or_else(|| entries.iter().find(|entry| entry.matches(reference)))
}

impl IndexEntry {
    fn read(reference: &str, value: &serde_json::Value) -> Option<IndexEntry> {
        let text = |key: &str| value.get(key).and_then(|text| text.as_str());
        Some(IndexEntry {
            reference: reference.into(),
            commit: text("commit")
                .or_else(|| text("digest"))
                .unwrap_or_default()
                .into(),
            file: value.as_str().or_else(|| text("file"))?.into(),
        })
    }

    /// Whether `reference` matches by short name or commit. The default branch only matches if
    /// the index lists it explicitly.
    fn matches(&self, reference: &str) -> bool {
        // A resolved range is indexed as written.
        let short = ["refs/heads/", "refs/tags/", "semver:"]
            .iter()
            .find_map(|prefix| reference.strip_prefix(prefix))
            .unwrap_or(reference);
        self.reference == short || (!self.commit.is_empty() && self.commit == reference)
    }
}

impl Mirror for IndexMirror {
    fn git(&self, url: &str, reference: &str) -> Option<Tree> {
        self.lookup(&self.index.git, url, reference)
    }

    fn git_archive(&self, url: &str, reference: &str) -> Option<Arc<[u8]>> {
        self.read(&find(&self.index.git, url, reference)?.file)
    }

    fn oci(&self, url: &str, tag: &str) -> Option<Tree> {
        self.lookup(&self.index.oci, url, tag)
    }

    fn oci_layer(&self, url: &str, tag: &str, media_type: &str) -> Option<Tree> {
        let layer = self.lookup(&self.index.oci, url, &IndexMirror::layer(tag, media_type));
        layer.or_else(|| self.oci(url, tag))
    }

    fn bucket(&self, bucket: &BucketAddress) -> Option<Tree> {
        self.lookup(&self.index.bucket, &bucket.address(), &bucket.prefix)
    }

    fn file(&self, url: &str) -> Option<Arc<[u8]>> {
        self.read(self.index.http.get(&storable_url(url))?)
    }

    fn chart_versions(&self, url: &str, chart: &str) -> Vec<EcoString> {
        let entries = self.index.helm.get(&(index_key(url), chart.into()));
        let entries = entries.into_iter().flatten();
        entries.map(|entry| entry.reference.clone()).collect()
    }

    fn chart(&self, url: &str, chart: &str, version: &str) -> Option<ChartContent> {
        let mut entries = self.index.helm.get(&(index_key(url), chart.into()))?.iter();
        let entry = entries.find(|entry| entry.reference == version)?;
        self.read(&entry.file).map(ChartContent::Archive)
    }

    fn tags(&self, url: &str) -> Vec<EcoString> {
        let entries = self.index.oci.get(&index_key(url)).into_iter().flatten();
        entries.map(|entry| entry.reference.clone()).collect()
    }

    fn oci_chart(&self, url: &str, reference: &str) -> Option<ChartContent> {
        let entry = self.artifact(url, reference)?;
        self.read(&entry.file).map(ChartContent::Archive)
    }

    fn commit(&self, url: &str, reference: &str) -> Option<EcoString> {
        let commit = &find(&self.index.git, url, reference)?.commit;
        (!commit.is_empty()).then(|| commit.clone())
    }

    fn digest(&self, url: &str, tag: &str) -> Option<EcoString> {
        let digest = &self.artifact(url, tag)?.commit;
        (!digest.is_empty()).then(|| digest.clone())
    }

    fn absence(&self, request: &SourceRequest<'_>) -> Option<LookupFailure> {
        self.index.absent.get(request).cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vfs::Memory;

    #[test]
    fn looks_up_by_url_and_reference() {
        let index = r#"{"git": {"https://git.example.com/a/b": {"v1": {"file": "mirror/x.yaml", "commit": "0123"}}},
                        "http": {"https://example.com/f.yaml": "mirror/x.yaml"}}"#;
        let files = [
            ("index.json", index.as_bytes().to_vec()),
            ("x.yaml", b"a: 1\n".to_vec()),
        ];
        let mirror = IndexMirror::open(Tree::new(Memory::new(files).unwrap())).unwrap();
        assert!(mirror.file("https://example.com/f.yaml").is_some());
        assert!(mirror.file("https://example.com/g.yaml").is_none());

        // The entry exists, but its file is not an archive.
        assert!(mirror.git("https://git.example.com/a/b", "v1").is_none());

        let entries = mirror.index.git.get("git.example.com/a/b").unwrap();
        assert!(
            entries[0].matches("refs/tags/v1")
                && entries[0].matches("0123")
                && !entries[0].matches("v2")
                && !entries[0].matches("")
        );
    }
}
