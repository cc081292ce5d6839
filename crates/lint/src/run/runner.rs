//! Runs all rules on a rendered entrypoint.

use std::collections::BTreeMap;

use config::{Config, Date};
use ecow::EcoString;
use link::{Linked, Timing};
use model::RenderedEntrypoint;
use observed::ClusterState;
use rayon::prelude::*;
use yaml::SourceMap;

use crate::advice::fix;
use crate::checks::validation_pass;
use crate::compat::former::record_renamed_root;
use crate::finding::Diagnostic;
use crate::framework::grouping::group_all;
use crate::framework::properties::properties;
use crate::framework::supersession::{self, Coverage};
use crate::query::cluster::Observed;
use crate::rules::REGISTRY;
use crate::rules::ids::BUILD_FAILED;
use crate::run::chart_values::{self, LocateValue};
use crate::run::package_problem::{self, PackageProblem};
use crate::run::suppression::{Suppressed, Suppressions};
use crate::run::{causes, failures, whitespace};
use crate::{Change, Evidence, Finding, Rule, Selection, Sink};

/// The result of checking one entrypoint.
#[derive(Clone, Debug)]
pub struct CheckResult {
    /// The findings, in the order of the rules.
    pub findings: Vec<Finding>,
    /// The bootstrap timing, or `None` if no component becomes ready.
    pub timing: Option<Timing>,
    /// Whether each `ignore` entry suppressed a finding.
    pub used_ignores: Vec<bool>,
    /// The file and line of each comment that suppressed a finding.
    pub used_comments: Vec<(EcoString, u32)>,
}

/// Links an entrypoint and runs all rules on it.
///
/// `source_map` must contain the files that the entrypoint's spans refer to. `today` determines
/// which `ignore` entries have expired; without it, none has.
pub fn check(
    entrypoint: &RenderedEntrypoint,
    config: &Config,
    source_map: &SourceMap,
    today: Option<Date>,
) -> CheckResult {
    check_linked(&Linked::new(entrypoint, config), source_map, today)
}

/// Runs all rules on a linked entrypoint.
pub fn check_linked(
    linked: &Linked<'_>,
    source_map: &SourceMap,
    today: Option<Date>,
) -> CheckResult {
    check_grouped(linked, &CheckOptions::new(source_map, today))
}

/// Like [`check_linked`], but also compares unsuppressed findings with the state of a cluster.
pub fn check_against_cluster(
    linked: &Linked<'_>,
    state: Option<&ClusterState>,
    source_map: &SourceMap,
    today: Option<Date>,
) -> CheckResult {
    let options = CheckOptions {
        state,
        ..CheckOptions::new(source_map, today)
    };
    check_grouped(linked, &options)
}

/// Like [`check_against_cluster`], but also checks the change from a base revision.
pub fn check_change(
    linked: &Linked<'_>,
    change: Option<&Change<'_>>,
    state: Option<&ClusterState>,
    source_map: &SourceMap,
    today: Option<Date>,
) -> CheckResult {
    let options = CheckOptions {
        change,
        state,
        ..CheckOptions::new(source_map, today)
    };
    check_grouped(linked, &options)
}

/// Like [`check_change`], and also reports the problems in the packages of a cluster file.
pub fn check_packages(
    linked: &Linked<'_>,
    change: Option<&Change<'_>>,
    state: Option<&ClusterState>,
    source_map: &SourceMap,
    today: Option<Date>,
    problems: &[PackageProblem],
) -> CheckResult {
    let options = CheckOptions {
        change,
        state,
        problems,
        ..CheckOptions::new(source_map, today)
    };
    check_grouped(linked, &options)
}

fn check_grouped(linked: &Linked<'_>, options: &CheckOptions<'_>) -> CheckResult {
    let mut result = check_ungrouped(linked, options).result;
    group_all(&mut result.findings);
    result
}

/// The inputs of a check besides the graph.
#[derive(Clone, Copy)]
pub struct CheckOptions<'a> {
    /// The files that the entrypoint's spans refer to.
    pub source_map: &'a SourceMap,
    /// The date that decides which `ignore` entries have expired. Without it, none has.
    pub today: Option<Date>,
    /// The change from a base revision.
    pub change: Option<&'a Change<'a>>,
    /// The state of a cluster, with which the unsuppressed findings are compared.
    pub state: Option<&'a ClusterState>,
    /// The problems in the packages of a cluster file.
    pub problems: &'a [PackageProblem],
    /// The rules to report.
    pub rules: &'a Selection,
    /// Whether the result is no longer needed. It is incomplete once this returns `true`.
    pub is_cancelled: &'a (dyn Fn() -> bool + Sync),
    /// Whether the tree is generated from a cluster file.
    pub is_from_packages: bool,
    /// Finds the value that causes a finding about a chart's object.
    pub locate_value: LocateValue<'a>,
    /// Whether to translate the proposed fixes to [`Finding::fix`].
    pub derives_fixes: bool,
    /// Whether to fill [`Checked::suppressed`].
    pub keeps_suppressed: bool,
}

