//! Results must not depend on the order in which components and objects were discovered.

use std::sync::Arc;

use config::Config;
use link::{Event, Linked};
use lint::Finding;
use model::{Object, RenderedEntrypoint, State};
use testkit::Random;
use yaml::SourceMap;

use crate::fixture;
use crate::markdown::{documents, selected_rules};

#[test]
fn shuffling_components_and_objects_does_not_change_results() {
    let mut random = Random::new(7);
    let mut runs = 0;
    let mut failures = Vec::new();
    for document in documents() {
        for example in &document.examples {
            let snapshot = fixture::render(&example.files);
            for entrypoint in snapshot.entrypoints() {
                let original = analyse(entrypoint, snapshot.config(), snapshot.source_map());
                for _ in 0..3 {
                    let shuffled = shuffled(entrypoint, &mut random);
                    let found = analyse(&shuffled, snapshot.config(), snapshot.source_map());
                    runs += 1;
                    if let Some(difference) = original.difference(&found) {
                        failures.push(format!(
                            "{} \"{}\":\n{difference}",
                            document.rule, example.title
                        ));
                        break;
                    }
                }
            }
        }
    }

    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
    assert!(runs > 150 || selected_rules().is_some(), "only {runs} runs");
}

/// The graph, the deadlocks and the findings, as sorted lines.
struct Outcome {
    graph: Vec<String>,
    deadlocks: Vec<String>,
    findings: Vec<String>,
}

impl Outcome {
    fn difference(&self, other: &Outcome) -> Option<String> {
        let lines = |outcome: &Outcome| {
            [&outcome.graph, &outcome.deadlocks, &outcome.findings]
                .map(Clone::clone)
                .concat()
        };
        let (own, other) = (lines(self), lines(other));
        let removed = own
            .iter()
            .filter(|line| !other.contains(line))
            .map(|line| format!("- {line}"));

        let added = other
            .iter()
            .filter(|line| !own.contains(line))
            .map(|line| format!("+ {line}"));
        let all: Vec<String> = removed.chain(added).collect();
        (own != other).then(|| all.join("\n"))
    }
}

fn analyse(entrypoint: &RenderedEntrypoint, config: &Config, source_map: &SourceMap) -> Outcome {
    let linked = Linked::new(entrypoint, config);
    let findings = lint::check_linked(&linked, source_map, None).findings;
    Outcome {
        graph: graph(&linked),
        deadlocks: deadlocks(&linked),
        findings: sorted(
            findings
                .iter()
                .map(|finding| normalize(finding, source_map)),
        ),
    }
}

fn graph(linked: &Linked<'_>) -> Vec<String> {
    let name = |event| {
        let key: Option<&Event> = linked.graph.key(event);
        key.map_or_else(String::new, |key| linked.event_name(key).to_string())
    };
    let needs = linked.graph.needs().map(|(_, need)| {
        let producers = need.producers.iter();
        let producers = producers.map(|producer| {
            let reason = &producer.reason;
            let delay = producer.delay;
            format!("{} {:?} {delay:?}", name(producer.event), reason.why)
        });

        let fired = linked.firing.fired(need.event);
        format!(
            "{} {fired} {:?} after {:?}",
            name(need.event),
            need.reason.why,
            sorted(producers)
        )
    });
    sorted(needs)
}

fn deadlocks(linked: &Linked<'_>) -> Vec<String> {
    let names = |list: &[usize]| sorted(list.iter().map(|index| linked.name(*index).to_string()));
    sorted(linked.deadlocks.iter().map(|deadlock| {
        let circle: Vec<&str> = deadlock.circle.iter().map(|w| w.message.as_str()).collect();
        let breaks = deadlock.breaks.iter();
        let breaks: Vec<String> = breaks
            .map(|b| linked.name(b.component).to_string())
            .collect();
        let (others, blocked) = (names(&deadlock.others), names(&deadlock.blocked));
        format!(
            "{circle:?} {others:?} {blocked:?} {breaks:?} {}",
            deadlock.likely
        )
    }))
}

/// Formats a finding with its words sorted, because messages may list names in any order.
fn normalize(finding: &Finding, source_map: &SourceMap) -> String {
    let words = |text: &str| {
        let words = text.split([' ', ',', '\n']).filter(|word| *word != "and");
        sorted(words.map(str::to_string)).join(" ")
    };
    let location = |span: Option<yaml::Span>| {
        let location = span.and_then(|span| source_map.location(span));
        location.map_or_else(String::new, |location| {
            format!("{}:{}", location.file, location.line)
        })
    };

    let details = finding.details.iter();
    let details =
        details.map(|detail| format!("{} {}", words(&detail.message), location(detail.span)));
    let components = sorted(finding.components.iter().map(ToString::to_string));
    format!(
        "{:?} {} {} {components:?} {} {:?} {}",
        finding.severity,
        finding.rule,
        location(finding.span),
        words(&finding.message),
        sorted(details),
        words(finding.help.as_deref().unwrap_or_default()),
    )
}

fn sorted(items: impl Iterator<Item = String>) -> Vec<String> {
    let mut items: Vec<String> = items.collect();
    items.sort();
    items
}

/// Shuffles the components, except the root, and the objects of each component.
fn shuffled(entrypoint: &RenderedEntrypoint, random: &mut Random) -> RenderedEntrypoint {
    let mut from: Vec<usize> = (0..entrypoint.components.len()).collect();
    if let Some(rest) = from.get_mut(1..) {
        random.shuffle(rest);
    }

    let mut to = vec![0; from.len()];
    for (new, old) in from.iter().enumerate() {
        to[*old] = new;
    }

    let mut entrypoint = entrypoint.clone();
    for id in entrypoint
        .ignored_inputs
        .iter_mut()
        .flat_map(|input| &mut input.components)
        .chain(
            entrypoint
                .json_patches
                .iter_mut()
                .map(|patch| &mut patch.component),
        )
    {
        *id = model::ComponentId::new(to[id.index()]);
    }

    let old = std::mem::take(&mut entrypoint.components);
    for index in from {
        let mut component = old[index].clone();
        for parent in &mut component.parents {
            *parent = to[*parent];
        }

        component.parents.sort_unstable();
        if let Some(objects) = objects(&mut component.state) {
            random.shuffle(objects);
        }

        for (_, contract) in entrypoint
            .contracts
            .iter_mut()
            .filter(|(id, _)| id.index() == index)
        {
            for position in &mut contract.objects {
                let object = &old[index].objects()[*position];
                *position = component
                    .objects()
                    .iter()
                    .position(|other| Arc::ptr_eq(other, object))
                    .unwrap();
            }
        }
        entrypoint.components.push(component);
    }

    let new_id = |id: model::ComponentId| model::ComponentId::new(to[id.index()]);
    for (id, _) in &mut entrypoint.contracts {
        *id = new_id(*id);
    }

    for fact in &mut entrypoint.bootstrap_facts {
        if let model::Provision::Unbuilt(id, _) | model::Provision::Encrypted(id) =
            &mut fact.provides
        {
            *id = new_id(*id);
        }
    }

    let variables = entrypoint.variables.into_iter();
    entrypoint.variables = variables.map(|(id, scope)| (new_id(id), scope)).collect();
    entrypoint
}

fn objects(state: &mut State) -> Option<&mut Vec<Arc<Object>>> {
    match state {
        State::Rendered(rendered) | State::Failed(rendered) => Some(&mut rendered.objects),
        _ => None,
    }
}
