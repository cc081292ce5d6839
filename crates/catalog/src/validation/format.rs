//! The format of an entry's `validation`.

use config::Spanned;
use config::internal::Many;
use serde::Deserialize;

use crate::controllers::{Range, Release};
use crate::expression::{Expression, Use};
use crate::path::Path;

/// The checks that an operator makes beyond the schema of its CRD.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Validation {
    /// The item of `controllers` whose version decides.
    pub controller: Option<Spanned<String>>,
    /// Controllers that read the same objects without these checks.
    #[serde(default)]
    pub replaced_by: Vec<Spanned<String>>,
    /// The symptom in a cluster.
    pub effect: String,
    #[serde(default)]
    pub(crate) refuses: Vec<Condition>,
    #[serde(default)]
    pub(crate) refuses_updates: Vec<Condition>,
}

/// One reason to refuse an object or its update.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Condition {
    /// Identifies its findings.
    pub name: Spanned<String>,
    pub(crate) field: Many<Path>,
    #[serde(default)]
    pub(super) each: Each,
    pub(super) when: Option<Expression>,
    versions: Option<Range>,
    chart_versions: Option<Range>,
    /// Completes a message that starts with the field and its object.
    pub problem: String,
    /// The edit that works.
    pub help: String,
}

/// What a condition is evaluated for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Each {
    /// Each value at the field.
    #[default]
    Value,
    /// Each scalar that equals an earlier one.
    Duplicate,
    /// Each key that a Go template reads from its data.
    TemplateKey,
}

impl Validation {
    pub(crate) fn conditions(&self) -> impl Iterator<Item = &Condition> {
        self.refuses.iter().chain(&self.refuses_updates)
    }

    pub(crate) fn expressions(&self) -> impl Iterator<Item = (&Expression, Use)> {
        let of_objects = self.refuses.iter().flat_map(|it| &it.when);
        let of_updates = self.refuses_updates.iter().flat_map(|it| &it.when);
        of_objects
            .map(|it| (it, Use::Condition))
            .chain(of_updates.map(|it| (it, Use::Update)))
    }

    /// Rejects names and versions that could never be looked up.
    pub(crate) fn check(&self, is_controller: impl Fn(&str) -> bool) -> Result<(), config::Error> {
        let error = |message: String, span| config::Error {
            span: Some(span),
            ..config::Error::new(message)
        };

        let mut names = self.controller.iter().chain(&self.replaced_by);
        if let Some(name) = names.find(|name| !is_controller(&name.value)) {
            let message = format!("unknown controller `{}`", name.value);
            return Err(error(message, name.span).with_help("add it to `controllers`"));
        }

        for condition in self.conditions() {
            let has_versions = condition.versions.is_some();
            let message = if has_versions && self.controller.is_none() {
                "a condition with `versions` needs a `controller` in its `validation`"
            } else if !has_versions && condition.chart_versions.is_some() {
                "a condition with `chartVersions` needs `versions`"
            } else {
                continue;
            };
            return Err(error(message.into(), condition.name.span));
        }
        Ok(())
    }
}

impl Condition {
    /// Whether a release of the operator has this condition, or `None` if that is undecided.
    ///
    /// An unknown release is assumed to have the conditions that are still in force upstream.
    pub fn is_in(&self, release: Option<&Release>) -> Option<bool> {
        let Some(versions) = &self.versions else {
            return Some(true);
        };
        match release {
            Some(release) => Some(release.is_in(versions, self.chart_versions.as_ref())),
            None => versions.is_open_ended().then_some(true),
        }
    }
}
