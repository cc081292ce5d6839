//! Records the analysis of a shard.

use std::collections::HashMap;

use annotate_snippets::Renderer;
use lint::internal::{hashable, is_at_removed_line, origin};
use lint::{EntrypointResult, Notice};
use model::RenderedEntrypoint;
use yaml::{SourceMap, Span};

use super::{
    AssumedResource, At, Component, Detail, Entrypoint, Finding, Fix, InitOffer, Located, Member,
    Position, State, Status, StoredRun, Timing, Version,
};
use crate::ShardResult;
use crate::coverage::reach::{self, ReachedByFile};
use crate::document::directory;
use crate::entry::MapPath;
use crate::excerpt::Excerpts;
use crate::fingerprint::digest;
use crate::view::View;

/// Collects what `merge` needs to write the formats other than JSON.
pub struct Recorder<'a> {
    source_map: &'a SourceMap,
    paths: MapPath<'a>,
    redact: &'a dyn Fn(&str) -> String,
    can_fail: &'a dyn Fn(&lint::Finding) -> bool,
    excerpts: Excerpts<'a>,
    indices: HashMap<Span, usize>,
    run: StoredRun,
    reached: ReachedByFile,
}

impl<'a> Recorder<'a> {
    /// Creates a recorder. `redact` removes secrets from free text, and `can_fail` selects the
    /// findings that fail a run whose threshold they reach.
    pub fn new(
        source_map: &'a SourceMap,
        paths: MapPath<'a>,
        redact: &'a dyn Fn(&str) -> String,
        can_fail: &'a dyn Fn(&lint::Finding) -> bool,
    ) -> Self {
        Recorder {
            source_map,
            paths,
            redact,
            can_fail,
            excerpts: Excerpts::new(source_map, Renderer::plain()),
            indices: HashMap::new(),
            run: StoredRun::default(),
            reached: ReachedByFile::new(),
        }
    }

