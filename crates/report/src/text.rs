//! Renders findings for the terminal.

use std::fmt::Write;

use annotate_snippets::Renderer;
use anstyle::{AnsiColor, Style};
use lint::{Detail, Finding, Severity, Status};
use yaml::{Location, SourceMap};

use crate::Run;
use crate::coverage::Coverage;
use crate::document::directory;
use crate::excerpt::Excerpts;
use crate::format::{abridge, clean};
use crate::group::{Group, SimilarFindings, similar_groups};
use crate::notes::cut_between_members;
use crate::order::locate_sorted;
use crate::status::{is_hidden, labelled_name};
use crate::summary::summary;

/// The maximum number of names printed from a list.
const MAX_NAMES: usize = 5;

/// The maximum number of notes printed per finding.
const MAX_NOTES: usize = 7;

/// The number of findings up to which all but timing advice are printed in full.
const MAX_FULL: usize = 3;

/// The maximum number of abbreviated errors printed per rule.
const MAX_BRIEF_ERRORS: usize = 10;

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
    text_with_assumptions(run, &[], options)
}

/// Like [`text`], and also lists the assumed resources of each entrypoint.
pub fn text_with_assumptions(
    run: &Run<'_>,
    assumptions: &[&[link::Assumption]],
    options: TextOptions,
) -> String {
    text_with_impact(run, assumptions, &[], options)
}

/// Like [`text_with_assumptions`], with the impact of a change on each entrypoint.
pub fn text_with_impact(
    run: &Run<'_>,
    assumptions: &[&[link::Assumption]],
    impacts: &[impact::Impact],
    options: TextOptions,
) -> String {
    render(run, &Coverage::default(), assumptions, impacts, options)
}

/// Renders the run with the given coverage.
pub fn render(
    run: &Run<'_>,
    coverage: &Coverage,
    assumptions: &[&[link::Assumption]],
    impacts: &[impact::Impact],
    options: TextOptions,
) -> String {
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
    let (existing, shown): (Vec<_>, Vec<_>) = similar_groups
        .iter()
        .filter(|similar| options.verbose || !is_hidden(similar.first.first.finding))
        .partition(|similar| !options.verbose && similar.first.first.finding.is_existing());
    let (effects, shown): (Vec<_>, Vec<_>) = shown
        .into_iter()
        .partition(|similar| similar.first.first.finding.status == Some(Status::Transition));
    let (external, shown): (Vec<_>, Vec<_>) = shown.into_iter().partition(|similar| {
        let finding = similar.first.first.finding;
        let is_external =
            !finding.members.is_empty() && finding.members.iter().all(|member| member.is_external);
        is_external && finding.severity == Severity::Warning && !options.verbose
    });
    for similar in effects {
        printer.similar(similar);
    }
    if options.verbose || shown.len() <= MAX_FULL {
        let is_alone = shown.len() == 1;
        for similar in shown {
            match similar.first.first.finding.is_advisory() && !options.verbose && !is_alone {
                true => printer.brief(similar, similar.len() - 1),
                false => printer.similar(similar),
            }
        }
    } else {
        printer.digest(shown);
    }
    printer.external(&external);
    if !existing.is_empty() {
        printer.digest(existing);
    }
    if !options.quiet {
        printer.out += &crate::diff::text::impact(run, impacts, options.verbose);
        crate::assumptions::write(&mut printer.out, assumptions, source_map, options.verbose);
        printer
            .out
            .push_str(&summary(run, coverage, &similar_groups, options));
    } else {
        printer.out.extend(coverage.line().map(|line| line + "\n"));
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

    /// Prints many findings by rule: the first error in full, and further errors and the first
    /// warning without excerpt and notes.
    fn digest(&mut self, mut remaining: Vec<&SimilarFindings<'_>>) {
        let class = |similar: &SimilarFindings<'_>| {
            let finding = similar.first.first.finding;
            (finding.severity, finding.rule)
        };
        while let Some(first) = remaining.first().copied() {
            let (same, others): (Vec<_>, Vec<_>) = remaining
                .into_iter()
                .partition(|similar| class(similar) == class(first));
            remaining = others;
            let total: usize = same.iter().map(|similar| similar.len()).sum();
            if first.first.first.finding.is_existing()
                || class(first).0 != Severity::Error && first.first.first.finding.is_advisory()
            {
                self.mention(first, total - 1);
                continue;
            }
            if class(first).0 != Severity::Error {
                self.brief(first, total - 1);
                continue;
            }
            self.similar(first);
            for (index, similar) in same.iter().enumerate().skip(1).take(MAX_BRIEF_ERRORS) {
                let covered = match index == MAX_BRIEF_ERRORS {
                    true => same.iter().skip(index).map(|similar| similar.len()).sum(),
                    false => similar.len(),
                };
                self.brief(similar, covered - 1);
            }
        }
        if !self.out.ends_with("\n\n") {
            self.out.push('\n');
        }
    }

    /// Prints the missing resources that Git leaves to something else, one line each.
    fn external(&mut self, all: &[&SimilarFindings<'_>]) {
        if all.is_empty() {
            return;
        }
        let (style, bold) = (severity_style(Severity::Warning), Style::new().bold());
        let _ = writeln!(
            self.out,
            "{style}warning{style:#}{bold}: needed from outside Git{bold:#}"
        );
        for similar in all.iter().take(MAX_NAMES) {
            let located = &similar.first.first;
            let at = located
                .location
                .as_ref()
                .map(|at| format!(" [{}]", format_location(at)));
            let line = format!(
                "{}{}",
                self.fit(&located.finding.message),
                at.unwrap_or_default()
            );
            self.footer(2, located.finding.rule, &line);
        }
        if all.len() > MAX_NAMES {
            self.footer(
                2,
                "also",
                &format!("{} more (-v lists them)", all.len() - MAX_NAMES),
            );
        }
        self.footer(
            2,
            "help",
            "run `fluxlint init` to declare them under `externals`",
        );
        self.out.push('\n');
    }

    /// Prints the message, location and help of a finding that represents `more` others.
    fn brief(&mut self, similar: &SimilarFindings<'_>, more: usize) {
        self.mention(similar, more);
        if let Some(help) = &similar.first.first.finding.help {
            self.footer(2, "help", &clean(help));
        }
        self.out.push('\n');
    }

    /// Prints only the message and location.
    fn mention(&mut self, similar: &SimilarFindings<'_>, more: usize) {
        let located = &similar.first.first;
        self.headline(located.finding);
        let location = located.location.as_ref().map_or_else(
            || clean(&directory(&located.finding.entrypoint)).into_owned(),
            format_location,
        );
        let _ = match more {
            0 => writeln!(self.out, " --> {location}"),
            _ => writeln!(self.out, " --> {location} and {more} more (-v lists them)"),
        };
    }

    /// Cleans a message, and shortens a long one unless the output is verbose.
    fn fit(&self, message: &str) -> String {
        match self.options.verbose {
            true => clean(message).into_owned(),
            false => abridge(message),
        }
    }

    fn headline(&mut self, finding: &Finding) {
        let message = self.fit(&finding.message);
        let style = severity_style(finding.severity);
        let bold = Style::new().bold();
        let _ = writeln!(
            self.out,
            "{style}{}[{}] {}{style:#}{bold}: {message}{bold:#}",
            severity_name(finding.severity),
            finding.rule,
            labelled_name(finding),
        );
    }

    fn similar(&mut self, similar: &SimilarFindings<'_>) {
        let group = &similar.first;
        let finding = group.first.finding;
        self.headline(finding);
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
        let message = match label {
            "help" => message.into(),
            _ => self.fit(message),
        };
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
