//! Finds a new probe, Service or setting whose port disagrees with the rest of its pod.
//!
//! A program can listen on a port that nothing declares, so the pod must show another port in its place.

use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use kubeapi::internal::image::ImageParts;
use kubeapi::internal::words::METRICS_PORTS;
use link::internal::{Channel, LinkedContainer, Setting};
use link::{Deployed, Linked};
use netpol::internal::Word;
use transition::internal::Sides;
use yaml::Node;

use super::{name_of, protocol};
use crate::checks::facts::{self, Basis, Violation};
use crate::message::message;
use crate::query::added_strings::spelt_out;
use crate::query::services::{self, Services};
use crate::query::setting;
use crate::{ChangeSet, Sink, phrases, words};

/// The number of mentions up to which a pod is checked, since they are compared with each other.
const MAX_MENTIONS: usize = 128;

/// The way in which a manifest has a port.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    /// The setting for the main port of a program.
    Listener,
    Declaration,
    Probe,
    Target,
}

/// One mention of a TCP port.
#[derive(Clone)]
struct Mention<'a> {
    role: Role,
    number: u16,
    /// The name of its container. That of a Service's target is empty.
    container: &'a str,
    /// The name of the port, the probe or the setting.
    name: EcoString,
    object: Deployed<'a>,
    field: &'a Node,
}

/// A port that nothing seems to serve, and the one that the pod has instead.
struct Mismatch<'a> {
    client: Mention<'a>,
    actual: Mention<'a>,
}

/// What a workload and its Services say about ports.
struct Ports<'a> {
    mentions: Vec<Mention<'a>>,
    /// Every number in the settings, since any may be a port.
    configured: BTreeSet<u16>,
    is_complete: bool,
    container_count: usize,
}

pub(super) fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let services = Sides {
        base: change.services(change.base),
        head: change.services(change.head),
    };

    for workload in facts::running(change.head) {
        let mut own_services = services.head.get(&workload.id).into_iter().flatten();
        let is_touched = change.is_edited(workload) || own_services.any(|it| change.is_edited(*it));
        if !is_touched || change.is_rejected(workload) {
            continue;
        }

        let mismatches = Ports::new(change.head, workload, &services.head).mismatches(change.head);
        let mut reported = BTreeSet::new();
        for mismatch in mismatches {
            if is_new(change, workload, &services.base, &mismatch)
                && is_authored(change.head, &mismatch, sink)
                && !has_precedent(change.base, workload, mismatch.client.number)
                && reported.insert(mismatch.client.number)
            {
                report(workload, &mismatch, sink);
            }
        }
    }
}

/// Whether the change adds the client or the setting. FL-D015 follows those that the base has.
fn is_new<'a>(
    change: &ChangeSet<'a>,
    workload: Deployed<'_>,
    services: &Services<'a>,
    Mismatch { client, actual }: &Mismatch<'_>,
) -> bool {
    let Some(old) = change.earlier(workload) else {
        // FL-D019 checks the new pods of an existing Service.
        return change.earlier(client.object).is_none();
    };

    let old = Ports::new(change.base, old, services);
    let had_client = old.with(client.role).any(|other| {
        other.number == client.number
            || (other.container, &other.name, other.object.identity())
                == (client.container, &client.name, client.object.identity())
    });
    let gains_setting = actual.role == Role::Listener
        && !old.configured.contains(&actual.number)
        && !old.configured.contains(&client.number);
    !had_client || gains_setting
}

/// A published chart works with its own ports, and a setting may come from a Secret.
fn is_authored(
    linked: &Linked<'_>,
    Mismatch { client, actual }: &Mismatch<'_>,
    sink: &Sink<'_>,
) -> bool {
    if actual.role == Role::Listener {
        let number = actual.number.to_string();
        return sink.source_map.is_some_and(|sources| {
            spelt_out(actual.object, actual.field, &number, sources).is_some()
        });
    }
    facts::is_authored(linked, client.object, &client.number.to_string())
}

