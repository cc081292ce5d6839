//! Conventions in the directory names of repositories.

use ecow::EcoString;
use kubeapi::internal::words::RETIRED_DIRECTORIES;
use model::internal::identifying_words;
pub(crate) use model::internal::{
    are_peers, is_cluster_directory, is_cluster_name, is_shared, is_unused,
};
use vfs::{Kind, Tree};

use crate::heuristics::words::{ENVIRONMENTS, FIXTURE_DIRECTORIES, SAMPLE_DIRECTORIES};

/// Maximum number of directories that a path with variables expands to.
pub(crate) const MAX_MATCHES: usize = 256;

/// Whether `path` is `ancestor` or inside it. The empty path contains all others.
pub(crate) fn contains(ancestor: &str, path: &str) -> bool {
    ancestor.is_empty()
        || path
            .strip_prefix(ancestor)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the directory that contains `path`.
pub(crate) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(parent, _)| parent)
}

/// Returns the ancestors of a path, outermost first.
pub(crate) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    let ends = path.match_indices('/').map(|(index, _)| index);
    std::iter::once("").chain(ends.filter_map(|end| path.get(..end)))
}

/// Whether `path`, relative to `base`, is a directory.
pub(crate) fn is_directory(tree: &Tree, base: &str, path: &str) -> bool {
    vfs::join(base, path).is_ok_and(|path| tree.probe(&path) == Some(Kind::Directory))
}

/// Returns the subdirectories of a directory. An unreadable one has none.
pub(crate) fn subdirectories(tree: &Tree, directory: &str) -> Vec<EcoString> {
    let entries = tree.list(directory).unwrap_or_default().into_iter();
    entries
        .filter(|entry| entry.directory)
        .filter_map(|entry| vfs::join(directory, &entry.name).ok())
        .collect()
}

/// Whether the name of a directory marks its content as retired, or as samples.
pub(crate) fn is_never_deployed(name: &str) -> bool {
    let name = name.trim_matches(['.', '_']);
    RETIRED_DIRECTORIES.matches(name) || SAMPLE_DIRECTORIES.matches(name)
}

/// Whether the part of `directory` below `scope` marks it as something that no cluster runs.
pub(crate) fn is_fixture(tree: &Tree, scope: &str, directory: &str) -> bool {
    let relative = directory.strip_prefix(scope).unwrap_or(directory);
    let is_test = scope.is_empty() && (contains("test", directory) || contains("e2e", directory));
    relative.split('/').any(|name| {
        is_never_deployed(name) || FIXTURE_DIRECTORIES.matches(name.trim_matches(['.', '_']))
    }) || (is_test
        && !ENVIRONMENTS
            .words
            .iter()
            .any(|name| is_directory(tree, "", name)))
}

/// Counts the words that identify the cluster of `entrypoint` and also occur in `path`.
pub(crate) fn affinity(entrypoint: &str, path: &str) -> usize {
    let path = path.trim_end_matches("main.tf");
    identifying_words(entrypoint)
        .filter(|word| identifying_words(path).any(|other| other == *word))
        .count()
}

/// Whether a string contains a shell or template variable.
pub(crate) fn has_variable(text: &str) -> bool {
    text.contains(['$', '{'])
}

/// Returns the directories that `pattern` matches if each variable stands for part of one name.
/// A pattern that consists only of variables matches nothing.
pub(crate) fn expand(tree: &Tree, pattern: &str) -> Vec<EcoString> {
    let Ok(pattern) = vfs::normalize(pattern) else {
        return Vec::new();
    };
    if pattern.split('/').all(has_variable) {
        return Vec::new();
    }

    let mut found = Vec::new();
    let segments: Vec<&str> = pattern.split('/').collect();
    // An unreadable directory is treated as empty.
    let _ = tree.walk("", &mut |path, kind| {
        let is_match = kind == Kind::Directory
            && found.len() < MAX_MATCHES
            && segments
                .iter()
                .zip(path.split('/'))
                .all(|(segment, name)| matches_name(segment, name));
        let is_complete = path.split('/').count() == segments.len();
        if is_match && is_complete {
            found.push(EcoString::from(path));
        }
        is_match && !is_complete
    });

    found.sort();
    found
}

/// Returns the ancestor of `file` that `pattern` matches, as in [`expand`].
pub(crate) fn matching_ancestor(pattern: &str, file: &str) -> Option<EcoString> {
    let pattern = vfs::normalize(pattern).ok()?;
    let ancestor = ancestors(file).nth(pattern.split('/').count())?;
    let mut pairs = pattern.split('/').zip(ancestor.split('/'));
    let is_match = pairs.all(|(segment, name)| matches_name(segment, name));
    (is_match && !pattern.split('/').all(has_variable)).then(|| ancestor.into())
}

fn matches_name(pattern: &str, name: &str) -> bool {
    let Some((prefix, rest)) = pattern.split_once(['$', '{']) else {
        return pattern == name;
    };
    let suffix = rest
        .rsplit_once(['}', ')'])
        .map_or("", |(_, suffix)| suffix);
    !is_shared(name)
        && name
            .strip_prefix(prefix)
            .is_some_and(|name| name.ends_with(suffix))
}
