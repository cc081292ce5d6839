//! Resolves the sources and charts that are the tenant's repository.

use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use model::SourceKey;
use yaml::Span;

use super::{Content, SourceTable, reference};
use crate::inputs::mirror::url::storable_url;
use crate::objects::source::definition::{FileFilter, IgnoreRules, SourceDefinition};
use crate::release::chart::{ChartLocation, SharedTree};
use crate::repository::mount::mounted;
use crate::repository::tenant::{TENANT_DIRECTORY, tenant_path};
use crate::repository::tenant_names::chart_url;
use crate::support::in_cluster::InCluster;

impl SourceTable<'_> {
    /// Returns the directory at the root of a source's artifact, if that is in the tenant.
    pub(super) fn tenant_directory(
        &self,
        key: &SourceKey,
        definition: Option<&SourceDefinition>,
    ) -> Option<EcoString> {
        let tenant = self.workspace.tenant?;
        if *key == self.root.key || matches!(key.kind.as_str(), "HelmRepository" | "HelmChart") {
            return None;
        }

        let url = definition.and_then(|it| it.url.as_deref());
        if let Some(directory) = tenant.named(key, url) {
            return Some(mounted(directory));
        }

        let (definition, url) = definition.zip(url)?;
        if self.same_as_root(definition, url) || self.settings.is_repo_source(key, Some(url)) {
            return None;
        }
        if key.kind != "GitRepository" {
            return tenant.published(&key.kind, url).map(|it| mounted(&it));
        }

        // A tenant can be one branch of the fleet's own repository.
        let is_shared = self.workspace.is_repo_url(url) || self.is_other_revision(definition, url);
        let is_own_branch = !is_shared || tenant.is_target(&reference(definition));
        (tenant.has_url(url) && is_own_branch).then(|| TENANT_DIRECTORY.into())
    }

    /// Returns the path in the tenant of the chart that a registry provides. An OCIRepository has
    /// only one chart, and ignores `name`.
    pub fn tenant_chart(
        &self,
        cluster: &EcoString,
        key: &SourceKey,
        name: &str,
    ) -> Option<EcoString> {
        let tenant = self.workspace.tenant?;
        let (url, name) = self.registry_chart(cluster, key, name)?;
        tenant.chart(key, &url, &name)
    }

    /// Returns the address of a registry's chart that has only its name in common with one of the
    /// tenant.
    pub fn namesake(&self, cluster: &EcoString, key: &SourceKey, name: &str) -> Option<EcoString> {
        let tenant = self.workspace.tenant?;
        let (url, name) = self.registry_chart(cluster, key, name)?;
        let is_namesake = tenant.has_chart(&name)
            && tenant.chart(key, &url, &name).is_none()
            && tenant.published(&key.kind, &url).is_none();
        is_namesake.then(|| chart_url(key, &storable_url(&url), &name))
    }

    /// Returns the URL of a registry, and the name in the `Chart.yaml` of its chart.
    fn registry_chart(
        &self,
        cluster: &EcoString,
        key: &SourceKey,
        name: &str,
    ) -> Option<(EcoString, EcoString)> {
        let url = self
            .definition(&InCluster::new(cluster.clone(), key.clone()))?
            .url?;
        let name = match key.kind.as_str() {
            "HelmRepository" => name,
            "OCIRepository" => url.trim_end_matches('/'),
            _ => return None,
        };
        let name = name.rsplit('/').next()?.into();
        Some((url, name))
    }

    /// Refuses an artifact that the tenant defines at `span`, and that copies files of the fleet. A
    /// chart could print any of them.
    pub(super) fn withhold_fleet(&self, span: Span, parts: &[Arc<Documents>]) -> Option<Content> {
        self.workspace.tenant?;
        tenant_path(&self.workspace.source_map.location(span)?.file)?;

        // The files of a remote source are named `URL@REVISION/PATH`.
        let mut roots = parts.iter().map(|part| part.tree().origin(""));
        let has_fleet = roots.any(|root| tenant_path(&root).is_none() && !root.contains('@'));
        has_fleet.then(|| {
            Content::Unavailable("it copies files of the fleet, which a tenant may not read".into())
        })
    }

    /// Locates a chart among all files of the tenant, where its local dependencies are too.
    pub(super) fn in_tenant(&self, path: EcoString) -> Option<ChartLocation> {
        // `helm package` does not read `.sourceignore`.
        let filter = FileFilter {
            rules: IgnoreRules::None,
            ..FileFilter::default()
        };
        let origin = self.repository_origin(TENANT_DIRECTORY, None);
        let Content::Tree(documents, _) = self.tree(origin, &filter) else {
            return None;
        };

        let files = SharedTree(documents);
        Some(ChartLocation::Files { files, path })
    }
}
