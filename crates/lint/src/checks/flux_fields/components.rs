//! The values of Kustomizations and HelmReleases that fail although the build succeeds.

use gostd::regexp::Regexp;
use kustomize::label_selector::LabelSelector;
use yaml::Node;

use super::fault::Fault;
use super::object::{FluxObject, literal};

pub(super) fn check(object: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    if object.kind == "HelmRelease" {
        faults.extend(release_name(object));
    }

    if let Some(field) = drift_rules(object) {
        for target in object
            .items(field)
            .iter()
            .filter_map(|rule| rule.get("target"))
        {
            faults.extend(drift_target(object, field, target));
        }
    }
}

/// Returns the field with the exceptions from drift detection, if the controller reads it.
pub(super) fn drift_rules(object: &FluxObject<'_>) -> Option<&'static str> {
    match (object.kind, object.text("spec.driftDetection.mode")) {
        ("Kustomization", _) => Some("spec.ignore"),
        ("HelmRelease", Some("enabled" | "warn")) => Some("spec.driftDetection.ignore"),
        _ => None,
    }
}

fn drift_target(object: &FluxObject<'_>, field: &str, target: &Node) -> Option<Fault> {
    target.entries().iter().find_map(|entry| {
        let (key, value) = (entry.key.as_str()?, literal(&entry.value)?);
        let fault = match key {
            "labelSelector" | "annotationSelector" => {
                LabelSelector::parse(value).err()?;
                Fault::of_field(object, field, "has a target with an invalid selector")
                    .help("write it as for `kubectl --selector`, such as `app=web`")
            }
            _ => {
                Regexp::new(&format!("^(?:{value})$")).err()?;
                Fault::of_field(
                    object,
                    field,
                    "has a target with an invalid regular expression",
                )
                .help("correct the expression; any text is `.*`")
            }
        };

        let fault = fault.fails_with("failed to create ignore rule selector");
        Some(fault.at(&entry.value).key(key))
    })
}

fn release_name(release: &FluxObject<'_>) -> Option<Fault> {
    let is_valid = release.text("spec.releaseName")?.split('.').all(|label| {
        !label.is_empty()
            && label.trim_matches('-') == label
            && label
                .chars()
                .all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-'))
    });

    (!is_valid).then(|| {
        Fault::of_field(
            release,
            "spec.releaseName",
            "is not a name that Helm accepts",
        )
        .fails_with("invalid release name")
        .help("use lower-case letters and digits, with `-` or `.` between them")
    })
}
