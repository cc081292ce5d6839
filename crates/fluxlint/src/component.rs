//! Finds the component that the user names on the command line.

use engine::Error;
use model::{ComponentKind, RenderedEntrypoint};

/// The maximum number of names that an error suggests.
const MAX_SUGGESTIONS: usize = 5;

/// Finds a component by its key, or else by its unique name. As in `graph --focus`, a
/// Kustomization takes precedence over a HelmRelease, since the two often share a name.
pub fn find(rendered: &RenderedEntrypoint, name: &str) -> Option<usize> {
    let keys = (rendered.components.iter().map(|it| &it.key)).enumerate();
    if let Some((at, _)) = keys.clone().find(|(_, key)| key.to_string() == name) {
        return Some(at);
    }
    let named = keys.filter(|(_, key)| key.name == name);
    let has_kind = |kind: &&ComponentKind| named.clone().any(|(_, key)| key.kind == **kind);
    let kind = ComponentKind::ALL.iter().find(has_kind)?;
    let mut found = named.filter(|(_, key)| key.kind == *kind);
    found
        .next()
        .filter(|_| found.next().is_none())
        .map(|it| it.0)
}

/// Returns the error for a name that [`find`] does not resolve.
pub fn unknown(entrypoints: &[RenderedEntrypoint], name: &str) -> Error {
    let last = name.trim_end_matches('/').rsplit('/').next();
    let components = entrypoints.iter().flat_map(|it| &it.components);
    let near = components.filter(|it| Some(it.key.name.as_str()) == last);
    let mut near = Vec::from_iter(near.map(|it| it.key.to_string()));
    near.sort();
    near.dedup();
    near.truncate(MAX_SUGGESTIONS);
    let is_entrypoint =
        |it: &RenderedEntrypoint| vfs::normalize(name).is_ok_and(|path| path == it.entrypoint);
    Error::new(format!("unknown component {name}")).help(match &near[..] {
        _ if entrypoints.iter().any(is_entrypoint) => {
            format!("did you mean `--entrypoint {name}`?")
        }
        [] => "`fluxlint timing -v` lists all components".into(),
        _ => format!("did you mean {}?", near.join(" or ")),
    })
}
