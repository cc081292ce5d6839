//! Detects cluster directories that were copied from another cluster and whose root
//! Kustomization still points to the original.

use rustc_hash::FxHashSet;

use crate::entrypoint::scan::Manifest;
use crate::entrypoint::{BootstrapOrigin, Entrypoint};

/// Retains the implied entrypoints that are siblings of a known one.
///
/// A sibling's path differs in one segment, as in `kubernetes/main/flux` and
/// `kubernetes/edge/flux`. It also defines the same root Kustomization in the same relative
/// file.
pub(crate) fn retain(implied: &mut Vec<Entrypoint>, known: &[Entrypoint], all: &[Manifest]) {
    let paths: FxHashSet<_> = known.iter().map(|entrypoint| &entrypoint.path).collect();
    implied.retain(|entrypoint| !paths.contains(&entrypoint.path));
    if implied.is_empty() {
        return;
    }
    let roots: Vec<(&str, &Manifest, &str)> = known
        .iter()
        .filter(|entrypoint| entrypoint.bootstrap.origin == BootstrapOrigin::SelfApplied)
        .filter_map(|entrypoint| {
            let identity = &entrypoint.bootstrap.kustomization.identity;
            let path = entrypoint.path.as_str();
            all.iter()
                .filter(|manifest| manifest.object.identity == *identity)
                .find_map(|manifest| Some((path, manifest, relative_to(&manifest.file, path)?)))
        })
        .collect();
    let defines = |path: &str, file: &str, original: &Manifest| {
        all.iter().any(|manifest| {
            relative_to(&manifest.file, path) == Some(file)
                && manifest.object.identity == original.object.identity
        })
    };

    implied.retain(|entrypoint| {
        let path = entrypoint.path.as_str();
        roots.iter().any(|(original_path, original, file)| {
            one_segment_differs(original_path, path) && defines(path, file, original)
        })
    });
}

fn relative_to<'a>(file: &'a str, directory: &str) -> Option<&'a str> {
    file.strip_prefix(directory)?.strip_prefix('/')
}

fn one_segment_differs(one: &str, other: &str) -> bool {
    let segments = || one.split('/').zip(other.split('/'));
    one.split('/').count() == other.split('/').count()
        && segments().filter(|(one, other)| one != other).count() == 1
}
