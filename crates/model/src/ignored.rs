//! Input that a build accepts and then ignores.

use ecow::EcoString;
use yaml::Span;

use crate::ComponentId;

/// A key or entry in the repository that has no effect.
#[derive(Clone, Debug)]
pub struct IgnoredInput {
    /// The components that read it.
    pub components: Vec<ComponentId>,
    /// The path of its file.
    pub file: EcoString,
    /// Its location.
    pub span: Span,
    /// The key, the image name, or the fields of the patch's target.
    pub name: EcoString,
    /// The reason why it has no effect.
    pub reason: IgnoredReason,
}

/// The reason why an input has no effect.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum IgnoredReason {
    /// The key replaces an earlier one at this location.
    DuplicateKey(Span),
    /// The field of a root kustomization file is not one of these.
    UnknownField(Vec<&'static str>),
    /// The patch's target matches no object in any build.
    UnmatchedPatch,
    /// The image entry matches no image in any build.
    UnmatchedImage,
    /// The document is not the first one in a UTF-16 file.
    Utf16Document,
}
