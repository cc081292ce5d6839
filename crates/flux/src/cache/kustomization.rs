//! Reuses the build of a Kustomization.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use ecow::EcoString;
use kustomize::{Documents, Remote};
use vfs::{Backend, DirEntry, Error, Kind, Memory, Recorder, Trace, Tree};
use yaml::SourceMap;

use super::CachedBuilder;
use crate::build::{Built, Env, Request, build_with_usage};
use crate::memo::{Digest, Digester, lock};
use crate::usage::Usage;
use crate::values::ValuesSource;

pub(super) struct Entry {
    accesses: Trace,
    /// The digest of the results of `accesses`.
    contents: Digest,
    remote_files: Vec<(EcoString, Digest)>,
    built: Built,
    usage: Usage,
    files: Arc<SourceMap>,
}

impl Entry {
    fn is_current(&self, request: &Request<'_>) -> bool {
        let fetch = |url: &str| request.remote.as_ref()?.file(url).map(Digest::of);
        self.contents == replay(&self.accesses, request.documents)
            && self
                .remote_files
                .iter()
                .all(|(url, digest)| fetch(url) == Some(*digest))
    }
}

impl CachedBuilder<'_> {
    /// Like [`build_with_usage`]. `documents` is the request's artifact, and `values` are the
    /// sources of the variables in `env`.
    pub fn kustomization(
        &self,
        request: &Request<'_>,
        env: &dyn Env,
        documents: &Arc<Documents>,
        values: &[ValuesSource],
    ) -> (Built, Usage) {
        let inputs = self.digest(request.key, request.object, values);
        let key = Digest::of((inputs, request.strict, request.no_remote_bases));
        let (built, mut usage) = self.cache.kustomizations.with(key, |entries| {
            let found = entries.iter().rfind(|entry| entry.is_current(request));
            self.cache.count(found.is_some());
            let Some(entry) = found else {
                return self.build(request, env, documents, entries);
            };
            self.source_map.include(&entry.files);
            (entry.built.clone(), entry.usage.clone())
        });
        // Contracts are read from these directories after the build.
        set_artifact(&mut usage, documents.tree());
        (built, usage)
    }

    /// Runs a build, and adds it to `entries` if all its inputs could be recorded.
    fn build(
        &self,
        request: &Request<'_>,
        env: &dyn Env,
        documents: &Arc<Documents>,
        entries: &mut Vec<Entry>,
    ) -> (Built, Usage) {
        let files = self.source_map.with_pool(&self.cache.files);
        let recorder = Recorder::new(Tree::new(CachedFiles(documents.clone())));
        let view = documents.view(recorder.tree(), files.clone());
        let remote = Arc::new(RemoteRecorder {
            remote: request.remote.clone(),
            ..RemoteRecorder::default()
        });
        let recorded = Request {
            documents: &view,
            remote: Some(remote.clone()),
            ..*request
        };
        let (built, mut usage) = build_with_usage(&recorded, env);
        self.source_map.include(&files);
        if !view.has_remote_bases() && !remote.is_incomplete.load(Ordering::Relaxed) {
            // An entry must not keep the artifact of its revision alive.
            set_artifact(&mut usage, &Tree::new(Memory::default()));
            let accesses = recorder.trace();
            entries.push(Entry {
                contents: replay(&accesses, documents),
                accesses,
                remote_files: lock(&remote.files).clone(),
                built: built.clone(),
                usage: usage.clone(),
                files,
            });
        }
        (built, usage)
    }
}

/// Sets the tree of the directories that are not in a remote base.
fn set_artifact(usage: &mut Usage, tree: &Tree) {
    for directory in &mut usage.trace.directories {
        if directory.prefix.is_empty() {
            directory.tree = tree.clone();
        }
    }
}

/// Repeats the accesses of a build and returns the digest of their results.
fn replay(accesses: &Trace, documents: &Documents) -> Digest {
    let tree = documents.tree();
    let mut digester = Digester::default();
    for path in accesses.probed.keys() {
        digester.add(documents.probe(path));
    }
    for path in &accesses.listed {
        digester.add(tree.list(path).map_err(|error| error.to_string()));
    }
    for path in &accesses.read {
        digester.add(tree.origin(path));
        digester.add(documents.bytes(path).map_err(|error| error.to_string()));
    }
    digester.digest()
}

/// A tree that reads each file once, so that a build and its digest see the same contents.
struct CachedFiles(Arc<Documents>);

impl Backend for CachedFiles {
    fn read(&self, path: &str) -> Result<Arc<[u8]>, Error> {
        self.0.bytes(path)
    }

    fn list(&self, path: &str) -> Result<Vec<DirEntry>, Error> {
        self.0.tree().list(path)
    }

    fn probe(&self, path: &str) -> Option<Kind> {
        self.0.probe(path)
    }

    fn origin(&self, path: &str) -> EcoString {
        self.0.tree().origin(path)
    }
}

/// Records the remote files that a build reads.
#[derive(Default)]
struct RemoteRecorder {
    remote: Option<Arc<dyn Remote>>,
    files: Mutex<Vec<(EcoString, Digest)>>,
    /// Whether the build also depends on a repository, or on the reason why a file is unavailable.
    is_incomplete: AtomicBool,
}

impl Remote for RemoteRecorder {
    fn repository(&self, url: &str, reference: &str) -> Option<Tree> {
        self.is_incomplete.store(true, Ordering::Relaxed);
        self.remote.as_ref()?.repository(url, reference)
    }

    fn file(&self, url: &str) -> Option<Arc<[u8]>> {
        let file = self.remote.as_ref().and_then(|remote| remote.file(url));
        match &file {
            Some(bytes) => lock(&self.files).push((url.into(), Digest::of(bytes))),
            None => self.is_incomplete.store(true, Ordering::Relaxed),
        }
        file
    }
}
