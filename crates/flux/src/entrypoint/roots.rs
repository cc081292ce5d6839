//! Discovers entrypoints without bootstrap manifests, from the Flux Kustomizations that no
//! other one applies.

use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use rustc_hash::{FxHashMap, FxHashSet};
use vfs::Kind;

use crate::entrypoint::own_repository::{OwnRepository, path_of};
use crate::entrypoint::scan::{Manifest, Scan};
use crate::entrypoint::{BootstrapOrigin, Entrypoint, implied, overlays, patched, self_applied};
use crate::generate::FILE_NAMES;

/// Maximum nesting depth of kustomization files.
const MAX_DEPTH: usize = 64;

/// Infers entrypoints from the scanned Flux Kustomizations.
pub(crate) fn find(documents: &Documents, scan: &Scan) -> Vec<Entrypoint> {
    let mut included = IncludedFiles {
        documents,
        cache: FxHashMap::default(),
    };
    let (complete, patched) = patched::split(documents, &scan.kustomizations);
    let kustomizations = &without_copies(&complete, &mut included)[..];
    let own_repository = OwnRepository::new(documents, scan, kustomizations);
    let applied: Vec<Option<(EcoString, Arc<Files>)>> = kustomizations
        .iter()
        .map(|manifest| {
            let path = path_of(manifest)?;
            if own_repository.is_external(manifest, &path) {
                return None;
            }
            let path = vfs::join(&scan.subtree_of(&manifest.file), &path).ok()?;
            let files = included.directory(&path, 0);
            Some((path, files))
        })
        .collect();
    let mut by_file: FxHashMap<&EcoString, Vec<usize>> = FxHashMap::default();
    for (index, manifest) in kustomizations.iter().enumerate() {
        by_file.entry(&manifest.file).or_default().push(index);
    }
    let applies: Vec<Vec<usize>> = applied
        .iter()
        .map(|applied| {
            let files = applied.iter().flat_map(|(_, files)| files.iter());
            files
                .filter_map(|file| by_file.get(file))
                .flatten()
                .copied()
                .collect()
        })
        .collect();
    let mut found: Vec<Entrypoint> = patched;
    for root in roots(&applies) {
        let (Some(manifest), path) = (kustomizations.get(root), applied.get(root)) else {
            continue;
        };
        match path {
            Some(Some((path, _))) if applies[root].contains(&root) => {
                let mut bootstrap = self_applied(&manifest.object, &manifest.sources);
                bootstrap.source.directory = scan.subtree_of(&manifest.file);
                found.push(Entrypoint {
                    path: path.clone(),
                    bootstrap,
                });
            }
            _ => {
                let path = included.enclosing_directory(&manifest.file);
                let bootstrap = implied(&path);
                found.push(Entrypoint { path, bootstrap });
            }
        }
    }
    let mut found = outermost(found, &mut included);
    found.retain(|root| !root.is_implied() || !overlays::is_component(documents, &root.path));
    drop_unlisted(&mut found, kustomizations);
    found
        .into_iter()
        .flat_map(|entrypoint| overlays::instead_of_base(documents, entrypoint))
        .collect()
}

/// Removes copies of a self-applying Kustomization, such as a template or a manifest for manual
/// bootstrapping. They are the same object in the cluster.
fn without_copies(kustomizations: &[Manifest], included: &mut IncludedFiles<'_>) -> Vec<Manifest> {
    let mut self_applying: Vec<(&Manifest, EcoString, Arc<Files>)> = Vec::new();
    for manifest in kustomizations {
        if let Some(path) = path_of(manifest) {
            let files = included.directory(&path, 0);
            if files.contains(&manifest.file) {
                self_applying.push((manifest, path, files));
            }
        }
    }
    let is_copy = |manifest: &Manifest| {
        let path = path_of(manifest);
        self_applying
            .iter()
            .any(|(original, original_path, files)| {
                path.as_ref() == Some(original_path)
                    && original.object.identity == manifest.object.identity
                    && !files.contains(&manifest.file)
            })
    };
    let retained = kustomizations.iter().filter(|manifest| !is_copy(manifest));
    retained.cloned().collect()
}

