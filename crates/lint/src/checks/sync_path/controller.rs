//! The harmless edits of a controller's Deployment.
//!
//! An upgrade excuses only the fields that releases of Flux change. Regenerating the manifests also
//! drops whatever was added to them by hand, and that must not pass.

use catalog::internal::{split_image, version_numbers};
use kubeapi::internal::quantity::Quantity;
use link::items_at;
use model::Object;
use transition::internal::Sides;
use yaml::Node;

use super::edits::{self, FieldEdit};
use super::members::{HELM_CONTROLLER, KUSTOMIZE_CONTROLLER, SOURCE_CONTROLLER, SyncPath};
use super::objects::is_harmless_metadata;
use super::{Hazard, flags};

/// The variables that tune the Go runtime, caches and reports.
const TUNING_VARIABLES: [&str; 7] = [
    "GOGC",
    "GOMAXPROCS",
    "REPORTING_INTERVAL",
    "SIGSTORE_NO_CACHE",
    "TUF_ROOT",
    "TZ",
    "WEB_SERVER_PORT",
];

pub(super) fn hazards(deployment: Sides<&Object>, path: &SyncPath<'_>) -> Vec<Hazard> {
    let context = Context {
        deployment,
        is_upgrade: is_upgrade(deployment),
    };
    let name = deployment.head.identity.name.as_str();
    let mut hazards = Vec::new();

    for edit in edits::between(&deployment.base.node, &deployment.head.node) {
        let is_harmless = match edit.path.as_slice() {
            ["spec", "replicas"] if edit.new_text() == Some("0") => {
                if matches!(name, SOURCE_CONTROLLER | KUSTOMIZE_CONTROLLER) {
                    hazards.push(edit.hazard().certain("no pod of this controller remains"));
                    continue;
                }
                false
            }
            ["spec", "template", "spec", "containers", _, "args"] => {
                hazards.extend(flags::hazards(&edit, name, context.is_upgrade, path));
                continue;
            }
            ["spec", "template", "spec", "containers", _, field @ ..] => {
                context.is_harmless_in_container(field, &edit)
            }
            ["spec", "template", "spec", field @ ..] => context.is_harmless_in_pod(field, &edit),
            ["spec", "template", "metadata", ..] => is_harmless_metadata(&edit),
            ["spec", "paused"] => edit.becomes("false"),
            // Only the leader of source-controller is ready, so a rolling update never ends.
            ["spec", "strategy", ..] => {
                name != SOURCE_CONTROLLER || edit.new_text() == Some("Recreate")
            }
            // The rest does not reach the pods.
            _ => true,
        };

        if !is_harmless {
            hazards.push(edit.hazard());
        }
    }
    hazards
}

/// Whether a controller gets a later version.
pub(super) fn is_upgrade(deployment: Sides<&Object>) -> bool {
    let version = |deployment: &Object| {
        let container = pod_items(deployment, "containers").first()?;
        version_numbers(split_image(container.str_at(&["image"])?).1)
    };
    version(deployment.base).is_some() && version(deployment.base) < version(deployment.head)
}

/// Whether a version or a range stays in its minor release or moves on. An earlier minor release
/// may not read the objects that a later one has stored.
pub(super) fn is_regular_update(old: &str, new: &str) -> bool {
    let Some(numbers) = version_numbers(new) else {
        return old == new;
    };
    let earlier = version_numbers(old).unwrap_or_default();

    // A range such as `2.x` has fewer numbers, and `>=2.1` has no upper bound.
    let compared = numbers.len().min(earlier.len()).min(2);
    numbers[..compared] >= earlier[..compared] || new.starts_with(['>', '^'])
}

/// Returns a repository without the registries to which Flux publishes the same images.
pub(super) fn without_official_registry(repository: &str) -> &str {
    let bare = repository
        .trim_start_matches("ghcr.io/")
        .trim_start_matches("docker.io/");
    if bare.split('/').next() == Some("fluxcd") {
        bare
    } else {
        repository
    }
}

/// Whether an image or an artifact keeps its repository, and has a regular update.
pub(super) fn is_regular_image(old: &str, new: &str) -> bool {
    let ((old_repository, old_tag), (repository, tag)) = (split_image(old), split_image(new));
    without_official_registry(old_repository) == without_official_registry(repository)
        && is_regular_update(old_tag, tag)
}

fn pod_items<'a>(deployment: &'a Object, list: &str) -> &'a [Node] {
    items_at(&deployment.node, &["spec", "template", "spec", list])
}

struct Context<'a> {
    deployment: Sides<&'a Object>,
    is_upgrade: bool,
}

