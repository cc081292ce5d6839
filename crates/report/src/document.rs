//! Builds the JSON report of a run.

use lint::{Detail, Evidence, Finding, FindingSource, Fix, Severity};
use model::{Component, Problem, RenderedEntrypoint, State};
use yaml::SourceMap;

use crate::Run;
use crate::coverage::Coverage;
use crate::graph::labels::truncate;
use crate::json::*;
use crate::order::{LocatedFinding, locate_sorted};

/// The maximum length of `notRendered`, which can quote every schema violation of a chart.
const MAX_REASON_CHARS: usize = 500;

/// Renders the run as a JSON document with a trailing newline.
pub fn json(run: &Run<'_>) -> String {
    json_with_assumptions(run, &[])
}

/// Like [`json`], and also lists the assumed resources of each entrypoint.
pub fn json_with_assumptions(run: &Run<'_>, assumptions: &[&[link::Assumption]]) -> String {
    json_with_impact(run, assumptions, &[])
}

/// Like [`json_with_assumptions`], with the impact of a change on each entrypoint.
pub fn json_with_impact(
    run: &Run<'_>,
    assumptions: &[&[link::Assumption]],
    impacts: &[impact::Impact],
) -> String {
    json_with_shard(run, assumptions, impacts, None)
}

/// Like [`json_with_impact`], with the section that identifies a shard.
pub fn json_with_shard(
    run: &Run<'_>,
    assumptions: &[&[link::Assumption]],
    impacts: &[impact::Impact],
    shard: Option<crate::ShardResult>,
) -> String {
    render(run, &Coverage::default(), assumptions, impacts, shard)
}

/// Renders the run with the given coverage.
pub fn render(
    run: &Run<'_>,
    coverage: &Coverage,
    assumptions: &[&[link::Assumption]],
    impacts: &[impact::Impact],
    shard: Option<crate::ShardResult>,
) -> String {
    let mut document = Document::of(run);
    document.shard = shard;
    for (entrypoint, impact) in document.entrypoints.iter_mut().zip(impacts) {
        entrypoint.impact = Some(impact.clone());
    }
    for (entrypoint, assumptions) in document.entrypoints.iter_mut().zip(assumptions) {
        for link::Assumption {
            claim, evidence, ..
        } in *assumptions
        {
            let (file, line) = evidence.location(&run.repository.texts).unzip();
            entrypoint.assumptions.push(NoticeResult {
                basis: Some(evidence.basis.name().into()),
                message: format!("{claim}: {}", evidence.reason),
                file: file.map(String::from),
                line,
            });
        }
    }
    let document = Report {
        document,
        not_checked: coverage.clone(),
        flux_objects: coverage.1,
    };
    // Serialising plain structs of strings and numbers into memory cannot fail.
    let mut text = serde_json::to_string_pretty(&document).unwrap_or_default();
    text.push('\n');
    text
}

/// The JSON Schema of [`Document`].
pub fn json_schema() -> serde_json::Value {
    let settings = schemars::generate::SchemaSettings::draft2020_12().for_serialize();
    let generator = settings.into_generator();
    let schema = generator.into_root_schema_for::<Report>();
    schema.to_value()
}

impl Document {
    /// Builds the document for a run.
    pub fn of(run: &Run<'_>) -> Document {
        let source_map = &run.repository.texts;
        let worlds = run.repository.worlds.iter().zip(&run.judged);
        Document {
            version: run.version.into(),
            schema_version: SCHEMA_VERSION,
            elapsed_ms: u64::try_from(run.elapsed.as_millis()).unwrap_or(u64::MAX),
            entrypoints: worlds.map(|(w, j)| entrypoint(w, j, source_map)).collect(),
            notices: (run.notices.iter())
                .map(|notice| notice_at(&notice.message, notice.span, source_map))
                .collect(),
            shard: None,
        }
    }
}

fn entrypoint(
    rendered: &RenderedEntrypoint,
    result: &lint::EntrypointResult,
    source_map: &SourceMap,
) -> EntrypointResult {
    EntrypointResult {
        entrypoint: directory(&rendered.entrypoint),
        kube_release: result.kube_release.as_ref().map(ToString::to_string),
        objects_without_schema: validation::missing_schemas(rendered)
            .iter()
            .map(|kind| kind.objects)
            .sum(),
        assumptions: (rendered.assumptions.iter())
            .map(|assumed| notice_at(&assumed.message, Some(assumed.span), source_map))
            .collect(),
        converges: crate::summary::blocking_errors(result).next().is_none(),
        externals: ExternalsResult {
            entries: result.externals,
            unused: (result.unused_externals.iter())
                .map(|unused| notice_at(&unused.what, Some(unused.span), source_map))
                .collect(),
        },
        findings: (locate_sorted(&result.findings, source_map).iter())
            .map(|located| finding(located, source_map))
            .collect(),
        timing: result.timing.as_ref().map(timing),
        impact: None,
        components: (rendered.components.iter())
            .filter(|_| !rendered.standalone)
            .map(|component_| component(component_, rendered))
            .collect(),
    }
}

/// Formats a repository-relative directory, using `.` for the root.
pub(crate) fn directory(path: &str) -> String {
    if path.is_empty() { "." } else { path }.into()
}

pub(crate) fn notice_at(
    message: &str,
    span: Option<yaml::Span>,
    source_map: &SourceMap,
) -> NoticeResult {
    let location = span.and_then(|span| source_map.location(span));
    NoticeResult {
        basis: None,
        message: message.into(),
        file: location.as_ref().map(|at| at.file.to_string()),
        line: location.map(|at| at.line),
    }
}

