//! PriorityClasses and RuntimeClasses.

use crate::field::Field;
use crate::pod::placement;
use crate::{metadata, names, quantity};

pub(crate) fn check_priority_class(object: Field) {
    let (name, value) = (object.get("metadata").get("name"), object.get("value"));
    match name.text() {
        None | Some("system-cluster-critical" | "system-node-critical") => {}
        Some(text) if text.starts_with("system-") => name.forbid(format_args!("priority class names with 'system-' prefix are reserved for system use only. error: {text} is not a known system priority class")),
        // Server-side apply truncates the value to 32 bits.
Some(_) if value.int().is_some_and(|value| value as i32 > 1_000_000_000) => value.forbid("maximum allowed value of a user defined priority is 1000000000"),
        Some(_) => {}
    }
    object
        .get("preemptionPolicy")
        .if_set()
        .one_of(placement::PREEMPTION_POLICIES);
}

pub(crate) fn check_runtime_class(object: Field) {
    object.get("handler").syntax(names::dns_label);
    quantity::check_list(
        object.get("overhead").get("podFixed"),
        quantity::container_resource,
    );
    let scheduling = object.get("scheduling");
    metadata::check_labels(scheduling.get("nodeSelector"));
    scheduling
        .each("tolerations")
        .for_each(placement::check_toleration);
}
