//! The settings that suggest a behaviour which the object does not have.
//!
//! Leftovers that mislead nobody are not listed, such as the `interval` of an OCI HelmRepository.

use yaml::Node;

use super::components::drift_rules;
use super::fault::Fault;
use super::generators::undefined_alias;
use super::object::{FluxObject, literal};
use super::revisions::{SEMVER, TAG, by_precedence};

/// A field that the controller ignores under a condition.
struct Setting {
    kinds: &'static [&'static str],
    field: &'static str,
    is_ignored: fn(&FluxObject<'_>) -> bool,
    reason: &'static str,
    help: &'static str,
}

const SETTINGS: &[Setting] = &[
    Setting {
        kinds: &["GitRepository", "OCIRepository", "Bucket"],
        field: "spec.interval",
        is_ignored: |source| source.is_zero("spec.interval"),
        reason: "an interval of zero schedules no further fetch",
        help: "set an interval such as `10m`",
    },
    Setting {
        kinds: &["GitRepository"],
        field: SEMVER,
        is_ignored: |source| {
            by_precedence(source).starts_with(&[TAG]) && source.text(TAG).is_some()
        },
        reason: "source-controller checks out `ref.tag`, although its documentation prefers the range",
        help: "remove one of the two",
    },
    Setting {
        kinds: &["OCIRepository"],
        field: "spec.ref.semverFilter",
        is_ignored: |source| !source.has(SEMVER),
        reason: "it only filters the tags for `ref.semver`",
        help: "set `ref.semver`, or remove the filter",
    },
    Setting {
        kinds: &["OCIRepository"],
        field: "spec.ignore",
        is_ignored: |source| source.text("spec.layerSelector.operation") == Some("copy"),
        reason: "a layer that is copied keeps all its files",
        help: "set `layerSelector.operation: extract`, or remove `ignore`",
    },
    Setting {
        kinds: &["OCIRepository", "HelmChart"],
        field: "spec.verify.matchOIDCIdentity",
        is_ignored: |source| source.has("spec.verify.secretRef"),
        reason: "identities are only checked for keyless signatures",
        help: "remove either it or `verify.secretRef`",
    },
    Setting {
        kinds: &["HelmRepository"],
        field: "spec.suspend",
        is_ignored: |source| source.is_true("spec.suspend") && source.is_registry(),
        reason: "a repository of type `oci` is not reconciled, and its charts are still updated",
        help: "suspend the HelmReleases instead",
    },
    Setting {
        kinds: &["HelmRepository"],
        field: "spec.provider",
        is_ignored: |source| source.cloud().is_some() && source.has_index(),
        reason: "source-controller logs in to a cloud only for `type: oci`",
        help: "use `secretRef` for a login",
    },
    Setting {
        kinds: &["HelmRepository"],
        field: "spec.accessFrom",
        is_ignored: |_| true,
        reason: "source-controller does not implement it, so it neither grants nor restricts access",
        help: "remove it; `--no-cross-namespace-refs` restricts access",
    },
    Setting {
        kinds: &["Bucket"],
        field: "spec.sts",
        is_ignored: |source| source.has("spec.secretRef"),
        reason: "the keys in `secretRef` take precedence",
        help: "remove one of the two",
    },
    Setting {
        kinds: &["Bucket"],
        field: "spec.certSecretRef",
        is_ignored: |source| {
            source.is_true("spec.insecure") || matches!(source.cloud(), Some("azure" | "gcp"))
        },
        reason: "it only applies to S3 over TLS",
        help: "remove `insecure`, or else the reference",
    },
    Setting {
        kinds: &["Kustomization"],
        field: "spec.healthCheckExprs",
        is_ignored: |object| {
            let waits = object
                .get("spec.wait")
                .is_some_and(|wait| wait.as_bool() != Some(false));
            has_expressions(object) && !waits && object.items("spec.healthChecks").is_empty()
        },
        reason: "without `wait` or `healthChecks`, no object is checked",
        help: "set `wait: true`, or list the objects under `healthChecks`",
    },
    Setting {
        kinds: &["HelmRelease"],
        field: "spec.healthCheckExprs",
        is_ignored: |release| {
            has_expressions(release) && release.text("spec.waitStrategy.name") == Some("legacy")
        },
        reason: "the legacy wait strategy evaluates no expressions",
        help: "set `waitStrategy.name: poller`",
    },
    Setting {
        kinds: &["HelmRelease"],
        field: "spec.install.skipCRDs",
        is_ignored: |release| {
            release.is_true("spec.install.skipCRDs")
                && !release.has("spec.install.crds")
                && release.linked.is_flux_since(2, 2)
        },
        reason: "helm-controller no longer reads it, and installs the CRDs",
        help: "set `install.crds: Skip`",
    },
    Setting {
        kinds: &["HelmRelease"],
        field: "spec.upgrade.force",
        is_ignored: |release| {
            release.is_true("spec.upgrade.force")
                && release.text("spec.upgrade.serverSideApply") == Some("enabled")
        },
        reason: "server-side apply replaces no object",
        help: "remove it, or set `upgrade.serverSideApply: disabled`",
    },
];

