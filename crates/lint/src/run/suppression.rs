//! Suppression of findings by `ignore` entries in the configuration and by comments.

use std::borrow::{Borrow, BorrowMut};

use config::{Config, Date, Extensions};
use ecow::EcoString;
use model::RenderedEntrypoint;
use validation::Validation;
use yaml::{Location, SourceMap};

use crate::Finding;
use crate::checks::validation_pass::{embedded_line, is_ignored};
use crate::finding::Diagnostic;
use crate::run::comment;
use crate::run::runner::CheckOptions;

/// A finding that a comment or an `ignore` entry has removed.
#[derive(Clone, Debug)]
pub struct Suppressed<T = Finding> {
    /// The finding, as it would have been reported.
    pub finding: T,
    /// What removed it. Of several suppressions, this is a permanent one if there is any.
    pub by: Suppressor,
    /// Whether the suppression declares that it also approves later changes.
    pub is_permanent: bool,
}

impl Borrow<Diagnostic> for Suppressed<Diagnostic> {
    fn borrow(&self) -> &Diagnostic {
        &self.finding
    }
}

impl BorrowMut<Diagnostic> for Suppressed<Diagnostic> {
    fn borrow_mut(&mut self) -> &mut Diagnostic {
        &mut self.finding
    }
}

/// The location of a suppression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Suppressor {
    /// A comment in a manifest.
    Comment {
        /// The name of the file in the source map.
        file: EcoString,
        /// The line of the comment, from 1.
        line: u32,
    },
    /// An entry of `ignore`.
    Entry {
        /// The name of the configuration file, or empty if a program has added the entry.
        file: EcoString,
        /// The first line of the entry, from 1, or 0 if a program has added it.
        line: u32,
    },
}

/// A comment that suppresses a finding.
struct MatchingComment {
    file: EcoString,
    line: u32,
    is_permanent: bool,
}

/// Applies the suppressions of one entrypoint, and records their use.
pub(crate) struct Suppressions<'a> {
    rendered: &'a RenderedEntrypoint,
    config: &'a Config,
    extensions: &'a Extensions,
    options: &'a CheckOptions<'a>,
    /// Whether each `ignore` entry has suppressed a finding.
    pub used_ignores: Vec<bool>,
    /// The file and line of each comment that has suppressed a finding.
    pub used_comments: Vec<(EcoString, u32)>,
}

impl<'a> Suppressions<'a> {
    pub fn new(linked: &link::Linked<'a>, options: &'a CheckOptions<'a>) -> Self {
        let config = linked.config;
        Suppressions {
            rendered: linked.world,
            config,
            extensions: linked.extensions,
            options,
            used_ignores: vec![false; config.ignore.len()],
            used_comments: Vec::new(),
        }
    }

    /// Removes the suppressed findings. Returns them if the options ask for them.
    pub fn apply(&mut self, findings: &mut Vec<Diagnostic>) -> Vec<Suppressed<Diagnostic>> {
        let mut suppressed = Vec::new();
        for finding in std::mem::take(findings) {
            let entries = self.matching_entries(&finding);
            for index in &entries {
                self.used_ignores[*index] = true;
            }

            // A comment beside a matching entry is redundant, so it does not count as used.
            let (by, is_permanent) = if let Some(entry) = self.describe_entry(&entries) {
                entry
            } else if let Some(comment) = self.matching_comments(&finding).into_iter().next() {
                let MatchingComment { file, line, .. } = comment;
                self.used_comments.push((file.clone(), line));
                (Suppressor::Comment { file, line }, comment.is_permanent)
            } else {
                findings.push(finding);
                continue;
            };

            if self.options.keeps_suppressed {
                suppressed.push(Suppressed {
                    finding,
                    by,
                    is_permanent,
                });
            }
        }
        suppressed
    }

    /// Attributes a finding to a permanent comment, if it has one. Call it once the finding has
    /// its final location.
    pub fn prefer_permanent(&self, suppressed: &mut Suppressed<Diagnostic>) {
        if suppressed.is_permanent {
            return;
        }

        let mut comments = self.matching_comments(&suppressed.finding).into_iter();
        if let Some(MatchingComment { file, line, .. }) = comments.find(|it| it.is_permanent) {
            suppressed.by = Suppressor::Comment { file, line };
            suppressed.is_permanent = true;
        }
    }

