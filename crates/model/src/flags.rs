//! The command-line flags and feature gates of the Flux controllers.

use ecow::EcoString;
use kustomize::label_selector::LabelSelector;
use yaml::Node;

use crate::{Component, Duration, RenderedEntrypoint, duration};

/// The default of `--interval-jitter-percentage`.
const JITTER_PERCENT: u64 = 5;

/// The arguments of one controller process. Flag names are given without the leading dashes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Flags {
    flags: Vec<(EcoString, Option<EcoString>)>,
    complete: bool,
}

static DEFAULTS: Flags = Flags {
    flags: Vec::new(),
    complete: false,
};

impl Flags {
    /// Creates an empty list. `complete` states that the controller has no arguments other than
    /// those that will be added.
    pub fn new(complete: bool) -> Self {
        Flags {
            flags: Vec::new(),
            complete,
        }
    }

    /// Appends `--name`, `--name=value`, or the value of the preceding `--name`.
    pub fn push(&mut self, argument: &str) {
        if yaml::unknown::contains(argument) || argument.contains("${") {
            self.complete = false;
        }
        match (argument.strip_prefix("--"), self.flags.last_mut()) {
            (Some(flag), _) => self.flags.push(match flag.split_once('=') {
                Some((name, value)) => (name.into(), Some(value.into())),
                None => (flag.into(), None),
            }),
            (None, Some((_, value @ None))) => *value = Some(argument.into()),
            (None, _) => {}
        }
    }

    /// Records that the controller may have further arguments.
    pub fn mark_incomplete(&mut self) {
        self.complete = false;
    }

    /// Whether all arguments are known, so that a missing flag certainly has its default.
    pub fn is_complete(&self) -> bool {
        self.complete
    }

    /// Returns the last value of a flag. A flag without a value is `true`.
    pub fn value(&self, name: &str) -> Option<&str> {
        let (_, value) = self.flags.iter().rfind(|(flag, _)| flag == name)?;
        Some(value.as_deref().unwrap_or("true"))
    }

    /// Whether a boolean flag is true.
    pub fn is_set(&self, name: &str) -> bool {
        self.value(name).and_then(parse_bool) == Some(true)
    }

    /// Returns the value of a duration flag.
    pub fn duration(&self, name: &str) -> Option<Duration> {
        duration(self.value(name)?)
    }

    /// Returns the explicit setting of a feature gate. Repeated `--feature-gates` accumulate.
    pub fn gate(&self, name: &str) -> Option<bool> {
        let (_, value) = self
            .flags
            .iter()
            .filter(|(flag, _)| flag == "feature-gates")
            .flat_map(|(_, gates)| gates.as_deref().unwrap_or_default().split(','))
            .filter_map(|gate| gate.split_once('='))
            .rfind(|(gate, _)| gate.trim() == name)?;
        parse_bool(value.trim())
    }

    /// Whether an opt-in feature gate is enabled.
    pub fn is_enabled(&self, gate: &str) -> bool {
        self.gate(gate) == Some(true)
    }

    /// Whether the label selector in a flag matches an object. Returns `None` if the flag is
    /// unset or invalid.
    pub fn selects(&self, name: &str, object: &Node) -> Option<bool> {
        let selector = LabelSelector::parse(self.value(name)?).ok()?;
        Some(selector.matches(|label| object.str_at(&["metadata", "labels", label])))
    }

    /// Returns the longest that jitter can make an interval.
    pub fn with_jitter(&self, interval: Duration) -> Duration {
        let percent = self.value("interval-jitter-percentage");
        let percent = percent.and_then(|text| text.parse().ok());
        interval.saturating_add((interval / 100).saturating_mul(percent.unwrap_or(JITTER_PERCENT)))
    }
}

