//! A tree whose files are read and parsed once.

use std::collections::hash_map::Entry;
use std::hash::BuildHasher;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use ecow::EcoString;
use rustc_hash::{FxBuildHasher, FxHashMap};
use vfs::{Kind, Tree};
use yaml::{FileId, Node, Origin, SourceMap, Span};

use crate::encoding;
use crate::error::{Cause, Error};
use crate::kustomization::Kustomization;
use crate::options::Remote;
use crate::syntax;

/// The number of lock shards, to reduce contention between parallel builds. Locks are held only
/// for lookups, never during reading or parsing.
const SHARDS: usize = 16;

type Shard<K, V> = Mutex<FxHashMap<K, Arc<V>>>;

/// A file tree with a cache of parsed files. Parallel builds can share one, so that each file
/// is read and parsed once.
pub struct Documents {
    tree: Tree,
    sources: Arc<SourceMap>,
    /// The prefix of file names in the source map.
    pub(crate) prefix: EcoString,
    /// Whether the prefix only identifies the repository, and file names omit it.
    is_local: bool,
    files: [Shard<EcoString, File>; SHARDS],
    inline: [Shard<(Span, EcoString), Inline>; SHARDS],
    remotes: Shard<(EcoString, EcoString), RemoteTree>,
    /// The cache that parses on behalf of a [view](Documents::view).
    parent: Option<Arc<Documents>>,
}

/// The lazily computed forms of a file.
struct File {
    path: EcoString,
    kind: OnceLock<Option<Kind>>,
    bytes: OnceLock<Result<Arc<[u8]>, vfs::Error>>,
    text: OnceLock<Result<(FileId, Arc<str>), Error>>,
    objects: OnceLock<Result<Arc<[Node]>, Error>>,
    kustomization: OnceLock<Result<Arc<Kustomization>, Error>>,
}

/// Objects embedded in a scalar. After variable substitution, one span can have several
/// different contents.
#[derive(Default)]
struct Inline {
    text: OnceLock<FileId>,
    objects: OnceLock<Result<Arc<[Node]>, Error>>,
}

type RemoteTree = OnceLock<Option<Arc<Documents>>>;

impl Documents {
    /// Creates a cache for `tree` whose spans refer to `sources`.
    pub fn new(tree: Tree, sources: Arc<SourceMap>) -> Self {
        Documents::with_prefix(tree, sources, "")
    }

    /// Like [`Documents::new`], but prefixes each file name in `sources`.
    pub fn with_prefix(tree: Tree, sources: Arc<SourceMap>, prefix: &str) -> Self {
        Documents {
            tree,
            sources,
            prefix: prefix.into(),
            is_local: false,
            files: Default::default(),
            inline: Default::default(),
            remotes: Mutex::default(),
            parent: None,
        }
    }

    /// Creates a view that shares the parsed files of this cache, but reads each file through
    /// `tree` and adds it to `sources`, so that the caller can record what one build uses.
    ///
    /// `tree` must have the same contents, and `sources` the same [`yaml::FilePool`].
    pub fn view(self: &Arc<Self>, tree: Tree, sources: Arc<SourceMap>) -> Self {
        Documents {
            parent: Some(self.clone()),
            ..Documents::with_prefix(tree, sources, &self.prefix)
        }
    }

    /// Whether a build has requested a remote repository. A view does not record their files.
    pub fn has_remote_bases(&self) -> bool {
        !lock(&self.remotes).is_empty()
    }

    /// The tree.
    pub fn tree(&self) -> &Tree {
        &self.tree
    }

    /// Returns the source map.
    pub fn sources(&self) -> &Arc<SourceMap> {
        &self.sources
    }

    /// Returns the type of the entry at a canonical path.
    pub fn probe(&self, path: &str) -> Option<Kind> {
        *self.file(path).kind.get_or_init(|| self.tree.probe(path))
    }

    /// The bytes of a file. `path` is canonical (see [`vfs::normalize`]).
    pub fn bytes(&self, path: &str) -> Result<Arc<[u8]>, vfs::Error> {
        self.file(path).bytes(self)
    }

    /// Like [`Documents::bytes`], but converts UTF-16 to UTF-8, for searching without parsing.
    pub fn utf8_bytes(&self, path: &str) -> Result<Arc<[u8]>, vfs::Error> {
        let bytes = self.bytes(path)?;
        if encoding::is_utf16(&bytes)
            && let Ok(text) = yaml::decode(&bytes, FileId::NONE)
        {
            return Ok(text.as_bytes().into());
        }
        Ok(bytes)
    }

    /// Returns the separator after which kustomize ignores the documents of a UTF-16 file.
    pub(crate) fn ignored_documents(&self, path: &str) -> Option<Span> {
        self.bytes(path)
            .ok()
            .filter(|bytes| encoding::is_utf16(bytes))?;
        let (id, read) = self.text(path).ok()?;
        let file = self.sources.get(id)?;
        encoding::has_content(file.text.get(read.len()..)?)
            .then(|| Span::new(id, read.len(), read.len() + "---".len()))
    }

    /// Returns a file's ID in the source map and its contents: of a UTF-16 file, only the first
    /// document. Fails on an invalid encoding.
    pub fn text(&self, path: &str) -> Result<(FileId, Arc<str>), Error> {
        self.file(path).text(self)
    }

    /// Parses the Kubernetes objects in a file, flattening lists and expanding anchors and
    /// merge keys. Fails on malformed YAML or a missing kind or name.
    pub fn objects(&self, path: &str) -> Result<Arc<[Node]>, Error> {
        let file = self.file(path);
        let parse = || {
            let (id, text) = file.text(self)?;
            match &self.parent {
                Some(parent) => parent.objects(path),
                None => self.parse_once(id, &text, || syntax::objects(&text, id).map(Arc::from)),
            }
        };
        file.objects.get_or_init(parse).clone()
    }

