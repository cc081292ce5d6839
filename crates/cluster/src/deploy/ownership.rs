//! The marks that a deployment leaves on its objects.

use serde_json::Value;

use crate::request::FIELD_MANAGER;

/// The label that identifies the deployment that owns an object.
pub const OWNER_LABEL: &str = "kix.run/owner";

/// Returns the value of [`OWNER_LABEL`] for a cluster whose state is in `namespace`.
pub fn owner_id(namespace: &str, cluster: &str) -> String {
    let id = format!("{namespace}.{cluster}");
    match id.len() {
        ..=63 => id,
        _ => format!("{id:.42}_{:.20}", sealed::content_hash([&id])),
    }
}

pub(super) fn owner(live: &Value) -> Option<&str> {
    live["metadata"]["labels"][OWNER_LABEL].as_str()
}

pub(super) fn hash(object: &Value) -> Option<&str> {
    object["metadata"]["annotations"][sealed::keys::HASH].as_str()
}

/// Returns the set of fields that a deployment applied and still owns.
pub(super) fn applied_fields(live: &Value) -> Option<&Value> {
    let mut entries = live["metadata"]["managedFields"].as_array()?.iter();
    let entry =
        entries.find(|entry| entry["manager"] == FIELD_MANAGER && entry["operation"] == "Apply")?;
    Some(&entry["fieldsV1"])
}

pub(super) fn is_terminating(live: &Value) -> bool {
    !live["metadata"]["deletionTimestamp"].is_null()
}