/// Parses a boolean like Go's `strconv.ParseBool`.
fn parse_bool(text: &str) -> Option<bool> {
    match text {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

/// The flags of all controllers of an entrypoint, including shards.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ControllerFlags {
    processes: Vec<Process>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Process {
    cluster: EcoString,
    controller: &'static str,
    flags: Flags,
}

impl ControllerFlags {
    /// Adds a process of a controller, such as `helm-controller`. Earlier ones take precedence.
    pub fn add(&mut self, cluster: EcoString, controller: &'static str, flags: Flags) {
        self.processes.push(Process {
            cluster,
            controller,
            flags,
        });
    }

    /// Returns the flags of the process that reconciles a component.
    pub fn of(&self, component: &Component) -> &Flags {
        self.at(self.shard(component))
    }

    /// Returns the flags of the process that reconciles `object`, or an unlabelled object.
    pub fn for_object(&self, cluster: &str, controller: &str, object: Option<&Node>) -> &Flags {
        self.at(self.position(cluster, controller, object))
    }

    /// Identifies the process that reconciles a component, if it is known.
    pub fn shard(&self, component: &Component) -> Option<usize> {
        let object = component.object.as_ref().map(|object| &*object.node);
        self.position(&component.home, component.key.kind.controller(), object)
    }

    fn position(&self, cluster: &str, controller: &str, object: Option<&Node>) -> Option<usize> {
        let unlabelled = Node::map::<EcoString>([]);
        let object = object.unwrap_or(&unlabelled);
        self.processes.iter().position(|process| {
            process.cluster == cluster
                && process.controller == controller
                && process.flags.selects("watch-label-selector", object) != Some(false)
        })
    }

    fn at(&self, position: Option<usize>) -> &Flags {
        let process = position.and_then(|position| self.processes.get(position));
        process.map_or(&DEFAULTS, |process| &process.flags)
    }
}

impl RenderedEntrypoint {
    /// Whether Flux has at least this version. An unknown version counts as the newest.
    pub fn is_flux_since(&self, major: u32, minor: u32) -> bool {
        let mut release = self.flux_version.trim_start_matches('v').split('.');
        let mut number = || release.next().and_then(|n| n.parse::<u32>().ok());
        match (number(), number()) {
            (Some(is), Some(at)) if is == major => at >= minor,
            (Some(is), _) => is > major,
            (None, _) => true,
        }
    }

    /// Whether a release defaults to Helm 3's client-side apply and legacy waiting.
    pub fn uses_helm3_defaults(&self, release: &Component) -> bool {
        !self.is_flux_since(2, 8) || self.flags.of(release).is_enabled("UseHelm3Defaults")
    }

    /// Whether a release waits as Helm 3 does: for built-in kinds only, including the addresses
    /// of load balancers, and always until the timeout.
    pub fn uses_legacy_wait(&self, release: &Component) -> bool {
        let strategy = release.field(&["spec", "waitStrategy", "name"]);
        match strategy.and_then(Node::as_str) {
            Some(strategy) => strategy == "legacy",
            None => self.uses_helm3_defaults(release),
        }
    }

    /// Whether a component's health checks end at the first object with the status Failed.
    pub fn fails_fast(&self, component: &Component) -> bool {
        if component.key.kind.installs_chart() {
            return !self.uses_legacy_wait(component);
        }
        self.is_flux_since(2, 1)
            && !self
                .flags
                .of(component)
                .is_enabled("DisableFailFastBehavior")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_arguments_win_and_gates_accumulate() {
        let mut flags = Flags::new(true);
        let arguments = "--concurrent=2 --concurrent 8 --on --off --off=false \
                         --feature-gates=A=true,B=true --feature-gates=B=false";
        arguments
            .split(' ')
            .for_each(|argument| flags.push(argument));
        assert_eq!(flags.value("concurrent"), Some("8"));
        assert!(flags.is_set("on") && !flags.is_set("off"));
        let gates = ["A", "B", "C"].map(|gate| flags.gate(gate));
        assert_eq!(gates, [Some(true), Some(false), None]);
        assert!(flags.is_complete());
        flags.push("--feature-gates=${GATES}");
        assert!(!flags.is_complete());
    }
}
