//! Deduplicated findings with locations and fingerprints, for the CI formats.

use std::collections::HashMap;

use lint::Severity;

use crate::document::directory;
use crate::fingerprint::fingerprint;
use crate::group::{Group, groups};
use crate::resolved::{Finding, Report};

/// Converts a file name into a path from the root of the Git repository, which CI services
/// require. It does not affect fingerprints.
pub type MapPath<'a> = &'a dyn Fn(&str) -> String;

/// A deduplicated finding.
pub(crate) struct Entry<'a> {
    /// The finding, its components and entrypoints.
    pub group: Group<'a>,
    /// An identifier of 64 hexadecimal digits, unique within a run and independent of line
    /// numbers.
    pub fingerprint: String,
}

impl<'a> Entry<'a> {
    /// The finding itself.
    pub fn finding(&self) -> &'a Finding {
        self.group.first
    }

    /// Returns a file and line for formats that require them. A finding without a location is
    /// attributed to the first Flux object or manifest of its entrypoint.
    pub fn file_and_line(&self, report: &Report) -> (String, u32) {
        match self.finding().site() {
            Some(location) => (location.file.to_string(), location.line),
            None => report.first_line(&directory(&self.finding().entrypoint)),
        }
    }

    /// The names of its components, the primary one first.
    pub fn components(&self) -> Vec<String> {
        self.group
            .components
            .iter()
            .map(ToString::to_string)
            .collect()
    }

    /// Returns the affected entrypoints.
    pub fn entrypoints(&self) -> Vec<String> {
        let names = self.group.entrypoints.iter();
        names.map(|name| directory(name)).collect()
    }
}

/// Returns the findings of a report, sorted and deduplicated.
pub(crate) fn entries(report: &Report) -> Vec<Entry<'_>> {
    let mut seen: HashMap<String, usize> = HashMap::new();
    let mut entries = Vec::new();
    for group in groups(report) {
        let first = fingerprint(group.first, 0);
        let count = seen.entry(first.clone()).or_default();
        *count += 1;
        let fingerprint = match *count {
            1 => first,
            again => fingerprint(group.first, again),
        };
        entries.push(Entry { group, fingerprint });
    }
    entries
}

/// Counts the findings of a severity.
pub(crate) fn count_severity(entries: &[Entry<'_>], severity: Severity) -> usize {
    let of = |entry: &&Entry<'_>| entry.finding().severity == severity;
    entries.iter().filter(of).count()
}
