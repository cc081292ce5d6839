//! The result of one failed check.

use std::collections::BTreeSet;
use std::fmt::Display;

use config::{Config, Level};
use model::{ComponentId, ObjectId};
use schema::internal::Correction;
use yaml::Span;

use crate::Applied;
use crate::premise::VersionPremise;

/// The rule that reports a diagnostic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuleId {
    /// The ID, such as `FL-V001`.
    pub id: &'static str,
    /// The name, such as `schema-violation`.
    pub name: &'static str,
}

impl RuleId {
    /// The rule for input that was not checked.
    pub const RENDER_GAP: Self = Self::new("FL-X003", "render-gap");
    pub(crate) const UNSERVED_VERSION: Self = Self::new("FL-G006", "unserved-version");
    pub(crate) const BUILD_FAILED: Self = Self::new("FL-G008", "build-failed");
    pub(crate) const SCHEMA_VIOLATION: Self = Self::new("FL-V001", "schema-violation");
    pub(crate) const INVALID_BUILTIN: Self = Self::new("FL-V003", "invalid-builtin");
    pub(crate) const INVALID_VALUE: Self = Self::new("FL-V004", "invalid-value");
    pub(crate) const METADATA_NOT_STRING: Self = Self::new("FL-V008", "metadata-not-string");
    pub(crate) const UNKNOWN_FIELD: Self = Self::new("FL-V009", "unknown-field");

    const fn new(id: &'static str, name: &'static str) -> Self {
        RuleId { id, name }
    }
}

/// The event that an error prevents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blocks {
    /// The component applies nothing.
    Start,
    /// The component's apply fails.
    Apply,
    /// The component never becomes ready.
    Ready,
    /// The object never becomes healthy, which blocks a component that waits for it.
    Health,
}

/// A problem with an object or a component.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Diagnostic {
    /// The rule that reports it.
    pub rule: RuleId,
    /// The affected component.
    pub component: ComponentId,
    /// The affected object.
    pub object: Option<ObjectId>,
    /// The location of the offending value.
    pub span: Span,
    /// The severity before configuration.
    pub level: Level,
    /// The event that it prevents if it is an error.
    pub blocks: Option<Blocks>,
    /// A one-line statement of the problem.
    pub message: String,
    /// Notes, each with a location or [`Span::NONE`].
    pub notes: Vec<(String, Span)>,
    /// The suggested remedy.
    pub help: Option<String>,
    /// The names that identify the finding in fingerprints.
    pub key: Vec<String>,
    /// Diagnostics with the same rule, span, level and cause become one finding.
    pub cause: Option<String>,
    /// Whether it rests on a community schema, and so is never an error.
    pub is_community: bool,
    /// Whether it only blocks the graph, because the rule derives its finding from the graph.
    pub is_silent: bool,
    /// Whether [`Diagnostic::uncertain`] turned it from an error into a warning.
    pub(crate) is_lowered: bool,
    /// Whether the rejected value contains `${`.
    pub(crate) has_placeholder: bool,
    /// The string at `span`, if that is a file of Helm values, and the position of the value in it.
    #[doc(hidden)]
    pub position: Option<(yaml::Node, usize)>,
    /// The edit that the help describes, if the span is that of the word.
    pub(crate) correction: Option<Correction>,
    pub(crate) premise: Option<VersionPremise>,
    pub(crate) conversion: Option<Conversion>,
    /// The policies that it reports as not evaluated, unless they match no object.
    #[doc(hidden)]
    pub skipped_policies: Vec<SkippedPolicy>,
}

/// A mechanical change that resolves a diagnostic.
#[derive(Clone, Debug)]
pub enum Conversion {
    /// Quotes around its value.
    Quotes,
    /// A new `apiVersion` for each of these objects.
    ApiVersions {
        /// The objects, each with its new version.
        objects: Vec<(ObjectId, String)>,
        /// Whether the cluster is known to have removed the old versions.
        is_certain: bool,
    },
}

/// Returns the mechanical change that resolves a diagnostic.
pub fn conversion(diagnostic: &Diagnostic) -> Option<&Conversion> {
    diagnostic.conversion.as_ref()
}

/// An admission policy that was not evaluated.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SkippedPolicy {
    /// The policy or its binding.
    pub policy: ObjectId,
    /// The components with an object that it may reject.
    pub components: BTreeSet<ComponentId>,
}

impl Diagnostic {
    /// Creates an error about a component.
    pub fn new(rule: RuleId, component: ComponentId, span: Span, message: impl Display) -> Self {
        Diagnostic {
            rule,
            component,
            object: None,
            span,
            level: Level::Error,
            blocks: None,
            message: message.to_string(),
            notes: Vec::new(),
            help: None,
            key: Vec::new(),
            cause: None,
            is_community: false,
            is_silent: false,
            is_lowered: false,
            has_placeholder: false,
            position: None,
            correction: None,
            premise: None,
            conversion: None,
            skipped_policies: Vec::new(),
        }
    }

    /// Creates an error about an object. The key starts with the object's identity.
    pub fn about(rule: RuleId, applied: &Applied<'_>, span: Span, message: impl Display) -> Self {
        let span = if span.is_none() {
            applied.node.span
        } else {
            span
        };
        let mut diagnostic = Self::new(rule, applied.id.component(), span, message);
        diagnostic.object = Some(applied.id);
        diagnostic.key(&applied.object.identity)
    }

    /// Appends a name to the key.
    pub fn key(mut self, name: impl Display) -> Self {
        self.key.push(name.to_string());
        self
    }

    /// Adds a note.
    pub fn note(self, text: impl Display) -> Self {
        self.note_at(text, Span::NONE)
    }

    /// Adds a note with a location.
    pub fn note_at(mut self, text: impl Display, span: Span) -> Self {
        self.notes.push((text.to_string(), span));
        self
    }

    /// Sets the suggested remedy.
    pub fn help(mut self, text: impl Display) -> Self {
        self.help = Some(text.to_string());
        self
    }

    /// Sets the severity.
    pub fn level(mut self, level: Level) -> Self {
        self.level = level;
        self
    }

    /// Downgrades an error to a warning, and notes the reason.
    pub fn uncertain(mut self, reason: impl Display) -> Self {
        if self.level == Level::Error {
            self.level = Level::Warning;
            self.is_lowered = true;
        }
        self.note(format_args!("not certain: {reason}"))
    }

    /// Sets the event that an error prevents.
    pub fn blocks(mut self, blocks: Blocks) -> Self {
        self.blocks = Some(blocks);
        self
    }

    /// Sets the cause by which diagnostics are grouped.
    pub fn cause(mut self, cause: impl Display) -> Self {
        self.cause = Some(cause.to_string());
        self
    }

    /// Returns why the [skipped policies](Self::skipped_policies) were not evaluated.
    #[doc(hidden)]
    pub fn skip_reason(&self) -> &str {
        self.notes.first().map_or("", |(reason, _)| reason)
    }

    /// Returns the prevented event, if this is an error and the configuration does not lower it.
    pub fn blocked_event(&self, config: &Config) -> Option<Blocks> {
        let configured = config.rules.level(self.rule.id, self.rule.name);
        self.blocks.filter(|_| {
            self.level == Level::Error && matches!(configured, None | Some(Level::Error))
        })
    }
}
