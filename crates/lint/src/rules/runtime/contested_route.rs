//! FL-R021: two Ingresses or routes claim the same host and path.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use link::{Deployed, Linked, is_literal, items_at};
use rustc_hash::FxHashSet;
use yaml::{Node, Span};

use crate::finding::Subject;
use crate::message::message;
use crate::query::ingress::{class_name, ingress_classes};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R021",
    name: "contested-route",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "two Ingresses or routes claim the same host and path",
    check,
};

/// The most combinations of parent, host and match that are compared per route.
const MAX_CLAIMS: usize = 4096;

/// A set of requests.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Requests<'a> {
    cluster: &'a str,
    kind: &'a str,
    /// The IngressClass or Gateway.
    entry: EcoString,
    host: &'a str,
    path: &'a str,
    /// All other conditions, in a canonical form.
    conditions: String,
}

struct Claim<'a> {
    object: Deployed<'a>,
    /// The name or port of the Gateway's listener; `None` for all.
    listener: Option<&'a EcoString>,
    span: Span,
}

type Claims<'a> = BTreeMap<Requests<'a>, Vec<Claim<'a>>>;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut claims = Claims::new();
    for ingress in linked.objects_of_kind("networking.k8s.io", "Ingress") {
        add_ingress(linked, ingress, &mut claims);
    }

    for kind in ["HTTPRoute", "GRPCRoute", "TLSRoute"] {
        for route in linked.objects_of_kind("gateway.networking.k8s.io", kind) {
            add_route(route, &mut claims);
        }
    }

    let mut reported = FxHashSet::default();
    for (requests, claims) in &claims {
        for (index, second) in claims.iter().enumerate() {
            let overlaps = |first: &&Claim<'_>| {
                first.object.id != second.object.id
                    && first
                        .listener
                        .zip(second.listener)
                        .is_none_or(|(a, b)| a == b)
            };
            if let Some(first) = claims.iter().take(index).find(overlaps)
                && reported.insert((first.object.id, second.object.id))
            {
                report(linked, requests, first, second, sink);
            }
        }
    }
}

fn add_ingress<'a>(linked: &Linked<'a>, object: Deployed<'a>, claims: &mut Claims<'a>) {
    let class = class_name(linked, object);
    let variant = link::internal::catalog(linked).ingress_variant(&object.object.node);
    for rule in object.items(&["spec", "rules"]) {
        // Many controllers give an Ingress without a qualified host an address of its own.
        let Some(host) = rule.get("host").filter(|host| {
            host.as_str()
                .is_some_and(|host| host.contains('.') || !is_literal(host))
        }) else {
            continue;
        };

        for path in items_at(rule, &["http", "paths"]) {
            let requests = Requests {
                cluster: object.cluster(),
                kind: "Ingress",
                entry: class.unwrap_or_default().into(),
                host: host.as_str().unwrap_or_default(),
                path: path.str_at(&["path"]).unwrap_or("/"),
                conditions: format!(
                    "{variant:?} {}",
                    path.str_at(&["pathType"]) == Some("Exact")
                ),
            };

            claims.entry(requests).or_default().push(Claim {
                object,
                listener: None,
                span: host.span,
            });
        }
    }
}

fn add_route<'a>(object: Deployed<'a>, claims: &mut Claims<'a>) {
    // A rule without `matches` matches every request.
    let matches = object.items(&["spec", "rules"]).iter().flat_map(|rule| {
        let matches = items_at(rule, &["matches"]);
        matches
            .iter()
            .map(Some)
            .chain(matches.is_empty().then_some(None))
    });

    let targets = object
        .items(&["spec", "parentRefs"])
        .iter()
        .flat_map(|parent| {
            object
                .items(&["spec", "hostnames"])
                .iter()
                .map(move |host| (parent, host))
        });

    let combinations = targets
        .take(MAX_CLAIMS)
        .flat_map(|target| matches.clone().map(move |matched| (target, matched)));
    for ((parent, host), matched) in combinations.take(MAX_CLAIMS) {
        let path = |field| matched?.str_at(&["path", field]);
        let others = ["method", "headers", "queryParams"]
            .map(|field| matched?.get(field).map(yaml::to_json));
        let requests = Requests {
            cluster: object.cluster(),
            kind: &object.identity().kind,
            entry: eco_format!(
                "{}/{}",
                parent.str_at(&["namespace"]).unwrap_or(object.namespace()),
                parent.str_at(&["name"]).unwrap_or_default()
            ),
            host: host.as_str().unwrap_or_default(),
            path: path("value").unwrap_or("/"),
            conditions: format!("{} {others:?}", path("type").unwrap_or("PathPrefix")),
        };

        let listener = parent
            .get("sectionName")
            .or(parent.get("port"))
            .and_then(Node::text);
        claims.entry(requests).or_default().push(Claim {
            object,
            listener,
            span: host.span,
        });
    }
}

/// Whether the controller of an IngressClass has a webhook that rejects a second claim.
fn is_rejected(linked: &Linked<'_>, requests: &Requests<'_>) -> bool {
    let class = ingress_classes(linked, requests.cluster)
        .find(|class| class.identity().name == requests.entry);
    let configurations = linked.objects_of_kind(
        "admissionregistration.k8s.io",
        "ValidatingWebhookConfiguration",
    );
    configurations
        .filter(|found| found.cluster() == requests.cluster)
        .any(|found| {
            link::internal::catalog(linked)
                .exclusive_ingress_webhooks()
                .any(|(name, default_class)| {
                    class.map_or(requests.entry == default_class, |class| {
                        class.owner() == found.owner()
                    }) && found.items(&["webhooks"]).iter().any(|entry| {
                        entry.str_at(&["name"]) == Some(name)
                            && entry
                                .get("objectSelector")
                                .or(entry.get("namespaceSelector"))
                                .is_none()
                    })
                })
        })
}

fn report(
    linked: &Linked<'_>,
    requests: &Requests<'_>,
    first: &Claim<'_>,
    second: &Claim<'_>,
    sink: &mut Sink<'_>,
) {
    let url = eco_format!("{}{}", requests.host, requests.path);
    let (severity, evidence, note) = if is_literal(&url) && is_rejected(linked, requests) {
        (
            Severity::Error,
            Evidence::Authoritative,
            "the controller's webhook rejects the later one (\"is already defined in ingress\")",
        )
    } else {
        (
            Severity::Warning,
            RULE.evidence,
            "only one receives the requests, usually the older",
        )
    };

    let (one, other) = (second.object, first.object);
    let message = message!(
        "{} and {} both claim `{url}`",
        phrases::object(one.identity()),
        phrases::object(other.identity())
    );
    sink.report([one.owner(), other.owner()], message)
        .key(one.identity())
        .key(other.identity())
        .object(one.identity())
        .severity(severity)
        .evidence(evidence)
        .at(second.span)
        .about(Subject::Value(requests.host.into()))
        .detail_of("the other claim", first.span, other.owner())
        .detail(note)
        .help("change the host or path of one, or remove it")
        .done();
}
