//! A second repository that the fleet reads, and whose files are in a directory of the fleet's tree.

use ecow::EcoString;
use model::SourceKey;
use vfs::internal::below;
use yaml::SourceMap;

/// The directory that has the files of the tenant. No output format escapes any of its characters.
pub const TENANT_DIRECTORY: &str = "fluxlint-tenant-files";

/// Returns the path in the tenant's repository, if a path is in [`TENANT_DIRECTORY`].
pub fn tenant_path(path: &str) -> Option<&str> {
    below(path, TENANT_DIRECTORY)
}

/// Records that a source map has a tenant, as an entry with the name of its directory. A repository
/// that merely has such a directory cannot have that file too.
pub(crate) fn mark_tenant(source_map: &SourceMap) {
    source_map.add(TENANT_DIRECTORY, "");
}

/// Like [`tenant_path`], for a file of any repository, with or without a tenant.
pub fn tenant_file<'a>(source_map: &SourceMap, file: &'a str) -> Option<&'a str> {
    let path = tenant_path(file)?;
    let mut files = source_map
        .ids()
        .into_iter()
        .filter_map(|id| source_map.get(id));
    files.any(|it| it.name == TENANT_DIRECTORY).then_some(path)
}

/// A way in which a component reads the tenant.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TenantUse {
    /// The source, or `None` for a remote base.
    pub source: Option<SourceKey>,
    /// The requested revision or chart version. Empty for the default.
    pub reference: EcoString,
    /// The Git reference of that revision. For a chart or an artifact, it is the conventional tag.
    pub git_reference: Option<EcoString>,
    /// Whether merging the change is enough for it to arrive.
    pub follows_target: bool,
}
