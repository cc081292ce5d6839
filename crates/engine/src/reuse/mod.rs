//! Skips the entrypoints whose stored results are still valid.
//!
//! A result is valid if three things are unchanged:
//!
//! 1. the settings of the run, which are its `key`;
//! 2. the files and the remote content that its walk has read, which `revision` reads again;
//! 3. its *context*: what it receives from the searches of the whole repository.
//!
//! Only a render shows the third. So a run skips every entrypoint with the first two, and is
//! repeated without those that `check` or `review` then cannot confirm.

mod check;
pub(crate) mod frozen;
mod key;
mod review;
mod revision;
mod secrets;
mod store;

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use ecow::EcoString;
use flux::internal::{Digest, Footprint, Inputs};
use model::RenderedEntrypoint;
use rayon::prelude::*;
use serde_json::Value;

use self::revision::Revision;
use self::store::{Entry, Store};
use crate::{Project, RenderOptions, Snapshot, pool};

/// The stored results that one run uses.
#[derive(Clone)]
pub struct Reuse {
    /// Without one, a review still finds the entrypoints that its change does not reach.
    store: Option<Arc<Store>>,
    /// The head, and in a review then the base.
    revisions: Arc<[Revision]>,
    skipped: BTreeMap<EcoString, Arc<Candidate>>,
}

/// An entry whose inputs are unchanged.
struct Candidate {
    entry: Entry,
    /// The digest of the results of its inputs.
    contents: Digest,
}

impl Reuse {
    /// Loads the results that may be valid. `command` stands for all further inputs of a result.
    /// Returns `None` for a run with inputs that are not recorded.
    ///
    /// Render the projects as this leaves them: each file keeps the content that it is first read with.
    pub fn open(
        head: &mut Project,
        mut base: Option<&mut Project>,
        options: &mut RenderOptions<'_>,
        command: &str,
    ) -> Option<Self> {
        let results = options.cache.as_ref()?.results.clone();
        if !key::is_ordinary(head, options) {
            return None;
        }

        results.mirror_files.freeze();
        *head = head.with_tree(frozen::freeze(head.tree().clone()));
        if let Some(base) = base.as_deref_mut() {
            let tree = frozen::freeze_beside(base.tree().clone(), Some(head.tree().clone()));
            *base = base.with_tree(tree);
        }

        let base = base.map(|base| base.as_base_of(head, &mut options.entrypoints.clone()));
        let key = pool::install(|| key::of_run(head, base.as_ref(), options, command))?;

        // The render must not repeat the requests that are made here.
        options.fetcher = head.fetcher(options);
        let projects = [head.clone()].into_iter().chain(base);
        let mut reuse = Reuse {
            store: results
                .store
                .clone()
                .map(|disk| Arc::new(Store::new(disk, key))),
            revisions: projects
                .map(|it| Revision::new(it, options))
                .collect::<Option<_>>()?,
            skipped: BTreeMap::new(),
        };

        if let Some(store) = &reuse.store {
            let load = |path: String| {
                let candidate = store.find(&path, |entry| reuse.verify(entry))?;
                Some((path.into(), Arc::new(candidate)))
            };
            reuse.skipped = pool::install(|| {
                store
                    .entrypoints()
                    .into_par_iter()
                    .filter_map(load)
                    .collect()
            });
        }
        Some(reuse)
    }

