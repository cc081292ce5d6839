//! The address of a source, for relating it to the files of the repository.

use ecow::EcoString;
use model::SourceKey;

use super::SourceTable;
use crate::files::Address;
use crate::in_cluster::InCluster;
use crate::mirror::url::canonical_url;

impl SourceTable<'_> {
    /// Returns the address of a source, unless it is undefined or has no URL.
    pub fn address(&self, cluster: &EcoString, key: &SourceKey) -> Option<Address> {
        let definition = self.definition(&InCluster::new(cluster.clone(), key.clone()));
        let definition = definition.as_ref();
        let url = definition.and_then(|it| it.url.as_deref());
        let is_repository = self.is_repository(cluster, key, definition);
        (is_repository || url.is_some()).then(|| Address {
            url: url.map(canonical_url).unwrap_or_default(),
            reference: definition.map(super::reference).unwrap_or_default(),
            directory: is_repository.then(|| self.artifact_root(cluster, key, definition).into()),
        })
    }
}
