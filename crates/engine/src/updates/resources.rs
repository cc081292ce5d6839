//! Finds the versions in the rendered sources and custom resources.

use ecow::eco_format;
use model::{Component, Identity};
use transition::Compared;
use transition::internal::{Sides, Updates, VersionUpdate};
use yaml::Step;

use super::edits::known::KnownSteps;
use super::edits::values::{Difference, differences};
use super::edits::versions;
use crate::comparison::touched::{Touched, touched_objects};

/// Returns the changed versions, besides the charts and images that are among `updates`.
pub(super) fn versions(compared: Compared<'_>, updates: &Updates) -> Vec<VersionUpdate> {
    let known = KnownSteps::new(compared, updates);

    let mut found = Vec::new();
    for Touched { id, old, new, .. } in touched_objects(compared) {
        // The versions of built-in kinds are in their images, and a chart's is reported once.
        let mut releases = updates
            .charts
            .iter()
            .map(|chart| &compared.head.components[chart.release.index()]);
        let is_covered = kubeapi::is_builtin(&new.identity.group)
            || releases.any(|release| selects_chart(&new.identity, release));
        let Some(old) = old.filter(|_| !is_covered) else {
            continue;
        };

        // These kinds only pass their tags on.
        let is_intermediate = matches!(
            new.identity.kind.as_str(),
            "Kustomization" | "ResourceSet" | "HelmRelease"
        );
        let nodes = Sides {
            base: &*old.node,
            head: &*new.node,
        };

        for difference in differences(nodes).iter().filter(|it| is_setting(it)) {
            // A version inside a longer text, such as a link to a runbook, selects nothing.
            if let Some(value) = difference.values.head
                && let Some(version) = versions::read(difference).versions.pop()
                && value
                    .text()
                    .is_some_and(|text| version.versions[1].starts_with(text.as_str()))
                && !(is_intermediate && known.explains(&version.versions, None))
            {
                found.push(VersionUpdate {
                    component: id.component(),
                    name: eco_format!("{}", new.identity),
                    versions: version.versions,
                    span: value.span,
                    object: Some(id),
                });
            }
        }
    }
    found
}

fn is_setting(difference: &Difference<'_>) -> bool {
    let is_descriptive = |key: &str| {
        matches!(key, "annotations" | "stringData") || key.to_ascii_lowercase().ends_with("labels")
    };

    match difference.path.as_slice() {
        // The effect of Helm values and of variables shows in the rendered objects.
        [Step::Key("spec"), Step::Key("values" | "postBuild"), ..] => false,
        [Step::Key("spec"), ..] => {
            !difference.keys().any(is_descriptive) && !versions::is_prose(difference)
        }
        _ => false,
    }
}

/// Whether an object has the version of a release's chart.
fn selects_chart(object: &Identity, release: &Component) -> bool {
    if release
        .object
        .as_ref()
        .is_some_and(|own| own.identity == *object)
    {
        return true;
    }

    // The tag of a Git repository is the version of more than the chart in it.
    release.source.as_ref().is_some_and(|source| {
        source.kind != "GitRepository"
            && source.kind == object.kind
            && source.namespace == object.namespace
            && source.name == object.name
    })
}