/// Whether the same program already runs with this mismatch, as after a move or a copy.
fn has_precedent<'a>(base: &'a Linked<'a>, workload: Deployed<'_>, number: u16) -> bool {
    fn repositories(workload: Deployed<'_>) -> BTreeSet<&str> {
        let images = workload
            .containers()
            .filter_map(|container| container.str_at(&["image"]));
        images
            .map(|image| ImageParts::new(image).repository)
            .collect()
    }

    let own = repositories(workload);
    facts::running(base)
        .filter(|other| repositories(*other) == own)
        .any(|other| {
            let services =
                services::by_workload(base, |service| service.namespace() == other.namespace());
            let mismatches = Ports::new(base, other, &services).mismatches(base);
            mismatches.iter().any(|old| old.client.number == number)
        })
}

fn report(workload: Deployed<'_>, Mismatch { client, actual }: &Mismatch<'_>, sink: &mut Sink<'_>) {
    let (number, owner) = (client.number, phrases::object(workload.identity()));
    let message = if client.role == Role::Probe {
        message!(
            "the `{}` of {owner} uses port {number}, on which nothing seems to listen",
            client.name
        )
    } else {
        message!(
            "{} targets port {number}, on which {owner} does not seem to listen",
            phrases::object(client.object.identity())
        )
    };
    let (evidence, other_remedy) = match actual.role {
        Role::Listener => ("a setting selects", "change that setting"),
        Role::Declaration => (
            "the container declares",
            "add this one to the container's `ports`",
        ),
        Role::Probe | Role::Target => ("a probe uses", "add this one to the container's `ports`"),
    };

    let violation = Violation::new(Basis::Inferred, client.field, message)
        .note_at(
            eco_format!("{evidence} port {}", actual.number),
            actual.field.span,
        )
        .note("connections to another port fail (\"connection refused\")")
        .help(eco_format!("use port {}, or {other_remedy}", actual.number));
    facts::report(sink, client.object, &format!("number/{number}"), violation);
}

impl<'a> Ports<'a> {
    fn new(linked: &'a Linked<'a>, workload: Deployed<'a>, services: &Services<'a>) -> Self {
        let mut ports = Ports {
            mentions: Vec::new(),
            configured: BTreeSet::new(),
            is_complete: true,
            container_count: 0,
        };
        for it in LinkedContainer::all(linked, workload) {
            ports.add_container(&it);
        }

        for &service in services.get(&workload.id).into_iter().flatten() {
            ports.add_service(service);
        }

        // A setting may as well be for a UDP port.
        let declared = linked.pods(workload.id).flat_map(|pod| pod.ports());
        let forwarded = services
            .get(&workload.id)
            .into_iter()
            .flatten()
            .flat_map(|it| it.items(&["spec", "ports"]));
        if declared
            .chain(forwarded)
            .any(|entry| protocol(entry) != "TCP")
        {
            ports
                .mentions
                .retain(|mention| mention.role != Role::Listener);
        }

        ports.mentions.sort_by_key(|mention| mention.role);
        ports
    }

    fn add_container(&mut self, linked: &LinkedContainer<'a>) {
        let (container, settings) = (linked.container, linked.settings());
        for setting in &settings {
            let runs = setting::text(setting).split(|c: char| !c.is_ascii_digit());
            self.configured
                .extend(runs.filter_map(|run| run.parse::<u16>().ok()));
        }

        // An init container only writes settings for the others, unless it is a sidecar.
        if container.is_init && container.node.get("restartPolicy").is_none() {
            return;
        }
        self.container_count += 1;
        self.is_complete &= container.has_known_items("ports", "containerPort");

        let mut add = |role, name: &str, number: Option<i64>, field| {
            if let Some(number) = number.and_then(|number| u16::try_from(number).ok()) {
                self.mentions.push(Mention {
                    role,
                    number,
                    container: &container.name,
                    name: name.into(),
                    object: linked.owner,
                    field,
                });
            }
        };

        for entry in container
            .ports()
            .iter()
            .filter(|entry| protocol(entry) == "TCP")
        {
            if let Some(field) = entry.get("containerPort") {
                add(
                    Role::Declaration,
                    name_of(entry).unwrap_or_default(),
                    field.as_i64(),
                    field,
                );
            }
        }

        for (name, field) in container.handler_ports() {
            let has_host = ["httpGet", "tcpSocket"]
                .iter()
                .any(|action| container.node.path(&[name, action, "host"]).is_some());
            if name.ends_with("Probe") && !has_host {
                add(Role::Probe, name, container.port_number(field), field);
            }
        }

        let program =
            ImageParts::new(container.node.str_at(&["image"]).unwrap_or_default()).short_name();
        // In a file, `port` may belong to any section.
        for setting in settings
            .iter()
            .filter(|it| matches!(it.channel, Channel::Variable | Channel::Argument))
        {
            for word in setting::words(setting) {
                if let Some(number) = word.listening_port()
                    && !setting::text(setting).contains('\n')
                    && is_main_port(word, program, &settings)
                {
                    add(Role::Listener, word.key, Some(number.into()), setting.value);
                }
            }
        }
    }

