//! Renders findings for the terminal.

use std::fmt::Write;

use annotate_snippets::Renderer;
use anstyle::{AnsiColor, Style};
use lint::{Detail, Finding, Severity};
use yaml::{Location, SourceMap};

use crate::Run;
use crate::document::directory;
use crate::excerpt::Excerpts;
use crate::format::clean;
use crate::group::{Group, SimilarFindings, similar_groups};
use crate::notes::cut_between_members;
use crate::order::locate_sorted;
use crate::summary::summary;

/// The maximum number of names printed from a list.
const MAX_NAMES: usize = 5;

/// The maximum number of notes printed per finding.
const MAX_NOTES: usize = 7;

/// Options of the text format.
#[derive(Clone, Copy, Debug)]
pub struct TextOptions {
    /// Show info findings, all notes and all similar findings.
    pub verbose: bool,
    /// Omit the summary.
    pub quiet: bool,
    /// The width of the terminal in columns.
    pub width: usize,
}

impl Default for TextOptions {
    fn default() -> Self {
        TextOptions {
            verbose: false,
            quiet: false,
            width: 200,
        }
    }
}

/// Renders the run as text with ANSI colours, which the caller can strip.
pub fn text(run: &Run<'_>, options: TextOptions) -> String {
    let source_map = &run.repository.texts;
    let all = run.judged.iter();
    let all = all.flat_map(|result| locate_sorted(&result.findings, source_map));
    let similar_groups = similar_groups(all.collect());
    let mut printer = Printer {
        out: String::new(),
        source_map,
        excerpts: Excerpts::new(source_map, Renderer::styled().term_width(options.width)),
        options,
        several_entrypoints: run.judged.len() > 1,
    };
    for notice in &run.notices {
        printer.notice(&notice.message, notice.span);
    }
    let is_info =
        |similar: &SimilarFindings<'_>| similar.first.first.finding.severity == Severity::Info;
    for similar in &similar_groups {
        if options.verbose || !is_info(similar) {
            printer.similar(similar);
        }
    }
    if !options.quiet {
        printer
            .out
            .push_str(&summary(run, &similar_groups, options));
    }
    printer.out
}

struct Printer<'a> {
    out: String,
    source_map: &'a SourceMap,
    excerpts: Excerpts<'a>,
    options: TextOptions,
    several_entrypoints: bool,
}

