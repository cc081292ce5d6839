//! A problem with one field of a Flux object.

use ecow::EcoString;
use yaml::{Node, Span};

use super::object::FluxObject;
use crate::Sink;
use crate::advice::premise::Premise;
use crate::message::{Message, message};

/// A finding that is not yet attributed to a rule.
#[must_use]
pub(super) struct Fault {
    /// The path in the manifest, which identifies the finding.
    field: String,
    /// What distinguishes it from other faults of the field.
    qualifier: Option<EcoString>,
    span: Span,
    message: Message,
    notes: Vec<(EcoString, Span)>,
    help: EcoString,
    doubt: Option<&'static str>,
}

impl Fault {
    pub fn new(object: &FluxObject<'_>, field: &str, message: Message) -> Self {
        Fault {
            field: object.full_path(field),
            qualifier: None,
            span: object.span(field),
            message,
            notes: Vec::new(),
            help: EcoString::new(),
            doubt: None,
        }
    }

    /// Starts a fault whose message is the field, followed by `problem`.
    pub fn of_field(object: &FluxObject<'_>, field: &str, problem: &str) -> Self {
        Fault::new(
            object,
            field,
            message!("{} {problem}", object.describe(field)),
        )
    }

    /// Narrows it to a value in a list.
    pub fn at(mut self, value: &Node) -> Self {
        if !value.span.is_none() {
            self.span = value.span;
        }
        self
    }

    pub fn key(mut self, qualifier: &str) -> Self {
        self.qualifier = Some(qualifier.into());
        self
    }

    /// Quotes the error in the status of the object.
    pub fn fails_with(self, error: &str) -> Self {
        self.note(format!(
            "the API server accepts it, but reconciliation fails (\"{error}\")"
        ))
    }

    pub fn note(self, text: impl Into<EcoString>) -> Self {
        self.note_at(text, Span::NONE)
    }

    pub fn note_at(mut self, text: impl Into<EcoString>, span: Span) -> Self {
        self.notes.push((text.into(), span));
        self
    }

    pub fn help(mut self, text: impl Into<EcoString>) -> Self {
        self.help = text.into();
        self
    }

    /// Adds a reason why the object may work after all, which makes the finding a warning.
    pub fn doubt(mut self, reason: impl Into<Option<&'static str>>) -> Self {
        self.doubt = reason.into();
        self
    }

    pub fn report(self, object: &FluxObject<'_>, sink: &mut Sink<'_>) {
        let identity = object.manifest.identity();
        let component = object.component_index().unwrap_or(object.manifest.owner());
        let mut finding = sink
            .report([component], self.message)
            .key(&identity.kind)
            .key(identity)
            .key(self.field.as_str())
            .object(identity)
            .at(self.span);

        if let Some(qualifier) = self.qualifier {
            finding = finding.key(qualifier);
        }
        for (note, span) in self.notes {
            finding = finding.detail_at(note, span);
        }

        finding
            .premise(self.doubt.map(|reason| Premise::Unknown(reason.into())))
            .help(self.help)
            .done();
    }
}