impl<'a> CheckOptions<'a> {
    /// Returns the options for all rules on one revision.
    pub fn new(source_map: &'a SourceMap, today: Option<Date>) -> Self {
        static ALL: Selection = Selection::ALL;
        CheckOptions {
            source_map,
            today,
            change: None,
            state: None,
            problems: &[],
            rules: &ALL,
            is_cancelled: &|| false,
            is_from_packages: false,
            locate_value: &|_| None,
            derives_fixes: true,
            keeps_suppressed: false,
        }
    }

    /// Whether a rule is selected, or its findings can change those of a selected one.
    fn needs(&self, rule: &Rule) -> bool {
        let own = properties(rule.id);
        let mut readers = REGISTRY.iter().filter(|entry| {
            own.invalid_value.is_some() && entry.properties.invalid_value.is_some()
                || self.state.is_some() && entry.properties.compares_cluster
        });
        self.rules.contains(rule.id)
            || own.explains_failure && self.rules.contains(BUILD_FAILED)
            || readers.any(|entry| self.rules.contains(entry.rule.id))
    }
}

/// The result of [`check_ungrouped`].
pub struct Checked {
    /// The reported findings, and the use of suppressions.
    pub result: CheckResult,
    /// The findings that suppressions have removed, if the options ask for them.
    pub suppressed: Vec<Suppressed>,
}

/// Runs the rules, and leaves the grouping of similar findings to the caller.
pub fn check_ungrouped(linked: &Linked<'_>, options: &CheckOptions<'_>) -> Checked {
    let (config, source_map) = (linked.config, options.source_map);
    let mut diagnostics = run_rules(linked, options);
    diagnostics.extend(failures::unexplained(linked, &diagnostics));
    package_problem::merge(linked, options.problems, source_map, &mut diagnostics);

    // Suppressing a cause must not hide its symptoms, so they are merged only afterwards.
    let mut suppressions = Suppressions::new(linked, options);
    let mut suppressed = suppressions.apply(&mut diagnostics);
    causes::merge_into_causes(&mut diagnostics, config, source_map);
    causes::merge_into_causes(&mut suppressed, config, source_map);
    causes::drop_repeated_rejections(&mut diagnostics);

    let removed = suppressed.par_iter_mut().map(|it| &mut it.finding);
    diagnostics
        .par_iter_mut()
        .chain(removed)
        .for_each(|diagnostic| complete(diagnostic, linked, options));

    // A comment at the value suppresses a finding too.
    let has_moved = |diagnostic: &Diagnostic| diagnostic.location() != diagnostic.span;
    if diagnostics.iter().any(has_moved) {
        suppressed.extend(suppressions.apply(&mut diagnostics));
    }

    if let Some(state) = options.state {
        let mut compared = compare_with_cluster(linked, options, state, &diagnostics);
        suppressed.extend(suppressions.apply(&mut compared));
        diagnostics.append(&mut compared);
    }

    diagnostics.retain(|it| options.rules.contains(it.rule));
    suppressed.retain(|it| options.rules.contains(it.finding.rule));
    for removed in &mut suppressed {
        suppressions.prefer_permanent(removed);
    }

    let mut findings: Vec<_> = diagnostics
        .into_par_iter()
        .map(|diagnostic| publish(diagnostic, options))
        .collect();
    record_renamed_root(&mut findings, linked.world);
    let suppressed = suppressed
        .into_par_iter()
        .map(|removed| Suppressed {
            finding: publish(removed.finding, options),
            by: removed.by,
            is_permanent: removed.is_permanent,
        })
        .collect();

    let timing = if linked.world.standalone {
        None
    } else {
        linked.timing().cloned()
    };
    let result = CheckResult {
        findings,
        timing,
        used_ignores: suppressions.used_ignores,
        used_comments: suppressions.used_comments,
    };
    Checked { result, suppressed }
}

