//! Completes the footprint of each entrypoint, after the searches of the whole repository.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::build::generate::FILE_NAMES;
use ecow::EcoString;
use kustomize::Documents;
use memchr::memmem;
use model::{BootstrapFact, FactOrigin, Object, Problem, RenderedEntrypoint};
use rayon::prelude::*;
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::SourceFile;

use crate::entrypoint::{Bootstrap, Entrypoint, RootSource};
use crate::footprint::{Footprint, Inputs, Line, Share};
use crate::repository::build_inputs::BuildInputs;
use crate::repository::provisioning::versions::{self, Pin, Product};
use crate::repository::unreached;
use crate::support::memo::{Digest, Digester};
use crate::workspace::Workspace;

/// The by-products of one entrypoint's walk. Only `root` is set if it was skipped.
#[derive(Default)]
pub(super) struct Walked {
    /// The digest of what the discovery has found out about it.
    pub root: Option<Digest>,
    pub inputs: Option<Inputs>,
    pub build_inputs: Vec<BuildInputs>,
}

/// The results of the searches that [`RenderedEntrypoint`] does not keep apart. The lists have one
/// item for each entrypoint.
pub(super) struct Searches {
    pub facts: Vec<Vec<BootstrapFact>>,
    pub shares: Vec<Share>,
    /// The files that no entrypoint reaches, whether or not a source ignores them.
    pub unlisted: Vec<EcoString>,
    /// Whether a guessed entrypoint may be part of another, which only walking both shows.
    pub may_be_nested: bool,
}

/// Returns the digest of everything that a walk starts from.
pub(super) fn root_digest(
    workspace: &Workspace<'_>,
    entrypoint: &Entrypoint,
    pins: &[Pin],
    is_named: bool,
) -> Option<Digest> {
    let cached = workspace.skipped.and(workspace.cached.as_ref())?;
    let Entrypoint { path, bootstrap } = entrypoint;
    let Bootstrap {
        origin,
        kustomization,
        source:
            RootSource {
                key,
                definition,
                directory,
                others,
            },
        version,
        unapplied_patches,
        defined_at,
        other_roots,
        stale_path,
        is_add_on,
        import,
        former_root,
        siblings,
        ambiguous_files,
        unusable_files,
    } = bootstrap;
    let object = |it: &Object| Digest::of((&it.identity, cached.digest_of_node(&it.node)));

    let mut digester = Digester::default();
    digester.add((
        path,
        is_named,
        workspace.settings.partial,
        object(kustomization),
    ));
    digester.add((key, directory, version, defined_at, stale_path, is_add_on));
    digester.add((former_root, ambiguous_files, unusable_files));
    digester.add(unapplied_patches.map(|span| cached.digest_of_node(&yaml::Node::null().at(span))));

    let pins = [Product::Flux, Product::Kubernetes].map(|it| versions::select(pins, it, path));
    digester.add(format!("{origin:?} {import:?} {pins:?}"));
    digester.add((others.len(), other_roots.len(), siblings.len()));
    for source in definition.iter().chain(others) {
        digester.add((
            &source.key,
            &source.url,
            &source.reference,
            &source.filter,
            object(&source.object),
        ));
    }
    for root in other_roots {
        digester.add((&root.path, &root.defined_at, object(&root.kustomization)));
    }
    for sibling in siblings {
        digester.add((&sibling.path, &sibling.file));
        digester.add(Vec::from_iter(
            sibling.objects.iter().map(|it| &it.identity),
        ));
    }
    Some(digester.digest())
}

/// Returns the footprint of each of `entrypoints`, in which those that were skipped are empty.
pub(super) fn collect(
    workspace: &Workspace<'_>,
    entrypoints: &[RenderedEntrypoint],
    mut walks: Vec<Walked>,
    searches: Searches,
) -> Vec<Footprint> {
    if searches.may_be_nested {
        let without_context = |rendered: &RenderedEntrypoint| Footprint {
            entrypoint: rendered.entrypoint.clone(),
            inputs: workspace
                .share_of(&rendered.entrypoint)
                .is_none()
                .then(Inputs::default),
            share: Arc::default(),
            context: None,
        };
        return entrypoints.iter().map(without_context).collect();
    }

    let files = workspace
        .source_map
        .files()
        .into_iter()
        .filter(|it| it.origin.is_none());
    let (own, remote): (Vec<_>, Vec<_>) =
        files.partition(|it| workspace.checkout().probe(&it.name).is_some());
    let parsed = FxHashMap::from_iter(own.iter().map(|file| (file.name.as_str(), &**file)));
    add_remote_bases(entrypoints, &mut walks);

    let mut shares = Vec::new();
    for ((rendered, walk), mut share) in entrypoints.iter().zip(&walks).zip(searches.shares) {
        if let Some(stored) = workspace.share_of(&rendered.entrypoint) {
            shares.push(stored.clone());
            continue;
        }

        let paths = walk.inputs.iter().flat_map(|it| &it.paths);
        share.parsed = paths
            .filter(|it| parsed.contains_key(it.as_str()))
            .cloned()
            .collect();
        share.reached = walk
            .build_inputs
            .iter()
            .flat_map(BuildInputs::origins)
            .map(String::from)
            .collect();
        for path in &searches.unlisted {
            let is_visible = walk
                .build_inputs
                .iter()
                .any(|it| it.artifact_contains(path));
            share.visible.insert(path.into(), is_visible);
        }
        shares.push(Arc::new(share));
    }

    // Only the files of the repository return to the source map, where unused comments are found.
    let has_remote_comment = remote.iter().any(|it| mentions(it, "fluxlint: ignore"));
    let whole = Whole::new(workspace, &shares, &searches.unlisted, &parsed);
    (entrypoints, walks, &shares, &searches.facts)
        .into_par_iter()
        .map(|(rendered, walk, share, facts)| Footprint {
            entrypoint: rendered.entrypoint.clone(),
            context: match walk.root {
                Some(root) if !has_remote_comment => whole.context(root, rendered, share, facts),
                _ => None,
            },
            inputs: walk.inputs,
            share: share.clone(),
        })
        .collect()
}

