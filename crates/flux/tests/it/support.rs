//! Small repositories in memory for tests of the walk.

use std::fmt::Write;
use std::sync::Arc;

use flux::Settings;
use model::{Component, Problem, RenderedEntrypoint, Repository, State};
use vfs::{Memory, Tree};

/// A tree of files.
pub fn tree(files: &[(&str, &str)]) -> Tree {
    let files = files
        .iter()
        .map(|(path, text)| (*path, text.as_bytes().to_vec()));
    Tree::new(Memory::new(files).unwrap())
}

/// Renders a repository.
pub fn render_all(files: &[(&str, &str)], settings: &Settings) -> Repository {
    flux::render(tree(files), yaml::SourceMap::new(), settings, &|_| {})
}

/// Renders a repository with one entrypoint.
pub fn render_with(files: &[(&str, &str)], settings: &Settings) -> RenderedEntrypoint {
    let mut repository = render_all(files, settings);
    assert_eq!(repository.worlds.len(), 1, "{:?}", entrypoints(&repository));
    repository.worlds.remove(0)
}

/// Renders the entrypoint `cluster` of a repository.
pub fn render(files: &[(&str, &str)]) -> RenderedEntrypoint {
    render_with(files, &settings_for("cluster"))
}

/// Returns settings with one entrypoint.
pub fn settings_for(entrypoint: &str) -> Settings {
    Settings {
        entrypoints: vec![entrypoint.into()],
        ..Settings::default()
    }
}

pub fn entrypoints(repository: &Repository) -> Vec<String> {
    let worlds = repository.worlds.iter();
    worlds
        .map(|rendered| rendered.entrypoint.to_string())
        .collect()
}

/// Returns a Flux Kustomization in `flux-system` for this repository, with extra spec lines.
pub fn kustomization(name: &str, path: &str, more: &str) -> String {
    let mut text = format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata:\n  name: {name}\n  namespace: flux-system\n\
         spec:\n  interval: 10m\n  prune: true\n  path: {path}\n  sourceRef:\n    kind: GitRepository\n    name: flux-system\n"
    );
    for line in more.lines() {
        let _ = writeln!(text, "  {line}");
    }
    text
}

/// A ConfigMap in `flux-system`.
pub fn config_map(name: &str, data: &[(&str, &str)]) -> String {
    let mut text = format!(
        "---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\n  namespace: flux-system\ndata:\n"
    );
    for (key, value) in data {
        let _ = writeln!(text, "  {key}: {value:?}");
    }
    text
}

/// Finds a component by its formatted key.
pub fn component<'a>(rendered: &'a RenderedEntrypoint, key: &str) -> &'a Component {
    let found = rendered
        .components
        .iter()
        .find(|c| c.key.to_string() == key);
    found.unwrap_or_else(|| panic!("no {key} among {:?}", keys(rendered)))
}

/// Returns all component keys, in order.
pub fn keys(rendered: &RenderedEntrypoint) -> Vec<String> {
    rendered
        .components
        .iter()
        .map(|c| c.key.to_string())
        .collect()
}

/// Returns the identities of a component's objects.
pub fn objects(rendered: &RenderedEntrypoint, key: &str) -> Vec<String> {
    let component = component(rendered, key);
    assert!(
        component.is_rendered(),
        "{key}: {:?} {:?}",
        component.state,
        component.problems
    );
    component
        .objects()
        .iter()
        .map(|o| o.identity.to_string())
        .collect()
}

/// Returns the scalar at `path` in one of a component's objects.
pub fn value(
    rendered: &RenderedEntrypoint,
    key: &str,
    object: &str,
    path: &[&str],
) -> Option<String> {
    let component = component(rendered, key);
    let found = component
        .objects()
        .iter()
        .find(|o| o.identity.to_string() == object);
    let found: &Arc<model::Object> = found.unwrap_or_else(|| panic!("no {object} in {key}"));
    found
        .node
        .path(path)
        .and_then(|node| node.text())
        .map(ToString::to_string)
}

/// Returns the reason why a component is opaque.
pub fn opaque(rendered: &RenderedEntrypoint, key: &str) -> String {
    match &component(rendered, key).state {
        State::Opaque(reason) => reason.to_string(),
        state => panic!("{key} is {state:?}"),
    }
}

/// Returns the keys of a component's parents.
pub fn parents(rendered: &RenderedEntrypoint, key: &str) -> Vec<String> {
    let parents = component(rendered, key).parents.iter();
    parents
        .map(|at| rendered.components[*at].key.to_string())
        .collect()
}

/// Summarises a component's problems.
pub fn problems(rendered: &RenderedEntrypoint, key: &str) -> Vec<String> {
    let problems = component(rendered, key).problems.iter();
    problems
        .map(|problem| match problem {
            Problem::PathMissing { path, .. } => format!("path missing: {path}"),
            Problem::MissingSubstituteSource { reference } => {
                format!(
                    "missing source: {} {}/{}",
                    reference.kind, reference.namespace, reference.name
                )
            }
            Problem::UndefinedVariable { name, strict, .. } => {
                format!("undefined: {name} strict={strict}")
            }
            Problem::RenderGap { what, .. } => format!("gap: {what}"),
            Problem::Build { message, .. } => format!("build: {message}"),
            Problem::InvalidVariableName { name, .. } => format!("invalid name: {name}"),
            Problem::RemoteBase { url, available, .. } => {
                format!("remote: {url} available={available}")
            }
            other => format!("{other:?}"),
        })
        .collect()
}
