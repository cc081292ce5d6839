//! Derives controller flags from the profiles, shards and patches of a FluxInstance.
//!
//! The operator's base manifests are not in the repository, so patches cannot be run through
//! kustomize. Only their effect on the controller's `args` is evaluated.

use ecow::eco_format;
use gostd::regexp::Regexp;
use kustomize::label_selector::LabelSelector;
use model::Flags;
use yaml::{FileId, Node};

use super::{CONTROLLERS, CORE, HELM, KUSTOMIZE, Origin, Process, SOURCE, manager};
use crate::objects::spec::items;

const ARGS: &str = "/spec/template/spec/containers/0/args";
const IMAGE: &str = "/spec/template/spec/containers/0/image";
const REPLACED_IMAGE: &str = "a patch replaces the controller's image";

/// A Deployment that the operator creates.
#[derive(Clone, Copy)]
struct Deployment<'a> {
    controller: &'static str,
    shard: Option<&'a str>,
}

/// Returns the processes for the `spec` of a FluxInstance.
pub(super) fn processes(spec: &Node, origin: Origin) -> Vec<Process> {
    let shards = items(spec.path(&["sharding", "shards"])).filter_map(Node::as_str);
    let is_sharded = items(spec.path(&["sharding", "shards"])).next().is_some();
    let key = spec.str_at(&["sharding", "key"]);
    let key = key.unwrap_or("sharding.fluxcd.io/key");

    let mut processes = Vec::new();
    for shard in shards.map(Some).chain([None]) {
        for controller in CONTROLLERS {
            let mut process = Process::new(origin, controller, origin == Origin::Instance);
            process.is_flux = is_component(spec, controller);
            let has_shards = controller != "notification-controller";
            if (!process.is_flux && !CORE.contains(&controller)) || (shard.is_some() && !has_shards)
            {
                continue;
            }

            let flags = &mut process.flags;
            if let Some(shard) = shard {
                flags.push(&eco_format!("--watch-label-selector={key}={shard}"));
            } else if is_sharded && has_shards {
                flags.push(&eco_format!("--watch-label-selector=!{key}"));
            }
            add_workload_identity(spec, flags);
            if controller != SOURCE {
                add_profiles(spec, controller, flags);
            }

            for patch in items(spec.path(&["kustomize", "patches"])) {
                if apply(patch, Deployment { controller, shard }, &mut process).is_none() {
                    mark_unknown_edit(&mut process);
                }
            }

            processes.push(process);
        }
    }

    processes
}

/// Whether the `spec` of a FluxInstance may install a controller.
pub(crate) fn is_component(spec: &Node, controller: &str) -> bool {
    let mut names = items(spec.get("components"))
        .filter_map(Node::as_str)
        .peekable();
    if names.peek().is_none() {
        return schema::DEFAULT_FLUX_CONTROLLERS.contains(&controller);
    }
    names.any(|name| name == controller || yaml::unknown::contains(name))
}

fn add_workload_identity(spec: &Node, flags: &mut Flags) {
    let setting = spec.path(&["cluster", "objectLevelWorkloadIdentity"]);
    match setting.map(Node::as_bool) {
        Some(Some(true)) => flags.push("--feature-gates=ObjectLevelWorkloadIdentity=true"),
        Some(None) => flags.mark_incomplete(),
        Some(Some(false)) | None => {}
    }
}

fn add_profiles(spec: &Node, controller: &str, flags: &mut Flags) {
    let is_multitenant = spec
        .path(&["cluster", "multitenant"])
        .and_then(Node::as_bool)
        == Some(true);
    if is_multitenant {
        flags.push("--no-cross-namespace-refs=true");
    }
    if !matches!(controller, KUSTOMIZE | HELM) {
        return;
    }

    let size = match spec.str_at(&["cluster", "size"]) {
        Some("small") => Some((5, 10)),
        Some("medium") => Some((10, 5)),
        Some("large") => Some((20, 5)),
        _ => None,
    };
    if let Some((workers, seconds)) = size {
        flags.push(&eco_format!("--concurrent={workers}"));
        flags.push(&eco_format!("--requeue-dependency={seconds}s"));
    }

    if is_multitenant {
        let account = spec.str_at(&["cluster", "tenantDefaultServiceAccount"]);
        let account = account.unwrap_or("default");
        flags.push(&eco_format!("--default-service-account={account}"));
        if controller == KUSTOMIZE {
            flags.push("--no-remote-bases=true");
        }
    }

    if items(spec.get("components")).any(|name| name.as_str() == Some("source-watcher")) {
        flags.push("--feature-gates=ExternalArtifact=true");
    }
}

