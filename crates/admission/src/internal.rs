//! Items for the other crates of fluxlint. They are not part of the API.

use crate::policy::InvalidExpression;

/// Whether an expression is invalid because its result has no static type.
pub fn is_dynamic(error: &InvalidExpression) -> bool {
    error.is_dynamic
}