impl Context<'_> {
    fn is_harmless_in_pod(&self, field: &[&str], edit: &FieldEdit<'_>) -> bool {
        match field {
            // Another rule reports a PriorityClass that is missing.
            ["priorityClassName" | "terminationGracePeriodSeconds" | "enableServiceLinks"] => true,
            [
                "nodeSelector" | "affinity" | "topologySpreadConstraints",
                ..,
            ] if self.may_move() => true,
            ["topologySpreadConstraints"] => {
                let mut constraints = edit.new.into_iter().flat_map(Node::items);
                edit.only_removes() || constraints.all(is_always_schedulable)
            }
            [
                "affinity",
                _,
                "preferredDuringSchedulingIgnoredDuringExecution",
            ] => true,
            ["nodeSelector", "kubernetes.io/os"] => edit.becomes("linux"),
            ["nodeSelector", ..] => edit.new.is_none(),
            ["affinity", ..] => edit.new.is_none_or(only_requires_linux),
            ["tolerations" | "imagePullSecrets"] => edit.only_adds(),
            ["automountServiceAccountToken"] => edit.becomes("true"),
            ["hostNetwork"] => edit.keeps("false"),
            ["dnsPolicy"] => edit.keeps("ClusterFirst"),
            ["securityContext", ..] => self.is_upgrade || is_usual_hardening(edit),
            ["volumes", _, "emptyDir", ..] => true,
            ["volumes", name, ..] => self.is_new_scratch_space(name, edit),
            _ => false,
        }
    }

    /// Whether commits arrive wherever the new pod is scheduled, and even if no node fits it.
    fn may_move(&self) -> bool {
        let Object { identity, node, .. } = self.deployment.head;
        let keeps_old_pod = node.str_at(&["spec", "strategy", "type"]) != Some("Recreate")
            && node.path(&["spec", "strategy", "rollingUpdate"]).is_none();

        // The other controllers may fetch or decrypt with the network and identity of their node.
        identity.name == HELM_CONTROLLER && keeps_old_pod
    }

    fn is_harmless_in_container(&self, field: &[&str], edit: &FieldEdit<'_>) -> bool {
        match field {
            ["image"] => edit
                .old_text()
                .zip(edit.new_text())
                .is_some_and(|(old, new)| is_regular_image(old, new)),
            ["imagePullPolicy"] => edit.new_text() != Some("Never"),
            ["terminationMessagePath" | "terminationMessagePolicy"] => true,
            ["resources", bound, resource] => is_reasonable(bound, resource, edit),
            ["env", "GOMEMLIMIT", "value"] => edit.new_text().is_none_or(is_go_memory_limit),
            ["env", "GOMEMLIMIT", ..] => true,
            ["env", name, ..] if TUNING_VARIABLES.contains(name) => true,
            ["env", name, ..] => {
                self.is_upgrade && edit.old.is_none() && !name.to_uppercase().ends_with("_PROXY")
            }
            ["ports"] => self.is_upgrade || edit.only_adds(),
            [
                "livenessProbe" | "readinessProbe" | "startupProbe",
                setting,
                ..,
            ] => self.is_upgrade || setting.ends_with("Seconds") || setting.ends_with("Threshold"),
            ["securityContext", ..] => self.is_upgrade || is_usual_hardening(edit),
            ["volumeMounts", name, ..] => self.is_new_scratch_space(name, edit),
            _ => false,
        }
    }

    fn is_new_scratch_space(&self, name: &str, edit: &FieldEdit<'_>) -> bool {
        let mut volumes = pod_items(self.deployment.head, "volumes").iter();
        edit.old.is_none()
            && edit.path.last() != Some(&"readOnly")
            && volumes.any(|it| it.str_at(&["name"]) == Some(name) && it.get("emptyDir").is_some())
    }
}

/// Whether Go accepts a `GOMEMLIMIT`. It exits at its start for a quantity such as `1Gi`.
fn is_go_memory_limit(text: &str) -> bool {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit());
    matches!(text, "" | "off")
        || (unit != text && matches!(unit, "" | "B" | "KiB" | "MiB" | "GiB" | "TiB"))
}

/// Whether a spread constraint needs no label that the nodes may lack.
fn is_always_schedulable(constraint: &Node) -> bool {
    constraint.str_at(&["whenUnsatisfiable"]) == Some("ScheduleAnyway")
        || constraint.str_at(&["topologyKey"]) == Some("kubernetes.io/hostname")
}

fn only_requires_linux(terms: &Node) -> bool {
    let mut is_linux = true;
    terms.each_scalar(&mut |_, value| {
        is_linux &= matches!(value.as_str(), Some("kubernetes.io/os" | "In" | "linux"));
    });
    is_linux
}

/// Whether an edit of a `securityContext` is about a restriction with which Flux is released.
fn is_usual_hardening(edit: &FieldEdit<'_>) -> bool {
    match edit.path.as_slice() {
        [
            ..,
            "allowPrivilegeEscalation" | "readOnlyRootFilesystem" | "runAsNonRoot" | "drop",
        ] => true,
        [.., "seccompProfile", "type"] => edit.becomes("RuntimeDefault"),
        _ => false,
    }
}

/// Whether a limit leaves a controller enough to run, and a request fits on an ordinary node.
fn is_reasonable(bound: &str, resource: &str, edit: &FieldEdit<'_>) -> bool {
    let amount = |text: &str| Quantity::parse(text).ok()?.milli();
    let (old, new) = (
        edit.old_text().and_then(amount),
        edit.new_text().and_then(amount),
    );
    let (least, most) = match resource {
        _ if new.is_none() => return true,
        "cpu" => ("100m", "4"),
        "memory" | "ephemeral-storage" => ("128Mi", "8Gi"),
        _ => return false,
    };

    if bound == "limits" {
        new >= amount(least) || (old.is_some() && new >= old)
    } else {
        new <= amount(most) || new <= old
    }
}