/// Applies an entry of `kustomize.patches`. Returns `None` if its effect is unknown.
fn apply(entry: &Node, deployment: Deployment<'_>, process: &mut Process) -> Option<()> {
    let source = entry.get("patch")?;
    let patch = yaml::manifest_to_json(source.as_str()?, FileId::NONE, false).ok()?;
    let is_target = match entry.get("target").filter(|target| target.is_map()) {
        Some(target) => deployment.is_selected_by(target)?,
        None => deployment.has_name(patch.str_at(&["metadata", "name"])?)?,
    };
    if !is_target {
        return Some(());
    }

    if let Some(container) = manager(&patch) {
        if let Some(arguments) = container.get("args") {
            replace(process, arguments, source);
        }
        if container.get("image").is_some() {
            process.doubt = Some(REPLACED_IMAGE);
        }
    }

    for operation in patch.items() {
        let path = operation.str_at(&["path"])?;
        if path == IMAGE {
            process.doubt = Some(REPLACED_IMAGE);
        }
        let Some(index) = path.strip_prefix(ARGS) else {
            continue;
        };

        match (operation.str_at(&["op"])?, index) {
            ("add" | "replace", "") => replace(process, operation.get("value")?, source),
            ("add", _) => process.push(operation.get("value")?.text()?, source),
            ("replace", _) => {
                doubt_arguments(process);
                process.push(operation.get("value")?.text()?, source);
            }
            ("test", _) => {}
            _ => mark_unknown_edit(process),
        }
    }

    Some(())
}

fn replace(process: &mut Process, arguments: &Node, source: &Node) {
    process.flags = Flags::new(process.flags.is_complete());
    process.arguments.clear();
    process.push_all(arguments, Some(source));
}

fn mark_unknown_edit(process: &mut Process) {
    process.flags.mark_incomplete();
    doubt_arguments(process);
}

/// Accounts for an edit by position. The positions depend on the operator's own arguments.
fn doubt_arguments(process: &mut Process) {
    for argument in &mut process.arguments {
        argument.doubt = Some("a later patch may remove the argument");
    }
}

impl Deployment<'_> {
    fn is_selected_by(self, target: &Node) -> Option<bool> {
        let field = |name| target.str_at(&[name]).unwrap_or_default();
        let labels = LabelSelector::parse(field("labelSelector")).ok()?;
        let annotations = LabelSelector::parse(field("annotationSelector")).ok()?;
        Some(
            matches(field("kind"), "Deployment")?
                && self.has_name(field("name"))?
                && labels.matches(|name| self.label(name))
                && annotations.matches(|name| self.annotation(name)),
        )
    }

    /// Matches the name with or without the shard's suffix, as kustomize does.
    fn has_name(self, pattern: &str) -> Option<bool> {
        let is_shard = match self.shard {
            Some(shard) => matches(pattern, &eco_format!("{}-{shard}", self.controller))?,
            None => false,
        };
        Some(is_shard || matches(pattern, self.controller)?)
    }

    /// Only shards have a role, so `!sharding.fluxcd.io/role` selects the main controllers.
    fn annotation(self, name: &str) -> Option<&'static str> {
        (self.shard.is_some() && name == "sharding.fluxcd.io/role").then_some("shard")
    }

    fn label(self, name: &str) -> Option<&'static str> {
        match name {
            "app.kubernetes.io/component" => Some(self.controller),
            "app.kubernetes.io/part-of" => Some("flux"),
            "control-plane" => Some("controller"),
            _ => None,
        }
    }
}

/// Matches a field of a patch target, which is empty or an anchored regular expression.
pub(crate) fn matches(pattern: &str, text: &str) -> Option<bool> {
    // Most patterns are a list of names, which needs no compiling.
    let names = pattern
        .strip_prefix('(')
        .and_then(|rest| rest.strip_suffix(')'))
        .unwrap_or(pattern);
    if names
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"-|".contains(&byte))
    {
        return Some(pattern.is_empty() || names.split('|').any(|name| name == text));
    }
    let pattern = Regexp::new(&eco_format!("^(?:{pattern})$")).ok()?;
    Some(pattern.is_match(text.as_bytes()))
}
