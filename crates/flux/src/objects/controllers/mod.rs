//! Reads the flags and feature gates of the Flux controllers from Deployments, FluxInstances and
//! the configuration.

pub(crate) mod arguments;
mod conflicts;
pub(crate) mod effects;
mod operator;
pub(crate) mod table;

use std::collections::BTreeSet;

use ecow::EcoString;
use kubeapi::internal::image::ImageParts;
use model::{ControllerFlags, Flags, Object};
use yaml::Node;

use crate::objects::spec::{HELM_GROUP, items};
pub(crate) use kubeapi::internal::words::FLUX_CONTROLLERS as CONTROLLERS;
pub(crate) use operator::{is_component, matches};

pub(crate) const KUSTOMIZE: &str = "kustomize-controller";
pub(crate) const HELM: &str = "helm-controller";
pub(crate) const SOURCE: &str = "source-controller";
/// The key of each controller in the values of the flux2 chart, in the order of [`CONTROLLERS`].
const CHART_KEYS: [&str; 7] = [
    "kustomizeController",
    "helmController",
    "sourceController",
    "notificationController",
    "imageReflectionController",
    "imageAutomationController",
    "sourceWatcher",
];
/// The controllers whose flags affect rendering.
const CORE: [&str; 3] = [KUSTOMIZE, HELM, SOURCE];

/// A controller process that a manifest defines.
pub struct Process {
    origin: Origin,
    /// The name of the controller, without that of a shard.
    pub controller: &'static str,
    flags: Flags,
    /// The arguments that the repository spells out, without those that the operator derives.
    arguments: Vec<Argument>,
    /// The version in the tag of the image.
    version: Option<table::Release>,
    /// Whether Flux's program runs with these arguments. k3s has a `helm-controller` of its own.
    is_flux: bool,
    /// Why the program may have other flags than its version suggests.
    doubt: Option<&'static str>,
}

/// An argument of a controller.
pub struct Argument {
    /// The text that the controller receives.
    pub text: EcoString,
    /// The scalar that is the argument, or the patch that contains it.
    pub source: Node,
    /// Why the controller may not receive it.
    doubt: Option<&'static str>,
}

impl Process {
    fn new(origin: Origin, controller: &'static str, is_complete: bool) -> Self {
        Process {
            origin,
            controller,
            flags: Flags::new(is_complete),
            arguments: Vec::new(),
            version: None,
            is_flux: true,
            doubt: None,
        }
    }

    /// Returns the minor release of Flux 2 to which the image belongs. A version that is newer than
    /// all known ones counts as the next release.
    pub fn flux_minor(&self) -> Option<u32> {
        let program = table::Program::named(self.controller).filter(|_| self.is_flux)?;
        let version = self.version?;
        let is_newer = program.first_flux(|known| known > version).is_none();
        let next = u32::from(model::Versions::NEWEST_FLUX) + 1;
        program.flux_minor(version).or(is_newer.then_some(next))
    }

    fn push(&mut self, text: &str, source: &Node) {
        self.flags.push(text);
        self.arguments.push(Argument {
            text: text.into(),
            source: source.clone(),
            doubt: None,
        });
    }

    /// Appends a list of arguments, which may have been parsed from the text of a `patch`.
    fn push_all(&mut self, arguments: &Node, patch: Option<&Node>) {
        for argument in arguments.items() {
            if let Some(text) = argument.text() {
                self.push(text, patch.unwrap_or(argument));
            }
        }
    }

    fn set_tag(&mut self, tag: &str) {
        self.version = table::parse_release(tag);
        if self.version.is_none() || tag.contains('-') {
            self.doubt = Some("the image's tag is not that of a release");
        }
    }
}

/// The kind of manifest that defines a process, in order of precedence.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    Instance,
    /// Values for the flux-instance chart, which matter if the chart is not rendered.
    InstanceValues,
    Deployment,
    /// Values for the community's flux2 chart, likewise.
    ChartValues,
    Configuration,
}

/// Returns the controller processes that an object defines.
pub fn defined_by(object: &Object) -> Vec<Process> {
    let identity = &object.identity;
    let processes = match (identity.group.as_str(), identity.kind.as_str()) {
        ("apps", "Deployment") => deployment(object).map(|process| vec![process]),
        ("fluxcd.controlplane.io", "FluxInstance") => {
            let spec = object.node.get("spec");
            spec.map(|spec| operator::processes(spec, Origin::Instance))
        }
        (HELM_GROUP, "HelmRelease") => object.node.path(&["spec", "values"]).map(from_values),
        _ => None,
    };
    processes.unwrap_or_default()
}

