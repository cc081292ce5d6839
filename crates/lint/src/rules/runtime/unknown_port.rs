//! FL-R036: a Service, liveness probe or hook names a port that the containers do not have.

mod numbers;

use ecow::eco_format;
use kubeapi::internal::workload::known;
use link::internal::lacks_port;
use link::{Deployed, Linked, nearest};
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation, describe};
use crate::checks::refusals::Refusals;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R036",
    name: "unknown-port",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a Service, liveness probe or hook names a port that the containers do not have",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    sink.check_change(numbers::check);

    let refusals = Refusals::new(linked, sink);
    facts::check_containers(linked, sink, |it, facts| {
        for (handler, port) in it.container.handler_ports() {
            // The other handlers do have an effect without their port: the container is never ready.
            let is_optional = |handler| matches!(handler, "livenessProbe" | "preStop");
            if !is_optional(handler) {
                continue;
            }

            let is_needed_to_start = it
                .container
                .handler_ports()
                .any(|(other, own)| !is_optional(other) && own.text() == port.text());
            if is_needed_to_start && !refusals.is_unreported(it.owner, port) {
                continue;
            }

            facts.require(
                &[&it.container.name, handler],
                !lacks_port(it.container, port),
                || {
                    let name = port.as_str().unwrap_or_default();
                    let message =
                        message!("{} has no port `{name}` for its `{handler}`", describe(it));
                    Violation::new(Basis::Decided, port, message)
                    .note("the kubelet cannot run it, so it has no effect")
                    .help("use the port's number, or a name from the `ports` of the same container")
                    .replace_with(nearest(name, it.container.ports().iter().filter_map(name_of)))
                },
            );
        }
    });
    facts::check(
        linked,
        sink,
        linked.objects_of_kind("", "Service"),
        &|linked, service, facts| check_service(linked, service, &refusals, facts),
    );
}

fn name_of(port: &Node) -> Option<&str> {
    port.str_at(&["name"])
}

fn protocol(port: &Node) -> &str {
    port.get("protocol")
        .and_then(known)
        .filter(|it| !it.is_empty())
        .unwrap_or("TCP")
}

fn check_service(
    linked: &Linked<'_>,
    service: Deployed<'_>,
    refusals: &Refusals,
    facts: &mut Facts,
) {
    let entries = service.items(&["spec", "ports"]);
    let backends = std::cell::LazyCell::new(|| linked.backends(service).unwrap_or_default());
    let pods = || backends.iter().flat_map(|it| linked.pods(it.id));
    for entry in entries {
        let Some((value, name)) = entry
            .get("targetPort")
            .and_then(|it| Some((it, known(it)?)))
        else {
            continue;
        };

        // A Service without pods has no containers to compare the name with.
        let Some(workload) = name
            .contains(char::is_alphabetic)
            .then(|| backends.first())
            .flatten()
        else {
            continue;
        };

        let ports = || pods().flat_map(|pod| pod.ports());
        let exists = ports().any(|it| name_of(it) == Some(name) && protocol(it) == protocol(entry));
        let is_known = || {
            pods()
                .flat_map(|pod| &pod.containers)
                .all(|it| it.has_port(name).is_some())
        };

        let is_superseded = refusals.is_superseded(linked, *workload, value);
        let number = entry.get("port").and_then(known).unwrap_or_default();
        facts.require(
            &[number, protocol(entry)],
            (exists || is_known() && !is_superseded).then_some(exists),
            || {
                let message = message!(
                    "{} targets the {} port `{name}`, which {} does not have",
                    phrases::object(service.identity()),
                    protocol(entry),
                    phrases::object(workload.identity())
                );

                // A further port may be that of an injected sidecar, and a headless Service translates none.
                let is_needed =
                    entries.len() == 1 && service.string(&["spec", "clusterIP"]) != Some("None");

                // A published chart that names all ports itself works like this for all its users.
                let mut names = ports().filter_map(name_of).chain([name]);
                let is_quirk = workload.owner() == service.owner()
                    && ports().next().is_some()
                    && !names.any(|name| facts::is_authored(linked, service, name));

                Violation::new(
                    if is_needed && !is_quirk {
                        Basis::Decided
                    } else {
                        Basis::Inferred
                    },
                    value,
                    message,
                )
                .note(eco_format!(
                    "port {number} gets no endpoints (\"connection refused\")"
                ))
                .help("use the port's number, or name it in the container's `ports`")
                .replace_with(nearest(
                    name,
                    ports().filter_map(name_of).filter(|it| *it != name),
                ))
            },
        );
    }
}
