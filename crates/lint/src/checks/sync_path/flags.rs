//! The harmless edits of a controller's arguments. Whether a release has a flag or a feature gate
//! is for another rule to decide.

use std::collections::BTreeSet;

use model::Flags;
use yaml::Node;

use super::Hazard;
use super::edits::{FieldEdit, verb};
use super::members::{KUSTOMIZE_CONTROLLER, OPERATOR, Role, SOURCE_CONTROLLER, SyncPath};
use crate::message::message;

/// The beginnings of the flags for logs, metrics, caches, timing and throughput.
const TUNING_FLAGS: [&str; 22] = [
    "artifact-retention-",
    "concurrent",
    "custom-apply-stage-kinds",
    "enable-leader-election",
    "events-addr",
    "graceful-shutdown-timeout",
    "helm-",
    "http-retry",
    "interval-jitter-percentage",
    "kube-api-",
    "leader-election-",
    "log-",
    "max-retry-delay",
    "metrics-addr",
    "min-retry-delay",
    "oom-watch-",
    "override-manager",
    "reporting-interval",
    "requeue-dependency",
    "token-cache-",
    "watch-configs-label-selector",
    "web-",
];

/// The feature gates without which the objects that use them fail.
const REQUIRED_GATES: [&str; 2] = ["ExternalArtifact", "ObjectLevelWorkloadIdentity"];

/// Returns the hazards in an edit of the `args` of a controller.
pub(super) fn hazards(
    edit: &FieldEdit<'_>,
    controller: &str,
    is_upgrade: bool,
    path: &SyncPath<'_>,
) -> Vec<Hazard> {
    let (old, new) = (
        parse(edit.old, path.namespace),
        parse(edit.new, path.namespace),
    );
    let arguments = || edit.new.into_iter().flat_map(Node::items);
    let earlier = edit.old.into_iter().flat_map(Node::items);
    let names: BTreeSet<_> = arguments().chain(earlier).filter_map(name_of).collect();

    let mut hazards = Vec::new();
    for name in names {
        let (before, after) = (old.value(name), new.value(name));
        let is_harmless = match name {
            "feature-gates" => REQUIRED_GATES
                .iter()
                .all(|gate| new.is_enabled(gate) || !old.is_enabled(gate)),
            _ if before == after => true,
            // The builds and references are checked with these.
            "no-cross-namespace-refs" | "no-remote-bases" => true,
            "watch-all-namespaces" => after.is_none() || new.is_set(name),
            "watch-label-selector" => after.is_none() || watches_path(&new, controller, path),
            "default-service-account" => {
                after.is_none()
                    || controller != KUSTOMIZE_CONTROLLER
                    || path.roots().all(|root| root.service_account().is_some())
            }
            "sops-age-secret" => {
                let mut components = path.linked.world.components.iter();
                before.is_none()
                    || !components.any(|it| it.decrypts() && it.decryption_secret().is_none())
            }
            _ if TUNING_FLAGS.iter().any(|start| name.starts_with(start)) => {
                after.is_none_or(|value| is_well_formed(name, value))
            }
            // The operator's chart passes each new setting with its default.
            _ => controller == OPERATOR && is_upgrade && before.is_none(),
        };

        if !is_harmless {
            let written = arguments().rfind(|argument| name_of(argument) == Some(name));
            let flag = format!("--{name}");
            let action = message!("{} `{flag}`", verb(before.is_some(), after.is_some()));
            hazards.push(Hazard::new(action, written.map_or(edit.span, |it| it.span)));
        }
    }

    // The controllers have no short flags, so a single dash is a typo.
    let is_stray = |text: &str| text.starts_with('-') && !text.starts_with("--");
    let has_stray = |list: &Node| list.items().iter().filter_map(Node::as_str).any(is_stray);
    if edit.new.is_some_and(has_stray) && !edit.old.is_some_and(has_stray) {
        hazards.push(edit.hazard());
    }
    hazards
}

fn name_of(argument: &Node) -> Option<&str> {
    argument.as_str()?.strip_prefix("--")?.split('=').next()
}

/// Reads arguments, with one spelling for the addresses that releases have written differently.
fn parse(arguments: Option<&Node>, namespace: &str) -> Flags {
    let mut flags = Flags::default();
    for argument in arguments
        .into_iter()
        .flat_map(Node::items)
        .filter_map(Node::text)
    {
        let expanded = argument.replace("$(RUNTIME_NAMESPACE)", namespace);
        flags.push(expanded.trim_end_matches('.'));
    }
    flags
}

/// Whether a controller can parse the value of a tuning flag. It exits otherwise.
fn is_well_formed(name: &str, value: &str) -> bool {
    match name.rsplit('-').next().unwrap_or_default() {
        _ if !link::is_literal(value) => true,
        "concurrent" | "ssa" | "size" | "burst" | "retry" | "records" | "percentage"
        | "threshold" => value.parse::<i64>().is_ok(),
        "qps" => value.parse::<f32>().is_ok(),
        "dependency" | "delay" | "timeout" | "ttl" | "interval" | "duration" | "deadline"
        | "period" => model::duration(value).is_some(),
        _ => true,
    }
}

/// Whether the selector of a controller matches its objects on the path.
fn watches_path(flags: &Flags, controller: &str, path: &SyncPath<'_>) -> bool {
    let role = match controller {
        SOURCE_CONTROLLER => Role::Source,
        KUSTOMIZE_CONTROLLER => Role::Root,
        _ => Role::Release,
    };
    let selects = |object: &Node| flags.selects("watch-label-selector", object) == Some(true);

    // What Git does not show is taken to have no labels.
    let mut watched = path.with_role(role).peekable();
    if watched.peek().is_none() {
        return selects(&Node::null());
    }
    watched.all(|member| selects(&member.object.node))
}