/// Runs the rules that read only the repository, and returns their findings in the rules' order.
fn run_rules(linked: &Linked<'_>, options: &CheckOptions<'_>) -> Vec<Diagnostic> {
    // A rule waits for the one that supersedes it, so each such family is one task.
    let mut families: BTreeMap<&str, Vec<&'static Rule>> = BTreeMap::new();
    for entry in REGISTRY {
        if !entry.properties.compares_cluster && options.needs(entry.rule) {
            let root = supersession::chain(entry.rule).last().unwrap_or(entry.rule);
            families.entry(root.id).or_default().push(entry.rule);
        }
    }
    let mut families: Vec<_> = families.into_values().collect();
    for family in &mut families {
        family.sort_by_key(|rule| supersession::chain(rule).count());
    }

    // The slowest work starts first, so that all threads finish at about the same time: inferring
    // the network, and solving the graph, for which the timing rules would wait.
    families.sort_by_cached_key(|family| {
        let has_opt_in = family.iter().any(|rule| rule.is_opt_in());
        let has_timing = family.iter().any(|rule| rule.evidence == Evidence::Advice);
        (!has_opt_in, has_timing)
    });
    let (_, by_rule): (_, BTreeMap<_, _>) = rayon::join(
        || (!linked.world.standalone).then(|| linked.timing()),
        || {
            families
                .into_iter()
                .take_while(|_| !(options.is_cancelled)())
                .par_bridge()
                .flat_map_iter(|family| run_family(&family, linked, options))
                .collect()
        },
    );

    // The order of the rules is that of their IDs.
    by_rule.into_values().flatten().collect()
}

/// Runs rules in turn, each after the one that supersedes it. Returns their findings by rule ID.
fn run_family(
    family: &[&'static Rule],
    linked: &Linked<'_>,
    options: &CheckOptions<'_>,
) -> BTreeMap<&'static str, Vec<Diagnostic>> {
    let change = options.change.map(|change| &change.set);
    let mut coverages: BTreeMap<&str, Coverage> = BTreeMap::new();
    let mut diagnostics = BTreeMap::new();
    for &rule in family {
        let mut sink = Sink::new(linked, rule).with_change(change);
        if let Some(other) = supersession::chain(rule).nth(1)
            && let Some(coverage) = coverages.get(other.id)
        {
            sink.superseding = coverage.superseding(other, rule, linked.config);
        }

        let mut sink = run_rule(sink, linked, options);
        // An unselected rule may run for another's sake, but its findings are never shown.
        if options.rules.contains(rule.id) {
            coverages.insert(rule.id, std::mem::take(&mut sink.coverage));
        }
        diagnostics.insert(rule.id, sink.into_diagnostics());
    }
    diagnostics
}

/// Runs the rules that compare the findings of the others with the state of a cluster.
fn compare_with_cluster(
    linked: &Linked<'_>,
    options: &CheckOptions<'_>,
    state: &ClusterState,
    diagnostics: &[Diagnostic],
) -> Vec<Diagnostic> {
    let observed = Observed { state, diagnostics };
    REGISTRY
        .iter()
        .filter(|entry| entry.properties.compares_cluster)
        .flat_map(|entry| {
            let sink = Sink::new(linked, entry.rule).against(observed);
            run_rule(sink, linked, options).into_diagnostics()
        })
        .collect()
}

/// Gives a diagnostic its final message, location and fixes.
fn complete(diagnostic: &mut Diagnostic, linked: &Linked<'_>, options: &CheckOptions<'_>) {
    whitespace::explain(diagnostic, options.source_map);
    chart_values::locate(diagnostic, linked, options.locate_value);
    fix::drop_unsuitable(diagnostic);
}

/// Converts a diagnostic to a finding, with the edits of its fixes if the options ask for them.
fn publish(diagnostic: Diagnostic, options: &CheckOptions<'_>) -> Finding {
    let mut finding = diagnostic.into_finding();
    if options.derives_fixes {
        fix::complete(&mut finding, options.source_map);
    }
    finding
}

/// Runs the rule of a sink, unless the configuration disables it.
fn run_rule<'a>(sink: Sink<'a>, linked: &Linked<'_>, options: &CheckOptions<'a>) -> Sink<'a> {
    let rule = sink.rule();
    if rule.is_off(linked.config) {
        return sink;
    }

    let mut sink = sink.with_sources(options.source_map);
    sink.is_from_packages = options.is_from_packages;

    // Plain manifests have no graph, so only the results of validation apply to them.
    if linked.world.standalone && !properties(rule.id).validates_objects {
        validation_pass::report(linked, &mut sink);
    } else {
        (rule.check)(linked, &mut sink);
    }
    sink
}
