//! Reads the records of clusters, which `fluxlint externals` writes.
//!
//! A record describes a cluster, and does not change it. So the base of a comparison is rendered
//! with the records of the head. It is analysed with its own, so that a refreshed record which has
//! lost an object in use causes a new finding. What the head no longer records is unknown in both.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::internal::Record;
use config::internal::record::{DIRECTORY, Root, SUFFIX, path_of};
use config::{Spanned, Version};
use ecow::EcoString;
use lint::Notice;
use model::{BootstrapFact, FactOrigin, Identity, Provision, RenderedEntrypoint};
use rayon::prelude::*;
use vfs::{Kind, Memory, Tree};
use yaml::SourceMap;

use super::config_file::invalid;
use super::declarations::Declarations;
use crate::render::configs::Configs;
use crate::{Error, Project, RenderCache};

type ByEntrypoint = BTreeMap<EcoString, Arc<Record>>;

/// Returns a project that uses these records, each a path and a text, instead of those in its tree.
pub fn with_records(project: &Project, files: Vec<(String, String)>) -> Project {
    let files = files.into_iter();
    let tree = Memory::new(files.map(|(path, text)| (path, text.into_bytes())));
    Project {
        records: Some(Tree::new(tree.unwrap_or_default())),
        ..project.clone()
    }
}

/// Makes a project use the records of another revision.
pub fn use_records_of(project: &mut Project, other: &Project) {
    project.records = Some(other.record_tree().clone());
}

/// Whether a path of the repository is that of a record.
pub fn is_record(path: &str) -> bool {
    vfs::internal::below(path, DIRECTORY).is_some() && path.ends_with(SUFFIX)
}

/// Whether a recorded Kustomization or source is the object with this identity.
pub(crate) fn is_manifest_of(root: &Root, identity: &Identity) -> bool {
    let field = |path: &[&str]| root.manifest.str_at(path).unwrap_or_default();
    identity.group.ends_with(".toolkit.fluxcd.io")
        && identity.kind == field(&["kind"])
        && identity.namespace == field(&["metadata", "namespace"])
        && identity.name == field(&["metadata", "name"])
}

impl Project {
    pub(super) fn record_tree(&self) -> &Tree {
        self.records.as_ref().unwrap_or(&self.tree)
    }
}

/// The records of one render.
pub(crate) struct Records {
    pub for_render: flux::internal::Records,
    for_analysis: ByEntrypoint,
}

impl Records {
    pub fn read(project: &Project, cache: &RenderCache) -> Result<Self, Error> {
        let mut for_render = flux::internal::Records::new(cache.builds());
        let source_map = &for_render.source_map;

        // A change must be able to repair a record.
        let own = read_all(project.record_tree(), source_map).into_iter();
        let own = own.filter(|record| record.is_ok() || !project.is_base);
        let mut for_analysis: ByEntrypoint = own.collect::<Result<_, _>>()?;
        for_render.by_entrypoint.clone_from(&for_analysis);

        if let Some(head) = &project.head_records {
            // A cluster that the change removes keeps its record.
            let rendered = &mut for_render.by_entrypoint;
            rendered.retain(|entrypoint, _| head.probe(entrypoint).is_none());

            for (entrypoint, new) in read_all(head, source_map).into_iter().flatten() {
                // What the first record reveals was true before it.
                let old = for_analysis.entry(entrypoint.clone());
                let old = old.or_insert_with(|| new.clone());
                if *old != new {
                    narrow(Arc::make_mut(old), &new);
                }
                rendered.insert(entrypoint, new);
            }

            let recorded = Vec::from_iter(rendered.keys().cloned());
            if let Some(declarations) = &project.head_declarations {
                keep_replaced_versions(rendered, &for_analysis, declarations);
            }
            for_analysis.retain(|entrypoint, _| recorded.contains(entrypoint));
        }

        Ok(Records {
            for_render,
            for_analysis,
        })
    }

    /// Leaves Kustomizations and sources out of the render, each given with its entrypoint.
    pub fn forget_roots(&mut self, deleted: &[(EcoString, Identity)]) {
        for (entrypoint, identity) in deleted {
            if let Some(record) = self.for_render.by_entrypoint.get_mut(entrypoint) {
                let roots = &mut Arc::make_mut(record).roots;
                roots.retain(|root| !is_manifest_of(root, identity));
            }
        }
    }

    /// Lets the recorded versions apply to a base that has no configuration, and so has inherited
    /// that of the head.
    pub fn drop_inherited_versions(&self, project: &Project, configs: &mut Configs) {
        if !project.is_base || !project.has_own_config || project.config_file.is_some() {
            return;
        }

        // A version without a span is not from the head's file.
        let is_inherited = |version: &mut Spanned<Version>| !version.span.is_none();
        for (entrypoint, record) in &self.for_render.by_entrypoint {
            let config = configs.of_mut(entrypoint);
            if record.flux.is_some() {
                config.flux_version.take_if(is_inherited);
            }
            if record.kubernetes.is_some() {
                config.kube_version.take_if(is_inherited);
                for entry in &mut config.entrypoints {
                    entry.value.kube_version.take_if(is_inherited);
                }
            }
        }
    }

