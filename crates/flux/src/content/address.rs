//! The address of a source, for relating it to the files of the repository.

use ecow::EcoString;
use model::SourceKey;
use yaml::Node;

use super::SourceTable;
use crate::inputs::mirror::url::canonical_url;
use crate::repository::files::{Address, Ingredients};
use crate::support::in_cluster::InCluster;

impl SourceTable<'_> {
    /// Returns the address of a source, unless it is undefined or has no URL.
    pub fn address(&self, cluster: &EcoString, key: &SourceKey) -> Option<Address> {
        let definition = self.definition(&InCluster::new(cluster.clone(), key.clone()));
        let definition = definition.as_ref();
        let url = definition.and_then(|it| it.url.as_deref());
        let is_repository = self.is_repository(cluster, key, definition);
        let is_overridden = self.workspace.override_index(key).is_some();
        (is_repository || url.is_some()).then(|| Address {
            is_overridden,
            url: url.map(canonical_url).unwrap_or_default(),
            reference: definition.map(super::reference).unwrap_or_default(),
            directory: is_repository.then(|| self.artifact_root(cluster, key, definition)),
        })
    }

    /// Follows a source to those that it is made of: through a HelmChart, an ArtifactGenerator
    /// and `include`.
    pub fn ingredients(&self, cluster: &EcoString, key: &SourceKey) -> Ingredients {
        let (mut found, mut pending) = (Ingredients::default(), vec![key.clone()]);
        while let Some(key) = pending.pop() {
            if found.sources.contains(&key) {
                continue;
            }

            let id = InCluster::new(cluster.clone(), key.clone());
            if let Some(output) = self.outputs.get(&id) {
                for (alias, source) in &output.sources {
                    let root = self.address(cluster, source).and_then(|it| it.directory);
                    let paths = output.inputs.iter().filter(|(own, _)| own == alias);
                    let paths = paths.filter_map(|(_, path)| vfs::join(root.as_ref()?, path).ok());
                    found.copied.extend(paths);
                    pending.push(source.clone());
                }
                found.sources.push(output.generator.clone());
            }

            if let Some(definition) = self.definition(&id) {
                pending.extend(definition.includes.iter().map(|it| it.source.clone()));
                let spec = definition
                    .object
                    .node
                    .get("spec")
                    .filter(|_| key.kind == "HelmChart");
                pending.extend(spec.and_then(|spec| chart_source(spec, &key.namespace)));
                found.chart = found.chart.or(spec.cloned());
            }
            found.sources.push(key);
        }

        found
    }
}

fn chart_source(spec: &Node, namespace: &EcoString) -> Option<SourceKey> {
    Some(SourceKey {
        kind: spec.str_at(&["sourceRef", "kind"])?.into(),
        namespace: namespace.clone(),
        name: spec.str_at(&["sourceRef", "name"])?.into(),
    })
}