/// Returns the processes that values for the flux-instance or flux2 chart define.
pub fn from_values(values: &Node) -> Vec<Process> {
    match instance_in(values) {
        Some(spec) => operator::processes(spec, Origin::InstanceValues),
        None => chart_values(values),
    }
}

/// Returns the processes with the arguments that the configuration states.
pub fn configured(arguments: &config::ControllerArgs) -> Vec<Process> {
    let lists = [&arguments.kustomize, &arguments.helm, &arguments.source];
    let processes = CORE.into_iter().zip(lists).map(|(controller, list)| {
        let mut process = Process::new(Origin::Configuration, controller, false);
        process.doubt = Some("`controllers.args` in .fluxlint.yaml may differ from the cluster");
        for text in list {
            process.push(text, &Node::string(text.as_str()));
        }
        process
    });
    processes.collect()
}

/// Returns the value `instance` of a release, if it describes a FluxInstance.
pub(crate) fn instance_in(values: &Node) -> Option<&Node> {
    let fields = ["distribution", "kustomize", "sync"];
    let instance = values.get("instance")?;
    let is_set = |field: &&str| instance.get(field).is_some_and(Node::is_map);
    fields.iter().any(is_set).then_some(instance)
}

fn chart_values(values: &Node) -> Vec<Process> {
    let mut processes = Vec::new();
    for (key, controller) in CHART_KEYS.into_iter().zip(CONTROLLERS) {
        let Some(arguments) = values.path(&[key, "container", "additionalArgs"]) else {
            continue;
        };

        let mut process = Process::new(Origin::ChartValues, controller, false);
        process.push_all(arguments, None);
        let is_created = values.path(&[key, "create"]).and_then(Node::as_bool);
        process.is_flux = is_created.unwrap_or(controller != "source-watcher");
        if let Some(tag) = values.str_at(&[key, "tag"]) {
            process.set_tag(tag);
        }
        processes.push(process);
    }
    processes
}

fn deployment(object: &Object) -> Option<Process> {
    let name = &object.identity.name;
    let controller = CONTROLLERS
        .into_iter()
        .find(|known| name.contains(*known))?;
    let container = manager(&object.node).or_else(|| containers(&object.node).next())?;
    let image = container.str_at(&["image"]).unwrap_or_default();
    if name != controller && !image.contains(controller) {
        return None;
    }

    // Without an image, this is a partial manifest for a controller installed by other means.
    let mut process = Process::new(Origin::Deployment, controller, !image.is_empty());
    process.push_all(container.get("args")?, None);

    let parts = ImageParts::new(image);
    if let Some(tag) = parts.tag {
        process.set_tag(tag);
    }

    // A `command` may be a wrapper with arguments of its own.
    let is_labelled = object.label("app.kubernetes.io/part-of") == Some("flux");
    let is_known = is_labelled || parts.repository.contains("fluxcd");
    process.is_flux =
        is_known && parts.repository.ends_with(controller) && container.get("command").is_none();
    Some(process)
}

pub(crate) fn containers(deployment: &Node) -> impl Iterator<Item = &Node> {
    items(deployment.path(&["spec", "template", "spec", "containers"]))
}

fn manager(deployment: &Node) -> Option<&Node> {
    containers(deployment).find(|container| container.str_at(&["name"]) == Some("manager"))
}

/// Combines the processes of each cluster with the configured arguments, which override theirs.
pub(crate) fn combine<'a>(
    by_cluster: impl Iterator<Item = (&'a EcoString, &'a [Process])>,
    configured: &config::ControllerArgs,
) -> ControllerFlags {
    let mut clusters = BTreeSet::from([EcoString::new()]);
    let mut processes = Vec::new();
    for (cluster, defined) in by_cluster {
        clusters.insert(cluster.clone());
        processes.extend(defined.iter().map(|process| (cluster, process)));
    }
    processes.sort_by_key(|(_, process)| process.origin);

    let defined = processes
        .into_iter()
        .map(|(cluster, process)| (cluster, process.controller, process.flags.clone()));
    let defaults = clusters
        .iter()
        .flat_map(|cluster| CORE.map(|name| (cluster, name, Flags::default())));
    let mut combined = ControllerFlags::default();
    for (cluster, controller, mut flags) in defined.chain(defaults) {
        let arguments: &[String] = match controller {
            KUSTOMIZE => &configured.kustomize,
            HELM => &configured.helm,
            SOURCE => &configured.source,
            _ => &[],
        };
        for argument in arguments {
            flags.push(argument);
        }
        combined.add(cluster.clone(), controller, flags);
    }

    combined
}
