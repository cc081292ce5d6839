//! Rook Ceph.

use crate::entry::{CONFIG_MAP, Entry, Fact, Name, SECRET, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        "ceph.rook.io",
        &["CephCluster"],
        &[
            Fact::Creates(
                SERVICE,
                Name::Templates(&["rook-ceph-mgr", "rook-ceph-mgr-dashboard"]),
            ),
            Fact::Creates(
                SECRET,
                Name::Templates(&[
                    "rook-ceph-mon",
                    "rook-ceph-config",
                    "rook-ceph-dashboard-password",
                ]),
            ),
            Fact::Creates(CONFIG_MAP, Name::Templates(&["rook-ceph-mon-endpoints"])),
        ],
    ),
    Entry::Kinds(
        "ceph.rook.io",
        &["CephObjectStore"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["rook-ceph-rgw-{name}"]),
        )],
    ),
    Entry::Kinds(
        "ceph.rook.io",
        &["CephObjectStoreUser"],
        &[Fact::Creates(
            SECRET,
            Name::Templates(&["rook-ceph-object-user-{spec.store}-{name}"]),
        )],
    ),
];
