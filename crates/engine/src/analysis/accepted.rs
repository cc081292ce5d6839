//! Errors that the user has accepted: by a baseline, a suppression, a level or `rebuild`.
//!
//! The rules see the whole graph, so that an accepted error is still found and matched. Summaries,
//! drawings and timings see it without that error's consequences.

use config::{Config, Level};
use link::internal::{Obstacle, Unblocked};
use link::{Linked, TimingQuery};
use lint::{Finding, Rule, Severity};

use crate::Analysis;

/// Turns the errors that affect only a rebuild into warnings, unless their rule has a level.
pub(crate) fn lower_rebuild_errors(findings: &mut [Finding], config: &Config) {
    for finding in findings {
        if finding.rebuild_only
            && finding.severity == Severity::Error
            && config.rules.level(finding.rule, finding.name).is_none()
        {
            finding.severity = Severity::Warning;
            finding.details.push(lint::Detail {
                message: "a running cluster is not affected, and `rebuild` is `advisory`".into(),
                span: None,
                component: None,
            });
        }
    }
}

impl Analysis {
    /// Computes the timings again, without the obstacles that are accepted by now.
    pub(crate) fn unblock_timings(&mut self) {
        for index in 0..self.results.len() {
            if let Some(unblocked) = unblocked(self, index) {
                let linked = self.graphs()[index].linked();
                self.results[index].timing = unblocked.timing_of(linked, &TimingQuery::default());
            }
        }
    }

    /// Whether anything can have removed or lowered an error of an entrypoint.
    fn has_accepted(&self, index: usize) -> bool {
        let config = &self.snapshot().configs().shared;
        let is_lowered = |rule: &Rule| {
            let level = config.rules.level(rule.id, rule.name);
            rule.severity == Severity::Error && level.is_some_and(|level| level != Level::Error)
        };
        self.results[index].left_out > 0
            || self.used[index].ignores.contains(&true)
            || !self.used[index].comments.is_empty()
            || config.extensions.is_rebuild_advisory()
            || lint::RULES.iter().any(is_lowered)
    }

    /// Whether a finding is a reason to show components as blocked.
    fn is_blocking(&self, finding: &Finding) -> bool {
        let config = &self.snapshot().configs().shared;
        match finding.severity {
            Severity::Error => lint::internal::may_block(finding),
            // A cycle that is not proven is drawn too, until the user accepts it.
            Severity::Warning => {
                lint::internal::is_cycle(finding)
                    && config.rules.level(finding.rule, finding.name).is_none()
                    && !(config.extensions.is_rebuild_advisory() && finding.rebuild_only)
            }
            Severity::Info => false,
        }
    }
}

/// Whether the graph has a deadlock, or an event that never fires.
pub fn has_obstacle(linked: &Linked<'_>) -> bool {
    !linked.deadlocks.is_empty() || linked.firing.order().len() < linked.graph.len()
}

/// Returns the graph of an entrypoint without the obstacles whose findings the user has accepted,
/// or `None` if that changes nothing.
pub fn unblocked(analysis: &Analysis, index: usize) -> Option<Unblocked> {
    let linked = analysis.graphs().get(index)?.linked();
    // A finding that is only not selected is not accepted.
    let has_all_rules = lint::RULES
        .iter()
        .all(|rule| analysis.rules.contains(rule.id));
    if linked.world.standalone
        || !has_obstacle(linked)
        || !has_all_rules
        || !analysis.has_accepted(index)
    {
        return None;
    }

    let findings = analysis.results[index].findings.iter();
    let blocking: Vec<&Finding> = findings.filter(|it| analysis.is_blocking(it)).collect();
    let is_accepted =
        |obstacle: &Obstacle| !blocking.iter().any(|it| reports(it, obstacle, linked));
    let unblocked = Unblocked::new(linked, &is_accepted);
    let is_changed = unblocked.deadlocks.len() < linked.deadlocks.len()
        || unblocked.graph.needs().count() < linked.graph.needs().count();
    is_changed.then_some(unblocked)
}

/// Whether a finding may be the report of an obstacle.
fn reports(finding: &Finding, obstacle: &Obstacle, linked: &Linked<'_>) -> bool {
    if lint::internal::is_cycle(finding) != obstacle.span.is_none() {
        return false;
    }
    let mut components = obstacle
        .components
        .iter()
        .filter_map(|at| linked.component(*at));
    components.any(|component| finding.components.contains(&component.key))
        || finding.span.is_some() && finding.span == obstacle.span
}
