//! The summary after the findings: totals, rendering coverage, bootstrap time and run time.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use lint::{Finding, Severity};
use model::{Component, ComponentKind, RenderedEntrypoint, State};
use yaml::SourceMap;

use crate::coverage::Coverage;
use crate::document::directory;
use crate::format::{abridge, clean, count, duration};
use crate::group::SimilarFindings;
use crate::status;
use crate::text::{TextOptions, severity_style};
use crate::timing::worst_case;
use crate::{EntrypointResult, Run, validated};

/// The maximum number of "not rendered" reasons printed without `-v`.
const MAX_REASONS: usize = 2;

/// The maximum number of policies or files that a line names without `-v`.
const MAX_NAMES: usize = 2;

/// The maximum number of entrypoints that get their own line without `-v`.
const MAX_ENTRYPOINTS: usize = 8;

/// Renders the summary with a trailing newline.
pub(crate) fn summary(
    run: &Run<'_>,
    coverage: &Coverage,
    similar_groups: &[SimilarFindings<'_>],
    options: TextOptions,
) -> String {
    let mut out = String::new();
    totals(&mut out, run, coverage, similar_groups);
    not_checked(&mut out, coverage, options.verbose);
    if !options.verbose {
        hidden(&mut out, similar_groups);
    }
    if let [rendered] = run.repository.worlds.as_slice()
        && rendered.standalone
    {
        out.extend(validated::without_schema(rendered, options.verbose).map(|line| line + "\n"));
        let _ = writeln!(
            out,
            "{} in {:.2} s",
            validated::manifests(rendered),
            run.elapsed.as_secs_f64()
        );
        return out;
    }
    let several = run.repository.worlds.len() > 1;
    if several && !options.verbose {
        overview(&mut out, run);
    } else {
        for (rendered, result) in run.repository.worlds.iter().zip(&run.judged) {
            entrypoint(&mut out, rendered, result, several, options.verbose);
            if options.verbose {
                let indent = if several { "  " } else { "" };
                assumptions(&mut out, rendered, &run.repository.texts, indent);
            }
        }
    }
    externals(&mut out, &run.judged);
    let left_out: usize = run.judged.iter().map(|result| result.left_out).sum();
    if left_out > 0 {
        let _ = writeln!(out, "suppressed by the baseline: {left_out}");
    }
    let entrypoints = count(run.judged.len(), "entrypoint");
    let seconds = run.elapsed.as_secs_f64();
    let _ = writeln!(out, "checked {entrypoints} in {seconds:.2} s");
    out
}

fn totals(
    out: &mut String,
    run: &Run<'_>,
    coverage: &Coverage,
    similar_groups: &[SimilarFindings<'_>],
) {
    let of = |severity| -> usize {
        let similar_groups = similar_groups.iter();
        let of = similar_groups.filter(|similar| similar.first.first.finding.severity == severity);
        of.map(SimilarFindings::len).sum()
    };
    let (errors, warnings) = (of(Severity::Error), of(Severity::Warning));
    if errors == 0 && warnings == 0 {
        let _ = writeln!(out, "no errors, no warnings{}", coverage.qualifier());
        return;
    }
    let part = |number, noun, severity| {
        let style = severity_style(severity);
        format!("{style}{}{style:#}", count(number, noun))
    };
    let mut parts = Vec::new();
    if errors > 0 {
        parts.push(part(errors, "error", Severity::Error));
    }
    if warnings > 0 {
        parts.push(part(warnings, "warning", Severity::Warning));
    }
    let _ = writeln!(out, "{}{}", parts.join(", "), status::breakdown(run));
}

/// Writes the gaps. The reasons for unrendered components follow their entrypoint.
fn not_checked(out: &mut String, coverage: &Coverage, verbose: bool) {
    let Some(line) = coverage.line() else { return };
    let style = severity_style(Severity::Warning);
    let _ = writeln!(out, "{style}{line}{style:#}");
    let mut by_reason = BTreeMap::<_, BTreeSet<_>>::new();
    for gap in coverage.0.iter().flat_map(|gaps| &gaps.policies) {
        by_reason
            .entry(&gap.reason)
            .or_default()
            .insert(&gap.policy);
    }
    let list = |names: BTreeSet<&String>| {
        let limit = if verbose { usize::MAX } else { MAX_NAMES };
        let shown = Vec::from_iter(names.iter().take(limit).map(|name| clean(name))).join(", ");
        match names.len().saturating_sub(limit) {
            0 => shown,
            more => format!("{shown} and {more} more"),
        }
    };
    let limit = if verbose { usize::MAX } else { MAX_REASONS };
    for (reason, policies) in by_reason.into_iter().take(limit) {
        let _ = writeln!(
            out,
            "  not evaluated: {}: {}",
            list(policies),
            abridge(reason)
        );
    }
    let files = BTreeSet::from_iter(coverage.0.iter().flat_map(|gaps| &gaps.files));
    if !files.is_empty() {
        let _ = writeln!(out, "  not reached: {}", list(files));
    }
}

/// Writes the number of hidden info findings per rule.
fn hidden(out: &mut String, similar_groups: &[SimilarFindings<'_>]) {
    let mut by_rule: BTreeMap<(&str, &str), usize> = BTreeMap::new();
    for similar in similar_groups {
        let finding = similar.first.first.finding;
        if status::is_hidden(finding) {
            *by_rule.entry((finding.rule, finding.name)).or_default() += similar.len();
        }
    }
    if by_rule.is_empty() {
        return;
    }
    let rules = by_rule.iter();
    let rules: Vec<_> = rules
        .map(|((id, name), n)| format!("{n} {id} {name}"))
        .collect();
    let total = count(by_rule.values().sum(), "note");
    let _ = writeln!(
        out,
        "{total} not shown (-v shows them): {}",
        rules.join(", ")
    );
}

fn entrypoint(
    out: &mut String,
    rendered: &RenderedEntrypoint,
    result: &EntrypointResult,
    several: bool,
    verbose: bool,
) {
    let indent = if several {
        let _ = writeln!(out, "{}:", clean(&directory(&rendered.entrypoint)));
        "  "
    } else {
        ""
    };
    let _ = writeln!(out, "{indent}{}", components(&rendered.components));
    unrendered(
        out,
        &unrendered_reasons(&rendered.components),
        indent,
        verbose,
    );
    if let Some(line) = validated::without_schema(rendered, verbose) {
        let _ = writeln!(out, "{indent}{line}");
    }
    if let Some(line) = bootstrap(result) {
        let _ = writeln!(out, "{indent}{line}");
    }
}

/// Writes one line per entrypoint, and the reasons for unrendered components once for all.
fn overview(out: &mut String, run: &Run<'_>) {
    let mut all: Vec<_> = run.repository.worlds.iter().zip(&run.judged).collect();
    all.sort_by_key(|(_, result)| blocking_errors(result).next().is_none());
    for (rendered, result) in all.iter().take(MAX_ENTRYPOINTS) {
        let guessed = if rendered.guessed { " (guessed)" } else { "" };
        let _ = write!(
            out,
            "{}{guessed}: {}",
            clean(&directory(&rendered.entrypoint)),
            components(&rendered.components)
        );
        if let Some(line) = bootstrap(result) {
            let _ = write!(out, "; {line}");
        }
        out.push('\n');
    }
    if all.len() > MAX_ENTRYPOINTS {
        let _ = writeln!(
            out,
            "{} (-v lists them)",
            count(all.len() - MAX_ENTRYPOINTS, "more entrypoint")
        );
    }
    let reasons = unrendered_reasons(all.iter().flat_map(|(rendered, _)| &rendered.components));
    unrendered(out, &reasons, "", false);
    let gaps = all
        .iter()
        .filter_map(|(rendered, _)| validated::without_schema(rendered, false));
    for line in gaps.collect::<BTreeSet<_>>().iter().take(MAX_REASONS) {
        let _ = writeln!(out, "{line}");
    }
}

fn unrendered(out: &mut String, reasons: &[(String, usize)], indent: &str, verbose: bool) {
    let shown = if verbose { reasons.len() } else { MAX_REASONS };
    for (reason, number) in reasons.iter().take(shown) {
        let _ = writeln!(
            out,
            "{indent}  not rendered: {number} × {}",
            abridge(reason)
        );
    }
    if reasons.len() > shown {
        let rest = reasons
            .iter()
            .skip(shown)
            .map(|(_, number)| number)
            .sum::<usize>();
        let _ = writeln!(
            out,
            "{indent}  not rendered: {rest} more (-v lists the reasons)"
        );
    }
}

/// Writes each assumption with its location.
fn assumptions(
    out: &mut String,
    rendered: &RenderedEntrypoint,
    source_map: &SourceMap,
    indent: &str,
) {
    for assumed in &rendered.assumptions {
        let _ = write!(out, "{indent}assumed: {}", clean(&assumed.message));
        if let Some(at) = source_map.location(assumed.span) {
            let _ = write!(out, " [{}:{}]", clean(&at.file), at.line);
        }
        out.push('\n');
    }
}

/// Writes the number of `externals` entries, and those that no entrypoint uses.
fn externals(out: &mut String, results: &[EntrypointResult]) {
    let Some((first, rest)) = results
        .split_first()
        .filter(|(first, _)| first.externals > 0)
    else {
        return;
    };
    let entries = first.externals;
    let noun = if entries == 1 { "entry" } else { "entries" };
    let _ = write!(out, "externals: {entries} {noun} assumed to exist");
    let unused = first.unused_externals.iter();
    let unused: Vec<_> = unused
        .filter(|unused| {
            rest.iter()
                .all(|other| other.unused_externals.contains(unused))
        })
        .map(|unused| clean(&unused.what))
        .collect();
    if !unused.is_empty() {
        let _ = write!(out, ", unused: {}", abridge(&unused.join(", ")));
    }
    out.push('\n');
}

/// Summarises the component counts and rendering results in one line.
pub(crate) fn components(components: &[Component]) -> String {
    let of = |kind| components.iter().filter(|c| c.key.kind == kind).count();
    let objects: usize = components.iter().map(|c| c.objects().len()).sum();
    let rendered = components.iter().filter(|c| c.is_rendered()).count();
    let failed = components
        .iter()
        .filter(|c| matches!(c.state, State::Failed(_)))
        .count();
    let suspended = components.iter().filter(|c| c.suspended).count();
    let kinds: Vec<_> = ComponentKind::ALL
        .iter()
        .filter(|kind| of(**kind) > 0)
        .map(|kind| count(of(*kind), kind.name()))
        .collect();
    let kinds = kinds.join(", ");
    let mut line = format!(
        "{kinds}: {rendered} rendered ({})",
        count(objects, "object")
    );
    if failed > 0 {
        let _ = write!(line, ", {failed} failed");
    }
    if suspended > 0 {
        let _ = write!(line, ", {suspended} suspended");
    }
    line
}

/// Counts unrendered components by reason, most frequent first.
fn unrendered_reasons<'a>(
    components: impl IntoIterator<Item = &'a Component>,
) -> Vec<(String, usize)> {
    let mut reasons: BTreeMap<String, usize> = BTreeMap::new();
    for component in components {
        if let State::Opaque(reason) | State::Partial(_, reason) = &component.state {
            *reasons.entry(reason.to_string()).or_default() += 1;
        }
    }
    let mut reasons: Vec<_> = reasons.into_iter().collect();
    reasons.sort_by(|a, b| b.1.cmp(&a.1).then_with(|| a.0.cmp(&b.0)));
    reasons
}

/// Returns the errors that concern the bootstrap rather than a change or an observed cluster.
fn errors(result: &EntrypointResult) -> impl Iterator<Item = &Finding> {
    result.findings.iter().filter(|finding| {
        finding.severity == Severity::Error
            && finding.status != Some(lint::Status::Transition)
            && !finding.rule.starts_with("FL-O")
    })
}

/// Returns the errors that keep the bootstrap from converging. Two owners of one object, backends,
/// assertions, slowness and findings that only the configuration raises to errors block nothing.
pub(crate) fn blocking_errors(result: &EntrypointResult) -> impl Iterator<Item = &Finding> {
    let is_blocked = result.timing.as_ref().is_none_or(|timing| timing.never > 0);
    errors(result).filter(move |finding| match finding.rule {
        _ if finding.evidence == lint::Evidence::Advice => false,
        "FL-A001" | "FL-A002" | "FL-C002" | "FL-G003" | "FL-R011" | "FL-R017" => false,
        // These block only the components that wait for the affected object.
        "FL-R001" | "FL-R002" | "FL-R012" | "FL-R014" => is_blocked,
        // One of two objects is rejected. The graph blocks neither, because timing decides which.
        "FL-R021" | "FL-R022" => finding.evidence == lint::Evidence::Authoritative,
        id => is_blocked || lint::find(id).is_some_and(|rule| rule.severity == Severity::Error),
    })
}

/// States in one line whether the bootstrap converges, and how long it takes.
pub(crate) fn bootstrap(result: &EntrypointResult) -> Option<String> {
    let never = result.timing.as_ref().map_or(0, |timing| timing.never);
    if blocking_errors(result).next().is_some() {
        let mut line = String::from("bootstrap: does not converge");
        if never > 0 {
            let _ = write!(line, ", {} cannot become ready", count(never, "component"));
        }
        if blocking_errors(result).all(|finding| finding.rebuild_only) {
            line.push_str(" (a running cluster is not affected)");
        }
        return Some(line);
    }
    let timing = result.timing.as_ref()?;
    let mut line = format!(
        "bootstrap: converges{}",
        crate::assumptions::condition(timing.assumptions)
    );
    if never > 0 {
        let _ = write!(
            line,
            ", except for {} (suspended, or blocked without a reported error)",
            count(never, "component")
        );
    }
    let remaining = errors(result).count();
    if remaining > 0 {
        let _ = write!(line, ", but has {}", count(remaining, "non-blocking error"));
    }
    let _ = write!(line, "; {}", worst_case(timing));
    if timing.best > 0 {
        let _ = write!(line, ", best case {}", duration(timing.best));
    }
    Some(line)
}
