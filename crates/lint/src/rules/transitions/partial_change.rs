//! FL-D015: a port or path changes in only one of the places that agreed on it.

mod listeners;
mod mounts;
mod ports;

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use kubeapi::internal::workload::absolute;
use link::internal::{Channel, LinkedContainer, Setting};
use yaml::Node;

use crate::checks::facts::{self, Basis, Violation, describe};
use crate::message::message;
use crate::query::services::Services;
use crate::query::setting;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D015",
    name: "partial-change",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a port or path changes in only one of the places that agreed on it",
    check: |_, sink| sink.check_change(check),
};

/// Where the settings of a container have a port or a path.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    /// The setting, as messages name it.
    setting: EcoString,
    /// The key in it.
    key: EcoString,
}

impl Place {
    fn new(setting: &Setting<'_>, key: &str) -> Self {
        Place {
            setting: setting::describe(setting),
            key: key.into(),
        }
    }
}

/// The port that a probe or a Service connects to.
#[derive(Clone, Copy)]
struct Client<'a> {
    port: i64,
    field: &'a Node,
}

/// What one revision of a container says about its ports and paths.
struct Revision<'a> {
    linked: LinkedContainer<'a>,
    /// The ports on which its settings make it listen.
    listening: BTreeMap<(i64, Place), &'a Node>,
    /// The `containerPort`s of the whole pod.
    declared: BTreeSet<i64>,
    /// The probes and Services, by their description.
    clients: BTreeMap<EcoString, Client<'a>>,
    /// The settings that name each path.
    paths: BTreeMap<(EcoString, Place), PathSetting<'a>>,
}

struct PathSetting<'a> {
    value: &'a Node,
    channel: Channel,
}

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let old_services = change.services(change.base);
    let new_services = change.services(change.head);

    // An unedited workload can be affected through its ConfigMaps and Services.
    for workload in facts::running(change.head).filter(|it| change.is_near(*it)) {
        let Some(before) = change.earlier(workload) else {
            continue;
        };
        for new in LinkedContainer::all(change.head, workload) {
            let mut candidates = LinkedContainer::all(change.base, before);
            if let Some(old) = candidates.find(|old| old.container.name == new.container.name) {
                let old = Revision::new(old, &old_services);
                check_container(&old, &Revision::new(new, &new_services), sink);
            }
        }
    }
}

fn check_container(old: &Revision<'_>, new: &Revision<'_>, sink: &mut Sink<'_>) {
    let path = mounts::moved_mount(old, new).or_else(|| mounts::moved_path(old, new));
    let found = [
        ("port", ports::stale_port(old, new)),
        ("path", path),
        ("address", listeners::moved_to_loopback(old, new)),
        ("variable", listeners::misspelt_variable(old, new)),
        ("claim", mounts::misspelt_mount(old, new)),
        ("sidecar", former_sidecar(&old.linked, &new.linked)),
    ];

    for (key, violation) in found {
        if let Some(violation) = violation {
            let key = format!("{}/{key}", new.linked.container.name);
            facts::report(sink, new.linked.owner, &key, violation);
        }
    }
}

impl<'a> Revision<'a> {
    fn new(linked: LinkedContainer<'a>, services: &Services<'a>) -> Self {
        let (mut listening, mut paths) = (BTreeMap::new(), BTreeMap::new());
        for setting in linked.settings() {
            let (value, channel) = (setting.value, setting.channel);
            for word in setting::words(&setting) {
                // The command of a probe calls its ports.
                if channel != Channel::Handler
                    && let Some(port) = word.listening_port()
                {
                    listening.insert((i64::from(port), Place::new(&setting, word.key)), value);
                }
            }
            for (key, path) in setting::paths(&setting) {
                let place = Place::new(&setting, key);
                paths.insert((absolute(path), place), PathSetting { value, channel });
            }
        }

        Revision {
            clients: clients(&linked, services),
            declared: linked.pod.ports().filter_map(container_port).collect(),
            linked,
            listening,
            paths,
        }
    }

    /// Iterates over the settings that make the container listen on a port.
    fn listeners(&self, port: i64) -> impl Iterator<Item = &Place> {
        let all = self.listening.keys();
        all.filter(move |(own, _)| *own == port)
            .map(|(_, place)| place)
    }

    /// Whether another container of the pod may serve a port.
    fn has_neighbour_on(&self, port: i64) -> bool {
        let LinkedContainer { pod, container, .. } = self.linked;
        pod.containers
            .iter()
            .filter(|other| other.name != container.name)
            .flat_map(|other| other.ports())
            .any(|entry| container_port(entry) == Some(port))
    }
}

/// Returns the number of an entry of a container's `ports`.
fn container_port(entry: &Node) -> Option<i64> {
    entry.get("containerPort")?.as_i64()
}

/// Returns the value for [`Revision::clients`].
fn clients<'a>(
    linked: &LinkedContainer<'a>,
    services: &Services<'a>,
) -> BTreeMap<EcoString, Client<'a>> {
    let mut clients = BTreeMap::new();
    let mut add = |name: EcoString, field: &'a Node| {
        if let Some(port) = linked.container.port_number(field) {
            clients.insert(name, Client { port, field });
        }
    };

    for (handler, field) in linked.container.handler_ports() {
        add(eco_format!("its `{handler}`"), field);
    }

    for service in services.get(&linked.owner.id).into_iter().flatten() {
        let entries = service.items(&["spec", "ports"]);
        for entry in entries {
            let mut name = phrases::object(service.identity()).text();
            if entries.len() > 1
                && let Some(port) = entry.str_at(&["name"])
            {
                name = eco_format!("port `{port}` of {name}");
            }
            if let Some(field) = entry.get("targetPort").or(entry.get("port")) {
                add(name, field);
            }
        }
    }
    clients
}

/// Finds a container that must now end before the others start, although it runs the same program.
fn former_sidecar(old: &LinkedContainer<'_>, new: &LinkedContainer<'_>) -> Option<Violation> {
    let must_end = |version: &LinkedContainer<'_>| {
        version.container.is_init && version.container.node.get("restartPolicy").is_none()
    };
    // The ordinary containers of a Job end too.
    let kept_running =
        !must_end(old) && (old.container.is_init || old.owner.identity().group == "apps");
    let old_arguments = old.container.arguments().map(Node::text);
    let is_same_program = old_arguments.eq(new.container.arguments().map(Node::text));
    if !kept_running || !must_end(new) || !is_same_program {
        return None;
    }

    let message = message!(
        "{} keeps running in the base, but must now end before the others start",
        describe(new)
    );
    let violation = Violation::new(Basis::Guessed, &new.container.node, message)
        .note("the pod stays in \"Init\"")
        .help("set `restartPolicy: Always` to make it a sidecar");
    Some(violation)
}