    fn add_service(&mut self, service: Deployed<'a>) {
        for entry in service
            .items(&["spec", "ports"])
            .iter()
            .filter(|entry| protocol(entry) == "TCP")
        {
            let Some(field) = entry.get("targetPort").or(entry.get("port")) else {
                continue;
            };
            let number = match field.as_str() {
                Some(name) => self
                    .with(Role::Declaration)
                    .find(|it| it.name == name)
                    .map(|it| it.number),
                None => field.as_i64().and_then(|number| u16::try_from(number).ok()),
            };

            match number {
                Some(number) if !field.unknown => self.mentions.push(Mention {
                    role: Role::Target,
                    number,
                    container: "",
                    name: name_of(entry).unwrap_or_default().into(),
                    object: service,
                    field,
                }),
                _ => self.is_complete = false,
            }
        }
    }

    fn with(&self, role: Role) -> impl Iterator<Item = &Mention<'a>> {
        self.mentions
            .iter()
            .filter(move |mention| mention.role == role)
    }

    /// Counts the roles that agree on a port.
    fn agreement(&self, number: u16) -> usize {
        let same = self
            .mentions
            .iter()
            .filter(|mention| mention.number == number);
        same.map(|mention| mention.role)
            .collect::<BTreeSet<_>>()
            .len()
    }

    fn has(&self, role: Role, number: u16) -> bool {
        self.with(role).any(|mention| mention.number == number)
    }

    fn mismatches(&self, linked: &Linked<'_>) -> Vec<Mismatch<'a>> {
        let mut found = Vec::new();
        if !self.is_complete || self.mentions.len() > MAX_MENTIONS {
            return found;
        }

        for client in self.with(Role::Probe).chain(self.with(Role::Target)) {
            let is_optional =
                client.role == Role::Target && !needs_its_ports(linked, client.object);
            if is_optional || self.configured.contains(&client.number) {
                continue;
            }

            let actual =
                if client.role == Role::Probe && !self.has(Role::Declaration, client.number) {
                    self.instead_of_probe(linked, client)
                        .or_else(|| self.unused_listener(client))
                } else if self.agreement(client.number) > 1 {
                    self.unused_listener(client)
                } else {
                    self.instead_of_target(linked, client)
                };
            found.extend(actual.map(|actual| Mismatch {
                client: client.clone(),
                actual: actual.clone(),
            }));
        }
        found
    }

    /// Finds a setting that moves the only program away from the port on which all else agrees.
    fn unused_listener(&self, client: &Mention<'_>) -> Option<&Mention<'a>> {
        let mut others = self.mentions.iter().filter(|it| it.role != Role::Listener);
        let is_only_port = others.all(|it| it.number == client.number && !is_auxiliary(it));
        if self.container_count > 1 || !is_only_port || !self.has(Role::Target, client.number) {
            return None;
        }
        self.with(Role::Listener).next()
    }

    fn instead_of_probe(&self, linked: &Linked<'_>, probe: &Mention<'_>) -> Option<&Mention<'a>> {
        let actual = self.mentions.iter().find(|other| {
            other.container == probe.container
                && other.number != probe.number
                && !is_auxiliary(other)
                && (other.role != Role::Probe || self.has(Role::Target, other.number))
        })?;

        // With a Service on its port, only a copy explains a declared port that nothing uses.
        if self.has(Role::Target, probe.number) {
            return (self.agreement(actual.number) == 1 && is_port_of_sibling(linked, probe))
                .then_some(actual);
        }

        let is_default = link::internal::catalog(linked).is_health_port(probe.number);
        let is_confirmed = self.agreement(actual.number) > 1 && !is_default;
        (is_confirmed || is_port_of_sibling(linked, probe)).then_some(actual)
    }

    fn instead_of_target(&self, linked: &Linked<'_>, target: &Mention<'_>) -> Option<&Mention<'a>> {
        // Once a Service reaches the pod, its other ports are likely further ones of the program.
        let is_reached = self
            .with(Role::Target)
            .any(|it| self.agreement(it.number) > 1 || self.configured.contains(&it.number));
        let described: BTreeSet<_> = self
            .mentions
            .iter()
            .filter(|it| it.role != Role::Target)
            .map(|it| it.container)
            .collect();
        let is_main =
            !is_reached && !is_auxiliary(target) && described.len() == self.container_count;

        let mut unreached = self
            .mentions
            .iter()
            .filter(|it| !self.has(Role::Target, it.number));
        unreached.find(|other| {
            if other.role == Role::Probe {
                // Only a web server is expected to answer probes on its main port.
                is_main
                    && target.name == "http"
                    && self.agreement(other.number) == 1
                    && !self.configured.contains(&other.number)
                    && !link::internal::catalog(linked).is_health_port(other.number)
            } else {
                is_main && !is_auxiliary(other)
                    || !other.name.is_empty() && other.name == target.name
            }
        })
    }
}

