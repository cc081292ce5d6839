//! Rebuilds the input of the renderers from the reports of all shards.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::iter::{repeat, repeat_n};
use std::sync::Arc;
use std::time::Duration;

use impact::Impact;
use lint::{EntrypointResult, Evidence, FindingKey, Notice, Severity};
use model::{
    ComponentKey, ComponentKind, Identity, Object, Rendered, RenderedEntrypoint, Repository, Spec,
    Versions,
};
use serde::Deserialize;
use yaml::{Node, Span};

use super::sources::Sources;
use super::{
    AssumedResource, At, Component, Entrypoint, Finding, Position, State, Status, StoredRun, Timing,
};
use crate::Run;
use crate::coverage::Coverage;
use crate::document::directory;
use crate::merge::{MergeError, MergedReport, ShardRun, entrypoint};
use crate::view::{FixOffer, InitOffer, View};

/// The maximum number of objects in a fleet, which keeps a damaged count from exhausting memory.
const MAX_OBJECTS: u64 = 1 << 27;

const RUN_AGAIN: &str = "run the shards and the merge with the same fluxlint, or use --format json";

/// The merged run. Its repository has placeholders for objects, and blank files.
pub struct Restored {
    /// The gaps of all shards.
    pub coverage: Coverage,
    /// The impact on each entrypoint; empty without a base.
    pub impacts: Vec<Impact>,
    elapsed: Duration,
    repository: Repository,
    results: Vec<EntrypointResult>,
    assumptions: Vec<Vec<link::Assumption>>,
    notices: Vec<Notice>,
    paths: BTreeMap<String, String>,
    can_fail: HashSet<Class>,
    requested_advice: BTreeSet<String>,
    new_assumptions: Vec<link::Assumption>,
    init: Option<InitOffer>,
    fixes: Option<FixOffer>,
}

/// The properties, other than the severity, that decide whether a finding fails a run.
type Class = (&'static str, Evidence, Option<lint::Status>);

fn class(finding: &lint::Finding) -> Class {
    (finding.rule, finding.evidence, finding.status)
}

impl Restored {
    /// Returns the run for the renderers.
    pub fn run(&self) -> Run<'_> {
        Run {
            version: model::internal::PROGRAM_VERSION,
            elapsed: self.elapsed,
            repository: &self.repository,
            judged: self.results.clone(),
            notices: self.notices.clone(),
        }
    }

    /// Returns the settings of the human-readable reports.
    pub fn view(&self, verbose: bool) -> View<'_> {
        View {
            verbose,
            requested_advice: self.requested_advice.iter().map(String::as_str).collect(),
            new_assumptions: &self.new_assumptions,
            omitted: None,
            init: self.init,
            fixes: self.fixes,
        }
    }

    /// Returns the assumed resources of each entrypoint.
    pub fn assumptions(&self) -> Vec<&[link::Assumption]> {
        self.assumptions.iter().map(Vec::as_slice).collect()
    }

    /// Converts a file name into a path from the root of the Git repository.
    pub fn git_path(&self, file: &str) -> String {
        self.paths.get(file).map_or(file, String::as_str).into()
    }

    /// Whether a finding of the run fails it with the given threshold.
    pub fn is_failure(&self, finding: &lint::Finding, threshold: Severity) -> bool {
        finding.severity >= threshold && self.can_fail.contains(&class(finding))
    }
}

/// Rebuilds the run of all shards.
///
/// # Errors
///
/// Fails if a report is damaged, or was written by another version of fluxlint.
pub fn restore(merged: &MergedReport) -> Result<Restored, MergeError> {
    let error = |cause: String| MergeError {
        cause: Some(cause),
        ..MergeError::new("cannot merge the reports into this format", RUN_AGAIN)
    };
    let (theirs, ours) = (&merged.version, model::internal::PROGRAM_VERSION);
    if theirs != ours {
        let cause = format!("they were written by fluxlint {theirs}, and this is {ours}");
        return Err(error(cause));
    }
    let parse = |ShardRun { name, run, .. }: &ShardRun| {
        let run = (run.as_ref()).ok_or_else(|| error(format!("{name} lacks `shard.run`")))?;
        StoredRun::deserialize(run)
            .map_err(|cause| error(format!("`shard.run` of {name} is invalid: {cause}")))
    };
    let runs: Vec<_> = merged.shards.iter().map(parse).collect::<Result<_, _>>()?;
    rebuild(merged, &runs).ok_or_else(|| error("`shard.run` of a report is damaged".into()))
}

