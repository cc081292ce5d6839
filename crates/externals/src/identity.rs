//! Finds the entrypoint that a cluster syncs, so that a wrong context cannot replace a record.

use engine::{Error, Project};
use flux::internal::RepositoryUrl;
use model::{Artifact, RenderedEntrypoint, Spec};

use crate::inventory::{Inventory, KUSTOMIZATION};
use crate::item::Item;
use crate::sanitize::without_credentials;

/// The number of the cluster's Kustomizations that an error names.
const SHOWN: usize = 5;

/// The evidence that a cluster belongs to an entrypoint, from worst to best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    Other,
    Unknown,
    Path,
    PathAndRepository,
}

/// Returns the index of the entrypoint that the cluster syncs, and a warning if that is uncertain.
pub fn find(
    project: &Project,
    entrypoints: &[RenderedEntrypoint],
    inventory: &Inventory,
) -> Result<(usize, Option<String>), Error> {
    let git = project
        .root()
        .and_then(|root| vfs::GitRepository::around(root).ok());
    let matches: Vec<_> = entrypoints
        .iter()
        .map(|it| compare(it, git.as_ref(), inventory))
        .collect();
    let best = matches.iter().copied().max().unwrap_or(Match::Other);

    let candidates: Vec<_> = (0..matches.len())
        .filter(|index| matches[*index] == best)
        .collect();
    let names: Vec<_> = candidates
        .iter()
        .map(|index| format!("`./{}`", entrypoints[*index].entrypoint))
        .collect();
    let names = names.join(" or ");

    let warning = match best {
        Match::Other => return Err(wrong_cluster(&names, inventory)),
        Match::Unknown => Some(format!(
            "cannot confirm that the cluster syncs {names}, because its Kustomizations are unknown"
        )),
        Match::Path => Some(format!(
            "the cluster syncs {names}, but there are no two URLs to confirm that it reads this repository"
        )),
        Match::PathAndRepository => None,
    };
    match candidates[..] {
        [index] => Ok((index, warning)),
        _ => Err(Error::new(format!("the cluster may belong to {names}"))
            .help("name one: `fluxlint externals ENTRYPOINT`")),
    }
}

fn compare(
    entrypoint: &RenderedEntrypoint,
    git: Option<&vfs::GitRepository>,
    inventory: &Inventory,
) -> Match {
    let Some(root) = entrypoint.components.first() else {
        return Match::Other;
    };

    // The root of an artifact need not be that of the project.
    let prefix = git.map_or("", |git| git.prefix());
    let mut paths = vec![
        entrypoint.entrypoint.to_string(),
        format!("{prefix}/{}", entrypoint.entrypoint),
    ];
    if let Spec::Kustomization(spec) = &root.spec {
        paths.push(spec.path.to_string());
    }

    // A remote that is a directory does not show where the repository is hosted.
    let remotes = git.map(|git| git.remotes()).unwrap_or_default();
    let mut urls = own_urls(entrypoint);
    urls.extend(
        remotes
            .iter()
            .map(|url| url.as_str())
            .filter(|url| RepositoryUrl::on_server(url).is_some()),
    );

    let is_listed = inventory.lacks(KUSTOMIZATION)
        || inventory.is_complete(KUSTOMIZATION, &root.key.namespace)
        || inventory
            .get(KUSTOMIZATION, &root.key.namespace, &root.key.name)
            .is_some();
    let unmatched = if is_listed {
        Match::Other
    } else {
        Match::Unknown
    };

    // A Kustomization with `kubeConfig` syncs its path to another cluster.
    let is_local = |item: &Item| {
        item.root
            .as_ref()
            .is_some_and(|it| it.manifest.path(&["spec", "kubeConfig"]).is_none())
    };
    inventory
        .items(KUSTOMIZATION)
        .filter(|item| {
            is_local(item)
                && paths
                    .iter()
                    .any(|path| segments(path).eq(segments(path_of(item))))
        })
        .map(|item| url_of(item, inventory).map_or(Match::Path, |url| compare_urls(url, &urls)))
        .max()
        .unwrap_or(unmatched)
}

/// Returns the URLs of the sources in Git that stand for this repository.
fn own_urls(entrypoint: &RenderedEntrypoint) -> Vec<&str> {
    let own: Vec<_> = entrypoint
        .sources
        .iter()
        .filter(|(_, artifact, ..)| matches!(artifact, Artifact::Repository))
        .map(|(key, ..)| key)
        .collect();
    let applied = entrypoint
        .components
        .iter()
        .flat_map(|it| it.objects())
        .map(|object| &**object);

    applied
        .chain(model::internal::manual_sources(entrypoint))
        .filter(|object| {
            let id = &object.identity;
            own.iter().any(|key| {
                key.kind == id.kind && key.namespace == id.namespace && key.name == id.name
            })
        })
        .filter_map(|object| object.node.str_at(&["spec", "url"]))
        .filter(|url| !url.contains("${") && !yaml::unknown::contains(url))
        .collect()
}

fn compare_urls(live: &str, own: &[&str]) -> Match {
    // CI can publish this repository as an artifact under any name.
    let mut comparable = own
        .iter()
        .filter(|url| url.starts_with("oci:") == live.starts_with("oci:"))
        .peekable();
    if comparable.peek().is_none() {
        Match::Path
    } else if comparable.any(|url| repository_name(url) == repository_name(live)) {
        Match::PathAndRepository
    } else {
        Match::Other
    }
}

/// Returns the path of a URL. Hosts differ between SSH, HTTPS and the cluster's own network.
fn repository_name(url: &str) -> String {
    RepositoryUrl::new(&without_credentials(url)).full_name()
}

fn segments(path: &str) -> impl Iterator<Item = &str> {
    path.split('/').filter(|part| !matches!(*part, "" | "."))
}

fn path_of(kustomization: &Item) -> &str {
    kustomization.field(&["spec", "path"]).unwrap_or("./")
}

fn url_of<'a>(kustomization: &Item, inventory: &'a Inventory) -> Option<&'a str> {
    let source = kustomization.source()?;
    inventory
        .get(&source.kind, &source.namespace, &source.name)?
        .field(&["spec", "url"])
}

fn wrong_cluster(names: &str, inventory: &Inventory) -> Error {
    let mut error = Error::new(format!(
        "the cluster does not sync {names} of this repository"
    ));

    // Roots come first: nothing else applies them.
    let mut items: Vec<_> = inventory.items(KUSTOMIZATION).collect();
    items.sort_by_key(|item| {
        item.appliers
            .iter()
            .any(|it| it.id != item.id(KUSTOMIZATION))
    });
    if items.is_empty() {
        error = error.because("it has no Flux Kustomization");
    }
    for item in items.into_iter().take(SHOWN) {
        let url = url_of(item, inventory).unwrap_or("an unknown source");
        error = error.because(format!(
            "`{}/{}` syncs `{}` of {url}",
            item.namespace,
            item.name,
            path_of(item)
        ));
    }

    error.help("select another cluster or entrypoint; if the URL is a mirror of this repository, add it with `git remote add`")
}
