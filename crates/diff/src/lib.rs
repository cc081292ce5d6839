//! Structural differences between Kubernetes objects.
//!
//! [`objects`] ignores key order and pairs list items by their keys. Its result never contains the
//! data of a Secret, so it can be printed with [`text`].

mod compare;
mod lists;
mod mask;
mod print;

pub use compare::objects;
pub use print::text;
use yaml::Node;

/// Further values to hide. They are still compared.
#[derive(Clone, Copy, Default)]
#[non_exhaustive]
pub struct Options<'a> {
    /// Removes secrets from a key or a scalar.
    pub redact: Option<&'a dyn Fn(&str) -> String>,
    /// Whether a scalar is hidden as a whole.
    pub is_secret: Option<&'a dyn Fn(&str) -> bool>,
    /// Whether a scalar outside a Secret's data is exempt from `redact` and `is_secret`.
    #[doc(hidden)]
    pub is_public: Option<&'a dyn Fn(&Node) -> bool>,
}

/// A changed field. If it has neither value, it is a list whose items are reordered.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Change {
    /// The path, such as `spec.containers[name=app].image`; empty for the whole object.
    pub path: String,
    /// The masked value before the change.
    pub old: Option<Node>,
    /// The masked value after the change. It equals `old` if only a hidden part changes.
    pub new: Option<Node>,
}
