//! The name that an implied root had in earlier releases, which configuration may still use.

use crate::{ComponentKey, Provision, RenderedEntrypoint};

/// The names of an implied root if an ordinary Kustomization is called `flux-system`.
const RENAMED_ROOTS: [&str; 2] = ["flux-system/root", "flux-system/entrypoint"];

/// Returns the name that earlier releases gave to a component, if it is a root and had another.
pub fn former_root(rendered: &RenderedEntrypoint, key: &ComponentKey) -> Option<ComponentKey> {
    let root = rendered
        .components
        .first()
        .filter(|root| root.key == *key)?;

    if root.span().is_none() && RENAMED_ROOTS.contains(&key.to_string().as_str()) {
        return Some(ComponentKey {
            name: "flux-system".into(),
            ..key.clone()
        });
    }

    rendered
        .bootstrap_facts
        .iter()
        .find_map(|fact| match &fact.provides {
            Provision::FormerRoot(former) => Some(former.clone()),
            _ => None,
        })
}
