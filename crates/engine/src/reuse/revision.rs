//! Repeats the reads of a walk in one revision. Entrypoints share most, so each is done once.

use std::sync::Arc;

use flux::Mirror;
use flux::internal::{Digest, Inputs, Lookup, digest_of_tree};
use rayon::prelude::*;
use source::Fetcher;
use vfs::Kind;

use super::frozen::Memo;
use crate::render::schemas;
use crate::{Project, RenderOptions};

pub(super) struct Revision {
    pub project: Project,
    fetcher: Option<Arc<Fetcher>>,
    mirrors: Vec<Arc<dyn Mirror>>,
    /// `None` stands for a result that cannot be compared.
    results: Memo<Read, Option<Digest>>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
enum Read {
    Path(String),
    Names(String),
    AllFiles,
    Lookup(usize, Lookup),
    Schema(String),
}

impl Revision {
    pub fn new(project: Project, options: &RenderOptions<'_>) -> Option<Self> {
        Some(Revision {
            mirrors: project.mirrors(options, options.fetcher.clone()).ok()?,
            fetcher: options.fetcher.clone(),
            project,
            results: Memo::default(),
        })
    }

    /// Returns the digest of the inputs that are in the repository.
    pub fn files(&self, inputs: &Inputs) -> Option<Digest> {
        if inputs.is_incomplete {
            return None;
        }

        let paths = inputs.paths.iter().cloned().map(Read::Path);
        let names = inputs.directories.iter().cloned().map(Read::Names);
        self.read_all(
            paths
                .chain(names)
                .chain(inputs.reads_any_file.then_some(Read::AllFiles)),
        )
    }

    /// Returns the digest of the other inputs. It sends the requests that a walk would send.
    pub fn remote_content(&self, inputs: &Inputs, schemas: &[String]) -> Option<Digest> {
        for (url, access) in &inputs.access {
            access.introduce(url, &**self.mirrors.last()?);
        }
        for (mirror, lookup) in &inputs.lookups {
            lookup.announce(&**self.mirrors.get(*mirror)?);
        }

        let lookups = inputs
            .lookups
            .iter()
            .map(|(mirror, it)| Read::Lookup(*mirror, it.clone()));
        self.read_all(lookups.chain(schemas.iter().cloned().map(Read::Schema)))
    }

    fn read_all(&self, reads: impl Iterator<Item = Read>) -> Option<Digest> {
        let results = Vec::from_iter(reads)
            .into_par_iter()
            .map(|read| self.results.get(read.clone(), || self.read(&read)));
        results.collect::<Option<Vec<_>>>().map(Digest::of)
    }

    fn read(&self, read: &Read) -> Option<Digest> {
        let tree = self.project.tree();
        match read {
            Read::Path(path) => Some(match tree.probe(path) {
                Some(Kind::File) => Digest::of(tree.read(path).ok()?),
                other => Digest::of(("no file", other)),
            }),
            Read::Names(directory) => {
                let (kind, mut names) = (tree.probe(directory), Vec::new());
                let mut visit = |path: &str, kind| {
                    names.push((path.to_owned(), kind));
                    true
                };
                if kind == Some(Kind::Directory) {
                    tree.walk(directory, &mut visit).ok()?;
                }
                Some(Digest::of((kind, names)))
            }
            Read::AllFiles => digest_of_tree(tree),
            Read::Lookup(mirror, lookup) => lookup.answer(&**self.mirrors.get(*mirror)?),
            Read::Schema(path) => {
                schemas::text_of(&self.project, self.fetcher.as_deref(), path).map(Digest::of)
            }
        }
    }
}
