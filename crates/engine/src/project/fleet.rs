//! Combines a fleet with the repository of a tenant, an application or a chart.
//!
//! The result is a project with the fleet's settings and the tenant's history. The tenant's files
//! are a directory of its tree, so a change to them is analysed like any other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::RepoSource;
use ecow::EcoString;
use flux::internal::{ComponentFiles, TENANT_DIRECTORY, Tenant, mount, unlisted};
use model::{Component, ComponentKey, SourceKey};
use vfs::internal::{commit_id, default_branch_name};
use vfs::{GitRepository, Tree};

use crate::render::settings::configured_tree;
use crate::review::history::git_prefix;
use crate::{Error, Project, RenderOptions, Snapshot};

/// The maximum number of sources that an error suggests.
const MAX_CANDIDATES: usize = 30;

/// A fleet, and the names under which it refers to one tenant.
#[derive(Clone)]
pub struct Fleet {
    project: Project,
    tenant: Tenant,
}

/// The parts of a combined project.
pub(crate) struct Parts {
    pub fleet: Fleet,
    /// The tenant by itself.
    pub own: Project,
    /// What this revision of it provides.
    pub tenant: Tenant,
}

impl Fleet {
    /// Relates a fleet to the base of a change that will be merged into `target`. `named` are
    /// further sources that are the tenant, each with its directory.
    pub fn new(
        project: Project,
        base: &Project,
        target: Option<&str>,
        named: Vec<(RepoSource, EcoString)>,
    ) -> Self {
        let mut tenant = Tenant::new(base.tree());
        tenant.named = named;

        // The paths of a Git source start at the top of the repository.
        if git_prefix(base).is_some_and(|prefix| prefix.is_empty()) {
            tenant.remotes = base.repository_urls(&RenderOptions::default());
        }
        tenant.branches = target_branches(base, target).unwrap_or_default();

        Fleet { project, tenant }
    }

    /// Returns the fleet with one revision of the tenant.
    pub fn with(&self, own: &Project) -> Project {
        let parts = Parts {
            fleet: self.clone(),
            own: own.clone(),
            tenant: self.tenant.at(own.tree()),
        };
        Project {
            tree: mount(self.project.tree(), own.tree()),
            merge: None,
            has_own_config: false,
            parts: Some(Arc::new(parts)),
            ..self.project.clone()
        }
    }

    /// Renders the fleet to find the sources that are the tenant, and removes their overrides.
    ///
    /// # Errors
    ///
    /// Fails like [`Project::render`].
    pub fn connect(
        &mut self,
        own: &Project,
        options: &RenderOptions<'_>,
    ) -> Result<Snapshot, Error> {
        // The clones beside a maintainer's fleet are not in the job of a tenant.
        let mut overrides = self.project.config.sources.overrides.clone();
        overrides.retain(|entry| configured_tree(&self.project, &entry.path, entry.span).is_ok());

        let mut options = options.clone();
        options.builds_inactive = true;
        options.is_comparison = true;
        crate::internal::Focus::select(&self.project, &mut options)?;

        // The tenant can define further sources, which only appear once its own files are read.
        loop {
            self.project.config.sources.overrides.clone_from(&overrides);
            let snapshot = self.with(own).render(&options)?;
            let used = used_sources(&snapshot);

            // The override of a Helm repository has other charts too, and the tenant's come first.
            overrides.retain(|entry| {
                let key = SourceKey {
                    kind: entry.kind.as_str().into(),
                    namespace: entry.namespace.as_str().into(),
                    name: entry.name.as_str().into(),
                };
                key.kind == "HelmRepository" || !used.contains(&key)
            });
            if overrides.len() == self.project.config.sources.overrides.len() {
                return Ok(snapshot);
            }
        }
    }

    /// Checks that the result of [`Fleet::connect`] reads the tenant.
    ///
    /// # Errors
    ///
    /// Fails with the candidates if nothing does, or if a named source is unused.
    pub fn require_reader(&self, snapshot: &Snapshot) -> Result<(), Error> {
        let used = used_sources(snapshot);
        let unused = self.tenant.named.iter().find(|(source, _)| {
            let is_named =
                |key: &SourceKey| source.matches(&key.kind, &key.namespace, &key.name, None);
            matches!(source, RepoSource::Object { .. }) && !used.iter().any(is_named)
        });

        let fleet = self.project.display_name();
        let mut error = if let Some((source, _)) = unused {
            Error::new(format!(
                "nothing in the fleet {fleet} reads this repository through `{source}`"
            ))
        } else if readers(snapshot).next().is_none() {
            Error::new(format!("no source of the fleet {fleet} is this repository")).because(
                "none matches its Git remotes and its branch, or is known to publish its charts or artifacts",
            )
        } else {
            return Ok(());
        };

        if unused.is_none()
            && let Some(release) = self.unrendered_creator(snapshot)
        {
            let cause = format!(
                "`{release}` has this repository's URL in its values and may create the source, but is not rendered"
            );
            return Err(error.because(snapshot.redactor().message(&cause)).help(
                "`fluxlint check -v` in the fleet shows why; with --offline, provide its chart through `sources.mirrors`",
            ));
        }

        let candidates = candidates(snapshot);
        for candidate in candidates.iter().take(MAX_CANDIDATES) {
            error = error.because(format!(
                "candidate: {}",
                snapshot.redactor().message(candidate)
            ));
        }
        if candidates.len() > MAX_CANDIDATES {
            error = error.because(format!("and {} more", candidates.len() - MAX_CANDIDATES));
        }
        Err(error.help(
            "name the source with `--fleet-source KIND/NAMESPACE/NAME`, and append `=DIR` if its artifact is built from a directory",
        ))
    }