/// Removes implied entrypoints inside a directory that is applied from outside, since they are
/// merely not listed there. Does nothing if no entrypoint would remain.
fn drop_unlisted(found: &mut Vec<Entrypoint>, kustomizations: &[Manifest]) {
    let applied: Vec<(EcoString, &EcoString)> = kustomizations
        .iter()
        .filter_map(|manifest| {
            Some((
                path_of(manifest).filter(|path| !path.is_empty())?,
                &manifest.file,
            ))
        })
        .collect();
    let is_unlisted = |entrypoint: &Entrypoint| {
        entrypoint.bootstrap.origin == BootstrapOrigin::Implied
            && applied
                .iter()
                .any(|(path, file)| is_below(&entrypoint.path, path) && !is_below(file, path))
    };
    if !found.iter().all(is_unlisted) {
        found.retain(|entrypoint| !is_unlisted(entrypoint));
    }
}

fn is_below(path: &str, directory: &str) -> bool {
    path.strip_prefix(directory)
        .is_some_and(|rest| rest.starts_with('/'))
}

/// Returns one member of each strongly connected component that has no incoming edge: the
/// Kustomization that applies itself, or else the first.
fn roots(applies: &[Vec<usize>]) -> Vec<usize> {
    // Such a component is first visited from its first member, and no later search reaches it.
    let mut seen = vec![false; applies.len()];
    let mut starts: Vec<usize> = (0..applies.len())
        .filter(|index| !visit(applies, *index, &mut seen).is_empty())
        .collect();
    seen.fill(false);
    starts.reverse();
    starts.retain(|start| !visit(applies, *start, &mut seen).is_empty());
    let mut applied_by = vec![Vec::new(); applies.len()];
    for (from, targets) in applies.iter().enumerate() {
        for to in targets {
            applied_by[*to].push(from);
        }
    }
    seen.fill(false);
    let representative = |start: usize| {
        let members = visit(&applied_by, start, &mut seen).into_iter();
        members
            .filter(|member| applies[*member].contains(member))
            .min()
            .unwrap_or(start)
    };
    starts.into_iter().rev().map(representative).collect()
}

/// Marks and returns the unseen nodes that `start` reaches, including itself.
fn visit(next: &[Vec<usize>], start: usize, seen: &mut [bool]) -> Vec<usize> {
    let (mut pending, mut found) = (vec![start], Vec::new());
    while let Some(node) = pending.pop() {
        if !std::mem::replace(&mut seen[node], true) {
            found.push(node);
            pending.extend(&next[node]);
        }
    }
    found
}

/// Removes entrypoints whose files are all included by another entrypoint.
fn outermost(mut found: Vec<Entrypoint>, included: &mut IncludedFiles<'_>) -> Vec<Entrypoint> {
    found.sort_by(|a, b| a.path.cmp(&b.path));
    found.dedup_by(|a, b| a.path == b.path);
    let files: Vec<Arc<Files>> = found
        .iter()
        .map(|e| included.directory(&e.path, 0))
        .collect();
    let within = |inner: usize, outer: usize| {
        inner != outer
            && files
                .get(inner)
                .zip(files.get(outer))
                .is_some_and(|(inner, outer)| {
                    !inner.is_empty() && inner.len() < outer.len() && inner.is_subset(outer)
                })
    };
    let retained: Vec<bool> = (0..found.len())
        .map(|inner| !(0..found.len()).any(|outer| within(inner, outer)))
        .collect();
    let mut retained = retained.into_iter();
    found.retain(|_| retained.next().unwrap_or(true));
    found
}

type Files = FxHashSet<EcoString>;

/// The files that each directory's build includes, determined without building.
struct IncludedFiles<'a> {
    documents: &'a Documents,
    cache: FxHashMap<EcoString, Arc<Files>>,
}

