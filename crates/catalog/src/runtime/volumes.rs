//! Which storage enforces `ReadWriteOnce` between nodes.

/// Parts of the names of node-local storage, whose pods follow the volume, and of shared file
/// systems, which are mounted without being attached.
const UNATTACHED: &[&str] = &[
    "azurefile",
    "ceph-filesystem",
    "cephfs",
    "efs",
    "file.csi",
    "filestore",
    "host-path",
    "hostpath",
    "local",
    "lvm",
    "nfs",
    "no-provisioner",
    "smb",
    "zfs.csi.openebs.io",
];

/// Whether a pod can be scheduled on a node to which its volume cannot be attached as well.
/// `name` is a provisioner, a CSI driver, a StorageClass or the source field of a PersistentVolume.
pub fn attaches_to_one_node(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    !UNATTACHED.iter().any(|part| name.contains(part))
}
