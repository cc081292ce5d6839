//! Built-in kinds for configuration, storage and scheduling.

use crate::entry::{CONFIG_MAP, Entry, Fact, Field, SECRET, SERVICE_ACCOUNT};
use crate::fields::map_keys;
use crate::lookup::has_injected_keys;
use crate::types::{GroupKind, Keys, Purpose, Requirement, Resource};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds("", &["Secret", "ConfigMap"], &[Fact::Keys(keys)]),
    Entry::AddsKeys("kubernetes.io/service-account.name"),
    Entry::AddsKeys("service.beta.openshift.io/inject-cabundle"),
    Entry::AddsKeys("config.openshift.io/inject-trusted-cabundle"),
    Entry::Kinds(
        "",
        &["PersistentVolumeClaim"],
        &[
            Fact::RequiresWith(storage_class),
            Fact::UnhealthyUntilReconciled(|_| true),
        ],
    ),
    Entry::Reference(
        Field::Name(&["secretName", "existingSecret", "existingSecretName"]),
        SECRET,
    ),
    Entry::Reference(Field::Object("secret"), SECRET),
    Entry::Reference(Field::List(&["imagePullSecrets", "pullSecrets"]), SECRET),
    Entry::Reference(
        Field::Name(&["configMapName", "existingConfigMap", "existingConfigmap"]),
        CONFIG_MAP,
    ),
    Entry::Reference(Field::Object("configmap"), CONFIG_MAP),
    Entry::Reference(Field::Name(&["serviceAccountName"]), SERVICE_ACCOUNT),
    Entry::Reference(Field::List(&["subjects"]), SERVICE_ACCOUNT),
    Entry::Reference(
        Field::Name(&["claimName", "existingClaim"]),
        GroupKind::new("", "PersistentVolumeClaim"),
    ),
    Entry::Reference(
        Field::Name(&["storageClass", "storageClassName"]),
        GroupKind::new("storage.k8s.io", "StorageClass"),
    ),
    Entry::Reference(
        Field::Name(&["volumeSnapshotClassName"]),
        GroupKind::new("snapshot.storage.k8s.io", "VolumeSnapshotClass"),
    ),
    Entry::Reference(
        Field::Name(&["priorityClassName"]),
        GroupKind::new("scheduling.k8s.io", "PriorityClass"),
    ),
    Entry::Reference(
        Field::Name(&["runtimeClassName"]),
        GroupKind::new("node.k8s.io", "RuntimeClass"),
    ),
];

fn keys(object: Resource<'_>) -> Keys {
    if has_injected_keys(object.node) {
        return Keys::Open;
    }
    let fields = ["data", "stringData", "binaryData"].into_iter();
    Keys::known(fields.flat_map(|field| map_keys(object.node, field)))
}

fn storage_class(claim: Resource<'_>) -> Vec<Requirement> {
    let mut classes = Vec::new();
    crate::pods::class_of(claim.node, &mut classes);
    classes
        .into_iter()
        .map(|c| Requirement::new(Purpose::Class, c.group, c.kind, "", (c.name, c.span)))
        .collect()
}
