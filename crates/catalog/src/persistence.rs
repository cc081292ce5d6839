//! Decides whether deleting an object can lose data.

use yaml::Node;

use crate::Resource;
use crate::catalog::Catalog;
use crate::format::ANY;

/// The state that an object can have beyond its manifest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Persistence {
    /// It stores data, or contains objects that do.
    Data,
    /// It is a Secret, whose values may have been generated or added in the cluster.
    Secret,
    /// It is a custom resource without any sign of storage.
    Unknown,
    /// Applying its manifest again restores it.
    Stateless,
}

impl Catalog {
    /// Classifies an object.
    pub fn persistence(&self, object: Resource<'_>) -> Persistence {
        // A change must not be able to declare the data that it deletes as disposable.
        let mut revisions = self.revisions.iter().map(|it| it.persistence(object));
        if let Some(kept) =
            revisions.find(|it| matches!(it, Persistence::Data | Persistence::Secret))
        {
            return kept;
        }

        let declared = self.entries(object, true, |it| it.data.is_some() || it.describes_storage);
        let declared = declared.map(|entry| entry.data).next();
        match declared {
            Some(Some(true)) => Persistence::Data,
            Some(Some(false)) => Persistence::Stateless,
            _ if (object.group, object.kind) == ("", "Secret") => Persistence::Secret,
            _ if kubeapi::is_builtin(object.group) => Persistence::Stateless,
            _ if self.creates_namespace(object) => Persistence::Data,
            None if self.shows_data(object) => Persistence::Data,
            _ => Persistence::Unknown,
        }
    }

    /// Whether an object without an entry holds data. The disks of a node pool are not data.
    fn shows_data(&self, object: Resource<'_>) -> bool {
        self.external_data(object)
            .unwrap_or_else(|| object.node.get("spec").is_some_and(requests_storage))
    }

    /// Whether an object is a custom resource about whose kind the catalog has no fact.
    pub fn is_unknown_kind(&self, object: Resource<'_>) -> bool {
        let mut entries = self.entries_of(object.group, object.kind);
        !kubeapi::is_flux(object.group)
            && entries.all(|entry| entry.group.0 == ANY)
            && self.family(object).is_none()
            && self.persistence(object) == Persistence::Unknown
    }

    /// Whether the controller of an object deletes what it has created together with it.
    pub fn deletes_created(&self, object: Resource<'_>) -> bool {
        self.has(object, |entry| entry.deletes_created) || self.creates_namespace(object)
    }

    fn creates_namespace(&self, object: Resource<'_>) -> bool {
        let created = self.creates(object);
        created.iter().any(|one| one.kind.kind == "Namespace")
    }
}

/// Whether any field describes a volume to provision, by the names that operators commonly use.
pub fn requests_storage(spec: &Node) -> bool {
    let mut pending = vec![spec];
    while let Some(node) = pending.pop() {
        pending.extend(node.items());
        for entry in node.entries() {
            let key = entry.key.as_str().unwrap_or_default();
            let key = key.to_ascii_lowercase().replace(['_', '-'], "");
            let value = &entry.value;
            let is_disabled = value.get("enabled").and_then(Node::as_bool) == Some(false);
            if value.is_null() || is_disabled || matches!(&*key, "emptydir" | "ephemeral") {
                continue;
            }
            if is_storage_request(&key, value) {
                return true;
            }
            pending.push(value);
        }
    }

    false
}

fn is_storage_request(key: &str, value: &Node) -> bool {
    let ends_with = |suffixes: &[&str]| suffixes.iter().any(|suffix| key.ends_with(suffix));
    if key.contains("ephemeral") {
        false
    } else if ends_with(&["claimtemplate", "claimtemplates", "claimspec"]) {
        (key.contains("volume") || key.contains("storage"))
            && (!value.entries().is_empty() || !value.items().is_empty())
    } else if ends_with(&["storageclass", "storageclassname"]) {
        value.text().is_some()
    } else if ends_with(&[
        "storagesize",
        "storagegb",
        "volumesize",
        "disksize",
        "sizegb",
    ]) {
        is_size(value)
    } else if ends_with(&["storage", "persistence", "volume", "volumeclaim", "pvc"]) {
        has_size(value)
            || is_size(value)
            || key == "persistence" && value.get("enabled").and_then(Node::as_bool) == Some(true)
    } else {
        key == "volumes" && value.items().iter().any(has_size)
    }
}

fn has_size(volume: &Node) -> bool {
    let mut sizes = ["size", "capacity", "request"].iter();
    sizes.any(|key| volume.get(key).is_some_and(is_size))
}

/// Whether a value is a number or a quantity, or may become one.
fn is_size(value: &Node) -> bool {
    let is_quantity = |text: &str| text.starts_with(|c: char| c.is_ascii_digit() || c == '$');
    value.unknown || value.text().is_some_and(|text| is_quantity(text))
}