    /// Returns the indices of the `ignore` entries that match a finding and have not expired.
    fn matching_entries(&self, finding: &Diagnostic) -> Vec<usize> {
        if self.config.ignore.is_empty() {
            return Vec::new();
        }

        let components = crate::compat::former::component_names(self.rendered, &finding.components);
        let object = finding.object.as_ref().map(ToString::to_string);
        let today = self.options.today;

        let mut matching = Vec::new();
        for (index, entry) in self.config.ignore.iter().enumerate() {
            let is_over = today.is_some_and(|today| entry.is_expired(today));
            if !is_over && entry.matches(finding.rule, finding.name, &components, object.as_deref())
            {
                matching.push(index);
            }
        }
        matching
    }

    /// Returns the first permanent one of some `ignore` entries, or else the first, and whether it
    /// is permanent.
    fn describe_entry(&self, indices: &[usize]) -> Option<(Suppressor, bool)> {
        let mut spans = indices.iter().map(|index| self.config.ignore[*index].span);
        let permanent = spans
            .clone()
            .find(|span| self.extensions.permanent_ignores.contains(span));
        let span = permanent.or_else(|| spans.next())?;

        let location = self.options.source_map.location(span);
        let (file, line) = location.map(|at| (at.file, at.line)).unwrap_or_default();
        Some((Suppressor::Entry { file, line }, permanent.is_some()))
    }

    /// Returns the comments that suppress a finding, at its location and at that of its origin.
    fn matching_comments(&self, finding: &Diagnostic) -> Vec<MatchingComment> {
        let source_map = self.options.source_map;
        let mut comments = Vec::new();
        for span in [finding.location(), finding.span] {
            let Some(location) = span.and_then(|span| source_map.location(span)) else {
                continue;
            };

            // A package's author must not be able to switch off the user's assertions and policies.
            // A remote file is named by its URL, and no normalised path has an empty segment.
            if self.options.is_from_packages && location.file.contains("://") {
                continue;
            }
            // Nor must a tenant switch off what its fleet treats as a problem.
            if finding.severity >= crate::Severity::Warning
                && flux::internal::tenant_file(source_map, &location.file).is_some()
            {
                continue;
            }
            comments.extend(comments_at(
                finding.rule,
                finding.name,
                &location,
                source_map,
            ));
        }
        comments
    }
}

/// Stops the diagnostics that an `ignore` entry or a comment suppresses from blocking the graph.
pub fn unblock_suppressed(
    validation: &mut Validation,
    entrypoint: &RenderedEntrypoint,
    config: &Config,
    source_map: &SourceMap,
    today: Option<Date>,
) {
    for diagnostic in &mut validation.diagnostics {
        let rule = diagnostic.rule;
        let has_comment = [Some(diagnostic.span), embedded_line(diagnostic, source_map)]
            .into_iter()
            .filter_map(|span| source_map.location(span?))
            .filter(|at| flux::internal::tenant_file(source_map, &at.file).is_none())
            .any(|at| is_suppressed_at(rule.id, rule.name, &at, source_map));
        if has_comment || is_ignored(diagnostic, entrypoint, config, today) {
            diagnostic.blocks = None;
        }
    }
}

/// Whether a comment on or above a line suppresses a rule.
fn is_suppressed_at(id: &str, name: &str, location: &Location, source_map: &SourceMap) -> bool {
    !comments_at(id, name, location, source_map).is_empty()
}

/// Returns the comments that suppress a rule at a location: that on its line, then that above it.
fn comments_at(
    id: &str,
    name: &str,
    location: &Location,
    source_map: &SourceMap,
) -> Vec<MatchingComment> {
    let Some(file) = source_map.get(location.span.file) else {
        return Vec::new();
    };

    // A comment after a value belongs to that value, and not to the next line.
    let is_only_comment = |line: &u32| {
        let text = file.line(*line);
        text.is_some_and(|text| text.trim_start().starts_with('#'))
    };
    let above = location.line.checked_sub(1).filter(is_only_comment);

    let mut comments = Vec::new();
    for line in std::iter::once(location.line).chain(above) {
        if let Some(comment) = file.line(line).and_then(comment::parse)
            && comment.names(id, name)
        {
            comments.push(MatchingComment {
                file: location.file.clone(),
                line,
                is_permanent: comment.is_permanent,
            });
        }
    }
    comments
}
