//! A second repository that the fleet reads, and whose files are in a directory of the fleet's tree.

use ecow::EcoString;
use model::SourceKey;
use vfs::internal::below;

/// The directory that has the files of the tenant. No output format escapes any of its characters.
pub const TENANT_DIRECTORY: &str = "fluxlint-tenant-files";

/// Returns the path in the tenant's repository, if a path is in [`TENANT_DIRECTORY`].
pub fn tenant_path(path: &str) -> Option<&str> {
    below(path, TENANT_DIRECTORY)
}

/// A way in which a component reads the tenant.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TenantUse {
    /// The source, or `None` for a remote base.
    pub source: Option<SourceKey>,
    /// The requested revision or chart version. Empty for the default.
    pub reference: EcoString,
    /// Whether merging the change is enough for it to arrive.
    pub follows_target: bool,
}