    /// The kustomization in a file. Fails as [`Kustomization::decode`] does.
    pub fn kustomization(&self, path: &str) -> Result<Arc<Kustomization>, Error> {
        let file = self.file(path);
        let parse = || {
            let (id, text) = file.text(self)?;
            if let Some(parent) = &self.parent {
                return parent.kustomization(path);
            }
            self.parse_once(id, &text, || {
                let node = syntax::json(&text, id)
                    .map_err(|e| e.during("invalid Kustomization").of(Cause::Kustomization))?;
                Kustomization::decode(&node).map(Arc::new)
            })
        };
        file.kustomization.get_or_init(parse).clone()
    }

    /// Keeps a result with its source file, which a pool shares with other caches and renders.
    fn parse_once<T: Clone + Send + Sync + 'static>(
        &self,
        id: FileId,
        text: &str,
        parse: impl FnOnce() -> T,
    ) -> T {
        // The text of a UTF-16 file may be only a part of it.
        match self.sources.get(id) {
            Some(file) if file.text.len() == text.len() => {
                T::clone(&yaml::internal::derived(&file, parse))
            }
            _ => parse(),
        }
    }

    /// Registers the content of the scalar at `span` in the source map and returns its ID.
    pub fn inline_text(&self, text: &EcoString, span: Span) -> FileId {
        if span.is_none() {
            return FileId::NONE;
        }
        let key = (span, text.clone());
        let inline = look_up(shard(&self.inline, &key), &key, Inline::default);
        inline.id(self, text, span)
    }

    /// Parses the Kubernetes objects embedded in the scalar at `span`.
    pub fn inline_objects(&self, text: &EcoString, span: Span) -> Result<Arc<[Node]>, Error> {
        if span.is_none() {
            return syntax::objects(text, FileId::NONE).map(Arc::from);
        }
        let key = (span, text.clone());
        let inline = look_up(shard(&self.inline, &key), &key, Inline::default);
        let id = inline.id(self, text, span);
        let parse = || match &self.parent {
            Some(parent) => parent.inline_objects(text, span),
            None => syntax::objects(text, id).map(Arc::from),
        };
        inline.objects.get_or_init(parse).clone()
    }

    /// Returns the documents of a remote repository, if it is available.
    pub(crate) fn remote(
        &self,
        remote: &dyn Remote,
        url: &EcoString,
        reference: &EcoString,
    ) -> Option<Arc<Documents>> {
        let key = (url.clone(), reference.clone());
        let entry = look_up(&self.remotes, &key, RemoteTree::default);
        let fetch = || {
            if let Some(parent) = &self.parent {
                return parent.remote(remote, url, reference);
            }
            let tree = remote.repository(url, reference)?;
            let prefix = ecow::eco_format!("{url}@{reference}/");
            let mut documents = Documents::with_prefix(tree, self.sources.clone(), &prefix);
            documents.is_local = remote.is_local(url);
            Some(Arc::new(documents))
        };
        entry.get_or_init(fetch).clone()
    }

    fn file(&self, path: &str) -> Arc<File> {
        let path = EcoString::from(path);
        look_up(shard(&self.files, &path), &path, || File::new(path.clone()))
    }
}

impl File {
    fn new(path: EcoString) -> Self {
        File {
            path,
            kind: OnceLock::new(),
            bytes: OnceLock::new(),
            text: OnceLock::new(),
            objects: OnceLock::new(),
            kustomization: OnceLock::new(),
        }
    }

    fn bytes(&self, documents: &Documents) -> Result<Arc<[u8]>, vfs::Error> {
        self.bytes
            .get_or_init(|| documents.tree.read(&self.path))
            .clone()
    }

    fn text(&self, documents: &Documents) -> Result<(FileId, Arc<str>), Error> {
        let load = || {
            let bytes = self
                .bytes(documents)
                .map_err(|e| Error::new(e.to_string()))?;
            let prefix = if documents.is_local {
                ""
            } else {
                &documents.prefix
            };
            let name = ecow::eco_format!("{prefix}{}", documents.tree.origin(&self.path));
            encoding::load(&bytes, name, &documents.sources)
        };
        self.text.get_or_init(load).clone()
    }
}

impl Inline {
    fn id(&self, documents: &Documents, text: &str, span: Span) -> FileId {
        *self.text.get_or_init(|| {
            let name = documents
                .sources
                .get(span.file)
                .map(|file| file.name.clone())
                .unwrap_or_default();
            documents
                .sources
                .add_virtual(name, text, Origin::Block(span))
        })
    }
}

fn shard<'a, K: std::hash::Hash, V>(shards: &'a [Shard<K, V>; SHARDS], key: &K) -> &'a Shard<K, V> {
    // The high bits: the map below uses the low ones.
    let hash = FxBuildHasher.hash_one(key);
    let [first, ..] = shards;
    shards.get((hash >> 60) as usize).unwrap_or(first)
}

fn look_up<K: Clone + Eq + std::hash::Hash, V>(
    shard: &Shard<K, V>,
    key: &K,
    new: impl FnOnce() -> V,
) -> Arc<V> {
    match lock(shard).entry(key.clone()) {
        Entry::Occupied(entry) => entry.get().clone(),
        Entry::Vacant(entry) => entry.insert(Arc::new(new())).clone(),
    }
}

/// Ignores poisoning, because a panic cannot leave the map inconsistent.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    match mutex.lock() {
        Ok(guard) => guard,
        Err(poisoned) => poisoned.into_inner(),
    }
}
