//! Reuses the build of a Kustomization.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use ecow::EcoString;
use kustomize::{Documents, Remote};
use model::internal::Summaries;
use vfs::{Backend, DirEntry, Error, Kind, Memory, Recorder, Trace, Tree};
use yaml::{FileId, Node};

use super::codec::{Encoder, Tables, codec_struct};
use super::files::Sources;
use super::secrets::has_values;
use super::store::Pending;
use super::{CachedBuilder, HeldFiles};
use crate::build::{Built, Env, Outcome, Request, build_with_usage};
use crate::objects::values::ValuesSource;
use crate::support::memo::{Digest, Digester, lock};
use crate::support::usage::Usage;

pub(super) struct Entry {
    conditions: Conditions,
    result: (Built, Usage),
    files: HeldFiles,
}

/// The reads of a build, which must have the same results for it to be valid.
struct Conditions {
    accesses: Arc<Trace>,
    /// The digest of the results of `accesses`.
    contents: Digest,
    remote_files: Vec<(EcoString, Digest)>,
}

codec_struct!(Conditions {
    accesses,
    contents,
    remote_files
});

impl Conditions {
    fn hold(&self, request: &Request<'_>) -> bool {
        let fetch = |url: &str| request.remote.as_ref()?.file(url).map(Digest::of);
        self.contents == replay(&self.accesses, request.documents)
            && self
                .remote_files
                .iter()
                .all(|(url, digest)| fetch(url) == Some(*digest))
    }
}

impl Entry {
    /// Returns `None` if the build cannot be stored.
    fn encode(&self, key: Digest, sources: Sources<'_>, summaries: &Summaries) -> Option<Pending> {
        let built = &self.result.0;
        // An error can quote the input of a generator. And every run needs the values of a
        // Secret, to redact them from its output.
        if built.outcome != Outcome::Rendered
            || built.objects.iter().any(|object| has_values(object))
        {
            return None;
        }

        let mut encoder = Encoder::default();
        sources.declare(
            &mut encoder,
            &self.files.added,
            self.conditions.accesses.read.iter(),
        )?;
        encoder.put(&self.result);

        let (record, strings) = encoder.finish(&self.conditions)?;
        Some(Pending {
            key,
            record,
            strings,
            summary: summaries.of(&built.objects),
        })
    }
}

impl CachedBuilder<'_> {
    /// Like [`build_with_usage`]. `object` and `documents` are those of the request, and `values`
    /// are the sources of the variables in `env`. Also returns the accesses to the artifact.
    pub fn kustomization(
        &self,
        request: &Request<'_>,
        env: &dyn Env,
        object: &Arc<Node>,
        documents: &Arc<Documents>,
        values: &[ValuesSource],
    ) -> (Built, Usage, Arc<Trace>) {
        let (inputs, input_files) = self.digest(request.key, object, values);
        let behaviour = [
            request.strict,
            request.no_remote_bases,
            env.replaces_images(),
        ];
        let key = Digest::of(("build", inputs, behaviour));
        let sources = Sources {
            inputs: &input_files,
            artifact: Some(documents),
        };

        let persistence = self.persistence(request.object, values);
        let decode = |digest, record: &[u8]| {
            let (conditions, tables) = Tables::after_header::<Conditions>(record)
                .filter(|(conditions, _)| conditions.hold(request))?;
            let files = self.source_map.with_pool(&self.cache.files);
            let result: (Built, Usage) = tables.body(|file| sources.locate(file, &files))?;
            let summary = self.cache.summaries.of(&result.0.objects);
            summary.set_stored_as(digest);
            Some(Entry {
                conditions,
                result,
                files: self.hold(files, &input_files),
            })
        };

        let ((built, mut usage), accesses) = self.cache.kustomizations.with(key, |entries| {
            let load = || persistence?.find(key, decode);
            let found = entries.find(|entry| entry.conditions.hold(request), load);
            self.cache.count(found.is_some());
            if let Some(entry) = found {
                self.source_map.include(&entry.files.added);
                return (entry.result.clone(), entry.conditions.accesses.clone());
            }

            let (result, accesses, entry) = self.build(request, env, documents, &input_files);
            if let Some(entry) = entry {
                if let Some(persistence) = persistence
                    && let Some(pending) = entry.encode(key, sources, &self.cache.summaries)
                {
                    persistence.add(pending);
                }
                entries.add(entry);
            }

            (result, accesses)
        });

        // Contracts are read from these directories after the build.
        set_artifact(&mut usage, documents.tree());
        (built, usage, accesses)
    }

    /// Runs a build. Also returns its entry if all its inputs could be recorded.
    fn build(
        &self,
        request: &Request<'_>,
        env: &dyn Env,
        documents: &Arc<Documents>,
        input_files: &[FileId],
    ) -> ((Built, Usage), Arc<Trace>, Option<Entry>) {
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
        let mut result = build_with_usage(&recorded, env);
        self.source_map.include(&files);

        let accesses = Arc::new(recorder.trace());
        if view.has_remote_bases() || remote.is_incomplete.load(Ordering::Relaxed) {
            return (result, accesses, None);
        }

        // An entry must not keep the artifact of its revision alive.
        set_artifact(&mut result.1, &Tree::new(Memory::default()));

        let entry = Entry {
            conditions: Conditions {
                contents: replay(&accesses, documents),
                accesses: accesses.clone(),
                remote_files: lock(&remote.files).clone(),
            },
            result: result.clone(),
            files: self.hold(files, input_files),
        };
        (result, accesses, Some(entry))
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
    fn is_local(&self, url: &str) -> bool {
        self.remote.as_ref().is_some_and(|it| it.is_local(url))
    }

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