pub(crate) fn finding(located: &LocatedFinding<'_>, source_map: &SourceMap) -> FindingResult {
    let Finding {
        rule,
        name,
        severity,
        evidence,
        source,
        entrypoint,
        components,
        object,
        span: _,
        message,
        details,
        help,
        fix,
        external: _,
        key: _,
        rebuild_only,
        status,
        cause: _,
        members: _,
    } = located.finding;
    let components: Vec<String> = components.iter().map(ToString::to_string).collect();
    let location = located.location.as_ref();
    FindingResult {
        rule: (*rule).into(),
        name: (*name).into(),
        severity: (*severity).into(),
        evidence: (*evidence).into(),
        source: (*source).into(),
        entrypoint: directory(entrypoint),
        component: components.first().cloned().unwrap_or_default(),
        components,
        object: object.as_ref().map(ToString::to_string),
        file: location.map(|at| at.file.to_string()),
        line: location.map(|at| at.line),
        column: location.map(|at| at.column),
        message: message.to_string(),
        detail: details.iter().map(|d| detail(d, source_map)).collect(),
        help: help.as_ref().map(ToString::to_string),
        fix: fix.iter().filter_map(|f| fix_of(f, source_map)).collect(),
        existing: status.map(|status| status == lint::Status::Existing),
        scope: rebuild_only.then(|| "bootstrap".into()),
    }
}

fn detail(detail: &Detail, source_map: &SourceMap) -> DetailResult {
    let location = detail.span.and_then(|span| source_map.location(span));
    DetailResult {
        message: detail.message.to_string(),
        file: location.as_ref().map(|at| at.file.to_string()),
        line: location.map(|at| at.line),
        component: detail.component.as_ref().map(ToString::to_string),
    }
}

fn fix_of(fix: &Fix, source_map: &SourceMap) -> Option<FixResult> {
    let location = source_map.location(fix.span)?;
    Some(FixResult {
        file: location.file.to_string(),
        start: location.span.start,
        end: location.span.end,
        text: fix.text.to_string(),
    })
}

pub(crate) fn timing(timing: &link::Timing) -> TimingResult {
    TimingResult {
        complete: timing.complete,
        bound: timing.bound,
        best: timing.best,
        critical_path: (timing.chain.iter())
            .map(|step| PathStepResult {
                event: step.event.to_string(),
                at: step.at,
                added: step.added,
                reason: step.reason.to_string(),
            })
            .collect(),
        events: (timing.events.iter())
            .map(|window| EventResult {
                event: window.event.to_string(),
                earliest: window.earliest,
                latest: window.latest,
                slack: window.slack,
            })
            .collect(),
    }
}

fn component(component: &Component, rendered: &RenderedEntrypoint) -> ComponentResult {
    let parent = component.parents.first();
    let parent = parent.and_then(|index| rendered.components.get(*index));
    let path = component.path().map(ToString::to_string);
    let mode = component.key.kind.renderer();
    let source = component.source.as_ref();
    ComponentResult {
        component: component.key.to_string(),
        parent: parent.map(|parent| parent.key.to_string()),
        cluster: Some(component.cluster.to_string()).filter(|cluster| !cluster.is_empty()),
        source: source.map(|s| format!("{}/{}/{}", s.kind, s.namespace, s.name)),
        path,
        render_mode: component.is_rendered().then(|| mode.into()),
        suspended: component.suspended,
        rendered: component.is_rendered(),
        objects: component.objects().len(),
        not_rendered: match &component.state {
            State::Opaque(reason) | State::Partial(_, reason) => {
                Some(truncate(reason, MAX_REASON_CHARS))
            }
            _ => None,
        },
        error: match &component.state {
            State::Failed(_) => Some(failure(component)),
            _ => None,
        },
    }
}

/// Returns a one-line reason why Flux will fail to render the component.
fn failure(component: &Component) -> String {
    let cause = component.problems.iter().find_map(|problem| match problem {
        Problem::PathMissing { path, .. } => Some(format!("{path}: no such directory")),
        Problem::Build { message, .. } => Some(message.to_string()),
        Problem::UndefinedVariable { name, strict, .. } => {
            strict.then(|| format!("variable not set: {name}"))
        }
        Problem::MissingSubstituteSource { reference } => {
            Some(format!("{} {} not found", reference.kind, reference.name))
        }
        Problem::UnsupportedExpression { message, .. }
        | Problem::SubstitutedTextInvalid { message, .. } => Some(message.to_string()),
        Problem::InvalidVariableName { name, .. } => {
            Some(format!("`{name}` is not a valid variable name"))
        }
        Problem::EncryptedWithoutDecryption { object, .. } => Some(format!(
            "{object} is encrypted, but `spec.decryption` is not set"
        )),
        _ => None,
    });
    cause.unwrap_or_else(|| "rendering failed".into())
}

impl From<Severity> for SeverityName {
    fn from(severity: Severity) -> Self {
        match severity {
            Severity::Error => SeverityName::Error,
            Severity::Warning => SeverityName::Warning,
            Severity::Info => SeverityName::Info,
        }
    }
}

impl From<Evidence> for EvidenceName {
    fn from(evidence: Evidence) -> Self {
        match evidence {
            Evidence::Authoritative => EvidenceName::Authoritative,
            Evidence::Heuristic => EvidenceName::Heuristic,
            Evidence::Advice => EvidenceName::Advice,
        }
    }
}

impl From<FindingSource> for SourceName {
    fn from(source: FindingSource) -> Self {
        match source {
            FindingSource::Graph => SourceName::Graph,
            FindingSource::Render => SourceName::Render,
            FindingSource::CoreSchema => SourceName::CoreSchema,
            FindingSource::Crd => SourceName::Crd,
            FindingSource::Catalog => SourceName::Catalog,
            FindingSource::Policy => SourceName::Policy,
            FindingSource::Timing => SourceName::Timing,
        }
    }
}
