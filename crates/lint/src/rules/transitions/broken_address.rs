//! FL-D017: an address no longer names a Service and one of its ports.

use ecow::{EcoString, eco_format};
use link::internal::LinkedContainer;
use link::{Deployed, is_typo};
use model::Identity;
use netpol::internal::{Call, Outcome, Written};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::{Node, Span};

use crate::checks::added_strings;
use crate::checks::facts::{self, Basis, Violation};
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::query::change_set::Before;
use crate::query::connections::Connections;
use crate::query::setting;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D017",
    name: "broken-address",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "an address no longer names a Service and one of its ports",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for cluster in &change.connections {
        check_cluster(change, cluster, sink);
    }
    added_strings::cluster_domains(change, sink);
}

fn check_cluster(change: &ChangeSet<'_>, cluster: &Connections<'_>, sink: &mut Sink<'_>) {
    let mut old_calls: FxHashMap<&Identity, Vec<&Call>> = FxHashMap::default();
    for call in &cluster.base.traffic.calls {
        let client = cluster.base.objects[call.client];
        old_calls.entry(client.identity()).or_default().push(call);
    }

    let mut seen = FxHashSet::default();
    for call in &cluster.head.traffic.calls {
        if matches!(call.outcome, Outcome::Reaches(_)) {
            continue;
        }

        let client = cluster.head.objects[call.client];
        let old = change
            .earlier(client)
            .and_then(|old| old_calls.get(old.identity()));
        let failure = Failure {
            change,
            cluster,
            client,
            call,
            old: old.map_or(&[], Vec::as_slice),
        };
        if failure
            .topic()
            .is_some_and(|topic| sink.superseding.is_reported(&topic))
        {
            continue;
        }

        if let Some(violation) = failure.violation()
            && seen.insert((call.client, &call.service))
        {
            let (namespace, name) = &call.service;
            facts::report(sink, client, &format!("{namespace}/{name}"), violation);
        }
    }
}

/// An address of the head that does not resolve.
struct Failure<'a> {
    change: &'a ChangeSet<'a>,
    cluster: &'a Connections<'a>,
    client: Deployed<'a>,
    call: &'a Call,
    /// The addresses of the same client in the base.
    old: &'a [&'a Call],
}

/// The wording of a finding.
struct Description {
    /// Completes a sentence that starts with the client's name.
    problem: EcoString,
    note: EcoString,
    note_span: Span,
    help: EcoString,
}

impl<'a> Failure<'a> {
    /// Whether the host is the full name of a Service in this cluster.
    fn is_qualified(&self) -> bool {
        let host = &self.call.host;
        host.ends_with(".svc") || host.ends_with(".svc.cluster.local")
    }

    /// Returns the topic of a full address in the plain settings of a workload. Whoever corrects
    /// that address elsewhere would not find a short name, or one in a Secret or custom resource.
    fn topic(&self) -> Option<Topic> {
        let is_plain = self.call.written != Written::Secret && self.client.pod_spec().is_some();
        if !self.is_qualified() || !is_plain || matches!(self.call.outcome, Outcome::NoPort(..)) {
            return None;
        }

        let (namespace, name) = self.call.service.clone();
        Some(Topic::MissingService {
            cluster: self.client.cluster().into(),
            namespace,
            name,
        })
    }

