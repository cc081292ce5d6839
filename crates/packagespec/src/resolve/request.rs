//! One need of one instance.

use std::fmt::Display;

use yaml::{Node, Text};

use super::registry::{Candidate, Managed};
use crate::{Diagnostic, InstanceId, Need, Severity, Spanned};

pub(super) struct Request<'a> {
    pub consumer: &'a InstanceId,
    pub managed: Managed<'a>,
    pub name: &'a Text,
    pub need: &'a Spanned<Need>,
}

impl<'a> Request<'a> {
    /// Creates the request for `name`, which must be one of the package's needs.
    pub fn new(consumer: &'a InstanceId, managed: Managed<'a>, name: &'a Text) -> Self {
        Request {
            consumer,
            managed,
            name,
            need: &managed.package.spec.needs[name],
        }
    }

    /// Returns the entry in `deps`.
    pub fn reference(&self) -> Option<&'a Spanned<InstanceId>> {
        self.managed.spec?.deps.get(self.name)
    }

    pub fn injection(&self) -> Option<&'a Node> {
        self.need
            .config
            .as_ref()
            .filter(|config| !config.entries().is_empty())
    }

    pub fn can_reach(&self, id: &InstanceId, candidate: Candidate) -> bool {
        id.namespace == self.consumer.namespace || !candidate.is_private()
    }

    /// Creates an error at the line to edit in the cluster file.
    pub fn error(&self, code: &'static str, problem: impl Display) -> Diagnostic {
        let span = self
            .reference()
            .map_or(self.managed.span, |reference| reference.span);
        let message = format!("`{}` needs `{}`, but {problem}", self.consumer, self.name);
        Diagnostic::error(code, span, message).with_related(self.need.span, "the need")
    }

    pub fn warning(&self, code: &'static str, problem: impl Display) -> Diagnostic {
        Diagnostic {
            severity: Severity::Warning,
            ..self.error(code, problem)
        }
    }
}