    /// Finds a release that is not rendered, and probably defines the tenant's source.
    fn unrendered_creator<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a ComponentKey> {
        for rendered in snapshot.entrypoints() {
            for (id, component) in rendered.iter().filter(|(_, it)| !it.is_rendered()) {
                let files = snapshot.files(&rendered.entrypoint, id);
                if files.is_some_and(|files| self.tenant.is_in_values(files)) {
                    return Some(&component.key);
                }
            }
        }
        None
    }
}

/// Returns the branch that `target` names. For a commit, returns those that it is likely on.
fn target_branches(project: &Project, target: Option<&str>) -> Option<Vec<String>> {
    let root = project.root()?;
    let repository = GitRepository::around(root).ok()?;

    if let Some(target) = target.filter(|it| !it.contains(['~', '^']) && !it.ends_with("HEAD")) {
        let exists = |prefix: &str| commit_id(&repository, &format!("{prefix}/{target}")).is_some();
        if exists("refs/heads") {
            return Some(vec![target.into()]);
        }
        if exists("refs/remotes") {
            return Some(vec![target.split_once('/')?.1.into()]);
        }
    }

    let head = std::fs::read_to_string(root.join(".git/HEAD")).unwrap_or_default();
    let current = head
        .trim()
        .strip_prefix("ref: refs/heads/")
        .map(String::from);
    Some(
        current
            .into_iter()
            .chain(default_branch_name(&repository))
            .collect(),
    )
}

/// A component with the record of what it reads.
pub(crate) struct Reader<'a> {
    pub entrypoint: &'a EcoString,
    pub component: &'a Component,
    pub files: &'a ComponentFiles,
}

/// Iterates over the components that read the tenant.
pub(crate) fn readers(snapshot: &Snapshot) -> impl Iterator<Item = Reader<'_>> {
    snapshot.entrypoints().iter().flat_map(move |rendered| {
        rendered.iter().filter_map(move |(id, component)| {
            let entrypoint = &rendered.entrypoint;
            let files = snapshot.files(entrypoint, id)?;
            (!files.tenant.is_empty()).then_some(Reader {
                entrypoint,
                component,
                files,
            })
        })
    })
}

/// Returns the components that read the tenant, for each entrypoint that has any.
pub fn tenant_readers(snapshot: &Snapshot) -> BTreeMap<&str, Vec<&ComponentKey>> {
    let mut all: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for reader in readers(snapshot) {
        all.entry(reader.entrypoint)
            .or_default()
            .push(&reader.component.key);
    }
    all
}

/// Returns the addresses of the charts that have only their name in common with one of the tenant.
pub fn namesake_sources(snapshot: &Snapshot) -> BTreeSet<&EcoString> {
    let mut sources = BTreeSet::new();
    for rendered in snapshot.entrypoints() {
        for (id, _) in rendered.iter() {
            if let Some(files) = snapshot.files(&rendered.entrypoint, id) {
                sources.extend(&files.namesakes);
            }
        }
    }
    sources
}

fn used_sources(snapshot: &Snapshot) -> BTreeSet<SourceKey> {
    let uses = readers(snapshot).flat_map(|reader| &reader.files.tenant);
    uses.filter_map(|it| it.source.clone()).collect()
}

/// Describes the sources that components read, except for that of each root.
fn candidates(snapshot: &Snapshot) -> BTreeSet<String> {
    let mut candidates = BTreeSet::new();
    for rendered in snapshot.entrypoints() {
        let root = rendered
            .components
            .first()
            .and_then(|it| it.source.as_ref());
        for (id, component) in rendered.iter() {
            if let Some(key) = component.source.as_ref().filter(|key| Some(*key) != root)
                && let Some(files) = snapshot.files(&rendered.entrypoint, id)
                && let Some(address) = files.source.as_ref().filter(|it| !it.url.is_empty())
            {
                let SourceKey {
                    kind,
                    namespace,
                    name,
                } = key;
                let target = format!("{} {}", flux::storable_url(&address.url), address.reference);
                candidates.insert(format!("{kind}/{namespace}/{name} ({})", target.trim_end()));
            }
        }
    }
    candidates
}

/// Returns the repository that has the change: the tenant of a combined project, or else the project.
pub fn reviewed_repository(project: &Project) -> &Project {
    project.parts.as_ref().map_or(project, |parts| &parts.own)
}

/// Whether a project combines a fleet with a tenant.
pub fn has_tenant(project: &Project) -> bool {
    project.parts.is_some()
}

/// Converts the paths in a message to those of the tenant's own repository.
pub fn with_own_paths(text: &str) -> String {
    text.replace(&format!("{TENANT_DIRECTORY}/"), "")
        .replace(TENANT_DIRECTORY, ".")
}

impl Project {
    /// Returns the tree in which to search for entrypoints. It does not list a tenant's files.
    pub(crate) fn fleet_tree(&self) -> Tree {
        match self.parts {
            Some(_) => unlisted(self.tree().clone()),
            None => self.tree().clone(),
        }
    }

    /// Returns this combined project with another revision of the tenant.
    pub(super) fn with_tenant(&self, parts: &Parts, own: &Project) -> Project {
        let Project { tree, parts, .. } = parts.fleet.with(own);
        Project {
            tree,
            parts,
            ..self.clone()
        }
    }
}
