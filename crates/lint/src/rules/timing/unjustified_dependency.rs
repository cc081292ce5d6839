//! FL-T004: a dependency that no rendered object requires.

use ecow::eco_format;
use link::{Cause, Import, Linked, Phase, Target, Timing, TimingQuery};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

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
    let timing = linked
        .timing()
        .zip(linked.critical_of(&TimingQuery::default()));
    let mut found: Vec<Unjustified<'_>> = Vec::new();
    let mut known: FxHashMap<usize, Provided<'_>> = FxHashMap::default();
    for (at, import) in linked.imports.iter().enumerate() {
        let (Cause::DependsOn { ready_expr: false }, Target::Component(on)) =
            (import.cause, linked.target(import))
        else {
            continue;
        };
        let alive = |at| linked.reaches(at, Phase::Ready);
        if on == import.component || !alive(on) || !alive(import.component) {
            continue;
        }
        let provided = known.entry(on).or_insert_with(|| Provided::by(linked, on));
        let consumer = linked.subtree(import.component);
        if provided.has_implicit_effects || is_needed(linked, &consumer, &provided.components) {
            continue;
        }
        let (unrendered_consumers, unrendered) = (
            unrendered(linked, &consumer),
            unrendered(linked, &linked.subtree(on)),
        );
        // Nothing can be concluded if both sides have unrendered components.
        if !unrendered_consumers.is_empty() && !unrendered.is_empty()
            || mentions(linked, &consumer, &provided.names)
        {
            continue;
        }
        let unrendered: Vec<usize> = unrendered_consumers.into_iter().chain(unrendered).collect();
        let saving = timing.map_or(0, |timing| saving(linked, timing, at, import, on));
        if !unrendered.is_empty() && saving == 0 {
            continue;
        }
        found.push(Unjustified {
            import,
            on,
            saving,
            has_contracts: has_contracts(linked, &consumer),
            unrendered,
        });
    }
    found.sort_by_key(|one| std::cmp::Reverse(one.saving));
    for one in found {
        report(linked, &one, sink);
    }
}

/// Everything that a dependency provides, directly or through its own dependencies.
struct Provided<'a> {
    components: Vec<bool>,
    /// Names of components and objects.
    names: FxHashSet<&'a str>,
    /// Whether it provides objects that take effect without being referenced, or has health
    /// checks on objects applied elsewhere. Its purpose cannot be inferred in either case.
    has_implicit_effects: bool,
}

impl<'a> Provided<'a> {
    fn by(linked: &Linked<'a>, on: usize) -> Self {
        let mut provided = Provided {
            components: vec![false; linked.world.components.len()],
            names: FxHashSet::default(),
            has_implicit_effects: false,
        };
        let below = linked.subtree(on);
        let mut stack = vec![on];
        while let Some(at) = stack.pop() {
            match provided.components.get_mut(at) {
                Some(slot) if !*slot => *slot = true,
                _ => continue,
            }
            provided.name(linked, at);
            stack.extend(linked.children(at));
            for (_, import) in linked.imports_of(at) {
                match (import.cause, linked.target(import)) {
                    (Cause::DependsOn { .. }, Target::Component(next)) => stack.push(next),
                    (Cause::HealthCheck, _) => {
                        let makers = linked.producers_of(import);
                        let own = makers.iter().any(|at| below.get(*at) == Some(&true));
                        provided.has_implicit_effects |= !own;
                    }
                    _ => {}
                }
            }
        }
        provided
    }

    fn name(&mut self, linked: &Linked<'a>, at: usize) {
        let Some(component) = linked.component(at) else {
            return;
        };
        self.names.insert(&component.key.name);
        for object in component.objects() {
            self.has_implicit_effects |= acts_implicitly(&object.identity.kind);
            self.names.insert(&object.identity.name);
        }
    }
}

