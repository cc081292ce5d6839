//! FL-D017: an address no longer names a Service and one of its ports.

use ecow::{EcoString, eco_format};
use link::{Deployed, Linked, is_typo};
use model::Identity;
use netpol::internal::{Call, Outcome, Written};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use crate::connections::Connections;
use crate::facts::{self, Basis, Before, Violation};
use crate::{Change, phrases};
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D017",
    name: "broken-address",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "an address no longer names a Service and one of its ports",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    for cluster in &change.connections {
        let mut earlier: FxHashMap<&Identity, Vec<&Call>> = FxHashMap::default();
        for call in &cluster.base.traffic.calls {
            earlier
                .entry(cluster.base.objects[call.client].identity())
                .or_default()
                .push(call);
        }
        let mut seen = FxHashSet::default();
        for call in cluster
            .head
            .traffic
            .calls
            .iter()
            .filter(|it| !matches!(it.outcome, Outcome::Reaches(_)))
        {
            let client = cluster.head.objects[call.client];
            let old = change
                .counterparts
                .of(client)
                .and_then(|it| earlier.get(it.identity()));
            let failure = Failure {
                linked,
                change,
                cluster,
                client,
                call,
                old: old.map_or(&[], Vec::as_slice),
            };
            if let Some(violation) = failure.violation()
                && seen.insert((call.client, &call.service))
            {
                facts::report(
                    sink,
                    client,
                    &format!("{}/{}", call.service.0, call.service.1),
                    violation,
                );
            }
        }
    }
}

/// An address of the head that does not resolve.
struct Failure<'a> {
    linked: &'a Linked<'a>,
    change: &'a Change<'a>,
    cluster: &'a Connections<'a>,
    client: Deployed<'a>,
    call: &'a Call,
    /// The addresses of the same client in the base.
    old: &'a [&'a Call],
}

