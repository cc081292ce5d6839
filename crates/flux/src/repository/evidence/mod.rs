//! Searches the repository for resources that are created before Flux starts.
//!
//! Files are only searched, never executed, and `.sourceignore` does not hide them.

mod paths;
mod platforms;
mod scripts;

use std::borrow::Cow;
use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use model::internal::Summaries;
use model::{BootstrapFact, FactOrigin, Provision, RenderedEntrypoint};
use rayon::prelude::*;
use rustc_hash::FxHashSet;
use vfs::{Kind, Tree};
use yaml::SourceMap;

use crate::heuristics::manifests;
use crate::heuristics::{example, script};
use crate::objects::spec::KUSTOMIZE_GROUP;
use crate::repository::build_inputs::{BuildInputs, is_yaml};
use crate::repository::tenant::tenant_path;
use crate::repository::unreached::common_prefix_len;
use paths::{Layout, Role};

/// Size in bytes above which a file is not searched.
const MAX_FILE_SIZE: usize = 8 << 20;

/// The maximum number of paths that are followed from one script.
const MAX_PATHS: usize = 200;

/// Records the facts that concern each entrypoint. `reached` lists the files that builds read,
/// and `partial` is set if the repository may have further entrypoints. Also returns those of each
/// entrypoint that are not in the files of its roots.
pub(crate) fn record(
    tree: &Tree,
    source_map: &SourceMap,
    reached: &FxHashSet<EcoString>,
    partial: bool,
    summaries: &Summaries,
    has_tenant: bool,
    entrypoints: &mut [RenderedEntrypoint],
) -> Vec<Vec<BootstrapFact>> {
    let search = Search {
        layout: Layout::new(tree, reached, partial),
        documents: Arc::new(Documents::new(tree.clone(), SourceMap::new())),
        summaries,
    };
    let mut found: Vec<Found> = search
        .layout
        .files
        .par_iter()
        .flat_map_iter(|file| search.file(file))
        .collect();

    // A tenant does not bootstrap the cluster, and could excuse any missing object with a script.
    if has_tenant {
        found.retain(|found| !found.is_claim_of_tenant());
    }

    let directories: Vec<EcoString> = entrypoints
        .iter()
        .map(|rendered| rendered.entrypoint.clone())
        .collect();
    let mut searched = Vec::new();
    for rendered in entrypoints {
        let own = found.iter().filter(|found| {
            !belongs_to_other(&found.defined_in, &rendered.entrypoint, &directories)
        });
        let mut facts: Vec<_> = own.map(|found| found.fact.clone()).collect();
        searched.push(facts.clone());

        let roots = rendered
            .components
            .iter()
            .filter(|component| component.parents.is_empty());
        for root in roots.filter_map(|root| source_map.location(root.span())) {
            let objects = manifests::objects(&search.read(&root.file));
            facts.extend(locate(objects, &root.file, FactOrigin::RootFile).map(|found| found.fact));
        }
        facts.sort_by_key(|fact| fact.origin);
        rendered.bootstrap_facts.extend(facts);
    }
    searched
}

/// Whether a text runs `kubectl`, `helm` or `flux`. Commands in a manifest run in a pod.
fn holds_commands(text: &str) -> bool {
    let has_any = |words: &[&str]| words.iter().any(|word| text.contains(word));
    (has_any(&["helm install", "helm upgrade", "flux create"])
        || (text.contains("kubectl") && has_any(&["apply", "create"])))
        && (text.starts_with("#!") || !text.lines().any(|line| line.starts_with("apiVersion:")))
}

/// Whether a file is in the directory of another cluster.
fn belongs_to_other(file: &str, entrypoint: &str, all: &[EcoString]) -> bool {
    let own = common_prefix_len(file, entrypoint).max(1);
    all.iter().any(|other| common_prefix_len(file, other) > own)
}

/// A fact and the file that defines its resource, which a script may only refer to.
#[derive(Clone)]
struct Found {
    fact: BootstrapFact,
    defined_in: EcoString,
}

impl Found {
    /// Whether a file of the tenant suggests what the cluster has. The other facts only explain why
    /// a manifest is not applied.
    fn is_claim_of_tenant(&self) -> bool {
        let is_claim = match self.fact.provides {
            Provision::Example => false,
            Provision::UnlistedKustomization(_) => true,
            _ => self.fact.origin != FactOrigin::Omitted,
        };
        let files = [&self.fact.file, &self.defined_in];
        is_claim && files.iter().any(|file| tenant_path(file).is_some())
    }
}

fn locate(
    provisions: Vec<(u32, Provision)>,
    file: &EcoString,
    origin: FactOrigin,
) -> impl Iterator<Item = Found> {
    provisions.into_iter().map(move |(line, provides)| Found {
        fact: BootstrapFact {
            provides,
            origin,
            file: file.clone(),
            line,
        },
        defined_in: file.clone(),
    })
}

struct Search<'a> {
    layout: Layout<'a>,
    documents: Arc<Documents>,
    summaries: &'a Summaries,
}