    /// Returns the Service that a matching address reaches in the base.
    fn reached(&self, is_wanted: impl Fn(&Call) -> bool) -> Option<Deployed<'a>> {
        self.old.iter().find_map(|old| match old.outcome {
            Outcome::Reaches(at) if is_wanted(old) => Some(self.cluster.base.objects[at]),
            _ => None,
        })
    }

    fn violation(&self) -> Option<Violation> {
        let call = self.call;
        let is_same = |old: &Call| {
            (&old.host, old.port, old.has_scheme) == (&call.host, call.port, call.has_scheme)
        };
        let provider = self.reached(is_same);
        let was_broken = provider.is_none() && self.old.iter().any(|old| is_same(old));
        let is_running = catalog::internal::is_active(link::internal::resource(self.client.object));
        if was_broken || !is_running {
            return None;
        }

        let description = match (call.outcome, provider) {
            (Outcome::NoPort(at, port), _) => {
                self.missing_port(self.cluster.head.objects[at], port, provider.is_some())?
            }
            (_, Some(provider)) => self.removed(provider)?,
            (_, None) => self.unknown_name()?,
        };

        let client = phrases::object(self.client.identity());
        let message = message!("{client} {}", description.problem);
        let violation = if call.written == Written::Secret {
            // The finding must not point at the Secret's value.
            Violation::new(Basis::Inferred, &Node::null(), message).note("a Secret has the address")
        } else {
            Violation::new(Basis::Inferred, &call.value, message).word(&call.host)
        };
        Some(
            violation
                .note_at(description.note, description.note_span)
                .help(description.help),
        )
    }

    /// Whether an address that the change adds or edits is evidently meant to work.
    fn is_evident(&self, has_evidence: bool) -> bool {
        let call = self.call;
        if call.written == Written::Secret {
            return false;
        }

        // A file can have many addresses under one key, so there they must also be alike.
        let is_predecessor = |old: &Call| {
            let is_alike = old.host == call.host
                || is_typo(&old.host, &call.host)
                || old.port.is_some() && old.port == call.port && call.has_scheme;
            !old.key.is_empty()
                && old.key == call.key
                && (call.written == Written::Setting || is_alike)
        };
        let before = if self.reached(is_predecessor).is_some() {
            Before::Held
        } else {
            Before::Absent
        };

        let basis = if has_evidence && facts::is_authored(self.change.head, self.client, &call.host)
        {
            Basis::Inferred
        } else {
            Basis::Guessed
        };
        basis.is_reported(before)
    }

    /// Whether the address evidently decides the port that is called.
    fn states_port(&self, service: Deployed<'_>) -> bool {
        let call = self.call;
        let is_setting = call.written == Written::Setting;
        if call.port.is_some() {
            // `redis:7` is an image.
            let has_key = is_setting && netpol::internal::is_host_key(&call.key);
            return call.has_scheme || call.host.contains('.') || has_key;
        }

        // A URL without a port may get it from another setting, which only a workload would show.
        let has_url_key = words::URL_KEYS.matches(&call.key);
        if !is_setting || !has_url_key || self.client.pod_spec().is_none() {
            return false;
        }

        let entries = service.items(&["spec", "ports"]).iter();
        let ports: Vec<_> = entries
            .filter_map(|entry| entry.get("port")?.text())
            .collect();
        let containers = LinkedContainer::all(self.change.head, self.client);
        let mut settings = containers.flat_map(|container| container.settings());
        let has_port = settings.any(|setting| {
            ports
                .iter()
                .any(|port| setting::text(&setting).contains(port.as_str()))
        });

        // Many programs are told their own address, and do not call it.
        let backends = self.change.head.backends(service).unwrap_or_default();
        !has_port && backends.iter().all(|backend| backend.id != self.client.id)
    }

    fn missing_port(
        &self,
        service: Deployed<'_>,
        port: u16,
        has_held: bool,
    ) -> Option<Description> {
        if !has_held && !self.is_evident(self.states_port(service)) {
            return None;
        }

        let entries = service.items(&["spec", "ports"]).iter();
        let ports: Vec<_> = entries.filter_map(|entry| entry.get("port")).collect();
        let numbers: Vec<_> = ports
            .iter()
            .filter_map(|port| port.text().cloned())
            .collect();
        Some(Description {
            problem: eco_format!(
                "calls port {port} of {}, which does not have it",
                phrases::object(service.identity())
            ),
            note: eco_format!("the Service has port {}", phrases::join(&numbers)),
            note_span: ports.first()?.span,
            help: "use a `port` of the Service, or add this one to it".into(),
        })
    }

    fn removed(&self, provider: Deployed<'_>) -> Option<Description> {
        let (change, (namespace, name)) = (self.change, &self.call.service);

        // An orphaned Service keeps working, and a release that is not rendered may create it again.
        let stays = provider.identity().kind == "Service" && !change.is_deleted(provider.id);
        let may_return = change
            .edited()
            .filter_map(|object| change.head.component(change.head.release_of(object)?))
            .any(|release| {
                !release.is_rendered() && release.default_namespace() == Some(namespace)
            });
        if stays || may_return {
            return None;
        }

        let successor = change.added().find(|new| {
            new.identity().kind == "Service"
                && (new.identity().name == *name || new.component.key == provider.component.key)
        });
        let help = match successor {
            Some(service) => eco_format!(
                "call `{}.{}` instead, or keep the old Service",
                service.identity().name,
                service.namespace()
            ),
            None => "update or remove the address, or keep the Service".into(),
        };
        Some(Description {
            problem: eco_format!(
                "still calls Service `{namespace}/{name}`, which this change removes"
            ),
            note: "the name no longer resolves (\"no such host\")".into(),
            note_span: Span::NONE,
            help,
        })
    }

    fn unknown_name(&self) -> Option<Description> {
        let (head, call, cluster) = (self.change.head, self.call, self.client.cluster());
        let (namespace, name) = &call.service;
        let services = head.exports.names(cluster, "", "Service");

        // `a.b` may as well be a host outside the cluster, unless `b` looks like a namespace.
        let is_short = !call.host.contains('.');
        let names_namespace = !call.host.contains(".svc.")
            && services
                .iter()
                .any(|(home, own)| home == namespace || own == name && is_typo(home, namespace));
        let is_local = self.is_qualified() || is_short || names_namespace;
        if !is_local || head.may_exist(cluster, "Service", namespace, name) {
            return None;
        }

        // The namespace `shop-app` may be named after the domain `shop.app`, whose hosts routes serve.
        let mut routes = head
            .objects_of_kind("networking.k8s.io", "Ingress")
            .chain(head.objects_of_kind("gateway.networking.k8s.io", "HTTPRoute"));
        let serves_host = |route: Deployed<'_>| {
            route
                .field(&["spec"])
                .is_some_and(|spec| link::internal::has_value(spec, &call.host))
        };
        if names_namespace && namespace.contains('.') && routes.any(serves_host) {
            return None;
        }

        let similar = services
            .iter()
            .find(|(home, own)| own == name || home == namespace && is_typo(own, name));
        let has_evidence = if is_short {
            // Any word could be a short name.
            similar.is_some()
                && call.written == Written::Setting
                && (call.has_scheme || netpol::internal::is_host_key(&call.key))
        } else {
            let is_closed = !head.may_have_unrendered_workloads(cluster, namespace);
            similar.is_some() || is_closed && (self.is_qualified() || call.port.is_some())
        };
        if !self.is_evident(has_evidence) {
            return None;
        }

        let problem = if matches!(namespace.as_str(), "svc" | "svc.cluster.local") {
            eco_format!(
                "calls `{}`, which has no namespace before `.svc`",
                call.host
            )
        } else {
            eco_format!(
                "calls `{}`, but nothing creates Service `{namespace}/{name}`",
                call.host
            )
        };
        Some(Description {
            problem,
            note: "the name does not resolve (\"no such host\")".into(),
            note_span: Span::NONE,
            help: match similar {
                Some((home, own)) => eco_format!("did you mean `{own}.{home}`?"),
                None => "correct the address, or add the Service".into(),
            },
        })
    }
}
