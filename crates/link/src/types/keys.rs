//! Map keys that are qualified by a cluster.

use ecow::EcoString;

/// A kind in a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct KindKey {
    pub cluster: EcoString,
    pub group: EcoString,
    pub kind: EcoString,
}

impl KindKey {
    pub(crate) fn new(
        cluster: impl Into<EcoString>,
        group: impl Into<EcoString>,
        kind: impl Into<EcoString>,
    ) -> Self {
        KindKey {
            cluster: cluster.into(),
            group: group.into(),
            kind: kind.into(),
        }
    }
}

/// An object name in a cluster, regardless of namespace.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct NameKey {
    pub cluster: EcoString,
    pub name: EcoString,
}

impl NameKey {
    pub(crate) fn new(cluster: impl Into<EcoString>, name: impl Into<EcoString>) -> Self {
        NameKey {
            cluster: cluster.into(),
            name: name.into(),
        }
    }
}

/// A ServiceAccount in a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ServiceAccountKey {
    pub cluster: EcoString,
    pub namespace: EcoString,
    pub name: EcoString,
}

impl ServiceAccountKey {
    pub(crate) fn new(
        cluster: impl Into<EcoString>,
        namespace: impl Into<EcoString>,
        name: impl Into<EcoString>,
    ) -> Self {
        ServiceAccountKey {
            cluster: cluster.into(),
            namespace: namespace.into(),
            name: name.into(),
        }
    }
}
