//! FL-T004: a dependency that no rendered object requires.

use std::cell::LazyCell;

use ecow::eco_format;
use link::{Cause, Import, Linked, Phase, Target};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::message::message;
use crate::query::usage::Provided;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-T004",
    name: "unjustified-dependency",
    severity: Severity::Info,
    evidence: Evidence::Advice,
    question: FindingSource::Timing,
    summary: "a component depends on another but does not appear to use its resources",
    check,
};

/// A dependency without a visible reason.
struct Unjustified<'a> {
    /// The index of `import`.
    at: usize,
    import: &'a Import,
    on: usize,
    /// The bootstrap time saved by removing it, in nanoseconds.
    saving: u64,
    /// Unrendered components on either side.
    unrendered: Vec<usize>,
    /// Whether contracts describe all workloads of the dependant.
    has_contracts: bool,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let provided = LazyCell::new(|| Provided::new(linked));
    let mut found: Vec<Unjustified<'_>> = Vec::new();
    let mut has_implicit_effects = FxHashMap::default();
    for (at, import) in linked.imports.iter().enumerate() {
        let (Cause::DependsOn { ready_expr: false }, Target::Component(on)) =
            (import.cause, linked.target(import))
        else {
            continue;
        };

        let alive = |at| linked.reaches(at, Phase::Ready);
        if on == import.component
            || !alive(on)
            || !alive(import.component)
            || *has_implicit_effects
                .entry(on)
                .or_insert_with(|| provided.has_implicit_effects(on))
        {
            continue;
        }

        let consumer = linked.descendants(import.component);
        if provided.is_imported(&consumer, on) {
            continue;
        }

        let (unrendered_consumers, unrendered) = (
            provided.unrendered_below(import.component),
            provided.unrendered_below(on),
        );

        // Nothing can be concluded if both sides have unrendered components.
        if !unrendered_consumers.is_empty() && !unrendered.is_empty()
            || provided.is_mentioned(&consumer, on)
        {
            continue;
        }

        found.push(Unjustified {
            at,
            import,
            on,
            saving: 0,
            has_contracts: has_contracts(linked, &consumer),
            unrendered: [unrendered_consumers, unrendered].concat(),
        });
    }

    add_savings(linked, &mut found);
    found.retain(|one| one.unrendered.is_empty() || one.saving > 0);
    found.sort_by_key(|one| std::cmp::Reverse(one.saving));

    for one in found {
        report(linked, &one, sink);
    }
}

/// Whether one side has contracts, and they describe all its workloads.
fn has_contracts(linked: &Linked<'_>, side: &[usize]) -> bool {
    side.iter().any(|at| !linked.contracts_of(*at).is_empty())
        && side.iter().all(|&at| {
            linked.world.components[at]
                .objects()
                .iter()
                .enumerate()
                .all(|(index, object)| {
                    object.hook().is_some()
                        || model::Container::all(object).next().is_none()
                        || linked
                            .contracts_of(at)
                            .iter()
                            .any(|contract| contract.workloads.contains(&index))
                })
        })
}

/// Sets the bootstrap time saved by removing each dependency. It stays zero unless both ends are
/// on the critical path.
fn add_savings(linked: &Linked<'_>, found: &mut [Unjustified<'_>]) {
    if found.is_empty() {
        return;
    }

    let lanes = linked.timing().into_iter().flat_map(|timing| &timing.lanes);
    let critical: FxHashSet<usize> = lanes
        .filter(|lane| lane.critical)
        .map(|lane| lane.component)
        .collect();
    let on_path: Vec<_> = found
        .iter_mut()
        .filter(|one| critical.contains(&one.import.component) && critical.contains(&one.on))
        .collect();
    let imports: Vec<usize> = on_path.iter().map(|one| one.at).collect();
    for (one, saving) in on_path.into_iter().zip(linked.savings(&imports)) {
        one.saving = saving;
    }
}

fn report(linked: &Linked<'_>, one: &Unjustified<'_>, sink: &mut Sink<'_>) {
    let (name, other) = (linked.name(one.import.component), linked.name(one.on));
    let message =
        message!("`{name}` depends on `{other}`, but does not appear to use its resources");
    let mut report = sink
        .report([one.import.component, one.on], message)
        .key(&name)
        .key(&other)
        .at(one.import.span);
    report = report.detail(match one.saving {
        0 => "removing the dependency would not shorten the bootstrap".into(),
        saving => eco_format!(
            "removing the dependency shortens the critical path by {}",
            phrases::duration(saving)
        ),
    });

    if !one.unrendered.is_empty() {
        let are = if one.unrendered.len() == 1 {
            "was"
        } else {
            "were"
        };
        report = report.detail(eco_format!(
            "not certain: {} {are} not rendered",
            phrases::components(linked, &one.unrendered)
        ));
    } else if one.has_contracts {
        return report.detail(eco_format!("high confidence: the contracts of `{name}` require nothing from it")).help("remove this `dependsOn` entry, unless the application calls the dependency over the network").done();
    }

    report
        .help(
            "remove this `dependsOn` entry, unless the application needs the dependency at run \
             time",
        )
        .done();
}
