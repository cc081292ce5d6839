//! Build errors.

use ecow::EcoString;
use yaml::Span;

/// A build failure with kustomize's message, its context and the source location, if known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The innermost cause.
    pub message: EcoString,
    /// The operations in progress, outermost first.
    pub context: Vec<EcoString>,
    /// The source location of the cause.
    pub span: Option<Span>,
    /// The unavailable remote URL, if that is the cause.
    pub remote: Option<EcoString>,
    /// The category of the cause.
    pub cause: Cause,
}

/// The category of a build failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Cause {
    /// A path is missing, or is a file instead of a directory or vice versa.
    Missing,
    /// A file is not valid YAML.
    Malformed,
    /// A kustomization file is invalid.
    Kustomization,
    /// This upstream behaviour is not implemented, so the real build may succeed.
    Unmodelled,
    /// Any other problem with the contents of the files.
    #[default]
    Content,
}

impl Error {
    /// An error with its innermost cause.
    pub fn new(message: impl Into<EcoString>) -> Self {
        Error {
            message: message.into(),
            context: Vec::new(),
            span: None,
            remote: None,
            cause: Cause::default(),
        }
    }

    /// Sets the category unless it is already set.
    pub(crate) fn of(mut self, cause: Cause) -> Self {
        if self.cause == Cause::Content {
            self.cause = cause;
        }
        self
    }

    /// Whether a missing or unreadable file is the cause, so that the build fails regardless of
    /// other files and remote bases.
    pub fn is_of_files(&self) -> bool {
        self.remote.is_none() && !matches!(self.cause, Cause::Content | Cause::Unmodelled)
    }

    /// Adds an outer context.
    pub fn during(mut self, context: impl Into<EcoString>) -> Self {
        self.context.insert(0, context.into());
        self
    }

    /// Sets the location unless a more precise one is already set.
    pub fn at(mut self, span: Span) -> Self {
        if self.span.is_none() && !span.is_none() {
            self.span = Some(span);
        }
        self
    }
}

impl std::fmt::Display for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for step in &self.context {
            write!(f, "{step}: ")?;
        }
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}
