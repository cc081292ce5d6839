//! The JSON patches that builds apply.

use ecow::EcoString;
use yaml::Node;

use crate::ComponentId;

/// A JSON patch of this repository that matched an object.
#[derive(Clone, Debug)]
pub struct JsonPatch {
    /// The component whose build applied it.
    pub component: ComponentId,
    /// The path of its file.
    pub file: EcoString,
    /// The list of operations.
    pub operations: Node,
}
