//! Finds the generator of kustomize that reads a file.

use model::internal::KUSTOMIZATION_FILES;
use vfs::Tree;

use crate::{Comparison, Snapshot};

/// The kind of object that is generated from a file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Generated {
    /// No generator lists the file.
    Nothing,
    /// A `configMapGenerator` does.
    ConfigMap,
    /// A `secretGenerator` does.
    Secret,
}

/// Whether a file is the content of a generated Secret in either revision.
pub(crate) fn is_secret_input(comparison: &Comparison, path: &str) -> bool {
    let mut trees = comparison
        .trees()
        .into_iter()
        .flat_map(|it| it.into_array());
    trees.any(|tree| generated_from(tree, path) == Generated::Secret)
        || fills_secret(comparison.base(), path)
        || fills_secret(comparison.head(), path)
}

/// Whether a Secret that is defined elsewhere has a value from a file. This finds a generator in
/// any directory, if its build succeeds.
fn fills_secret(snapshot: &Snapshot, path: &str) -> bool {
    let is_in_file = |node: &yaml::Node| {
        let file = snapshot.source_map().get(node.span.file);
        file.is_some_and(|file| file.name == path)
    };

    let components = snapshot.entrypoints().iter().flat_map(|it| &it.components);
    components
        .flat_map(model::Component::objects)
        .filter(|object| {
            object.identity.kind == "Secret"
                && object.template.is_none()
                && !is_in_file(&object.node)
        })
        .filter_map(|secret| secret.node.get("data"))
        .flat_map(yaml::Node::entries)
        .any(|entry| is_in_file(&entry.value))
}

/// Looks for a file among the generators of the kustomization files above it.
pub fn generated_from(tree: &Tree, path: &str) -> Generated {
    let directories = path.match_indices('/').map(|(at, _)| &path[..=at]);

    let mut generated = Generated::Nothing;
    for directory in directories.chain([""]) {
        let mut names = KUSTOMIZATION_FILES.iter();
        let content = names.find_map(|name| tree.read(&format!("{directory}{name}")).ok());
        let content =
            content.and_then(|bytes| Some(config::decode_text(&bytes).ok()?.into_owned()));
        let parse = |it: String| yaml::parse(&it, yaml::FileId::NONE, &yaml::Limits::MANIFEST).ok();

        for kustomization in content.and_then(parse).unwrap_or_default() {
            for (key, kind) in [
                ("configMapGenerator", Generated::ConfigMap),
                ("secretGenerator", Generated::Secret),
            ] {
                let mut generators = kustomization.get(key).into_iter().flat_map(|it| it.items());
                if generators.any(|generator| reads(generator, directory, path)) {
                    generated = generated.max(kind);
                }
            }
        }
    }
    generated
}

fn reads(generator: &yaml::Node, directory: &str, path: &str) -> bool {
    let lists = ["files", "envs"]
        .into_iter()
        .filter_map(|it| generator.get(it));
    let entries = lists
        .flat_map(|list| list.items())
        .chain(generator.get("env"));

    // An entry of `files` can be `KEY=PATH`.
    let mut names = entries.filter_map(|entry| entry.as_str()?.rsplit('=').next());
    names.any(|name| vfs::normalize(&format!("{directory}{name}")).is_ok_and(|it| it == path))
}
