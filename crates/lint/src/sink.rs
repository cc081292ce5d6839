//! The API through which rules report findings.

use config::{Config, Level};
use ecow::{EcoString, eco_format};
use link::{Linked, ResourceRef};
use model::{ComponentKey, Identity};
use yaml::Span;

use crate::cluster::Observed;
use crate::deadlock::is_reported_elsewhere;
use crate::{
    Detail, Evidence, External, Finding, FindingKey, FindingSource, Fix, Rule, Severity, phrases,
};

/// Collects the findings of one rule and fills in the rule's metadata.
pub struct Sink<'a> {
    linked: &'a Linked<'a>,
    rule: &'static Rule,
    level: Option<Severity>,
    observed: Option<Observed<'a>>,
    findings: Vec<Finding>,
}

impl<'a> Sink<'a> {
    pub(crate) fn new(linked: &'a Linked<'a>, rule: &'static Rule) -> Self {
        Sink {
            linked,
            rule,
            level: severity(linked.config, rule),
            observed: None,
            findings: Vec::new(),
        }
    }

    /// Attaches the cluster state, for rules that compare findings with it.
    pub(crate) fn against(self, observed: Observed<'a>) -> Self {
        Sink {
            observed: Some(observed),
            ..self
        }
    }

    pub(crate) fn rule(&self) -> &'static Rule {
        self.rule
    }

    /// Returns the cluster state, if one was provided.
    pub(crate) fn observed(&self) -> Option<Observed<'a>> {
        self.observed
    }

    /// Starts a finding about a component that is not in the repository.
    pub(crate) fn report_key(
        &mut self,
        key: &ComponentKey,
        message: impl Into<EcoString>,
    ) -> FindingBuilder<'_, 'a> {
        let mut report = self.report([], message);
        report.finding.components.push(key.clone());
        report
    }

    /// Starts a finding about `components`, the primary one first. Identify it with
    /// [`FindingBuilder::key`] and record it with [`FindingBuilder::done`].
    pub fn report(
        &mut self,
        components: impl IntoIterator<Item = usize>,
        message: impl Into<EcoString>,
    ) -> FindingBuilder<'_, 'a> {
        let mut keys: Vec<ComponentKey> = Vec::new();
        for at in components {
            if let Some(component) = self.linked.component(at)
                && !keys.contains(&component.key)
            {
                keys.push(component.key.clone());
            }
        }
        let finding = Finding {
            rule: self.rule.id,
            name: self.rule.name,
            severity: self.rule.severity,
            evidence: self.rule.evidence,
            source: self.rule.question,
            entrypoint: self.linked.world.entrypoint.clone(),
            components: keys,
            object: None,
            span: None,
            message: message.into(),
            details: Vec::new(),
            help: None,
            fix: Vec::new(),
            external: None,
            key: FindingKey::default(),
        };
        FindingBuilder {
            sink: self,
            finding,
        }
    }

    pub(crate) fn into_findings(self) -> Vec<Finding> {
        self.findings
    }
}

/// Returns the configured severity override of a rule.
fn severity(config: &Config, rule: &Rule) -> Option<Severity> {
    match config.rules.level(rule.id, rule.name)? {
        Level::Error => Some(Severity::Error),
        Level::Warning => Some(Severity::Warning),
        Level::Info => Some(Severity::Info),
        // Disabled rules do not run.
        Level::Off => None,
    }
}

/// A builder for one finding.
#[must_use = "the finding is recorded only when `done` is called"]
pub struct FindingBuilder<'s, 'a> {
    sink: &'s mut Sink<'a>,
    finding: Finding,
}

impl FindingBuilder<'_, '_> {
    /// Appends a name or an object to the finding's [`FindingKey`].
    ///
    /// Add what distinguishes the finding from others of the rule, such as a component or a field
    /// path. Leave out counts, durations and prose.
    pub fn key(mut self, part: impl Into<FindingKey>) -> Self {
        self.finding.key.append(part.into());
        self
    }

    /// Overrides the rule's default severity.
    pub fn severity(mut self, severity: Severity) -> Self {
        self.finding.severity = severity;
        self
    }

    /// Overrides the rule's default evidence class.
    pub fn evidence(mut self, evidence: Evidence) -> Self {
        self.finding.evidence = evidence;
        self
    }

    /// Attributes the finding to a community schema, so that it is at most a warning.
    pub(crate) fn community(mut self) -> Self {
        self.finding.source = FindingSource::Catalog;
        self.evidence(Evidence::Heuristic)
    }

    /// Sets the location of the offending value.
    pub fn at(mut self, span: Span) -> Self {
        self.finding.span = Some(span).filter(|span| !span.is_none());
        self
    }

    /// Sets the affected object.
    pub fn object(mut self, identity: &Identity) -> Self {
        self.finding.object = Some(identity.clone());
        self
    }

    /// Adds a note.
    pub fn detail(self, message: impl Into<EcoString>) -> Self {
        self.push(message.into(), None, None)
    }

    /// Adds a note with a location.
    pub fn detail_at(self, message: impl Into<EcoString>, span: Span) -> Self {
        self.push(message.into(), Some(span), None)
    }

    /// Adds a note with a location and a component.
    pub fn detail_of(self, message: impl Into<EcoString>, span: Span, component: usize) -> Self {
        self.push(message.into(), Some(span), Some(component))
    }

    fn push(mut self, message: EcoString, span: Option<Span>, component: Option<usize>) -> Self {
        let component = component.and_then(|at| self.sink.linked.component(at));
        self.finding.details.push(Detail {
            message,
            span: span.filter(|span| !span.is_none()),
            component: component.map(|component| component.key.clone()),
        });
        self
    }

