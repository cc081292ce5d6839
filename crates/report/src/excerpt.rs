//! Source excerpts for findings.

use std::collections::HashMap;
use std::sync::Arc;

use annotate_snippets::{Annotation, AnnotationKind, Group, Level, Renderer, Snippet};
use lint::SecretMask;
use lint::Severity;
use lint::internal::is_untyped_document;
use yaml::{FileId, Location, SourceFile, SourceMap};

use crate::format::clean;

/// The number of lines searched above a location for its enclosing keys.
const CONTEXT_LINES: u32 = 12;

/// Longer lines, as in minified files, are not shown.
const LINE_LIMIT: usize = 100_000;

/// Renders source excerpts with secret values masked.
pub(crate) struct Excerpts<'a> {
    source_map: &'a SourceMap,
    masks: HashMap<FileId, SecretMask>,
    renderer: Renderer,
}

impl<'a> Excerpts<'a> {
    /// Creates an excerpt renderer for the files in `source_map`.
    pub fn new(source_map: &'a SourceMap, renderer: Renderer) -> Self {
        Excerpts {
            source_map,
            masks: HashMap::new(),
            renderer,
        }
    }

    /// Renders the excerpt for a location, without a trailing newline.
    pub fn at(&mut self, location: &Location, severity: Severity) -> Option<String> {
        let file = self.source_map.get(location.span.file)?;
        let mask = self.masks.entry(location.span.file);
        let mask = mask.or_insert_with(|| SecretMask::new(&file.name, &file.text));
        let text = excerpt(&file, location, mask, severity, &self.renderer);
        Some(text.trim_end_matches('\n').into())
    }

    /// Returns the location's line, and whether part of it is masked.
    pub fn line(&mut self, location: &Location) -> Option<(String, bool)> {
        let file: Arc<SourceFile> = self.source_map.get(location.span.file)?;
        let line = file.line(location.line)?;
        if line.len() > LINE_LIMIT || is_untyped_document(&file, location.span) {
            return None;
        }
        let mask = self.masks.entry(location.span.file);
        let mask = mask.or_insert_with(|| SecretMask::new(&file.name, &file.text));
        let (line, hidden) = mask.apply((location.line as usize).saturating_sub(1), line);
        Some((line, hidden.is_some()))
    }
}

/// Renders the annotated line and the lines of its enclosing keys, without a trailing newline.
fn excerpt(
    file: &SourceFile,
    location: &Location,
    mask: &SecretMask,
    severity: Severity,
    renderer: &Renderer,
) -> String {
    if file
        .line(location.line)
        .is_none_or(|line| line.len() > LINE_LIMIT)
        || is_untyped_document(file, location.span)
    {
        let (name, line, column) = (clean(&location.file), location.line, location.column);
        return format!("  --> {name}:{line}:{column}");
    }
    let lines = enclosing(file, location.line);
    let first = lines.first().copied().unwrap_or(location.line);
    let mut text = String::new();
    let mut annotations = Vec::new();
    for number in first..=location.line {
        let raw = file.line(number).unwrap_or_default();
        let (line, hidden) = mask.apply(number as usize - 1, raw);
        let start = text.len();
        text.push_str(&line);
        if number == location.line {
            let marked = marked(file, location, raw, &line, hidden);
            annotations.push(primary(start + marked.start..start + marked.end));
        } else if lines.contains(&number) {
            let end = text.ceil_char_boundary(start + 1);
            annotations.push(AnnotationKind::Visible.span(start..end));
        }
        text.push('\n');
    }
    let snippet = Snippet::source(text)
        .line_start(first as usize)
        .path(clean(&location.file).into_owned())
        .annotations(annotations);
    let group = Group::with_level(level(severity)).element(snippet);
    renderer.render(&[group])
}

fn primary<'a>(span: std::ops::Range<usize>) -> Annotation<'a> {
    AnnotationKind::Primary.span(span)
}

fn level(severity: Severity) -> Level<'static> {
    match severity {
        Severity::Error => Level::ERROR,
        Severity::Warning => Level::WARNING,
        Severity::Info => Level::INFO,
    }
}

/// Returns the byte range to underline. It is empty only at the end of the line.
fn marked(
    file: &SourceFile,
    location: &Location,
    raw: &str,
    line: &str,
    hidden: Option<usize>,
) -> std::ops::Range<usize> {
    let starts = file.line_starts();
    let line_start = starts.get(location.line as usize - 1).copied();
    let line_start = line_start.unwrap_or(location.span.start);
    let start = location.span.start.saturating_sub(line_start) as usize;
    let end = location.span.end.saturating_sub(line_start) as usize;
    // Underline only the first line of a multi-line span.
    let end = end.min(raw.trim_end().len());
    let (start, end) = match hidden {
        Some(column) if start >= column => (column, line.len()),
        Some(_) => (start, end.min(line.len())),
        None => (start, end),
    };
    let boundary = |at: usize| {
        (0..=at.min(line.len()))
            .rev()
            .find(|at| line.is_char_boundary(*at))
    };
    let start = boundary(start).unwrap_or(0);
    let end = boundary(end).unwrap_or(0).max(start);
    if start < end {
        return start..end;
    }
    let next = line.get(start..).and_then(|rest| rest.chars().next());
    start..start + next.map_or(0, char::len_utf8)
}

/// Returns the line numbers of the nearby keys that enclose `target`, outermost first.
fn enclosing(file: &SourceFile, target: u32) -> Vec<u32> {
    let indent = |line: &str| line.len() - line.trim_start_matches([' ', '-']).len();
    let mut depth = indent(file.line(target).unwrap_or_default());
    let mut lines = Vec::new();
    let lowest = target.saturating_sub(CONTEXT_LINES).max(1);
    for number in (lowest..target).rev() {
        let line = file.line(number).unwrap_or_default();
        let text = line.trim();
        if text == "---" {
            break;
        }
        if text.is_empty() || text.starts_with('#') || indent(line) >= depth {
            continue;
        }
        depth = indent(line);
        lines.insert(0, number);
        if depth == 0 {
            break;
        }
    }
    lines
}