fn rebuild(merged: &MergedReport, runs: &[StoredRun]) -> Option<Restored> {
    let entrypoints = runs.iter().flat_map(|run| &run.entrypoints);
    let components = entrypoints.flat_map(|stored| &stored.components);
    if components.map(|one| u64::from(one.objects)).sum::<u64>() > MAX_OBJECTS {
        return None;
    }
    let mut sources = Sources::new(runs.iter().flat_map(|run| &run.positions))?;
    let mut restored = Restored {
        coverage: merged.not_checked.clone(),
        impacts: (merged.entrypoints.iter())
            .map_while(|result| serde_json::to_value(result.get("impact")?).ok())
            .map(|impact| impact::internal::parse_impact(&impact))
            .collect::<Option<_>>()?,
        elapsed: Duration::from_millis(merged.elapsed_ms),
        repository: Repository {
            texts: sources.map.clone(),
            worlds: Vec::new(),
        },
        results: Vec::new(),
        assumptions: Vec::new(),
        notices: notices(merged, runs, &sources),
        paths: runs.iter().flat_map(|run| run.paths.clone()).collect(),
        can_fail: HashSet::new(),
        requested_advice: runs
            .iter()
            .flat_map(|run| run.requested_advice.clone())
            .collect(),
        new_assumptions: assumptions(runs.iter().flat_map(|run| &run.new_assumptions))?,
        init: init_offer(runs),
        fixes: runs.iter().find_map(|run| run.fixes),
    };
    let mut by_path = HashMap::new();
    for (run, shard) in runs.iter().zip(&merged.shards) {
        let all = run.entrypoints.iter();
        by_path.extend(all.map(|stored| (directory(&stored.path), (stored, run, shard))));
    }
    for result in &merged.entrypoints {
        let (stored, run, shard) = by_path.remove(&entrypoint(result))?;
        let mut builder = Builder {
            sources: &mut sources,
            positions: &run.positions,
            can_fail: &mut restored.can_fail,
        };
        restored.repository.worlds.push(builder.rendered(stored)?);
        (restored.results).push(builder.result(stored, &shard.confirmed)?);
        (restored.assumptions).push(assumptions(stored.assumed_resources.iter())?);
    }
    Some(restored)
}

fn assumptions<'a>(
    all: impl Iterator<Item = &'a AssumedResource>,
) -> Option<Vec<link::Assumption>> {
    all.map(|one| {
        let location = (one.location.as_ref()).map(|(file, line)| (file.as_str(), *line));
        link::internal::stored_assumption(&one.claim, &one.basis, &one.reason, location)
    })
    .collect()
}

/// Returns the best offer of any shard. As in `check`, there is none if a baseline hides findings.
fn init_offer(runs: &[StoredRun]) -> Option<InitOffer> {
    let offers = runs.iter().filter_map(|run| run.init);
    let best = offers.max_by_key(|offer| offer.resolves_error)?;
    let mut entrypoints = runs.iter().flat_map(|run| &run.entrypoints);
    (entrypoints.all(|stored| stored.suppressed == 0)).then_some(InitOffer {
        resolves_error: best.resolves_error,
        has_config: best.has_config,
    })
}

/// Returns the notices of the merged JSON report, which lacks their columns.
fn notices(merged: &MergedReport, runs: &[StoredRun], sources: &Sources) -> Vec<Notice> {
    let located = runs.iter().flat_map(|run| {
        run.notices.iter().filter_map(|notice| {
            let at = run.positions.get(notice.at?)?;
            let key = (notice.message.as_str(), at.file.as_str(), at.line.into());
            Some((key, sources.span(at)?))
        })
    });
    let spans: HashMap<(&str, &str, u64), Span> = located.collect();
    let notices = merged.notices.iter().map(|notice| {
        let message = notice.text("message").unwrap_or_default();
        let location = notice.text("file").zip(notice.scalar("line").as_u64());
        Notice {
            message: message.into(),
            span: location.and_then(|(file, line)| spans.get(&(message, file, line)).copied()),
        }
    });
    notices.collect()
}