impl Printer<'_> {
    fn notice(&mut self, message: &str, span: Option<yaml::Span>) {
        let style = severity_style(Severity::Warning);
        let _ = writeln!(self.out, "{style}warning{style:#}: {}", clean(message));
        if let Some(location) = span.and_then(|span| self.source_map.location(span)) {
            let _ = writeln!(self.out, "  --> {}", format_location(&location));
        }
        self.out.push('\n');
    }

    fn similar(&mut self, similar: &SimilarFindings<'_>) {
        let group = &similar.first;
        let finding = group.first.finding;
        let style = severity_style(finding.severity);
        let bold = Style::new().bold();
        let _ = writeln!(
            self.out,
            "{style}{}[{}] {}{style:#}{bold}: {}{bold:#}",
            severity_name(finding.severity),
            finding.rule,
            finding.name,
            clean(&finding.message),
        );
        let margin = match &group.first.location {
            Some(location) => self.source(location, finding.severity),
            None => 2,
        };
        self.subjects(group, margin);
        self.details(finding, margin);
        if let Some(help) = &finding.help {
            self.footer(margin, "help", &clean(help));
        }
        self.others(&similar.others, margin);
        self.out.push('\n');
    }

    /// Lists the other findings of a group.
    fn others(&mut self, others: &[Group<'_>], margin: usize) {
        let shown = match self.options.verbose {
            true => others.len(),
            false => MAX_NAMES,
        };
        for group in others.iter().take(shown) {
            let finding = group.first.finding;
            let component = group.components.first().map(ToString::to_string);
            let object = finding.object.as_ref().map(ToString::to_string);
            let mut subjects: Vec<_> = component.into_iter().chain(object).collect();
            subjects.extend(
                group
                    .first
                    .location
                    .as_ref()
                    .map(|at| format!("[{}]", format_location(at))),
            );
            self.footer(margin, "also", &clean(&subjects.join(" ")));
        }
        if others.len() > shown {
            let more = format!("{} more (-v lists them)", others.len() - shown);
            self.footer(margin, "also", &more);
        }
    }

    /// Prints a source excerpt and returns the indentation for the lines after it.
    fn source(&mut self, location: &Location, severity: Severity) -> usize {
        let Some(excerpt) = self.excerpts.at(location, severity) else {
            return 2;
        };
        self.out.push_str(&excerpt);
        self.out.push('\n');
        location.line.to_string().len() + 1
    }

    /// Prints the affected components, object and entrypoints.
    fn subjects(&mut self, group: &Group<'_>, margin: usize) {
        let names: Vec<_> = group.components.iter().map(ToString::to_string).collect();
        match names.as_slice() {
            [] => {}
            [name] => self.footer(margin, "component", &clean(name)),
            names => self.footer(margin, "components", &clean(&list(names))),
        }
        if let Some(object) = &group.first.finding.object {
            self.footer(margin, "object", &clean(&object.to_string()));
        }
        if self.several_entrypoints {
            let names: Vec<_> = group
                .entrypoints
                .iter()
                .map(|name| directory(name))
                .collect();
            let label = if names.len() == 1 {
                "entrypoint"
            } else {
                "entrypoints"
            };
            self.footer(margin, label, &clean(&list(&names)));
        }
    }

    /// Prints a finding's notes, abbreviating a long list.
    fn details(&mut self, finding: &Finding, margin: usize) {
        let details = finding.details.as_slice();
        if !self.options.verbose
            && let Some(cut) = cut_between_members(finding, MAX_NOTES)
        {
            for detail in details.iter().take(cut.shown_notes) {
                self.detail(detail, margin);
            }
            let more = format!("{} more (-v lists them)", cut.hidden_members);
            self.footer(margin, "note", &more);
            return;
        }
        let (head, tail) = match details.len() > MAX_NOTES && !self.options.verbose {
            true => details.split_at(MAX_NOTES - 1),
            false => (details, Default::default()),
        };
        for detail in head {
            self.detail(detail, margin);
        }
        if let [left_out @ .., last] = tail {
            let more = format!("{} more (-v lists them)", left_out.len());
            self.footer(margin, "note", &more);
            self.detail(last, margin);
        }
    }

    fn detail(&mut self, detail: &Detail, margin: usize) {
        self.footer(margin, "note", &format_note(detail, self.source_map));
    }

    fn footer(&mut self, margin: usize, label: &str, message: &str) {
        let (blue, bold) = (
            AnsiColor::BrightBlue.on_default().bold(),
            Style::new().bold(),
        );
        let _ = writeln!(
            self.out,
            "{:margin$}{blue}={blue:#} {bold}{label}{bold:#}: {message}",
            ""
        );
    }
}

fn list(names: &[String]) -> String {
    let shown = names
        .iter()
        .take(MAX_NAMES)
        .cloned()
        .collect::<Vec<_>>()
        .join(", ");
    match names.len().saturating_sub(MAX_NAMES) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

/// Formats a note on one line, with its component and location.
pub(crate) fn format_note(detail: &Detail, source_map: &SourceMap) -> String {
    let location = detail.span.and_then(|span| source_map.location(span));
    let mut message = clean(&detail.message).into_owned();
    if let Some(component) = &detail.component
        && !message.contains(&component.to_string())
    {
        let _ = write!(message, " ({})", clean(&component.to_string()));
    }
    if let Some(location) = &location {
        let _ = write!(message, " [{}]", format_location(location));
    }
    message
}

pub(crate) fn format_location(location: &Location) -> String {
    format!(
        "{}:{}:{}",
        clean(&location.file),
        location.line,
        location.column
    )
}

pub(crate) fn severity_name(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Info => "info",
    }
}

pub(crate) fn severity_style(severity: Severity) -> Style {
    let color = match severity {
        Severity::Error => AnsiColor::BrightRed,
        Severity::Warning => AnsiColor::Yellow,
        Severity::Info => AnsiColor::BrightBlue,
    };
    color.on_default().bold()
}