    /// Gives each entrypoint and its configuration the record with which it is analysed.
    pub fn attach(&self, configs: &mut Configs, entrypoints: &mut [RenderedEntrypoint]) {
        configs.set_records(&self.for_analysis);
        for rendered in entrypoints {
            if let Some(record) = self.for_analysis.get(&rendered.entrypoint) {
                rendered.bootstrap_facts.push(BootstrapFact {
                    provides: Provision::Record(model::internal::Recorded(record.clone())),
                    origin: FactOrigin::RootFile,
                    file: path_of(&record.entrypoint).into(),
                    line: 1,
                });
            }
        }
    }

    /// Reports the records that have no effect.
    pub fn notices(&self, project: &Project, entrypoints: &[&EcoString]) -> Vec<Notice> {
        let mut messages = Vec::new();
        for entrypoint in self.for_analysis.keys() {
            if project.tree.probe(entrypoint).is_none() {
                messages.push(format!(
                    "{} is unused, because `{entrypoint}` does not exist; delete it",
                    path_of(entrypoint)
                ));
            }
        }

        if let (Some(root), None, None) = (project.root(), project.revision(), &project.records) {
            for path in entrypoints.iter().map(|it| path_of(it)) {
                if project.tree.probe(&path).is_none()
                    && root.join(&path).symlink_metadata().is_ok()
                {
                    messages.push(format!(
                        "{path} is not read, because Git ignores it or it is a link; \
                         add a regular file with `git add --force`"
                    ));
                }
            }
        }

        let notice = |message: String| Notice {
            message: message.into(),
            span: None,
        };
        messages.into_iter().map(notice).collect()
    }
}

/// Renders the base with its own recorded versions where the head configures one. That is an
/// upgrade, even if the change also edits or deletes the record.
fn keep_replaced_versions(rendered: &mut ByEntrypoint, own: &ByEntrypoint, head: &Declarations) {
    for (entrypoint, old) in own {
        let settings = head.settings(entrypoint);
        let mut configured = settings.kube_versions.iter();
        let sets_kubernetes = old.kubernetes.is_some()
            && configured.any(|(path, _)| path.is_empty() || path == entrypoint);
        let sets_flux = old.flux.is_some() && settings.flux_version.is_some();
        if !sets_kubernetes && !sets_flux {
            continue;
        }

        let record = Arc::make_mut(rendered.entry(entrypoint.clone()).or_default());
        record.entrypoint.clone_from(&old.entrypoint);
        if sets_kubernetes {
            record.kubernetes.clone_from(&old.kubernetes);
        }
        if sets_flux {
            record.flux.clone_from(&old.flux);
        }
    }
}

/// Removes from a record what its successor does not cover. An object has not left the cluster
/// because someone lacked the permission to list it.
fn narrow(old: &mut Record, new: &Record) {
    old.kinds.retain(|kind, listing| {
        let Some(covered) = new.kinds.get(kind) else {
            return false;
        };
        listing.listed.retain(|it| covered.listed.contains(it));
        listing.objects.retain(|name, _| {
            let (namespace, _) = name.split_once('/').unwrap_or_default();
            covered.listed.contains(namespace) || covered.objects.contains_key(name)
        });
        true
    });

    // Two exports with CRDs cover the same APIs, although neither has all of them.
    let are_exports = !old.all_apis && !new.all_apis && !new.apis.is_empty();
    if !are_exports {
        old.all_apis &= new.all_apis;
        for (api_version, kinds) in &mut old.apis {
            kinds.retain(|kind| new.serves(api_version, kind).is_some());
        }
    }
}

/// Reads each record in a tree, with its entrypoint.
fn read_all(tree: &Tree, source_map: &SourceMap) -> Vec<Result<(EcoString, Arc<Record>), Error>> {
    if tree.probe(DIRECTORY) != Some(Kind::Directory) {
        return Vec::new();
    }
    let entries = match tree.list(DIRECTORY) {
        Ok(entries) => entries,
        Err(error) => {
            return vec![Err(
                Error::new(format!("cannot read {DIRECTORY}")).because(error)
            )];
        }
    };

    let paths = entries.iter().map(|it| format!("{DIRECTORY}/{}", it.name));
    let paths = Vec::from_iter(paths.filter(|path| is_record(path)));
    crate::pool::install(|| {
        paths
            .par_iter()
            .map(|path| read(tree, path, source_map))
            .collect()
    })
}

fn read(
    tree: &Tree,
    path: &str,
    source_map: &SourceMap,
) -> Result<(EcoString, Arc<Record>), Error> {
    let unusable = || {
        Error::new(format!("cannot use the record {path}"))
            .help("delete it, and run `fluxlint externals`")
    };
    let bytes = tree.read(path).map_err(|error| unusable().because(error))?;
    let text = config::decode_text(&bytes).map_err(|error| unusable().because(error))?;
    let record = Record::parse_shared(path, &text, source_map)
        .map_err(|error| invalid(path, &error, source_map))?;

    // A copy of another cluster's record would call the wrong objects present.
    match vfs::normalize(&record.entrypoint) {
        Ok(entrypoint) if path_of(&entrypoint) == path => Ok((entrypoint, record)),
        _ => Err(unusable().because(format!(
            "it describes `{}`, whose record has another name",
            record.entrypoint
        ))),
    }
}