/// kustomize requests a remote base only for its first user, so each user gets all requests.
fn add_remote_bases(entrypoints: &[RenderedEntrypoint], walks: &mut [Walked]) {
    let lookups = walks
        .iter()
        .flat_map(|it| &it.inputs)
        .flat_map(|it| &it.lookups);
    let bases = BTreeSet::from_iter(lookups.filter(|(_, it)| it.is_remote_base()).cloned());

    for (rendered, walk) in entrypoints.iter().zip(walks) {
        let mut problems = rendered.components.iter().flat_map(|it| &it.problems);
        if let Some(inputs) = &mut walk.inputs
            && problems.any(|it| matches!(it, Problem::RemoteBase { .. } | Problem::Build { .. }))
        {
            inputs.lookups.extend(bases.iter().cloned());
        }
    }
}

fn mentions(file: &SourceFile, text: &str) -> bool {
    memmem::find(file.text.as_bytes(), text.as_bytes()).is_some()
}

/// The sum of all shares.
struct Whole<'a> {
    workspace: &'a Workspace<'a>,
    files: Arc<Documents>,
    parsed: &'a FxHashMap<&'a str, &'a SourceFile>,
    /// The files that may have image policy markers.
    marked: Vec<&'a str>,
    /// The unreached files that no artifact is known to have.
    hidden: Vec<&'a str>,
    matched: FxHashSet<&'a Line>,
    is_complete: bool,
    automation: Digest,
    count: usize,
}

impl<'a> Whole<'a> {
    fn new(
        workspace: &'a Workspace<'a>,
        shares: &'a [Arc<Share>],
        unlisted: &'a [EcoString],
        parsed: &'a FxHashMap<&'a str, &'a SourceFile>,
    ) -> Self {
        let is_hidden = |path: &&str| shares.iter().all(|it| it.visible.get(*path) != Some(&true));
        let marked = parsed
            .iter()
            .filter(|(_, it)| mentions(it, "magepolicy") || mentions(it, "magePolicy"));
        let has_automation = shares.iter().any(|it| !it.automation.objects.is_empty());
        let automation = Vec::from_iter(shares.iter().map(|it| &it.automation));

        Whole {
            workspace,
            files: workspace.open(workspace.checkout().clone()),
            parsed,
            marked: marked.map(|(name, _)| *name).collect(),
            hidden: unlisted
                .iter()
                .map(EcoString::as_str)
                .filter(is_hidden)
                .collect(),
            matched: shares.iter().flat_map(|it| &it.matched).collect(),
            is_complete: shares.iter().all(|it| it.automation.is_complete),
            automation: Digest::of(has_automation.then_some(automation)),
            count: shares.len(),
        }
    }

    /// Returns the digest of everything that an entrypoint receives from outside its walk.
    fn context(
        &self,
        root: Digest,
        rendered: &RenderedEntrypoint,
        share: &Share,
        facts: &[BootstrapFact],
    ) -> Option<Digest> {
        // Findings of other entrypoints can point at these objects.
        let mut files = share
            .automation
            .objects
            .iter()
            .filter_map(|(_, it)| it.file());
        let is_restorable = self.count == 1 || files.all(|it| self.parsed.contains_key(it));
        if !is_restorable
            || self
                .hidden
                .iter()
                .any(|it| !share.visible.contains_key(*it))
        {
            return None;
        }

        let mut digester = Digester::default();
        digester.add((root, format!("{facts:?}")));
        for line in &share.unmatched {
            digester.add((self.matched.contains(line), self.is_complete));
        }
        if self.marked.iter().any(|it| share.parsed.contains(*it)) {
            digester.add(self.automation);
        }
        for release in &rendered.helmfiles {
            let file = self.workspace.source_map.get(release.span.file)?;
            digester.add((&file.name, &file.text));
        }

        let omitted = facts.iter().filter(|it| it.origin == FactOrigin::Omitted);
        let mut fixable = Vec::from_iter(omitted.map(|it| &it.file));
        for group in &rendered.unreached {
            digester.add((&group.directory, group.whole, group.files.len()));
            for file in &group.files {
                digester.add((&file.path, self.files.bytes(&file.path).ok()));
                fixable.push(&file.path);
            }
        }

        // A fix adds such a manifest to a kustomization file, which may be another entrypoint's.
        if !self.workspace.is_comparison {
            let directories = fixable
                .iter()
                .flat_map(|it| unreached::ancestors(it).chain([""]));
            for directory in BTreeSet::from_iter(directories) {
                for path in FILE_NAMES
                    .iter()
                    .flat_map(|name| vfs::join(directory, name))
                {
                    digester.add(self.parsed.get(path.as_str()).map(|it| &it.text));
                }
            }
        }
        Some(digester.digest())
    }
}