impl<'a> Failure<'a> {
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
        if self.old.iter().any(|it| is_same(it)) && self.reached(is_same).is_none()
            || !catalog::internal::is_active(link::internal::resource(self.client.object))
        {
            return None;
        }
        let (problem, note, span, help) = match (call.outcome, self.reached(is_same)) {
            (Outcome::NoPort(at, port), held) => {
                self.missing_port(self.cluster.head.objects[at], port, held.is_some())?
            }
            (_, Some(service)) => self.removed(service)?,
            (_, None) => self.unknown_name()?,
        };
        let is_secret = call.written == Written::Secret;
        let hidden = Node::null();
        let message = eco_format!("{} {problem}", phrases::object(self.client.identity()));
        let violation = Violation::new(
            Basis::Inferred,
            if is_secret { &hidden } else { &call.value },
            message,
        );
        let violation = if is_secret {
            violation.note("a Secret has the address")
        } else {
            violation.word(&call.host)
        };
        Some(violation.note_at(note, span).help(help))
    }

    /// Whether an address that the change adds or edits is evidently meant to work.
    fn is_evident(&self, has_evidence: bool) -> bool {
        let call = self.call;
        let is_edit = self
            .reached(|old| {
                !old.key.is_empty()
                    && old.key == call.key
                    && (call.written == Written::Setting
                        || old.host == call.host
                        || is_typo(&old.host, &call.host)
                        || old.port.is_some() && old.port == call.port && call.has_scheme)
            })
            .is_some();
        let basis = if has_evidence && facts::is_authored(self.linked, self.client, &call.host) {
            Basis::Inferred
        } else {
            Basis::Guessed
        };
        call.written != Written::Secret
            && basis.is_reported(if is_edit {
                Before::Held
            } else {
                Before::Absent
            })
    }

    fn missing_port(&self, service: Deployed<'_>, port: u16, has_held: bool) -> Option<Problem> {
        let call = self.call;
        // `redis:7` is an image, and a URL without a port may get it from another setting.
        let is_address = call.port.is_some() && (call.has_scheme || call.host.contains('.'));
        let ports = Vec::from_iter(
            service
                .items(&["spec", "ports"])
                .iter()
                .filter_map(|it| it.get("port")),
        );
        let numbers = Vec::from_iter(ports.iter().filter_map(|it| it.text().cloned()));
        (has_held || self.is_evident(is_address)).then_some((
            eco_format!(
                "calls port {port} of {}, which does not have it",
                phrases::object(service.identity())
            ),
            eco_format!("the Service has port {}", phrases::join(&numbers)),
            ports.first()?.span,
            "use a `port` of the Service, or add this one to it".into(),
        ))
    }

    /// Whether FL-R018 reports the address.
    fn is_reported(&self) -> bool {
        let (call, (namespace, name)) = (self.call, &self.call.service);
        (call.host.ends_with(".svc") || call.host.ends_with(".svc.cluster.local"))
            && call.written != Written::Secret
            && self.client.pod_spec().is_some()
            && !self
                .linked
                .may_exist(self.client.cluster(), "Service", namespace, name)
            && !self
                .linked
                .may_have_unrendered_workloads(self.client.cluster(), namespace)
    }

    fn removed(&self, provider: Deployed<'_>) -> Option<Problem> {
        let (namespace, name) = &self.call.service;
        let stays =
            provider.identity().kind == "Service" && !self.change.deleted.contains(&provider.id);
        let edited = self
            .change
            .counterparts
            .edited
            .iter()
            .filter(|it| it.identity().kind == "Service");
        let mut added = edited.filter(|it| self.change.counterparts.of(**it).is_none());
        let successor = added
            .find(|it| it.identity().name == *name || it.component.key == provider.component.key);
        let mut releases = self
            .change
            .counterparts
            .edited
            .iter()
            .filter_map(|it| self.linked.component(self.linked.release_of(*it)?));
        let may_return =
            releases.any(|it| !it.is_rendered() && it.default_namespace() == Some(namespace));
        (!stays && !may_return && !self.is_reported()).then(|| {
            (
                eco_format!("still calls Service `{namespace}/{name}`, which this change removes"),
                "the name no longer resolves (\"no such host\")".into(),
                yaml::Span::NONE,
                match successor {
                    Some(it) => eco_format!(
                        "call `{}.{}` instead, or keep the old Service",
                        it.identity().name,
                        it.namespace()
                    ),
                    None => "update or remove the address, or keep the Service".into(),
                },
            )
        })
    }

    fn unknown_name(&self) -> Option<Problem> {
        let (linked, call, cluster) = (self.linked, self.call, self.client.cluster());
        let (namespace, name) = &call.service;
        let services = linked.exports.names(cluster, "", "Service");
        let is_qualified = call.host.ends_with(".svc") || call.host.ends_with(".svc.cluster.local");
        let is_short = !call.host.contains('.');
        let is_local = is_qualified
            || is_short
            || !call.host.contains(".svc.")
                && services.iter().any(|(home, own)| {
                    home == namespace || own == name && is_typo(home, namespace)
                });
        if !is_local || self.is_reported() || linked.may_exist(cluster, "Service", namespace, name)
        {
            return None;
        }
        let similar = services
            .iter()
            .find(|(home, own)| own == name || home == namespace && is_typo(own, name));
        let is_closed = !linked.may_have_unrendered_workloads(cluster, namespace);
        let has_evidence = if is_short {
            similar.is_some()
                && call.written == Written::Setting
                && (call.has_scheme || netpol::internal::is_host_key(&call.key))
        } else {
            similar.is_some() || is_closed && (is_qualified || call.port.is_some())
        };
        self.is_evident(has_evidence).then(|| {
            (
                eco_format!(
                    "calls `{}`, but nothing creates Service `{namespace}/{name}`",
                    call.host
                ),
                "the name does not resolve (\"no such host\")".into(),
                yaml::Span::NONE,
                match similar {
                    Some((home, own)) => eco_format!("did you mean `{own}.{home}`?"),
                    None => "correct the address, or add the Service".into(),
                },
            )
        })
    }
}

/// The end of the message, a note with its location, and the help.
type Problem = (EcoString, EcoString, yaml::Span, EcoString);
