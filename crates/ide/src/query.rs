//! The input and the answers of the queries.

use std::ops::Range;
use std::sync::Arc;

use engine::{Analysis, Project, RenderOptions};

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