    /// Records a redacted entrypoint. Each deferred finding comes with its claim.
    pub fn entrypoint<'f>(
        &mut self,
        rendered: &RenderedEntrypoint,
        result: &'f EntrypointResult,
        assumptions: &[link::Assumption],
        deferred: impl Iterator<Item = (&'f lint::Finding, &'f String)>,
    ) {
        self.path(&directory(&rendered.entrypoint));
        let decided = result.findings.iter().map(|finding| (finding, None));
        let findings = decided.chain(deferred.map(|(finding, claim)| (finding, Some(claim))));
        let mut objects = rendered.components.iter().flat_map(|one| one.objects());
        let versions = rendered.versions;
        let entrypoint = Entrypoint {
            path: rendered.entrypoint.to_string(),
            is_guessed: rendered.guessed,
            kubernetes: Version {
                minors: versions.possible_kubernetes(),
                is_guess: versions.kubernetes_is_guess,
            },
            flux: Version {
                minors: versions.possible_flux(),
                is_guess: versions.flux_is_guess,
            },
            components: (rendered.components.iter())
                .map(|component| self.component(component))
                .collect(),
            first_object: objects.find_map(|object| self.position(object.node.span)),
            without_schema: (validation::missing_schemas(rendered).into_iter())
                .map(|one| (one.api_version, one.kind, saturated(one.objects)))
                .collect(),
            assumptions: (rendered.assumptions.iter())
                .map(|one| self.located(&one.message, Some(one.span)))
                .collect(),
            assumed_resources: assumptions.iter().map(|one| self.assumed(one)).collect(),
            findings: findings
                .map(|(finding, claim)| self.finding(finding, claim, rendered))
                .collect(),
            timing: result.timing.as_ref().map(|timing| Timing {
                is_complete: timing.complete,
                bound: timing.bound,
                one_try: timing.one_try,
                best: timing.best,
                never: timing.never,
                assumptions: timing.assumptions,
                measured: timing.measured,
            }),
            externals: result.externals,
            unused_externals: (result.unused_externals.iter())
                .map(|one| self.located(&one.what, Some(one.span)))
                .collect(),
            suppressed: saturated(result.left_out),
        };
        self.run.entrypoints.push(entrypoint);
        reach::add(
            &mut self.reached,
            reach::reached_by(rendered, self.source_map),
        );
    }

    /// Records the view and the locations of notices, and adds everything to the `shard` section.
    pub fn finish<'n>(
        mut self,
        notices: impl Iterator<Item = &'n Notice>,
        view: &View<'_>,
        section: &mut ShardResult,
    ) {
        self.run.requested_advice = view
            .requested_advice
            .iter()
            .map(ToString::to_string)
            .collect();
        self.run.new_assumptions = view
            .new_assumptions
            .iter()
            .map(|one| self.assumed(one))
            .collect();
        self.run.fixes = view.fixes;
        self.run.init = view.init.map(|offer| InitOffer {
            resolves_error: offer.resolves_error,
            has_config: offer.has_config,
        });
        self.run.notices = notices
            .map(|notice| self.located(&notice.message, notice.span))
            .collect();
        section.reached = self.reached;
        section.run = Some(self.run);
    }

    fn component(&mut self, component: &model::Component) -> Component {
        Component {
            key: component.key.to_string(),
            state: match &component.state {
                model::State::Rendered(_) => State::Rendered,
                model::State::Partial(_, reason) => State::Partial(reason.to_string()),
                model::State::Opaque(reason) => State::Opaque(reason.to_string()),
                model::State::Failed(_) => State::Failed,
            },
            objects: saturated(component.objects().len()),
            is_suspended: component.suspended,
            at: self.position(component.span()),
        }
    }

    fn assumed(&self, assumption: &link::Assumption) -> AssumedResource {
        let evidence = &assumption.evidence;
        AssumedResource {
            claim: assumption.claim.to_string(),
            basis: evidence.basis.name().into(),
            reason: evidence.reason.to_string(),
            location: (evidence.location(self.source_map)).map(|(file, line)| (file.into(), line)),
        }
    }

    fn finding(
        &mut self,
        finding: &lint::Finding,
        claim: Option<&String>,
        rendered: &RenderedEntrypoint,
    ) -> Finding {
        // SARIF quotes the Flux object of a finding without a location.
        let mut components = rendered.components.iter();
        let primary = components.find(|one| Some(&one.key) == finding.components.first());
        let mut spans = (finding.span.into_iter()).chain(primary.map(|one| one.span()));
        spans.find_map(|span| self.quote(span, is_at_removed_line(finding)));

        let redact = self.redact;
        let without_secrets = |text: &str| redact(&hashable(finding, text));
        Finding {
            rule: finding.rule.into(),
            severity: finding.severity,
            evidence: finding.evidence,
            source: finding.source,
            components: finding.components.iter().map(ToString::to_string).collect(),
            object: (finding.object.as_ref()).map(|one| {
                [
                    one.group.to_string(),
                    one.version.to_string(),
                    one.to_string(),
                ]
            }),
            located: self.located(&finding.message, finding.span),
            origin: origin(finding).and_then(|span| self.position(span)),
            details: (finding.details.iter())
                .map(|detail| Detail {
                    located: self.located(&detail.message, detail.span),
                    component: detail.component.as_ref().map(ToString::to_string),
                })
                .collect(),
            help: finding.help.as_ref().map(ToString::to_string),
            fix: finding.fix.iter().filter_map(|fix| self.fix(fix)).collect(),
            key: match finding.key_names() {
                names if names.is_empty() => vec![without_secrets(&finding.opaque_key())],
                names => names.into_iter().map(without_secrets).collect(),
            },
            is_rebuild_only: finding.rebuild_only,
            cause: (finding.cause.as_ref())
                .map(|cause| digest([without_secrets(cause).as_str()].into_iter())),
            members: (finding.members.iter())
                .map(|member| Member {
                    first_note: member.first_note,
                    status: member.status.map(status),
                    is_external: member.is_external,
                    doubt_note: finding
                        .details
                        .iter()
                        .position(|note| Some(&note.message) == member.doubt.as_ref()),
                    fixability: member.fixability,
                })
                .collect(),
            status: finding.status.map(status),
            can_fail: (self.can_fail)(finding),
            claim: claim.cloned(),
        }
    }

    fn fix(&mut self, fix: &lint::Fix) -> Option<Fix> {
        let location = self.source_map.location(fix.span)?;
        self.path(&location.file);
        Some(Fix {
            file: location.file.into(),
            start: location.span.start,
            end: location.span.end,
            text: fix.text.to_string(),
        })
    }

    fn located(&mut self, message: &str, span: Option<Span>) -> Located {
        Located {
            message: message.into(),
            at: span.and_then(|span| self.position(span)),
        }
    }

    /// Records the position of a span with its excerpt.
    fn quote(&mut self, span: Span, is_in_base: bool) -> At {
        let (index, location) = (self.position(span)?, self.source_map.location(span)?);
        let position = self.run.positions.get_mut(index)?;
        position.is_in_base |= is_in_base;
        if position.excerpt.is_none() {
            position.excerpt =
                (self.excerpts.get(&location)).map(|one| one.for_storage(self.redact));
        }
        Some(index)
    }

    fn position(&mut self, span: Span) -> At {
        let location = self.source_map.location(span)?;
        if let Some(index) = self.indices.get(&location.span) {
            return Some(*index);
        }
        let file = self.source_map.get(location.span.file)?;
        let index = self.run.positions.len();
        self.indices.insert(location.span, index);
        self.path(&location.file);
        self.run.positions.push(Position {
            file: location.file.into(),
            is_in_base: false,
            line: location.line,
            column: location.column,
            end_column: match file.line_column(location.span.end) {
                (line, column) if line == location.line => column,
                _ => location.column,
            },
            excerpt: None,
        });
        Some(index)
    }

    fn path(&mut self, file: &str) {
        let path = (self.paths)(file);
        if path != file {
            self.run.paths.insert(file.into(), path);
        }
    }
}

fn status(status: lint::Status) -> Status {
    match status {
        lint::Status::Existing => Status::Existing,
        lint::Status::Transition => Status::Transition,
        _ => Status::New,
    }
}

fn saturated(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}
