//! The objects whose data a change deletes on purpose.

use config::Pattern;
use engine::{Comparison, Error, Project};
use lint::Finding;

use crate::commands::build::lifecycle;
use crate::project::Revisions;

/// The trailer of a commit message, in lower case.
const TRAILER: &str = "fluxlint-accept:";

/// The maximum number of objects that an error lists.
const MAX_LISTED: usize = 5;

/// The patterns of `--accept` and of the commit messages.
pub struct Accepted<'a> {
    flags: &'a [Pattern],
    trailers: Vec<Pattern>,
}

impl<'a> Accepted<'a> {
    /// Reads the trailers in every paragraph, because a squash merge joins the messages.
    pub fn new(flags: &'a [Pattern], messages: &[String]) -> Self {
        let lines = messages.iter().flat_map(|message| message.lines());
        let values = lines.filter_map(|line| {
            let (name, value) = line.trim_start().split_at_checked(TRAILER.len())?;
            name.eq_ignore_ascii_case(TRAILER).then_some(value)
        });
        let words = values.flat_map(|value| value.split([',', ' ', '\t', '`']));
        let objects = words.filter(|word| word.contains('/'));
        Accepted {
            flags,
            trailers: objects.filter_map(|word| word.parse().ok()).collect(),
        }
    }

    /// Returns the object of a finding about lost data, if that is accepted.
    pub fn object(&self, finding: &Finding) -> Option<String> {
        let mut patterns = self.flags.iter().chain(&self.trailers);
        lost_object(finding).filter(|name| patterns.any(|pattern| pattern.matches(name)))
    }

    /// Returns the values of `--accept` that match neither a `lost` object nor one of the base.
    pub fn unknown(&self, comparison: &Comparison, lost: &[String]) -> Vec<String> {
        let components = (comparison.base().entrypoints().iter()).flat_map(|it| &it.components);
        let objects = components.flat_map(|component| component.objects());
        let is_known = |pattern: &Pattern| {
            (objects.clone()).any(|object| pattern.matches(&object.identity.to_string()))
        };
        let unknown = unmatched(self.flags, lost).filter(|pattern| !is_known(pattern));
        unknown.map(|pattern| pattern.as_str().into()).collect()
    }

    /// Returns a notice for each trailer that accepts none of the `lost` objects.
    pub fn unused(&self, lost: &[String]) -> Vec<String> {
        let names = unmatched(&self.trailers, lost).map(Pattern::as_str);
        names
            .map(|name| {
                format!("a commit message accepts `{name}`, but the change deletes no such data")
            })
            .collect()
    }
}

fn unmatched<'a>(patterns: &'a [Pattern], names: &[String]) -> impl Iterator<Item = &'a Pattern> {
    (patterns.iter()).filter(|pattern| !names.iter().any(|name| pattern.matches(name)))
}

/// Returns the error for an unknown value of `--accept`.
pub fn refuse(name: &str, lost: &[String]) -> Error {
    let listed = lost.get(..MAX_LISTED).unwrap_or(lost).join(", ");
    Error::new(format!("unknown object `{name}` in --accept")).help(match lost {
        [] => "remove it, because this change deletes no data".into(),
        _ => format!("pass an object whose data the change deletes: {listed}"),
    })
}

/// Returns the object of a finding about lost data.
pub fn lost_object(finding: &Finding) -> Option<String> {
    let object = finding.object.as_ref();
    (object.filter(|_| finding.rule == lint::internal::DATA_LOSS)).map(ToString::to_string)
}

/// Returns the names that a change adds to `deleteData` of a cluster file. The Flux tree that is
/// compared retains them, but `deploy` and the operator do not.
pub fn declared(revisions: &Revisions, file: &str) -> Vec<String> {
    let names = |project: &Project| {
        let spec = packagespec::internal::lifecycle(project.tree(), file)?;
        Some(lifecycle::sealed(&spec).delete_data)
    };
    let old = revisions.base.as_ref().and_then(names).unwrap_or_default();
    let new = names(&revisions.head).unwrap_or_default();
    new.difference(&old).cloned().collect()
}