pub(super) fn check(object: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    for setting in settings(object) {
        let fault = Fault::of_field(object, setting.field, "has no effect");
        faults.push(fault.note(setting.reason).help(setting.help));
    }

    faults.extend(drift_path(object));
    match object.kind {
        "Kustomization" => faults.extend(foreign_health_check(object)),
        "ArtifactGenerator" => faults.extend(origin_revision(object)),
        _ => {}
    }
}

/// Whether [`check`] reports a whole field.
pub(super) fn is_reported(object: &FluxObject<'_>, field: &str) -> bool {
    settings(object).any(|setting| setting.field == field)
}

fn settings(object: &FluxObject<'_>) -> impl Iterator<Item = &'static Setting> {
    SETTINGS.iter().filter(move |setting| {
        setting.kinds.contains(&object.kind)
            && object.has(setting.field)
            && (setting.is_ignored)(object)
    })
}

fn has_expressions(object: &FluxObject<'_>) -> bool {
    !object.items("spec.healthCheckExprs").is_empty()
}

fn drift_path(object: &FluxObject<'_>) -> Option<Fault> {
    let field = drift_rules(object)?;
    // The empty pointer is the whole object.
    let path = object
        .items(field)
        .iter()
        .flat_map(|rule| link::items_at(rule, &["paths"]))
        .find(|path| {
            literal(path).is_some_and(|text| !text.is_empty() && !text.starts_with('/'))
        })?;

    let fault = Fault::of_field(object, field, "has a path that is not a JSON pointer")
        .at(path)
        .note("it does not match the field, whose drift is still detected")
        .help("write it like `/spec/replicas`");
    Some(fault)
}

/// `wait` replaces the list, which matters only for an object that something else applies.
fn foreign_health_check(object: &FluxObject<'_>) -> Option<Fault> {
    if !object.is_true("spec.wait") {
        return None;
    }

    let checks = object.items("spec.healthChecks");
    let foreign = checks
        .iter()
        .find(|check| is_applied_below(object, check) == Some(false))?;
    let fault = Fault::of_field(object, "spec.healthChecks", "has no effect")
        .at(foreign)
        .note("with `wait: true`, only its own objects are checked, and this is not one of them")
        .help("remove `wait`, or use `dependsOn`");
    Some(fault)
}

/// Whether a Kustomization or one of its descendants applies the target of a health check.
fn is_applied_below(object: &FluxObject<'_>, check: &Node) -> Option<bool> {
    let (linked, own) = (object.linked, object.component_index()?);
    let part = |key| check.str_at(&[key]).unwrap_or_default();
    let (group, _) = kubeapi::split_api_version(check.str_at(&["apiVersion"]).unwrap_or("apps/v1"));
    let cluster = &linked.component(own)?.cluster;
    let target = linked.find_object(
        cluster,
        group,
        part("kind"),
        part("namespace"),
        part("name"),
    )?;

    let lineage = std::iter::successors(Some(target.owner()), |child| {
        linked.component(*child)?.parents.first().copied()
    });
    Some(
        lineage
            .take(linked.world.components.len())
            .any(|ancestor| ancestor == own),
    )
}

fn origin_revision(generator: &FluxObject<'_>) -> Option<Fault> {
    let revision = undefined_alias(generator, "originRevision")?;
    let problem = "takes an origin revision from an alias that no source has";
    let fault = Fault::of_field(generator, "spec.artifacts", problem)
        .at(revision)
        .note("source-watcher ignores it, so commit statuses lack their commit")
        .help("use an alias from `spec.sources`");
    Some(fault)
}