/// What the text of one file shows.
#[derive(Default)]
struct Searched {
    found: Vec<Found>,
    /// The paths that it applies as a script, each after its line.
    applies: Vec<(u32, String)>,
}

fn decode(bytes: &[u8]) -> Cow<'_, str> {
    config::decode_text(bytes).unwrap_or_else(|_| String::from_utf8_lossy(bytes))
}

/// Searches a file. `unreached` is the part of its path below the directories that Flux reads.
fn search_text(file: &EcoString, unreached: &str, role: Role, text: &str) -> Searched {
    let role = match role {
        _ if script::is_test_job(file, text) => return Searched::default(),
        Role::Manifest | Role::Omitted | Role::Other if holds_commands(text) => Role::Script,
        role => role,
    };
    let origin = match role {
        Role::Script => Some(FactOrigin::Script),
        Role::Template | Role::Manifest => Some(FactOrigin::Unreached),
        Role::Omitted => Some(FactOrigin::Omitted),
        // Manifests in prose are usually illustrations.
        Role::Readme | Role::Other => None,
    };

    let (mut found, mut applies) = (Vec::new(), Vec::new());
    if let Some(origin) = origin {
        found.extend(locate(manifests::objects(text), file, origin));
    }

    let is_manifest = matches!(role, Role::Template | Role::Manifest | Role::Omitted);
    if is_manifest && text.contains("kind") && example::is_example(unreached, text) {
        let marks = vec![(1, Provision::Example)];
        found.extend(locate(marks, file, FactOrigin::Unreached));
    }
    if role == Role::Other && file.starts_with('.') && is_yaml(file) {
        let objects = manifests::objects(text).into_iter();
        let stand_ins = objects.map(|(line, it)| (line, Provision::StandIn(Box::new(it))));
        found.extend(locate(stand_ins.collect(), file, FactOrigin::Unreached));
    }

    if role == Role::Omitted && text.contains(KUSTOMIZE_GROUP) {
        found.extend(locate(unlisted_paths(text), file, FactOrigin::Omitted));
    }

    // A manifest that is meant for Flux does not set up this cluster.
    if role != Role::Omitted {
        let settings = platforms::search(text, role == Role::Readme);
        found.extend(locate(settings, file, FactOrigin::Script));
    }
    if matches!(role, Role::Script | Role::Template | Role::Readme) {
        let script = scripts::search(text, role == Role::Readme);
        found.extend(locate(script.provides, file, FactOrigin::Script));
        applies = script.applies;
    }

    Searched { found, applies }
}

/// Returns the directories that the Flux Kustomizations in a text would apply.
fn unlisted_paths(text: &str) -> Vec<(u32, Provision)> {
    let documents = yaml::parse(text, yaml::FileId::NONE, &yaml::Limits::MANIFEST);
    documents
        .unwrap_or_default()
        .iter()
        .filter(|node| node.str_at(&["kind"]) == Some("Kustomization"))
        .filter_map(|node| vfs::normalize(node.str_at(&["spec", "path"])?).ok())
        .map(|path| (1, Provision::UnlistedKustomization(path)))
        .collect()
}

impl Search<'_> {
    /// Reads a file, unless it is unreadable or oversized.
    fn bytes(&self, file: &str) -> Option<Arc<[u8]>> {
        let bytes = self.documents.tree().read(file).ok();
        bytes.filter(|bytes| bytes.len() <= MAX_FILE_SIZE)
    }

    fn read(&self, file: &str) -> String {
        decode(&self.bytes(file).unwrap_or_default()).into_owned()
    }

    fn file(&self, file: &EcoString) -> Vec<Found> {
        let Some(role) = self.layout.role(file) else {
            return Vec::new();
        };
        let Some(bytes) = self.bytes(file) else {
            return Vec::new();
        };

        let unreached = self.layout.unreached_part(file);
        let search = || search_text(file, unreached, role, &decode(&bytes));
        let key = format!("{role:?} {file} {unreached}");
        let searched = self.summaries.of_shared(&bytes, &key, search);
        let mut found = searched.found.clone();
        for (line, path) in searched.applies.iter().take(MAX_PATHS) {
            found.extend(self.applied(file, *line, path));
        }

        found
    }

    /// Returns the resources in the file or directory that a line of a script applies.
    fn applied(&self, script: &EcoString, line: u32, path: &str) -> Vec<Found> {
        let mut files = Vec::new();
        let mut inputs = BuildInputs::new(self.documents.clone());
        for path in self.layout.resolve(script, path) {
            match self.documents.probe(&path) {
                Some(Kind::Directory) => inputs.add_directory(&path),
                _ => files.push(path),
            }
        }
        files.extend(inputs.origins());
        files.sort();

        let mut found = Vec::new();
        for file in &files {
            let text = self.read(file);
            let mut provisions = manifests::objects(&text);
            if file.contains("kustomization.") {
                provisions.extend(scripts::search(&text, false).provides);
            }
            found.extend(locate(provisions, file, FactOrigin::Script));
        }

        for Found { fact, .. } in &mut found {
            (fact.file, fact.line) = (script.clone(), line);
        }

        found
    }
}
