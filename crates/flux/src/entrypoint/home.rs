//! Infers which sources point to this repository, so that paths in other sources are not
//! mistaken for local ones.

use std::collections::BTreeMap;

use ecow::EcoString;
use kustomize::Documents;
use model::SourceKey;
use rustc_hash::FxHashSet;

use crate::entrypoint::source_of;
use crate::entrypoint::survey::{Held, Survey};
use crate::mirror::url::canonical_url;
use crate::source::definition::Definition;
use crate::spec::text;

/// The identity of this repository, inferred from its manifests.
#[derive(Default)]
pub(crate) struct Home {
    /// The source that most Kustomizations with a local path use.
    usual: Option<SourceKey>,
    /// The repository's canonical URLs.
    addresses: FxHashSet<EcoString>,
}

impl Home {
    /// Infers the identity from the bootstrap sources and the most common source of
    /// `kustomizations`.
    pub fn of(documents: &Documents, survey: &Survey, kustomizations: &[Held]) -> Home {
        let sources = survey.syncs.iter().flat_map(|sync| sync.sources());
        let definitions = sources.filter_map(Definition::read);
        let addresses = definitions.filter_map(|d| address(&d)).collect();
        let mut home = Home {
            usual: None,
            addresses,
        };
        home.usual = home.usual_source(documents, kustomizations);
        let sources = survey.kustomizations.iter().flat_map(|held| &held.sources);
        let definitions = sources.filter_map(Definition::read);
        let usuals = definitions.filter(|d| Some(&d.key) == home.usual.as_ref());
        let more: Vec<EcoString> = usuals.filter_map(|d| address(&d)).collect();
        home.addresses.extend(more);
        home
    }

    /// Whether a Kustomization reads another repository. That is assumed if its source is not
    /// the most common one, and either `path` is the source root or the same file defines the
    /// source with another URL.
    pub fn is_elsewhere(&self, held: &Held, path: &str) -> bool {
        let key = source_of(&held.object);
        self.usual.as_ref() != Some(&key) && (path.is_empty() || self.has_other_address(held, &key))
    }

    fn has_other_address(&self, held: &Held, key: &SourceKey) -> bool {
        let definitions = held.sources.iter().filter_map(Definition::read);
        let own = definitions.filter(|definition| definition.key == *key);
        let mut addresses = own.filter_map(|definition| address(&definition));
        addresses.any(|address| self.is_other(&address))
    }

    /// Whether a URL belongs to another repository. Git and OCI URLs are compared separately,
    /// because a Git repository may also be pushed to a registry.
    fn is_other(&self, address: &EcoString) -> bool {
        let is_artifact = |address: &EcoString| address.starts_with("oci://");
        let mut known = self.addresses.iter();
        known.any(|known| is_artifact(known) == is_artifact(address))
            && !self.addresses.contains(address)
    }

    /// Returns the source that most Kustomizations with a local path use. Ties go to the lowest
    /// key.
    fn usual_source(&self, documents: &Documents, kustomizations: &[Held]) -> Option<SourceKey> {
        let mut votes: BTreeMap<SourceKey, usize> = BTreeMap::new();
        for held in kustomizations {
            let key = source_of(&held.object);
            let here = path_of(held)
                .is_some_and(|path| !path.is_empty() && documents.tree().probe(&path).is_some());
            if here && !self.has_other_address(held, &key) {
                *votes.entry(key).or_default() += 1;
            }
        }
        let most = votes.values().max().copied()?;
        let usual = votes.into_iter().find(|(_, count)| *count == most);
        usual.map(|(source, _)| source)
    }
}

/// Returns a Kustomization's normalised `spec.path`, unless it contains a variable.
pub(crate) fn path_of(held: &Held) -> Option<EcoString> {
    let path = text(held.object.node.path(&["spec", "path"]))?;
    if path.contains("${") {
        return None;
    }
    vfs::normalize(&path).ok()
}

/// Returns a source's canonical URL, unless it contains a variable.
fn address(definition: &Definition) -> Option<EcoString> {
    let url = definition.url.as_ref().filter(|url| !url.contains("${"))?;
    Some(canonical_url(url))
}
