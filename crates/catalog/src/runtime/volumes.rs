//! Which storage enforces `ReadWriteOnce` between nodes.

use crate::catalog::Catalog;

/// Whether a pod can be scheduled on a node to which its volume cannot be attached as well.
/// `name` is a provisioner, a CSI driver, a StorageClass or the source field of a PersistentVolume.
pub fn attaches_to_one_node(name: &str) -> bool {
    Catalog::built_in().attaches_to_one_node(name)
}

impl Catalog {
    /// Like [`attaches_to_one_node`], with the entries of the repository.
    pub fn attaches_to_one_node(&self, name: &str) -> bool {
        // Pods follow a node-local volume, and a shared file system is not attached.
        let name = name.to_ascii_lowercase();
        !self
            .table(|it| &it.unattached_storage)
            .any(|part| name.contains(part))
    }
}