/// Converts the entrypoints of one shard.
struct Builder<'a> {
    sources: &'a mut Sources,
    positions: &'a [Position],
    can_fail: &'a mut HashSet<Class>,
}

impl Builder<'_> {
    fn span(&self, at: At) -> Option<Span> {
        self.sources.span(self.positions.get(at?)?)
    }

    /// Creates an object that has only a type and a location.
    fn placeholder(&self, api_version: &str, kind: &str, at: At) -> Option<Arc<Object>> {
        let node = Node::map([
            ("apiVersion", Node::string(api_version)),
            ("kind", Node::string(kind)),
            ("metadata", Node::map([("name", Node::string("-"))])),
        ]);
        Object::new(node.at(self.span(at).unwrap_or_default())).map(Arc::new)
    }

    fn rendered(&self, stored: &Entrypoint) -> Option<RenderedEntrypoint> {
        // The renderers count the objects of each component, and those without a schema by kind.
        let mut without_schema = Vec::new();
        for (api_version, kind, number) in &stored.without_schema {
            let object = self.placeholder(api_version, kind, stored.first_object)?;
            without_schema.push(repeat_n(object, *number as usize));
        }
        let other = self.placeholder("v1", "ConfigMap", stored.first_object)?;
        let mut objects = without_schema.into_iter().flatten().chain(repeat(other));
        let (kubernetes, flux) = (&stored.kubernetes, &stored.flux);
        let mut versions =
            Versions::default().within(kubernetes.minors.clone(), flux.minors.clone());
        versions.kubernetes_is_guess = kubernetes.is_guess;
        versions.flux_is_guess = flux.is_guess;
        Some(RenderedEntrypoint {
            entrypoint: stored.path.as_str().into(),
            components: (stored.components.iter())
                .map(|component| self.component(component, &mut objects))
                .collect(),
            assumptions: (stored.assumptions.iter())
                .map(|one| model::Assumption {
                    message: one.message.as_str().into(),
                    span: self.span(one.at).unwrap_or_default(),
                })
                .collect(),
            versions,
            guessed: stored.is_guessed,
            ..RenderedEntrypoint::default()
        })
    }

    fn component(
        &self,
        stored: &Component,
        objects: impl Iterator<Item = Arc<Object>>,
    ) -> model::Component {
        let key = component_key(&stored.key);
        let objects = objects.take(stored.objects as usize).collect();
        let rendered = Rendered { objects };
        model::Component {
            object: self.placeholder("", key.kind.name(), stored.at),
            key,
            home: Default::default(),
            cluster: Default::default(),
            parents: Vec::new(),
            spec: Spec::Kustomization(Box::default()),
            source: None,
            suspended: stored.is_suspended,
            state: match &stored.state {
                State::Rendered => model::State::Rendered(rendered),
                State::Partial(reason) => model::State::Partial(rendered, reason.as_str().into()),
                State::Opaque(reason) => model::State::Opaque(reason.as_str().into()),
                State::Failed => model::State::Failed(rendered),
            },
            problems: Vec::new(),
            substitutes_from: Vec::new(),
        }
    }

    fn result(
        &mut self,
        stored: &Entrypoint,
        confirmed: &BTreeSet<String>,
    ) -> Option<EntrypointResult> {
        Some(EntrypointResult {
            kube_release: Some(format!("1.{}", stored.kubernetes.minors.end()).into()),
            findings: (stored.findings.iter())
                .filter(|one| (one.claim.as_ref()).is_none_or(|claim| confirmed.contains(claim)))
                .map(|finding| self.finding(finding, &stored.path))
                .collect::<Option<_>>()?,
            timing: stored.timing.as_ref().map(timing),
            externals: stored.externals,
            unused_externals: (stored.unused_externals.iter())
                .map(|one| link::UnusedExternal {
                    what: one.message.as_str().into(),
                    span: self.span(one.at).unwrap_or_default(),
                })
                .collect(),
            left_out: stored.suppressed as usize,
        })
    }

    fn finding(&mut self, stored: &Finding, entrypoint: &str) -> Option<lint::Finding> {
        let rule = lint::find(&stored.rule)?;
        let members = stored.members.iter().map(|one| {
            let mut member = lint::Member::default();
            member.first_note = one.first_note.map(|index| index.min(stored.details.len()));
            member.status = one.status.map(status);
            member.is_external = one.is_external;
            let note = one.doubt_note.and_then(|index| stored.details.get(index));
            member.doubt = note.map(|note| note.located.message.as_str().into());
            member.fixability = one.fixability;
            member
        });
        let mut finding = lint::Finding {
            rule: rule.id,
            name: rule.name,
            severity: stored.severity,
            evidence: stored.evidence,
            source: stored.source,
            entrypoint: entrypoint.into(),
            components: (stored.components.iter())
                .map(|key| component_key(key))
                .collect(),
            object: stored.object.as_ref().map(identity),
            span: self.span(stored.origin),
            message: stored.located.message.as_str().into(),
            details: (stored.details.iter())
                .map(|detail| lint::Detail {
                    message: detail.located.message.as_str().into(),
                    span: self.span(detail.located.at),
                    component: detail.component.as_deref().map(component_key),
                })
                .collect(),
            help: stored.help.as_deref().map(Into::into),
            fix: (stored.fix.iter())
                .map(|fix| lint::Fix {
                    span: self.sources.span_of_fix(fix),
                    text: fix.text.as_str().into(),
                })
                .collect(),
            external: None,
            key: FindingKey::new(&stored.key),
            rebuild_only: stored.is_rebuild_only,
            cause: stored.cause.as_deref().map(Into::into),
            members: members.collect(),
            status: stored.status.map(status),
        };
        if let Some(span) = self.span(stored.located.at) {
            // The stored notes already describe a move.
            lint::internal::place(&mut finding, span, false, false);
        }
        (self.can_fail).extend(stored.can_fail.then(|| class(&finding)));
        Some(finding)
    }
}

