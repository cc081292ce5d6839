//! Resource quantities. The schema checks their syntax.

use kubeapi::internal::quantity::Quantity;

use crate::field::Field;
use crate::names::{self, Checked};

/// Parses a quantity into thousandths, rounded away from zero as by the server's defaulting.
/// Returns `None` if it is malformed or so large that the server may cap it.
pub(crate) fn parse_milli(text: &str) -> Option<i128> {
    Quantity::decode(text).ok()?.milli()
}

/// Whether both quantities are known and the first is greater.
pub(crate) fn exceeds(first: Field, second: Field) -> bool {
    matches!((first.quantity(), second.quantity()), (Some(first), Some(second)) if first > second)
}

/// Returns a quantity as it was written.
pub(crate) fn display<'a>(quantity: Field<'a>) -> &'a str {
    quantity
        .node()
        .and_then(|node| node.text())
        .map_or("", |text| text.as_str())
}

/// Reports a quantity, which the server always quotes as a string.
pub(crate) fn invalid(quantity: Field, detail: impl std::fmt::Display) {
    quantity.invalid_as(yaml::Node::string(display(quantity)), detail);
}

/// Whether a resource is provided by a third party, as `nvidia.com/gpu` is.
pub(crate) fn is_extended(name: &str) -> bool {
    name.contains('/') && !name.contains("kubernetes.io/") && !name.starts_with("requests.")
}

pub(crate) fn container_resource(name: &str) -> Checked {
    names::qualified(name)?;
    let is_standard =
        matches!(name, "cpu" | "memory" | "ephemeral-storage") || name.starts_with("hugepages-");
    names::ensure(
        is_standard || name.contains('/'),
        "must be a standard resource for containers",
    )
}

/// Checks a map from resource names to quantities.
pub(crate) fn check_list(list: Field, name_syntax: names::Syntax) {
    for (name, value) in list.entries() {
        name.syntax(name_syntax);
        match value.quantity() {
            Some(..0) => invalid(value, "must be greater than or equal to 0"),
            Some(milli) if milli % 1000 != 0 && name.text().is_some_and(is_extended) => {
                invalid(value, "must be an integer")
            }
            _ => {}
        }
    }
}

pub(crate) fn check_positive(quantity: Field, detail: &str) {
    if matches!(quantity.quantity(), Some(..=0)) {
        invalid(quantity, detail);
    }
}
