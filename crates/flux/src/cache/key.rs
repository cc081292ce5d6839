//! Digests of the inputs of a build, including their spans.

use std::mem::discriminant;
use std::sync::{Arc, Mutex};

use model::ComponentKey;
use model::internal::Summaries;
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::{FileId, Node, Origin, SourceMap, Span, Value};

use super::CachedBuilder;
use crate::Settings;
use crate::objects::values::ValuesSource;
use crate::support::memo::{Digest, Digester, lock};

impl CachedBuilder<'_> {
    /// Returns the digest of a Flux object and the ConfigMaps and Secrets that it refers to,
    /// and the files of their spans in an order that follows from the digest.
    pub(super) fn digest(
        &self,
        component: &ComponentKey,
        object: &Arc<Node>,
        values: &[ValuesSource],
    ) -> (Digest, Vec<FileId>) {
        let summaries = &self.cache.summaries;
        let mut key = Key::default();
        key.digester.add(component);
        key.shared_node(object, summaries);
        for source in values {
            key.values(source, self.settings, summaries);
        }
        (key.finish(&self.file_digests), self.with_origins(key.seen))
    }

    /// Returns the digest of a node, and of the files that it comes from.
    pub(crate) fn digest_of_node(&self, node: &Node) -> Digest {
        let mut key = Key::default();
        key.node(node);
        key.finish(&self.file_digests)
    }

    /// Adds the files that virtual files derive from, and removes repetitions.
    fn with_origins(&self, mut pending: Vec<FileId>) -> Vec<FileId> {
        let (mut files, mut seen) = (Vec::new(), FxHashSet::default());
        while let Some(id) = pending.pop() {
            let Some(file) = self.source_map.get(id).filter(|_| seen.insert(id)) else {
                continue;
            };
            files.push(id);
            match &file.origin {
                Some(Origin::Block(span) | Origin::Whole(span)) => pending.push(span.file),
                Some(Origin::Segments(segments)) => {
                    pending.extend(segments.iter().map(|(.., span)| span.file));
                }
                None => {}
            }
        }

        files
    }
}

/// The digests of the files in a source map, computed on demand.
pub(super) struct FileDigests {
    source_map: Arc<SourceMap>,
    /// The number of files whose ID does not follow from their contents.
    unpooled: usize,
    known: Mutex<FxHashMap<FileId, Digest>>,
}

impl FileDigests {
    /// `source_map` must have no pooled files yet.
    pub fn new(source_map: Arc<SourceMap>) -> Self {
        FileDigests {
            unpooled: source_map.files().len(),
            source_map,
            known: Mutex::default(),
        }
    }

    fn get(&self, id: FileId) -> Digest {
        if let Some(digest) = lock(&self.known).get(&id) {
            return *digest;
        }
        let mut key = Key::default();
        key.digester
            .add(((id.0 as usize) < self.unpooled).then_some(id));
        if let Some(file) = self.source_map.get(id) {
            let contents = yaml::internal::derived(&file, || Digest::of((&file.name, &file.text)));
            key.digester.add(contents);
            file.origin.iter().for_each(|origin| key.origin(origin));
        }
        let digest = key.finish(self);
        *lock(&self.known).entry(id).or_insert(digest)
    }
}

#[derive(Default)]
struct Key {
    digester: Digester,
    /// The file of the previous span.
    file: Option<FileId>,
    /// The file of each span that is in another one than the span before.
    seen: Vec<FileId>,
}

/// The part of a key that one node contributes. It does not depend on the contents of its files.
struct NodeKey {
    digest: Digest,
    seen: Vec<FileId>,
}

impl Key {
    fn finish(&mut self, files: &FileDigests) -> Digest {
        for id in &self.seen {
            self.digester.add(files.get(*id));
        }
        self.digester.digest()
    }

    fn span(&mut self, span: Span) {
        let is_other_file = self.file.replace(span.file) != Some(span.file);
        self.seen.extend(is_other_file.then_some(span.file));
        self.digester.add((is_other_file, span.start, span.end));
    }

    fn shared_node(&mut self, node: &Arc<Node>, summaries: &Summaries) {
        let own = summaries.of_shared(node, "", || {
            let mut key = Key::default();
            key.node(node);
            NodeKey {
                digest: key.digester.digest(),
                seen: key.seen,
            }
        });
        self.digester.add(own.digest);
        self.seen.extend_from_slice(&own.seen);
        self.file = None;
    }

    fn origin(&mut self, origin: &Origin) {
        self.digester.add(discriminant(origin));
        match origin {
            Origin::Block(span) | Origin::Whole(span) => self.span(*span),
            Origin::Segments(segments) => {
                for (start, end, span) in segments.iter() {
                    self.digester.add((start, end));
                    self.span(*span);
                }
            }
        }
    }

    fn node(&mut self, node: &Node) {
        let Node {
            value,
            tag,
            style,
            tagging,
            unknown,
            comments,
            span,
        } = node;

        let comments = (!comments.is_empty()).then(|| {
            [
                comments.head(),
                comments.line(),
                comments.foot(),
                comments.above(),
                comments.below(),
            ]
        });

        self.digester.add((
            tag,
            (*style as u8, *tagging as u8, unknown),
            comments,
            discriminant(value),
        ));
        self.span(*span);

        match value {
            Value::Scalar(text) => self.digester.add(text),
            Value::Sequence(items) => {
                self.digester.add(items.len());
                items.iter().for_each(|item| self.node(item));
            }
            Value::Mapping(entries) => {
                self.digester.add(entries.len());
                for entry in entries {
                    self.node(&entry.key);
                    self.node(&entry.value);
                }
            }
        }
    }

    fn values(&mut self, source: &ValuesSource, settings: &Settings, summaries: &Summaries) {
        self.digester.add(discriminant(source));
        match source {
            ValuesSource::Object(object) => {
                self.digester.add((
                    &object.identity,
                    object
                        .template
                        .as_ref()
                        .map(|template| &template.placeholders),
                ));
                self.shared_node(&object.node, summaries);
            }
            ValuesSource::Runtime(object, keys) => {
                self.digester.add((&object.identity, keys));
                self.shared_node(&object.node, summaries);
            }
            ValuesSource::External(index) => {
                if let Some(external) = settings.substitutions.get(*index) {
                    self.digester.add(&external.variables);
                    self.span(external.span);
                }
            }
            ValuesSource::Extended(source, declaration) => {
                self.values(source, settings, summaries);
                self.values(declaration, settings, summaries);
            }
            ValuesSource::Recorded(entries) => self.digester.add(entries),
            ValuesSource::Declared(keys) => self.digester.add(keys),
            ValuesSource::UnknownName | ValuesSource::Missing => {}
        }
    }
}
