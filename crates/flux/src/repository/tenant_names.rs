//! Decides which sources of a fleet are the repository of a tenant.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::RepoSource;
use ecow::{EcoString, eco_format};
use model::SourceKey;
use vfs::internal::below;
use vfs::{Kind, Tree};

use crate::heuristics::words::EXAMPLE_DIRECTORIES;
use crate::inputs::mirror::url::{RepositoryUrl, canonical_url};
use crate::repository::files::{Address, ComponentFiles, Listings, Publication, publications};

/// The names under which a fleet can refer to a tenant's repository.
#[derive(Clone)]
pub struct Tenant {
    /// The URLs of its Git remotes.
    pub remotes: Vec<EcoString>,
    /// The names of the branch that receives the change.
    pub branches: Vec<String>,
    /// The sources that the user names, each with the directory at the root of its artifact.
    pub named: Vec<(RepoSource, EcoString)>,
    /// The directory of each chart, by its name.
    charts: BTreeMap<EcoString, EcoString>,
    /// The commands that publish artifacts in the base.
    established: Arc<[Publication]>,
    /// The same in this revision.
    publications: Arc<[Publication]>,
}

impl Tenant {
    /// Finds what the base of a change publishes. `tree` has only the tenant's files.
    pub fn new(tree: &Tree) -> Self {
        let publications: Arc<[Publication]> = publications(tree).into();
        Tenant {
            remotes: Vec::new(),
            branches: Vec::new(),
            named: Vec::new(),
            charts: charts(tree),
            established: publications.clone(),
            publications,
        }
    }

    /// Returns the tenant at another revision. That can move a chart or an artifact but not add
    /// one, or else a change could replace the chart with the fleet's policies.
    pub fn at(&self, tree: &Tree) -> Self {
        let mut tenant = self.clone();
        tenant.publications = publications(tree).into();
        for (name, directory) in charts(tree) {
            if let Some(known) = tenant.charts.get_mut(&name)
                && vfs::join(known, "Chart.yaml").is_ok_and(|file| tree.probe(&file).is_none())
            {
                *known = directory;
            }
        }
        tenant
    }

    /// Whether a Git URL is that of the tenant.
    pub fn has_url(&self, url: &str) -> bool {
        let address = RepositoryUrl::new(url);
        self.remote_urls().any(|remote| remote == address)
            || self.named.iter().any(|(source, _)| is_url(source, url))
    }

    /// Whether the values of a release have the tenant's URL, as for a chart that creates sources.
    pub fn is_in_values(&self, release: &ComponentFiles) -> bool {
        let mut pending = Vec::from_iter(release.node.path(&["spec", "values"]));
        while let Some(node) = pending.pop() {
            if node.as_str().is_some_and(|text| self.has_url(text)) {
                return true;
            }
            pending.extend(node.items());
            pending.extend(node.entries().iter().map(|entry| &entry.value));
        }
        false
    }

    fn remote_urls(&self) -> impl Iterator<Item = RepositoryUrl> {
        self.remotes.iter().map(|url| RepositoryUrl::new(url))
    }

    /// Whether a Git reference is the branch that receives the change.
    pub(crate) fn is_target(&self, reference: &str) -> bool {
        let branch = reference.strip_prefix("refs/heads/").unwrap_or(reference);
        self.branches.iter().any(|known| known == branch)
    }

    /// Returns the directory of a source that the user names.
    pub(crate) fn named(&self, key: &SourceKey, url: Option<&str>) -> Option<&EcoString> {
        let found = self.named.iter().find(|(source, _)| {
            source.matches(&key.kind, &key.namespace, &key.name, None)
                || url.is_some_and(|url| is_url(source, url))
        });
        found.map(|(_, directory)| directory)
    }

    /// Returns the directory of a chart that a registry provides.
    pub(crate) fn chart(&self, key: &SourceKey, url: &str, name: &str) -> Option<EcoString> {
        let own = self.charts.get(name).cloned();
        match self.named(key, Some(url)) {
            Some(directory) if key.kind == "OCIRepository" => own
                .filter(|_| directory.is_empty())
                .or(Some(directory.clone())),
            Some(_) => own,
            None => {
                // A chart can print the values of its releases, and any team can add a chart of any
                // name. So only the user, or the name of the repository, may select those releases.
                let url = chart_url(key, url, name);
                let is_own = if self.named.is_empty() {
                    let url = RepositoryUrl::new(&url);
                    self.remote_urls().any(|remote| {
                        has_same_owner(&remote, &url) && is_named_after(&remote, &url)
                    })
                } else {
                    self.named.iter().any(|(source, _)| is_url(source, &url))
                };
                if is_own { own } else { None }
            }
        }
    }

