//! The error type of the engine.

use std::fmt::{self, Display};

/// A problem that prevents a run, such as an unreadable repository or an invalid configuration.
///
/// Problems in the repository's manifests are findings, not errors.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Error {
    /// The problem, with its location if it has one.
    pub message: String,
    /// The underlying causes, outermost first.
    pub causes: Vec<String>,
    /// The remedy.
    pub help: Option<String>,
    pub(crate) location: Option<Box<yaml::Location>>,
}

impl Error {
    /// Creates an error without a cause or a remedy.
    pub fn new(message: impl Into<String>) -> Self {
        Error {
            message: message.into(),
            causes: Vec::new(),
            help: None,
            location: None,
        }
    }

    /// Adds a cause.
    pub fn because(mut self, cause: impl Display) -> Self {
        self.causes.push(cause.to_string());
        self
    }

    /// Records the position that the message or a cause names.
    pub(crate) fn at(mut self, location: Option<yaml::Location>) -> Self {
        self.location = location.map(Box::new);
        self
    }

    /// Sets the remedy.
    pub fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        self.causes
            .iter()
            .try_for_each(|cause| write!(f, ": {cause}"))
    }
}

impl std::error::Error for Error {}
