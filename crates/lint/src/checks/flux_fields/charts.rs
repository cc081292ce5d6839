//! The HelmCharts that cannot be created or built.

use yaml::Node;

use super::fault::Fault;
use super::object::FluxObject;
use super::revisions::version_range;

pub(super) fn check(chart: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    if chart.is_template() {
        faults.extend(metadata(chart, "labels"));
        faults.extend(metadata(chart, "annotations"));
    }
    if chart.kind != "HelmChart" {
        return;
    }

    if chart.text("spec.sourceRef.kind") == Some("HelmRepository") {
        faults.extend(name(chart));
        faults.extend(version_range(chart, "spec.version"));
    }
    faults.extend(verification(chart));
}

/// The schema of a HelmRelease allows any strings, which helm-controller copies to the new object.
fn metadata(chart: &FluxObject<'_>, key: &str) -> Option<Fault> {
    let entries = chart.get("metadata")?.get(key)?;
    let metadata = Node::map([("name", Node::string("chart")), (key, entries.clone())]);
    let created = Node::map([
        ("apiVersion", Node::string("source.toolkit.fluxcd.io/v1")),
        ("kind", Node::string(chart.kind)),
        ("metadata", metadata),
    ]);
    if apiserver::check(&created, kubeapi::NEWEST).is_empty() {
        return None;
    }

    let fault = Fault::of_field(chart, &format!("metadata.{key}"), "has an invalid entry")
        .note(format!(
            "the API server rejects the {} of this release",
            chart.kind
        ))
        .help("in keys and label values, use at most 63 letters, digits, `-`, `_` and `.`");
    Some(fault)
}

fn name(chart: &FluxObject<'_>) -> Option<Fault> {
    let name = chart.text("spec.chart")?;
    let is_valid = name
        .chars()
        .all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-' | '/' | '.'))
        && !name.starts_with(['.', '/'])
        && !["//", "..", "./"].iter().any(|pair| name.contains(pair));

    (!is_valid).then(|| {
        Fault::of_field(
            chart,
            "spec.chart",
            "is not a valid name in a Helm repository",
        )
        .fails_with("invalid chart name")
        .help("use lower-case letters, digits and dashes; a path needs a Git or bucket source")
    })
}

fn verification(chart: &FluxObject<'_>) -> Option<Fault> {
    chart.get("spec.verify")?;
    let source = chart.chart_source()?;
    let fault = Fault::of_field(chart, "spec.verify", "needs a chart from an OCI registry")
        .help("remove `verify`, or use a HelmRepository with `type: oci`");

    match source.kind {
        "HelmRepository" if source.has_index() => {
            Some(fault.fails_with("chart verification error: not implemented"))
        }
        // The schema of a HelmChart has this rule, but that of a HelmRelease does not.
        "GitRepository" | "Bucket" if chart.is_template() => {
            let is_older = !chart.linked.is_flux_since(2, 9);
            let fault = fault
                .fails_with(
                    "spec.verify is only supported when spec.sourceRef.kind is 'HelmRepository'",
                )
                .doubt(is_older.then_some("older releases of Flux skip the verification instead"));
            Some(fault)
        }
        _ => None,
    }
}