    /// Returns the options of a render that skips the entrypoints with a result.
    pub fn options<'a>(&self, options: &RenderOptions<'a>) -> RenderOptions<'a> {
        RenderOptions {
            reuse: Some(self.clone()),
            ..options.clone()
        }
    }

    /// Returns the result of an entrypoint, if it is skipped.
    pub fn result(&self, entrypoint: &str) -> Option<&Value> {
        Some(&self.skipped.get(entrypoint)?.entry.result)
    }

    pub(crate) fn shares(&self) -> flux::internal::Skipped {
        let skipped = self.skipped.iter();
        skipped
            .map(|(path, it)| (path.clone(), it.entry.share.clone()))
            .collect()
    }

    fn verify(&self, entry: Entry) -> Option<Candidate> {
        // The files come first, because an outdated entry must cause no request.
        let files = self.in_all(|it| it.files(&entry.inputs))?;
        if Digest::of(files) != entry.files || !entry.check.holds(&self.revisions[0].project) {
            return None;
        }

        let contents = self.contents(files, &entry.inputs, &entry.schemas)?;
        (Digest::of(contents) == entry.contents).then_some(Candidate { entry, contents })
    }

    fn contents(&self, files: Digest, inputs: &Inputs, schemas: &[String]) -> Option<Digest> {
        let remote = self.in_all(|it| it.remote_content(inputs, schemas))?;
        Some(Digest::of((files, remote)))
    }

    /// Returns a digest if it is the same in all revisions.
    fn in_all(&self, digest: impl Fn(&Revision) -> Option<Digest>) -> Option<Digest> {
        let mut digests = self.revisions.iter().map(digest);
        let first = digests.next()??;
        digests.all(|other| other == Some(first)).then_some(first)
    }

    /// Stops skipping the entrypoints whose context has changed, or that `holds` rejects. Returns
    /// whether the snapshots are complete without them.
    fn confirm(&mut self, snapshots: &[&Snapshot], holds: impl Fn(&Entry) -> bool) -> bool {
        let is_skipped = |snapshot: &&Snapshot, path: &str| {
            snapshot
                .footprint(path)
                .is_some_and(|it| it.inputs.is_none())
        };
        self.skipped
            .retain(|path, _| snapshots.iter().any(|it| is_skipped(it, path)));

        let count = self.skipped.len();
        self.skipped.retain(|path, candidate| {
            let Candidate { entry, contents } = &**candidate;
            let context = common_context(snapshots, path);
            context.is_some_and(|it| Digest::of((contents, it)) == entry.context)
                && holds(entry)
                && !secrets::is_in(&entry.result, snapshots, None)
        });

        // Whatever is rendered must be redacted with the secrets of all entrypoints.
        if self.skipped.len() < count
            || snapshots.iter().any(|it| !it.entrypoints().is_empty())
            || self.may_reveal_secrets()
        {
            self.skipped.retain(|_, it| !it.entry.has_derived_secrets);
        }
        self.skipped.len() == count
    }

    /// Whether a result was never searched for the derived secrets of another entrypoint, as when
    /// the two were stored on different branches.
    fn may_reveal_secrets(&self) -> bool {
        let entries = || self.skipped.values().map(|it| &it.entry);
        let results = LazyCell::new(|| Vec::from_iter(entries().map(Entry::digest_of_result)));
        self.skipped.len() > 1
            && entries()
                .filter(|entry| entry.has_derived_secrets)
                .any(|entry| results.iter().any(|it| !entry.clean_results.contains(it)))
    }

    /// Returns the entry of an entrypoint without a result, if it is the same in all snapshots.
    fn entry(
        &self,
        snapshots: &[&Snapshot],
        rendered: &RenderedEntrypoint,
        more: &Inputs,
    ) -> Option<Entry> {
        let context = common_context(snapshots, &rendered.entrypoint)?;
        let Footprint { inputs, share, .. } = snapshots[0].footprint(&rendered.entrypoint)?;
        let mut inputs = inputs.clone()?;
        inputs.merge(more);

        // They add nothing then, and a failed build tries the lines of a stray file as paths.
        if inputs.reads_any_file {
            inputs.paths.clear();
            inputs.directories.clear();
        }

        let mut schemas = Vec::new();
        if !snapshots[0].config().schemas.is_empty() {
            schemas = crate::render::schemas::paths_of(rendered);
        }
        let files = self.in_all(|it| it.files(&inputs))?;
        let contents = self.contents(files, &inputs, &schemas)?;

        // Each digest covers all files, so none confirms a guess about a single one.
        Some(Entry {
            files: Digest::of(files),
            contents: Digest::of(contents),
            context: Digest::of((contents, context)),
            inputs,
            schemas,
            share: share.clone(),
            has_derived_secrets: secrets::has_derived(snapshots[0], rendered, share),
            clean_results: Vec::new(),
            check: Default::default(),
            review: Default::default(),
            result: Value::Null,
        })
    }

    /// Stores the entry of each rendered entrypoint that has one. The first snapshot is the head.
    fn save(
        &self,
        snapshots: &[&Snapshot],
        entry: impl Fn(usize, &RenderedEntrypoint) -> Option<Entry> + Sync,
    ) {
        let head = snapshots[0];
        let Some(store) = &self.store else { return };
        if head.entrypoints().is_empty()
            || head.cache().kyverno.has_failed()
            || secrets::may_be_guessed(&self.revisions[0].project, snapshots)
        {
            return;
        }

        let storable = |(index, rendered): (usize, &RenderedEntrypoint)| {
            let entry = entry(index, rendered)?;
            let value = serde_json::to_value(&entry).ok()?;
            (!secrets::is_in(&value, snapshots, Some(rendered)))
                .then(|| (rendered.entrypoint.clone(), entry))
        };
        let rendered = head.entrypoints().par_iter().enumerate();
        let mut entries: Vec<_> = pool::install(|| rendered.filter_map(storable).collect());

        if entries.iter().any(|(_, it)| it.has_derived_secrets) {
            // `confirm` has searched the results of the skipped entrypoints.
            let skipped = self.skipped.values().map(|it| &it.entry);
            let all = entries.iter().map(|(_, it)| it).chain(skipped);
            let results = Vec::from_iter(all.map(Entry::digest_of_result));
            for (_, entry) in entries.iter_mut().filter(|(_, it)| it.has_derived_secrets) {
                entry.clean_results.clone_from(&results);
            }
        }

        pool::install(|| {
            entries
                .into_par_iter()
                .for_each(|(path, it)| store.add(&path, &it))
        });
        store.set_entrypoints(&all_entrypoints(head));
    }
}

fn common_context(snapshots: &[&Snapshot], entrypoint: &str) -> Option<Digest> {
    let mut contexts = snapshots.iter().map(|it| it.footprint(entrypoint)?.context);
    let first = contexts.next()??;
    contexts.all(|other| other == Some(first)).then_some(first)
}

/// Returns the directories of the entrypoints of a snapshot, including those that it skips.
pub fn all_entrypoints(snapshot: &Snapshot) -> Vec<&EcoString> {
    directories(snapshot.entrypoints(), snapshot.footprints())
}

/// Like [`all_entrypoints`], before there is a snapshot.
pub(crate) fn directories<'a>(
    rendered: &'a [RenderedEntrypoint],
    footprints: &'a [Footprint],
) -> Vec<&'a EcoString> {
    match footprints {
        [] => rendered.iter().map(|it| &it.entrypoint).collect(),
        all => all.iter().map(|it| &it.entrypoint).collect(),
    }
}