impl IncludedFiles<'_> {
    fn directory(&mut self, dir: &EcoString, depth: usize) -> Arc<Files> {
        if let Some(cached) = self.cache.get(dir) {
            return cached.clone();
        }
        // A placeholder that terminates cycles.
        self.cache.insert(dir.clone(), Arc::default());
        let files = Arc::new(match self.kustomization(dir) {
            _ if depth > MAX_DEPTH => Files::default(),
            Some(file) => self.listed(dir, file, depth),
            None => self.generated(dir, depth),
        });
        self.cache.insert(dir.clone(), files.clone());
        files
    }

    fn kustomization(&self, dir: &str) -> Option<EcoString> {
        let tree = self.documents.tree();
        let paths = FILE_NAMES
            .iter()
            .filter_map(|name| vfs::join(dir, name).ok());
        paths
            .into_iter()
            .find(|path| tree.probe(path) == Some(Kind::File))
    }

    /// Returns the files that a kustomization file includes, recursively.
    fn listed(&mut self, dir: &str, file: EcoString, depth: usize) -> Files {
        let mut files = Files::default();
        if let Some(kustomization) = crate::generate::load_leniently(self.documents, &file) {
            let items = kustomization
                .resources
                .iter()
                .chain(&kustomization.components);
            for item in items {
                let Ok(path) = vfs::join(dir, &item.text) else {
                    continue;
                };
                match self.documents.tree().probe(&path) {
                    Some(Kind::File) => {
                        files.insert(path);
                    }
                    Some(Kind::Directory) => {
                        files.extend(self.directory(&path, depth + 1).iter().cloned())
                    }
                    None => {}
                }
            }
        }
        files
    }

    /// Returns the files that Flux includes for a directory without a kustomization file.
    fn generated(&mut self, dir: &str, depth: usize) -> Files {
        let mut files = Files::default();
        let mut inner = Vec::new();
        let _ = self
            .documents
            .tree()
            .walk(dir, &mut |path, kind| match kind {
                Kind::File => {
                    if path.ends_with(".yaml") || path.ends_with(".yml") {
                        files.insert(path.into());
                    }
                    false
                }
                Kind::Directory => {
                    let has_kustomization = self.kustomization(path).is_some();
                    if has_kustomization {
                        inner.push(EcoString::from(path));
                    }
                    !has_kustomization
                }
            });
        for dir in inner {
            files.extend(self.directory(&dir, depth + 1).iter().cloned());
        }
        files
    }

    /// Returns the outermost ancestor whose kustomization includes `file`, or else the file's
    /// directory.
    fn enclosing_directory(&mut self, file: &EcoString) -> EcoString {
        let parent = file.rsplit_once('/').map_or("", |(dir, _)| dir);
        let mut best = EcoString::from(parent);
        let mut dir = parent;
        loop {
            let path = EcoString::from(dir);
            if self.kustomization(dir).is_some() && self.directory(&path, 0).contains(file) {
                best = path;
            }
            if dir.is_empty() {
                return best;
            }
            dir = dir.rsplit_once('/').map_or("", |(dir, _)| dir);
        }
    }
}

#[cfg(test)]
mod tests {
    use testkit::Random;

    use super::{roots, visit};

    #[test]
    fn roots_match_their_definition() {
        for seed in 0..500 {
            let mut random = Random::new(seed);
            let count = 1 + random.below(9);
            let applies: Vec<Vec<usize>> = (0..count)
                .map(|_| (0..random.below(3)).map(|_| random.below(count)).collect())
                .collect();
            let reaches = |from, to| visit(&applies, from, &mut vec![false; count]).contains(&to);
            let expected: Vec<usize> = (0..count)
                .filter_map(|index| {
                    let ancestors: Vec<usize> =
                        (0..count).filter(|from| reaches(*from, index)).collect();
                    let is_first =
                        ancestors[0] == index && ancestors.iter().all(|to| reaches(index, *to));
                    let own = ancestors
                        .iter()
                        .find(|member| applies[**member].contains(member));
                    is_first.then(|| own.copied().unwrap_or(index))
                })
                .collect();
            assert_eq!(roots(&applies), expected, "seed {seed}");
        }
    }
}
