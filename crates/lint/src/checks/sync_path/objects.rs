//! The harmless edits of a root, its source, a ServiceAccount and the Service of source-controller.

use catalog::SOURCE_GROUP;
use kubeapi::internal::words::{IDENTITY_KEYS, OPT_OUTS};
use model::Object;
use transition::internal::Sides;

use super::Hazard;
use super::edits::{self, FieldEdit};
use super::members::{KUSTOMIZE_CONTROLLER, is_suspended};

/// The time in nanoseconds that a fetch may plausibly need.
const MIN_FETCH_TIMEOUT: model::Duration = 10_000_000_000;

/// The labels and annotations that assign an object to another controller, or proxy its traffic.
const ROUTING_KEYS: [&str; 3] = [
    "linkerd.io/inject",
    "sharding.fluxcd.io/key",
    "sidecar.istio.io/inject",
];

pub(super) fn hazards(object: Sides<&Object>) -> Vec<Hazard> {
    let identity = &object.head.identity;
    let mut hazards = Vec::new();

    for edit in edits::between(&object.base.node, &object.head.node) {
        let is_harmless = match edit.path.as_slice() {
            ["apiVersion" | "status", ..] => true,
            ["metadata", ..] => is_harmless_metadata(&edit),
            ["spec", "suspend"] => edit.becomes("false"),
            ["spec", field @ ..] if identity.group == SOURCE_GROUP => {
                is_harmless_in_source(field, &edit, object)
            }
            ["spec", field @ ..] if identity.kind == "Kustomization" => {
                is_harmless_in_root(field, &edit, object)
            }
            // The remaining fields are those of Services and ServiceAccounts.
            ["spec", "ports"] | ["imagePullSecrets" | "secrets"] => edit.only_adds(),
            ["spec", "type"] => edit.new_text() != Some("ExternalName"),
            ["automountServiceAccountToken"] => edit.becomes("true"),
            _ => false,
        };

        if !is_harmless {
            hazards.push(Hazard {
                failure: certain_failure(&edit, object.head),
                ..edit.hazard()
            });
        }
    }
    hazards
}

/// Whether an edit of a label or an annotation is only descriptive.
pub(super) fn is_harmless_metadata(edit: &FieldEdit<'_>) -> bool {
    let key = edit.path.last().copied().unwrap_or_default();
    if ROUTING_KEYS.contains(&key) {
        return OPT_OUTS.words.iter().any(|value| edit.keeps(value));
    }

    // Nothing can depend on an identity that did not exist.
    edit.old.is_none() || !IDENTITY_KEYS.matches(key)
}

fn is_harmless_in_source(field: &[&str], edit: &FieldEdit<'_>, source: Sides<&Object>) -> bool {
    match field {
        // The builds use the filtered artifact, so they show the effect of a filter.
        ["ignore" | "sparseCheckout"] => true,
        ["interval" | "accessFrom" | "gitImplementation", ..] => true,
        ["timeout"] => edit
            .new_text()
            .and_then(model::duration)
            .is_none_or(|it| it >= MIN_FETCH_TIMEOUT),
        ["provider"] => edit.keeps("generic"),
        ["insecure"] => edit.keeps("false"),
        ["recurseSubmodules"] => edit.becomes("false"),
        ["include"] => edit.only_removes(),
        ["url"] => edit.is_equal_by(comparable_url),
        ["ref", ..] => revision(source.base) == revision(source.head),
        ["verify", "mode"] => edit.is_equal_by(str::to_lowercase) || edit.keeps("HEAD"),
        _ => false,
    }
}

/// Normalises a URL, but keeps its protocol and user, on which authentication depends.
fn comparable_url(url: &str) -> String {
    let url = url
        .trim_end_matches('/')
        .trim_end_matches(".git")
        .replacen(":22/", "/", 1);

    // GitHub ignores the case of owners and repositories. Other servers may not.
    for server in ["https://github.com/", "ssh://git@github.com/"] {
        if url.starts_with(server) {
            return url.to_ascii_lowercase();
        }
    }
    url
}

/// Returns the revision that a source follows, with the precedence of source-controller.
fn revision(source: &Object) -> String {
    let field = |name| Some(source.node.path(&["spec", "ref", name])?.text()?.as_str());

    if let Some(exact) = field("commit").or(field("digest")).or(field("name")) {
        exact.to_owned()
    } else if let Some(range) = field("semver") {
        format!("{range} {}", field("semverFilter").unwrap_or_default())
    } else if field("tag").is_some() || source.identity.kind == "OCIRepository" {
        format!("refs/tags/{}", field("tag").unwrap_or("latest"))
    } else {
        format!("refs/heads/{}", field("branch").unwrap_or("master"))
    }
}

fn is_harmless_in_root(field: &[&str], edit: &FieldEdit<'_>, root: Sides<&Object>) -> bool {
    let decrypts = |root: &Object| root.node.path(&["spec", "decryption"]).is_some();

    match field {
        ["interval" | "retryInterval" | "timeout" | "validation"] => true,
        ["prune" | "force" | "deletionPolicy"] => true,
        // A root applies each commit before it checks its health.
        ["wait" | "healthChecks" | "healthCheckExprs"] => true,
        // These change the build, whose objects are compared in turn.
        ["patches" | "patchesStrategicMerge" | "patchesJson6902" | "images"] => true,
        ["postBuild" | "commonMetadata" | "buildMetadata", ..] => true,
        ["components" | "ignoreMissingComponents"] => true,
        ["targetNamespace" | "namePrefix" | "nameSuffix"] => true,
        // Other rules report a new key that is missing, and a file that is no longer decrypted.
        ["decryption", ..] => !decrypts(root.base) || !decrypts(root.head),
        ["dependsOn" | "ignore"] => edit.only_removes(),
        ["path"] => edit.is_equal_by(|path| vfs::normalize(path.trim_start_matches('/')).ok()),
        ["sourceRef", "apiVersion"] => true,
        ["sourceRef", "namespace"] => edit.keeps(&root.head.identity.namespace),
        ["serviceAccountName"] => edit.old.is_none() && edit.becomes(KUSTOMIZE_CONTROLLER),
        _ => false,
    }
}

fn certain_failure(edit: &FieldEdit<'_>, object: &Object) -> Option<&'static str> {
    let field = |name| object.node.path(&["spec", name]);
    let is_ssh = object
        .node
        .str_at(&["spec", "url"])
        .is_some_and(|url| url.starts_with("ssh://"));

    match edit.path.as_slice() {
        ["spec", "suspend"] if is_suspended(object) => {
            Some("Flux does not reconcile a suspended object")
        }
        ["spec", "url" | "secretRef", ..] if is_ssh && field("secretRef").is_none() => Some(
            "SSH needs the `identity` of a Secret, so each fetch fails with \"AuthenticationFailed\"",
        ),
        _ => None,
    }
}