/// Parses `[Kind/]namespace/name`.
fn component_key(text: &str) -> ComponentKey {
    let with_kind = text.split_once('/').and_then(|(kind, rest)| {
        Some((ComponentKind::from_name(kind)?, rest)).filter(|_| rest.contains('/'))
    });
    let (kind, rest) = with_kind.unwrap_or((ComponentKind::Kustomization, text));
    let (namespace, name) = rest.split_once('/').unwrap_or(("", rest));
    ComponentKey {
        kind,
        namespace: namespace.into(),
        name: name.into(),
    }
}

fn identity([group, version, text]: &[String; 3]) -> Identity {
    let (kind, rest) = text.split_once('/').unwrap_or((text, ""));
    let (namespace, name) = (rest.split_once('/'))
        .filter(|(namespace, _)| !namespace.is_empty())
        .unwrap_or(("", rest));
    Identity {
        group: group.as_str().into(),
        version: version.as_str().into(),
        kind: kind.into(),
        namespace: namespace.into(),
        name: name.into(),
    }
}

fn status(stored: Status) -> lint::Status {
    match stored {
        Status::New => lint::Status::New,
        Status::Existing => lint::Status::Existing,
        Status::Transition => lint::Status::Transition,
    }
}

fn timing(stored: &Timing) -> link::Timing {
    link::Timing {
        complete: stored.is_complete,
        bound: stored.bound,
        one_try: stored.one_try,
        critical: stored.one_try,
        best: stored.best,
        unlimited: Vec::new(),
        chain: Vec::new(),
        events: Vec::new(),
        lanes: Vec::new(),
        never: stored.never,
        assumptions: stored.assumptions,
        blocked: Vec::new(),
        workers: Vec::new(),
        pickup: None,
        measured: stored.measured,
    }
}
