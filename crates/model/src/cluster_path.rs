//! Conventions by which a directory's name shows that it holds a cluster.

use kubeapi::internal::words::{
    IDLE_CLUSTERS, LAYOUT_WORDS, RETIRED_DIRECTORIES, SHARED_DIRECTORIES,
};

/// Iterates over the words of a path that may identify a cluster.
pub fn identifying_words(path: &str) -> impl Iterator<Item = &str> {
    path.split(['/', '-', '_', '.'])
        .filter(|word| !matches!(*word, "" | "bootstrap") && !LAYOUT_WORDS.matches(word))
}

/// Whether a directory is named as a base that clusters share.
pub fn is_shared(directory: &str) -> bool {
    let name = directory.rsplit('/').next().unwrap_or_default();
    SHARED_DIRECTORIES.matches(name.trim_matches('_'))
}

/// Whether a path segment may be the name of a running cluster.
pub fn is_cluster_name(name: &str) -> bool {
    !is_unused(name) && !is_shared(name) && identifying_words(name).next().is_some()
}

/// Whether a path segment marks a directory as hidden, retired or a template.
pub fn is_unused(name: &str) -> bool {
    name.starts_with(['.', '_'])
        || identifying_words(name)
            .any(|word| RETIRED_DIRECTORIES.matches(word) || IDLE_CLUSTERS.matches(word))
}

/// Whether a directory is `clusters/NAME`, at any depth and also as in `edge-clusters/NAME`.
pub fn is_cluster_directory(directory: &str) -> bool {
    directory.rsplit_once('/').is_some_and(|(parent, name)| {
        parent.ends_with("clusters") && is_cluster_name(name) && !parent.split('/').any(is_shared)
    })
}

/// Whether two paths differ only in the name of a cluster, as `sites/eu/flux` and `sites/us/flux`.
pub fn are_peers(one: &str, other: &str) -> bool {
    let pairs = one.split('/').zip(other.split('/'));
    let mut different = pairs.filter(|(one, other)| one != other);
    one.split('/').count() == other.split('/').count()
        && different
            .next()
            .is_some_and(|(a, b)| is_cluster_name(a) && is_cluster_name(b))
        && different.next().is_none()
}