/// Whether the dependency may provide anything that the consumer imports.
fn is_needed(linked: &Linked<'_>, consumer: &[bool], providers: &[bool]) -> bool {
    let provided = |makers: &[usize]| {
        let has = |side: &[bool], at: usize| side.get(at) == Some(&true);
        makers
            .iter()
            .any(|at| has(providers, *at) && !has(consumer, *at))
    };
    let mut consumers = (0..consumer.len()).filter(|at| consumer.get(*at) == Some(&true));
    consumers.any(|at| {
        let declared = |import: &Import| matches!(import.cause, Cause::DependsOn { .. });
        let mut imports = linked.imports_of(at);
        imports.any(|(_, import)| !declared(import) && provided(&linked.producers_of(import)))
            || linked.hints(at).any(|hint| provided(&hint.makers))
    })
}

/// Whether the consumer's objects or Helm values mention one of `names`, for example in a URL
/// or as a class or issuer.
fn mentions(linked: &Linked<'_>, consumer: &[bool], names: &FxHashSet<&str>) -> bool {
    let components = linked.world.components.iter().enumerate();
    let objects = components
        .filter(|(at, _)| consumer.get(*at) == Some(&true))
        .flat_map(|(_, component)| component.objects().iter().chain(&component.object));
    let mut objects = objects.filter(|object| object.identity.kind != "Kustomization");
    objects.any(|object| names_any(&object.node, names))
}

/// Whether objects of a kind affect others without being referenced.
fn acts_implicitly(kind: &str) -> bool {
    [
        "Policy",
        "WebhookConfiguration",
        "Class",
        "ResourceQuota",
        "LimitRange",
    ]
    .iter()
    .any(|end| kind.ends_with(end))
}

fn names_any(node: &Node, names: &FxHashSet<&str>) -> bool {
    if let Some(text) = node.text() {
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
        // Controllers usually prefix the names of generated objects with the owner's name.
        let mut starts = words.flat_map(|word| {
            let parts = word.match_indices('-').map(|(at, _)| at);
            parts.chain([word.len()]).filter_map(|end| word.get(..end))
        });
        return starts.any(|start| start.len() >= 3 && names.contains(start));
    }
    let entries = node.entries().iter();
    entries
        .filter(|entry| entry.key.text().is_none_or(|key| key != "dependsOn"))
        .map(|entry| &entry.value)
        .chain(node.items())
        .any(|value| names_any(value, names))
}

/// Components of one side that are not rendered and have no contract.
fn unrendered(linked: &Linked<'_>, side: &[bool]) -> Vec<usize> {
    let components = linked.world.components.iter().enumerate();
    components
        .filter(|(at, component)| {
            side.get(*at) == Some(&true)
                && !component.is_rendered()
                && linked.contracts_of(*at).is_empty()
        })
        .map(|(at, _)| at)
        .collect()
}

/// Whether one side has contracts, and they describe all its workloads.
fn has_contracts(linked: &Linked<'_>, side: &[bool]) -> bool {
    let mut components = linked
        .world
        .components
        .iter()
        .enumerate()
        .filter(|(at, _)| side.get(*at) == Some(&true));
    linked
        .contracts()
        .any(|contract| side.get(contract.component) == Some(&true))
        && components.all(|(at, component)| {
            component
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

/// Returns the bootstrap time saved by removing a dependency. It is zero unless both ends are
/// on the critical path.
fn saving(
    linked: &Linked<'_>,
    (timing, as_is): (&Timing, u64),
    at: usize,
    import: &Import,
    on: usize,
) -> u64 {
    let critical = |component| {
        let mut lanes = timing.lanes.iter();
        lanes.any(|lane| lane.component == component && lane.critical)
    };
    if !critical(import.component) || !critical(on) {
        return 0;
    }
    let ask = TimingQuery {
        without: vec![at],
        ..TimingQuery::default()
    };
    let without = linked.critical_of(&ask);
    as_is.saturating_sub(without.unwrap_or(as_is))
}

fn report(linked: &Linked<'_>, one: &Unjustified<'_>, sink: &mut Sink<'_>) {
    let (name, other) = (linked.name(one.import.component), linked.name(one.on));
    let message =
        eco_format!("`{name}` depends on `{other}`, but does not appear to use its resources");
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
