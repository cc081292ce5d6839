//! Builds the JSON report of a run.

use lint::{Evidence, FindingSource, Severity};

use crate::Run;
use crate::graph::labels::truncate;
use crate::json::{self, *};
use crate::resolved::{Component, Detail, Entrypoint, Finding, Inputs, Notice, Report};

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
    let inputs = Inputs {
        assumptions,
        impacts,
        ..Inputs::of(run)
    };
    render(&Report::new(&inputs), shard)
}

/// Renders a report, with the section that identifies a shard.
pub fn render(report: &Report, shard: Option<crate::ShardResult>) -> String {
    let document = json::Report {
        document: Document {
            shard,
            ..document(report)
        },
        not_checked: report.coverage.clone(),
        flux_objects: report.coverage.1,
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
    let schema = generator.into_root_schema_for::<json::Report>();
    schema.to_value()
}

impl Document {
    /// Builds the document for a run.
    pub fn of(run: &Run<'_>) -> Document {
        document(&Report::of(run))
    }
}

fn document(report: &Report) -> Document {
    let entrypoints = report.entrypoints.iter().enumerate();
    let entrypoints = entrypoints.map(|(index, own)| entrypoint(own, report.impacts.get(index)));
    Document {
        version: report.version.clone(),
        schema_version: SCHEMA_VERSION,
        elapsed_ms: u64::try_from(report.elapsed.as_millis()).unwrap_or(u64::MAX),
        entrypoints: entrypoints.collect(),
        notices: report.notices.iter().map(notice).collect(),
        shard: None,
    }
}

fn entrypoint(entrypoint: &Entrypoint, impact: Option<&impact::Impact>) -> EntrypointResult {
    let assumed = entrypoint.assumed_resources.iter().map(|assumed| {
        let (file, line) = assumed.location.clone().unzip();
        NoticeResult {
            basis: Some(assumed.basis.name().into()),
            message: format!("{}: {}", assumed.claim, assumed.reason),
            file,
            line,
        }
    });

    let components = entrypoint
        .components
        .iter()
        .filter(|_| !entrypoint.is_standalone);
    EntrypointResult {
        entrypoint: entrypoint.name(),
        kube_release: entrypoint.kube_release.as_ref().map(ToString::to_string),
        objects_without_schema: entrypoint.objects_without_schema(),
        assumptions: entrypoint
            .assumptions
            .iter()
            .map(notice)
            .chain(assumed)
            .collect(),
        converges: crate::summary::blocking_errors(entrypoint).next().is_none(),
        externals: ExternalsResult {
            entries: entrypoint.externals,
            unused: entrypoint.unused_externals.iter().map(notice).collect(),
        },
        findings: entrypoint.findings.iter().map(finding).collect(),
        timing: entrypoint
            .stored_timing
            .clone()
            .or_else(|| entrypoint.timing.as_ref().map(timing)),
        impact: impact.cloned(),
        components: components.map(component).collect(),
    }
}

/// Formats a repository-relative directory, using `.` for the root.
pub(crate) fn directory(path: &str) -> String {
    if path.is_empty() { "." } else { path }.into()
}

pub(crate) fn notice(notice: &Notice) -> NoticeResult {
    NoticeResult {
        basis: None,
        message: notice.message.to_string(),
        file: notice.location.as_ref().map(|at| at.file.to_string()),
        line: notice.location.as_ref().map(|at| at.line),
    }
}

pub(crate) fn finding(finding: &Finding) -> FindingResult {
    let components: Vec<String> = finding.components.iter().map(ToString::to_string).collect();
    let location = finding.location.as_ref();
    let fixes = finding.fix.iter().cloned().map(|fix| FixResult {
        file: fix.file,
        start: fix.start,
        end: fix.end,
        text: fix.text,
    });
    FindingResult {
        rule: finding.rule.into(),
        name: finding.name.into(),
        severity: finding.severity.into(),
        evidence: finding.evidence.into(),
        source: finding.source.into(),
        entrypoint: directory(&finding.entrypoint),
        component: components.first().cloned().unwrap_or_default(),
        components,
        object: finding.object.as_ref().map(ToString::to_string),
        file: location.map(|at| at.file.to_string()),
        line: location.map(|at| at.line),
        column: location.map(|at| at.column),
        message: finding.message.to_string(),
        detail: finding.details.iter().map(detail).collect(),
        help: finding.help.as_ref().map(ToString::to_string),
        fix: fixes.collect(),
        existing: finding.status.map(|_| finding.is_existing()),
        scope: finding.rebuild_only.then(|| "bootstrap".into()),
    }
}

fn detail(detail: &Detail) -> DetailResult {
    DetailResult {
        message: detail.message.to_string(),
        file: detail.location.as_ref().map(|at| at.file.to_string()),
        line: detail.location.as_ref().map(|at| at.line),
        component: detail.component.as_ref().map(ToString::to_string),
    }
}

pub(crate) fn timing(timing: &link::Timing) -> TimingResult {
    TimingResult {
        complete: timing.complete,
        bound: timing.bound,
        best: timing.best,
        critical_path: timing
            .chain
            .iter()
            .map(|step| PathStepResult {
                event: step.event.to_string(),
                at: step.at,
                added: step.added,
                reason: step.reason.to_string(),
            })
            .collect(),
        events: timing
            .events
            .iter()
            .map(|window| EventResult {
                event: window.event.to_string(),
                earliest: window.earliest,
                latest: window.latest,
                slack: window.slack,
            })
            .collect(),
    }
}

fn component(component: &Component) -> ComponentResult {
    let inputs = &component.inputs;
    let source = inputs.source.as_ref();
    ComponentResult {
        component: component.key.to_string(),
        parent: inputs.parent.as_ref().map(ToString::to_string),
        cluster: Some(inputs.cluster.to_string()).filter(|cluster| !cluster.is_empty()),
        source: source.map(|s| format!("{}/{}/{}", s.kind, s.namespace, s.name)),
        path: inputs.path.as_ref().map(ToString::to_string),
        render_mode: component
            .is_rendered()
            .then(|| component.key.kind.renderer().into()),
        suspended: component.is_suspended,
        rendered: component.is_rendered(),
        objects: component.objects,
        not_rendered: component
            .gap()
            .map(|reason| truncate(reason, MAX_REASON_CHARS)),
        error: inputs.error.clone(),
    }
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