/// Whether one workload must serve the ports of a Service. A headless one forwards nothing, and of
/// several workloads any may serve a port.
fn needs_its_ports(linked: &Linked<'_>, service: Deployed<'_>) -> bool {
    service.string(&["spec", "clusterIP"]) != Some("None")
        && linked.backends(service).is_some_and(|all| all.len() == 1)
}

fn is_auxiliary(mention: &Mention<'_>) -> bool {
    matches!(mention.role, Role::Declaration | Role::Target)
        && (METRICS_PORTS.matches(&mention.name) || words::AUXILIARY_PORTS.matches(&mention.name))
}

/// Whether a word sets the main port of its program, rather than a further one or that of a server.
fn is_main_port(word: Word<'_>, program: &str, settings: &[Setting<'_>]) -> bool {
    let normalize = |key: &str| key.to_ascii_lowercase().replace(['-', '_', '.'], "");
    let key = normalize(word.key);
    let own_key = key.strip_prefix(&normalize(program)).unwrap_or(&key);
    if !words::MAIN_PORT_SETTINGS.matches(own_key) {
        return false;
    }

    // Beside a remote `SERVER_HOST`, `SERVER_PORT` belongs to that host.
    let stem = key.trim_end_matches("port");
    !settings
        .iter()
        .flat_map(|setting| setting::words(setting))
        .any(|other| {
            let other_key = normalize(other.key);
            matches!(
                other_key.strip_prefix(stem),
                Some("host" | "hostname" | "address")
            ) && other.local_address().is_none()
        })
}

/// Whether another workload of the namespace declares the port of a probe as a main port, so that
/// the probe is probably a copy.
fn is_port_of_sibling(linked: &Linked<'_>, probe: &Mention<'_>) -> bool {
    let home = (probe.object.cluster(), probe.object.namespace());
    let siblings = linked
        .pod_owners()
        .filter(|other| (other.cluster(), other.namespace()) == home);
    siblings
        .flat_map(|other| linked.pods(other.id))
        .flat_map(|pod| &pod.containers)
        .any(|container| {
            let is_same = |field: &Node| container.port_number(field) == Some(probe.number.into());
            matches!(container.ports(), [only] if only.get("containerPort").is_some_and(is_same))
                && container.handler_ports().any(|(_, field)| is_same(field))
        })
}
