//! Infers the repository directory from which an OCI artifact or bucket was pushed.
//!
//! After `flux push artifact --path DIR`, paths in the artifact are relative to `DIR`, which no
//! manifest records.

use ecow::EcoString;
use kustomize::Documents;
use vfs::Kind;

use crate::generate::FILE_NAMES;

/// Returns the root directory of a bootstrap's artifact; empty for the whole repository.
///
/// `file` defines the bootstrap and `path` is its `spec.path`. The result is the outermost
/// ancestor of `file` in which `path` is a directory. If `path` is the artifact root, it is the
/// outermost ancestor with a kustomization file.
pub(crate) fn directory(documents: &Documents, file: &str, path: &str) -> EcoString {
    let Ok(path) = vfs::normalize(path) else {
        return EcoString::new();
    };
    let tree = documents.tree();
    let is_root = |directory: &&str| match path.as_str() {
        "" => FILE_NAMES.iter().any(|name| {
            let file = vfs::join(directory, name);
            file.is_ok_and(|file| tree.probe(&file) == Some(Kind::File))
        }),
        path => {
            vfs::join(directory, path).is_ok_and(|path| tree.probe(&path) == Some(Kind::Directory))
        }
    };
    ancestors(file).find(is_root).unwrap_or_default().into()
}

/// Returns the ancestors of a file, outermost first.
fn ancestors(file: &str) -> impl Iterator<Item = &str> {
    let ends = file.match_indices('/').map(|(index, _)| index);
    std::iter::once("").chain(ends.filter_map(|end| file.get(..end)))
}
