//! Configuration errors.

use std::fmt;

use yaml::{Location, SourceMap, Span};

/// An error in the configuration, with its location and a suggested fix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The problem, as a sentence without a final period.
    pub message: String,
    /// The suggested fix, if any.
    pub help: Option<String>,
    /// The path to the invalid value, outermost key first: `externals`, `secrets`, `[0]`.
    pub path: Vec<String>,
    /// The span of the invalid key or value.
    pub span: Option<Span>,
}

impl Error {
    /// Creates an error without a location.
    pub fn new(message: impl Into<String>) -> Self {
        Error {
            message: message.into(),
            help: None,
            path: Vec::new(),
            span: None,
        }
    }

    /// Adds a suggested fix.
    pub fn with_help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }

    /// Sets the span, unless a more precise one is already set.
    pub(crate) fn at(mut self, span: Span) -> Self {
        if self.span.is_none() && !span.is_none() {
            self.span = Some(span);
        }
        self
    }

    /// Points at a tab or an invisible character if that is the likely cause.
    pub(crate) fn explain_whitespace(mut self, sources: &SourceMap) -> Self {
        if let Some(span) = self.span
            && let Some(file) = sources.get(span.file)
            && let Some((name, span)) = crate::misplaced_whitespace(&file, span)
        {
            self.message = format!("{}; the line contains {name}", self.message);
            self.help = Some("replace it with ordinary spaces".into());
            self.span = Some(span);
        }
        self
    }

    /// Prepends `key` to the error's path.
    pub(crate) fn under_key(mut self, key: impl Into<String>) -> Self {
        self.path.insert(0, key.into());
        self
    }

    /// Resolves the span to a file, line and column.
    pub fn location(&self, sources: &SourceMap) -> Option<Location> {
        sources.location(self.span?)
    }

    /// Returns the path in dotted form: `externals.secrets[0].name`.
    pub fn dotted(&self) -> String {
        let mut dotted = String::new();
        for key in &self.path {
            if !dotted.is_empty() && !key.starts_with('[') {
                dotted.push('.');
            }
            dotted.push_str(key);
        }
        dotted
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.dotted();
        if !path.is_empty() {
            write!(f, "{path}: ")?;
        }
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

impl serde::de::Error for Error {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Error::new(message.to_string())
    }

    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        Error::new(format!("unknown key `{field}`")).with_help(suggestion(field, expected, "keys"))
    }

    fn unknown_variant(variant: &str, expected: &'static [&'static str]) -> Self {
        Error::new(format!("unknown value `{variant}`"))
            .with_help(suggestion(variant, expected, "values"))
    }

    fn duplicate_field(field: &'static str) -> Self {
        Error::new(format!("duplicate key `{field}`"))
            .with_help("remove or merge one of the entries")
    }

    fn missing_field(field: &'static str) -> Self {
        Error::new(format!("missing required key `{field}`"))
    }
}

/// Returns a help message that lists the known names and suggests the closest one.
pub(crate) fn suggestion(input: &str, known: &[&str], what: &str) -> String {
    let all = format!("known {what}: {}", known.join(", "));
    match nearest(input, known.iter().copied()) {
        Some(name) => format!("did you mean `{name}`? ({all})"),
        None => all,
    }
}

/// Returns the known name most similar to `input`, if any is close enough to be a typo. Ignores
/// case, `-` and `_`.
pub fn nearest<'a>(input: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    spelling::internal::nearest_setting(input, known)
}
