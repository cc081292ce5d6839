//! FL-T004: a dependency that no rendered object requires.

use std::cell::LazyCell;

use ecow::eco_format;
use link::{Cause, Import, Linked, Phase, Target};
use rustc_hash::{FxHashMap, FxHashSet};
use schedule::{Closure, Selection};
use yaml::Node;

use crate::{Evidence, FindingSource, Rule, Severity, Sink, dependency, phrases};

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
        let provides = |producers: &[usize]| {
            producers
                .iter()
                .any(|at| provided.closure.reaches(on, *at) && consumer.binary_search(at).is_err())
        };
        if imports_from(linked, &consumer, provides) {
            continue;
        }
        let (unrendered_consumers, unrendered) = (
            provided.unrendered_below(import.component),
            provided.unrendered_below(on),
        );
        // Nothing can be concluded if both sides have unrendered components.
        if !unrendered_consumers.is_empty() && !unrendered.is_empty()
            || mentions(linked, &consumer, &|name| provided.has_name(on, name))
            || consumer
                .iter()
                .flat_map(|at| linked.hints(*at))
                .any(|hint| provides(&hint.makers))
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

/// An index of what each component provides, directly or through its children and dependencies.
struct Provided<'a> {
    /// Reachability through children and dependencies.
    closure: Closure,
    /// The components that have a name, or an object of that name.
    names: FxHashMap<&'a str, Selection>,
    /// The components with objects that take effect without being referenced.
    implicit: Selection,
    /// The components with health checks.
    checking: Selection,
    /// The producers of the targets of each component's health checks.
    checked: Vec<Vec<Vec<usize>>>,
    /// Reachability through children.
    tree: Closure,
    /// The components in `tree` that are not rendered and have no contract.
    unrendered: Selection,
}

impl<'a> Provided<'a> {
    fn new(linked: &Linked<'a>) -> Self {
        let components = &linked.world.components;
        let all = 0..components.len();
        let mut next: Vec<Vec<usize>> = all
            .clone()
            .map(|at| linked.children(at).collect())
            .collect();
        let mut checked = vec![Vec::new(); components.len()];
        for import in &linked.imports {
            match import.cause {
                Cause::DependsOn { .. } => {
                    if let Target::Component(on) = linked.target(import) {
                        next[import.component].push(on);
                    }
                }
                Cause::HealthCheck => checked[import.component].push(linked.producers_of(import)),
                _ => {}
            }
        }
        let mut owners: FxHashMap<&str, Vec<usize>> = FxHashMap::default();
        for (at, component) in components.iter().enumerate() {
            let objects = component
                .objects()
                .iter()
                .map(|object| &object.identity.name);
            for name in objects.chain([&component.key.name]) {
                owners.entry(name).or_default().push(at);
            }
        }
        let is_implicit = |at: &usize| {
            components[*at]
                .objects()
                .iter()
                .any(|object| acts_implicitly(&object.identity.kind))
        };
        let is_unrendered =
            |at: &usize| !components[*at].is_rendered() && linked.contracts_of(*at).is_empty();
        let (closure, tree) = (Closure::new(&next), dependency::tree(linked));
        Provided {
            names: owners
                .into_iter()
                .map(|(name, owners)| (name, closure.select(owners)))
                .collect(),
            implicit: closure.select(all.clone().filter(is_implicit)),
            checking: closure.select(all.clone().filter(|at| !checked[*at].is_empty())),
            unrendered: tree.select(all.filter(is_unrendered)),
            checked,
            closure,
            tree,
        }
    }

    /// Whether a dependency provides objects that take effect without being referenced, or has
    /// health checks on objects applied elsewhere. Its purpose cannot be inferred in either case.
    fn has_implicit_effects(&self, on: usize) -> bool {
        let is_own = |producers: &Vec<usize>| producers.iter().any(|at| self.tree.reaches(on, *at));
        self.closure.reaches_any(on, &self.implicit)
            || !self
                .closure
                .reached(&[on], &self.checking)
                .flat_map(|at| &self.checked[at])
                .all(is_own)
    }

    /// Whether a dependency provides a component or object of this name.
    fn has_name(&self, on: usize, name: &str) -> bool {
        self.names
            .get(name)
            .is_some_and(|owners| self.closure.reaches_any(on, owners))
    }

    /// Returns those of a component and its descendants that are not rendered and have no
    /// contract, sorted.
    fn unrendered_below(&self, root: usize) -> Vec<usize> {
        let mut found: Vec<usize> = self.tree.reached(&[root], &self.unrendered).collect();
        found.sort_unstable();
        found
    }
}

/// Whether `provides` accepts the producers of any resource that the consumer imports.
fn imports_from(
    linked: &Linked<'_>,
    consumer: &[usize],
    provides: impl Fn(&[usize]) -> bool,
) -> bool {
    consumer
        .iter()
        .flat_map(|at| linked.imports_of(*at))
        .filter(|(_, import)| !matches!(import.cause, Cause::DependsOn { .. }))
        .any(|(_, import)| provides(&linked.producers_of(import)))
}

/// Whether the consumer's objects or Helm values mention a provided name, for example in a URL
/// or as a class or issuer.
fn mentions(linked: &Linked<'_>, consumer: &[usize], is_provided: &impl Fn(&str) -> bool) -> bool {
    consumer
        .iter()
        .filter_map(|at| linked.component(*at))
        .flat_map(|component| component.objects().iter().chain(&component.object))
        .filter(|object| object.identity.kind != "Kustomization")
        .any(|object| names_any(&object.node, is_provided))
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

fn names_any(node: &Node, is_provided: &impl Fn(&str) -> bool) -> bool {
    if let Some(text) = node.text() {
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
        // Controllers usually prefix the names of generated objects with the owner's name.
        let mut starts = words.flat_map(|word| {
            let parts = word.match_indices('-').map(|(at, _)| at);
            parts.chain([word.len()]).filter_map(|end| word.get(..end))
        });
        return starts.any(|start| start.len() >= 3 && is_provided(start));
    }
    let entries = node.entries().iter();
    entries
        .filter(|entry| entry.key.text().is_none_or(|key| key != "dependsOn"))
        .map(|entry| &entry.value)
        .chain(node.items())
        .any(|value| names_any(value, is_provided))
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
