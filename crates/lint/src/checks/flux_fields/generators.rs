//! The ArtifactGenerators on which source-watcher stalls.

use rustc_hash::FxHashSet;
use yaml::Node;

use super::fault::Fault;
use super::object::{FluxObject, literal};

pub(super) fn check(generator: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    if generator.kind != "ArtifactGenerator" {
        return;
    }

    let mut aliases = FxHashSet::default();
    for alias in values(generator, "spec.sources", "alias") {
        if literal(alias).is_some_and(|text| !aliases.insert(text)) {
            let fault = Fault::of_field(generator, "spec.sources", "has an alias twice")
                .fails_with("duplicate source alias")
                .help("give each source its own alias");
            faults.push(fault.at(alias).key("alias"));
        }
    }

    let mut names = FxHashSet::default();
    for artifact in generator.items("spec.artifacts") {
        let namespace = artifact.str_at(&["namespace"]);
        if let Some(name) = artifact.get("name")
            && literal(name).is_some_and(|text| !names.insert((namespace, text)))
        {
            let fault = Fault::of_field(generator, "spec.artifacts", "has a name twice")
                .fails_with("duplicate artifact name")
                .help("rename one artifact, or merge their `copy` lists");
            faults.push(fault.at(name).key("name"));
        }
    }

    if let Some(revision) = undefined_alias(generator, "revision") {
        let problem = "takes a revision from an alias that no source has";
        let fault = Fault::of_field(generator, "spec.artifacts", problem)
            .fails_with("ValidationFailed")
            .help("use an alias from `spec.sources`");
        faults.push(fault.at(revision).key("revision"));
    }

    faults.extend(foreign_source(generator));
}

/// Returns the first value of an artifact's field that is `@alias` for none of the sources.
pub(super) fn undefined_alias<'a>(generator: &FluxObject<'a>, key: &str) -> Option<&'a Node> {
    let aliases = values(generator, "spec.sources", "alias")
        .into_iter()
        .map(literal);
    let aliases: FxHashSet<&str> = aliases.collect::<Option<_>>()?;

    values(generator, "spec.artifacts", key)
        .into_iter()
        .find(|value| {
            let alias = literal(value).and_then(|text| text.strip_prefix('@'));
            alias.is_some_and(|alias| !aliases.contains(alias))
        })
}

fn foreign_source(generator: &FluxObject<'_>) -> Option<Fault> {
    let own = generator.text("metadata.namespace")?;
    let foreign = values(generator, "spec.sources", "namespace")
        .into_iter()
        .find(|namespace| literal(namespace).is_some_and(|namespace| namespace != own))?;

    generator
        .flags()
        .is_set("no-cross-namespace-refs")
        .then(|| {
            Fault::of_field(
                generator,
                "spec.sources",
                "has a source in another namespace",
            )
            .at(foreign)
            .key("namespace")
            .fails_with("cross-namespace reference to source")
            .note("source-watcher runs with `--no-cross-namespace-refs`")
            .help("define the source in the namespace of the generator")
        })
}

/// Returns one field of each item of a list.
fn values<'a>(generator: &FluxObject<'a>, list: &str, key: &str) -> Vec<&'a Node> {
    generator
        .items(list)
        .iter()
        .filter_map(|item| item.get(key))
        .collect()
}
