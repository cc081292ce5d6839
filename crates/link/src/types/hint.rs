//! References that suggest a dependency.

use ecow::EcoString;
use yaml::Span;

use crate::types::resource::ResourceRef;

/// The target of a hint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HintTarget {
    /// A ServiceAccount of the component has permissions on this API group.
    Group(EcoString),
    /// A field refers to this object.
    Item(ResourceRef),
}

/// A reference that suggests a dependency on other components.
#[derive(Clone, Debug)]
pub struct Hint {
    /// The component.
    pub component: usize,
    /// The target of the reference.
    pub what: HintTarget,
    /// The location of the reference.
    pub span: Span,
    /// The components that create the target, or whose names suggest so. Sorted and never
    /// empty.
    pub makers: Vec<usize>,
}