    /// Whether the tenant has a chart of this name.
    pub(crate) fn has_chart(&self, name: &str) -> bool {
        self.charts.contains_key(name)
    }

    /// Returns the directory from which a pipeline of the tenant builds an artifact.
    pub(crate) fn published(&self, kind: &str, url: &str) -> Option<EcoString> {
        let address = Address {
            url: canonical_url(url),
            reference: EcoString::new(),
            directory: None,
            is_overridden: false,
        };

        // Anyone can write a command that names another team's artifact.
        let url = RepositoryUrl::new(url);
        if !self
            .remote_urls()
            .any(|remote| is_named_after(&remote, &url))
        {
            return None;
        }

        let provides = |publication: &&Publication| publication.may_provide(kind, &address);
        let established = self.established.iter().find(provides)?;
        let current = self.publications.iter().find(provides);
        current.unwrap_or(established).directory.clone()
    }
}

/// Returns the address of one chart. That of an OCIRepository includes the name already.
pub(crate) fn chart_url(key: &SourceKey, url: &str, name: &str) -> EcoString {
    if key.kind == "OCIRepository" {
        return url.into();
    }
    eco_format!("{}/{name}", url.trim_end_matches('/'))
}

/// Whether the address of a chart or an artifact has the name of the repository `remote`.
fn is_named_after(remote: &RepositoryUrl, url: &RepositoryUrl) -> bool {
    let (repository, path) = (remote.full_name(), url.full_name());
    let name = repository.rsplit('/').next().unwrap_or_default();

    // The repository `acme.github.io` is published at the root of that host.
    let is_site = url.host() == name && !path.contains('/');
    // In the middle of a path, a name such as `charts` counts only after its owner.
    is_site
        || below(&path, name).is_some()
        || path.rsplit('/').next() == Some(name)
        || format!("/{path}").contains(&format!("/{repository}/"))
}

/// Whether a URL is in the namespace that a Git server gives to the owner of `remote`. Elsewhere,
/// the same name can be someone else's.
fn has_same_owner(remote: &RepositoryUrl, url: &RepositoryUrl) -> bool {
    let repository = remote.full_name();
    let Some((owner, _)) = repository.rsplit_once('/') else {
        return false;
    };
    let (server, host, path) = (remote.host(), url.host(), &url.full_name());

    // GitHub Pages and GitLab Pages have the top-level owner in the host name.
    if let ("github.com", Some((account, "github.io")))
    | ("gitlab.com", Some((account, "gitlab.io"))) = (server, host.split_once('.'))
    {
        return below(&format!("{account}/{path}"), owner).is_some();
    }

    let is_of_server = host == server
        || host.strip_prefix("registry.") == Some(server)
        || (server == "github.com" && matches!(host, "ghcr.io" | "raw.githubusercontent.com"));
    is_of_server && below(path, owner).is_some()
}

fn is_url(source: &RepoSource, url: &str) -> bool {
    matches!(source, RepoSource::Url(own) if canonical_url(own) == canonical_url(url))
}

/// Finds the charts of a repository, without their subcharts and without examples.
fn charts(tree: &Tree) -> BTreeMap<EcoString, EcoString> {
    let listings = Listings::new(tree);
    let mut charts = BTreeMap::new();
    let mut add = |directory: &str| {
        let Some(name) = listings.chart_in(directory) else {
            return false;
        };
        charts.entry(name).or_insert_with(|| directory.into());
        true
    };

    if !add("") {
        // An unreadable directory is treated as empty.
        let _ = tree.walk("", &mut |path, kind| {
            kind == Kind::Directory && !add(path) && !is_example(path)
        });
    }
    charts
}

fn is_example(directory: &str) -> bool {
    let name = directory.rsplit('/').next().unwrap_or(directory);
    EXAMPLE_DIRECTORIES.matches(name)
}