    /// Sets the suggested remedy.
    pub fn help(mut self, message: impl Into<EcoString>) -> Self {
        self.finding.help = Some(message.into());
        self
    }

    /// Adds a source edit that implements the remedy.
    pub fn fix(mut self, span: Span, text: impl Into<EcoString>) -> Self {
        if !span.is_none() {
            self.finding.fix.push(Fix {
                span,
                text: text.into(),
            });
        }
        self
    }

    /// Sets the `externals` entry that resolves the finding if the missing resource is created
    /// outside Git.
    pub fn external(mut self, external: Option<External>) -> Self {
        self.finding.external = external;
        self
    }

    /// Downgrades an error to a warning, with a note, if an unrendered component may provide
    /// one of `imports` in time.
    pub fn downgrade_if_unrendered(self, imports: &[usize]) -> Self {
        let linked = self.sink.linked;
        let (mut candidates, mut late) = (Vec::new(), Vec::new());
        for import in imports {
            let (in_time, too_late) = linked.partition_possible_producers(*import);
            candidates.extend(in_time);
            late.extend(too_late);
        }
        let report = self.late(&distinct(late), imports);
        let candidates = distinct(candidates);
        if candidates.is_empty() {
            return report;
        }
        let resource = resource(linked, imports);
        let plural = if candidates.len() == 1 { "was" } else { "were" };
        let lowered = report.finding.severity.min(Severity::Warning);
        let names = phrases::components(linked, &candidates);
        report.severity(lowered).push(
            eco_format!("not certain: {names} {plural} not rendered and may create {resource}"),
            single_span(linked, &candidates),
            None,
        )
    }

    /// Adds a note on unrendered components that run too late to provide the imports. If the
    /// only reason is a deadlock that is reported separately, this finding is downgraded.
    fn late(self, late: &[usize], imports: &[usize]) -> Self {
        if late.is_empty() {
            return self;
        }
        let linked = self.sink.linked;
        let resource = resource(linked, imports);
        if imports
            .iter()
            .all(|at| is_reported_as_deadlock(linked, *at))
        {
            let names = phrases::components(linked, late);
            let (are, wait) = match late.len() {
                1 => ("was", "is part"),
                _ => ("were", "are part"),
            };
            let lowered = self.finding.severity.min(Severity::Warning);
            return self.severity(lowered).push(
                eco_format!(
                    "not certain: {names} {are} not rendered and may create {resource}, but \
                     {wait} of a deadlock (FL-G002)"
                ),
                single_span(linked, late),
                None,
            );
        }
        let names = phrases::components(linked, late);
        let (are, wait) = match late.len() {
            1 => ("was", "it waits"),
            _ => ("were", "they wait"),
        };
        self.push(
            eco_format!(
                "{names} {are} not rendered, but cannot create {resource} in time: {wait} for \
                 the component that needs it"
            ),
            single_span(linked, late),
            None,
        )
    }

    /// Records the finding.
    pub fn done(self) {
        let template_note = self.template_note();
        let mut finding = self.finding;
        finding.details.extend(template_note);
        if let Some(level) = self.sink.level {
            finding.severity = level;
        }
        if finding.source == FindingSource::Catalog {
            finding.severity = finding.severity.min(Severity::Warning);
        }
        self.sink.findings.push(finding);
    }
}

impl FindingBuilder<'_, '_> {
    /// Returns a note naming the chart template of the affected object. The finding's own
    /// location is the HelmRelease, because the object has none in the repository.
    fn template_note(&self) -> Option<Detail> {
        let (key, identity) = (
            self.finding.components.first()?,
            self.finding.object.as_ref()?,
        );
        let mut components = self.sink.linked.world.components.iter();
        let component = components.find(|component| component.key == *key)?;
        let mut objects = component.objects().iter();
        let object = objects.find(|object| object.identity == *identity)?;
        let template = object.template.as_ref()?;
        let mentions_template = |detail: &Detail| detail.message.contains(template.path.as_str());
        let message = eco_format!(
            "rendered from `{}` of chart `{}`",
            template.path,
            template.chart
        );
        (!self.finding.details.iter().any(mentions_template)).then_some(Detail {
            message,
            span: None,
            component: Some(key.clone()),
        })
    }
}

/// Whether all possible providers of an import are late only because of a deadlock that FL-G002
/// reports.
fn is_reported_as_deadlock(linked: &Linked<'_>, import: usize) -> bool {
    let Some(place) = linked.imports.get(import).map(|import| &import.place) else {
        return false;
    };
    let is_same_resource = |late: &usize| {
        let late = linked.imports.get(*late);
        late.is_some_and(|late| late.place == *place)
    };
    let mut deadlocks = linked
        .deadlocks
        .iter()
        .filter(|deadlock| deadlock.too_late.iter().any(is_same_resource))
        .peekable();
    deadlocks.peek().is_some() && deadlocks.all(|deadlock| !is_reported_elsewhere(linked, deadlock))
}

/// Describes the imported resource, as in "this Secret".
fn resource(linked: &Linked<'_>, imports: &[usize]) -> EcoString {
    let import = imports.first().and_then(|at| linked.imports.get(*at));
    match import.map(|import| &import.place.item) {
        Some(ResourceRef::Namespace(_)) => "this namespace".into(),
        Some(ResourceRef::Crd { .. }) => "this CRD".into(),
        Some(ResourceRef::Object { kind, .. }) => eco_format!("this {kind}"),
        None => "it".into(),
    }
}

fn distinct(mut components: Vec<usize>) -> Vec<usize> {
    components.sort_unstable();
    components.dedup();
    components
}

/// Returns the location of the component if there is exactly one.
fn single_span(linked: &Linked<'_>, components: &[usize]) -> Option<Span> {
    match components {
        [one] => linked.component(*one).map(model::Component::span),
        _ => None,
    }
}
