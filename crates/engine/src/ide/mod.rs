//! The queries of an editor, as plain functions over an analysis.

use std::ops::Range;
use std::sync::Arc;

use crate::{Analysis, Project, RenderOptions};

/// A position in a buffer, and the last analysis of its project.
#[derive(Clone, Copy)]
pub struct Cursor<'a> {
    /// The project that was analysed.
    pub project: &'a Project,
    /// The last analysis. The buffer may have changed since.
    pub analysis: Option<&'a Analysis>,
    /// Options for further renders. They share the cache, and are offline.
    pub options: &'a RenderOptions<'a>,
    /// The buffer's path in the project.
    pub path: &'a str,
    /// The buffer, which need not be valid YAML.
    pub text: &'a str,
    /// The offset in bytes, on a character boundary.
    pub offset: usize,
}

/// A proposal for the text at the cursor.
pub struct Completion {
    /// The key or value.
    pub label: String,
    /// Whether it is a key.
    pub is_key: bool,
    /// The type or origin, in a few words.
    pub detail: Option<String>,
    /// The description, in Markdown.
    pub documentation: Option<String>,
    /// The bytes of the buffer to replace, within the cursor's line.
    pub range: Range<usize>,
    /// The replacement.
    pub text: String,
}

/// A description of the key or value at the cursor.
pub struct Hover {
    /// The description, without Secret values.
    pub markdown: String,
    /// The described bytes of the buffer.
    pub range: Range<usize>,
}

/// A range in a file.
pub struct Target {
    /// The file's path in the project, or the display name of a file elsewhere, as in a chart.
    pub file: String,
    /// Whether the file is in the project.
    pub is_local: bool,
    /// The text that `range` refers to.
    pub text: Arc<str>,
    /// The range in bytes.
    pub range: Range<usize>,
}

/// Returns the keys or values that are valid at the cursor.
pub fn complete(_cursor: Cursor<'_>) -> Vec<Completion> {
    Vec::new()
}

/// Describes the key or value at the cursor.
pub fn hover(_cursor: Cursor<'_>) -> Option<Hover> {
    None
}

/// Returns the definitions of the name at the cursor.
pub fn definitions(_cursor: Cursor<'_>) -> Vec<Target> {
    Vec::new()
}

/// Returns the uses of the name at the cursor.
pub fn references(_cursor: Cursor<'_>) -> Vec<Target> {
    Vec::new()
}

/// Returns the objects that the document at the cursor renders to, as YAML without Secret values.
pub fn rendered(_cursor: Cursor<'_>) -> Option<String> {
    None
}
