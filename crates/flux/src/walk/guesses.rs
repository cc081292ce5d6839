//! Discards guessed entrypoints that turn out to be part of another one. Only rendering shows this
//! if variables, patches or templates set a path.

use ecow::EcoString;
use model::{Component, RenderedEntrypoint, State};
use rustc_hash::FxHashSet;
use yaml::SourceMap;

use crate::heuristics::layout;

/// Removes each guess that another entrypoint applies, unless it is to be `kept`.
pub(super) fn drop_nested(
    entrypoints: &mut Vec<RenderedEntrypoint>,
    source_map: &SourceMap,
    kept: &[EcoString],
) {
    let is_optional = |entrypoint: &RenderedEntrypoint| {
        entrypoint.guessed && !kept.contains(&entrypoint.entrypoint)
    };
    if entrypoints.len() < 2 || !entrypoints.iter().any(is_optional) {
        return;
    }

    let all: Vec<Reach<'_>> = entrypoints
        .iter()
        .map(|entrypoint| Reach::new(entrypoint, source_map))
        .collect();
    let nested: Vec<EcoString> = all
        .iter()
        .filter(|inner| {
            all.iter()
                .any(|outer| outer.includes(inner) && !inner.includes(outer))
        })
        .map(|inner| inner.entrypoint.entrypoint.clone())
        .collect();

    if nested.len() < entrypoints.len() {
        entrypoints.retain(|entrypoint| {
            !is_optional(entrypoint) || !nested.contains(&entrypoint.entrypoint)
        });
    }
}

/// The files that define the components of an entrypoint.
struct Reach<'a> {
    entrypoint: &'a RenderedEntrypoint,
    /// The files of the root's children.
    direct: FxHashSet<EcoString>,
    /// The files of deeper components.
    indirect: FxHashSet<EcoString>,
}

impl<'a> Reach<'a> {
    fn new(entrypoint: &'a RenderedEntrypoint, source_map: &SourceMap) -> Self {
        let files = |is_direct: bool| {
            let components = entrypoint
                .components
                .iter()
                .filter(|component| component.parents.contains(&0) == is_direct);
            components
                .filter_map(|component| Some(source_map.location(component.span())?.file))
                .collect()
        };
        Reach {
            entrypoint,
            direct: files(true),
            indirect: files(false),
        }
    }

    fn includes(&self, other: &Reach<'_>) -> bool {
        let path = &other.entrypoint.entrypoint;
        // Neighbouring directories are separate clusters, even if one reuses files of the other.
        layout::parent(&self.entrypoint.entrypoint) != layout::parent(path)
            && ((!other.direct.is_empty() && other.direct.is_subset(&self.indirect))
                || self
                    .entrypoint
                    .components
                    .iter()
                    .any(|component| may_apply(component, path)))
    }
}

/// Whether an unrendered Kustomization may apply `directory`: its path has an unknown value, or is
/// relative to an artifact that may be pushed from this repository.
fn may_apply(component: &Component, directory: &str) -> bool {
    let (State::Opaque(_), Some(path)) = (&component.state, component.path()) else {
        return false;
    };
    let Ok(path) = vfs::normalize(&yaml::unknown::replace(path, "${}")) else {
        return false;
    };
    if layout::has_variable(&path) {
        return layout::matching_ancestor(&path, &format!("{directory}/")).is_some();
    }
    let is_pushed = component
        .spec
        .source()
        .is_some_and(|source| source.kind == "OCIRepository");
    is_pushed && directory.ends_with(&format!("/{path}"))
}

/// Whether [`drop_nested`] can remove anything, whatever the entrypoints render.
pub(super) fn may_be_nested(entrypoints: &[RenderedEntrypoint], kept: &[EcoString]) -> bool {
    let mut paths = entrypoints.iter().map(|it| &it.entrypoint);
    let parents = FxHashSet::from_iter(paths.clone().map(|path| layout::parent(path)));
    parents.len() > 1 && paths.any(|path| !kept.contains(path))
}
