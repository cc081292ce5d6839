//! Values that an ImageUpdateAutomation writes.

use std::sync::Arc;

use ecow::EcoString;

use crate::Object;

/// A value with an image policy marker on which an automation acts.
#[derive(Clone, Debug)]
pub struct MarkedValue {
    /// The key of its field; empty for a list item.
    pub key: EcoString,
    /// The value as the file has it, before substitution.
    pub text: EcoString,
    /// The policies that the marker names. Each cluster may have one.
    pub writers: Vec<ImageWriter>,
}

/// An ImagePolicy with an automation that writes its result.
#[derive(Clone, Debug)]
pub struct ImageWriter {
    /// The index of their entrypoint, among those that were rendered together.
    pub entrypoint: usize,
    /// The ImagePolicy.
    pub policy: Arc<Object>,
    /// Its ImageRepository, if that is rendered.
    pub repository: Option<Arc<Object>>,
    /// The ImageUpdateAutomation.
    pub automation: Arc<Object>,
    /// Whether the automation runs, and pushes to the branch that its cluster applies.
    pub commits_directly: bool,
}
