//! FL-R016: a selector matches nothing that is rendered.

use ecow::{EcoString, eco_format};
use kubeapi::internal::pods::template_path_of;
use link::{Deployed, Linked, is_typo, items_at, service_selector};
use model::{BootstrapFact, FactOrigin, Provision};
use yaml::{Node, Span};

use crate::advice::correction::{Correction, Site, Witnesses};
use crate::advice::misspelt_name::context;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R016",
    name: "empty-selector",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a selector matches nothing that is rendered",
    check,
};

/// The kinds other than Service: group, kind, the selector's field in `spec`, and what it selects.
const SELECTORS: [(&str, &str, &str, &str); 4] = [
    ("networking.k8s.io", "NetworkPolicy", "podSelector", "Pod"),
    ("policy", "PodDisruptionBudget", "selector", "Pod"),
    ("monitoring.coreos.com", "PodMonitor", "selector", "Pod"),
    (
        "monitoring.coreos.com",
        "ServiceMonitor",
        "selector",
        "Service",
    ),
];

/// The labels of the built-in Service `default/kubernetes`.
const API_SERVER_LABELS: [&str; 2] = ["component=apiserver", "provider=kubernetes"];

/// The maximum numbers of labels and of objects per label that are searched for a typo.
const MAX_LABELS: usize = 16;
const MAX_CANDIDATES: usize = 200;

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for service in linked.objects_of_kind("", "Service") {
        let as_backend = Topic::WebhookService(link::ResourceRef::of(service.identity()));
        if let Some(selector) = service_selector(service)
            && !sink.superseding.contains(&as_backend)
        {
            check_selector(linked, service, &selector, "Pod", sink);
        }
    }

    for (group, kind, field, target) in SELECTORS {
        for object in linked.objects_of_kind(group, kind) {
            if let Some(selector) = object.field(&["spec", field]) {
                check_selector(linked, object, selector, target, sink);
            }
        }
    }
}

fn check_selector(
    linked: &Linked<'_>,
    object: Deployed<'_>,
    selector: &Node,
    target: &str,
    sink: &mut Sink<'_>,
) {
    let (cluster, namespaces) = (object.cluster(), namespaces(linked, object));
    let matches = |namespace: &&str| selects(linked, cluster, namespace, selector, target);
    let is_open = |namespace: &&str| {
        namespace.is_empty()
            || linked.has_pod_manager(cluster, namespace)
            || linked.may_have_unrendered_workloads(cluster, namespace)
    };
    if namespaces.iter().any(matches) || !object.component.is_rendered() {
        return;
    }

    let intended = namespaces
        .iter()
        .find_map(|namespace| intended_label(linked, object, namespace, selector, target));
    let is_broken = sink
        .change()
        .is_some_and(|it| is_broken_by(it, linked, object, selector, target));
    if intended.is_none() && !is_broken && namespaces.iter().any(is_open) {
        return;
    }

    let labels_itself = |namespace: &&str| {
        let mut workloads = linked
            .workloads()
            .filter(|it| it.cluster() == cluster && it.namespace() == *namespace);
        workloads.any(|it| may_add_labels(linked, sink.change(), it, selector))
    };
    if intended.is_none() && is_broken && target == "Pod" && namespaces.iter().any(labels_itself) {
        return;
    }

    let labels = describe(selector);
    let selects_api_server = labels
        .iter()
        .all(|label| API_SERVER_LABELS.contains(&label.as_str()));
    if labels.is_empty()
        || selects_api_server
        || labels.iter().any(|label| !link::is_literal(label))
    {
        return;
    }

    let message = message!(
        "{} selects no {target} with {}",
        phrases::object(object.identity()),
        phrases::list(&labels)
    );

    let is_vacant = |linked: &Linked<'_>| {
        !namespaces
            .iter()
            .any(|namespace| linked.has_workloads(cluster, namespace))
    };
    let anticipates = intended.is_none()
        && !is_broken
        && if object.identity().kind == "Service" {
            // A program or a person starts the pods of a namespace in which Git runs nothing.
            is_vacant(linked)
                && sink.change().is_none_or(|change| {
                    let identity = object.identity();
                    let old = change.base.find_object(
                        cluster,
                        "",
                        "Service",
                        &identity.namespace,
                        &identity.name,
                    );
                    old.is_some() && is_vacant(change.base)
                })
                && !has_misplaced_workload(linked, object, selector)
        } else {
            // Policies and monitors often anticipate pods that an operator in another namespace creates.
            let names_creator = |it: &EcoString| words::CREATOR_LABELS.matches(it);
            labels.iter().any(names_creator) || is_vacant(linked)
        };

    let (correction, span) = intended.unzip();
    sink.report_object(object, message)
        .severity(if anticipates {
            Severity::Info
        } else {
            RULE.severity
        })
        .at(selector.span)
        .help("correct the selector or the namespace, or remove the object")
        .correct(
            correction,
            span.filter(|span| *span != object.object.node.span),
        )
        .done();
}

fn selects(
    linked: &Linked<'_>,
    cluster: &str,
    namespace: &str,
    selector: &Node,
    target: &str,
) -> bool {
    match target {
        "Pod" => linked
            .matching_pods(cluster, namespace, selector)
            .next()
            .is_some(),
        _ => linked
            .matching_services(cluster, namespace, selector)
            .next()
            .is_some(),
    }
}

/// Whether the base shows what an empty selector is meant for: an object that it selected and that
/// stays, or one beside it that it would select if it did not look in other namespaces.
fn is_broken_by(
    change: &ChangeSet<'_>,
    linked: &Linked<'_>,
    object: Deployed<'_>,
    selector: &Node,
    target: &str,
) -> bool {
    let cluster = object.cluster();
    let Some(old) = change.earlier(object) else {
        return selects(linked, cluster, object.namespace(), selector, target);
    };

    let selector = match old.identity().kind.as_str() {
        "Service" => service_selector(old),
        _ => ["selector", "podSelector"]
            .iter()
            .find_map(|it| old.field(&["spec", it]))
            .cloned(),
    };
    let Some(selector) = selector else {
        return false;
    };

    let mut selected =
        namespaces(change.base, old)
            .into_iter()
            .flat_map(|namespace| match target {
                "Pod" => change.base.select_pods(cluster, namespace, &selector),
                _ => change.base.select_services(cluster, namespace, &selector),
            });

    selected.any(|it| {
        let (identity, is_edited) = (it.identity(), change.is_edited(object));
        let stays = linked
            .find_object(
                cluster,
                &identity.group,
                &identity.kind,
                &identity.namespace,
                &identity.name,
            )
            .is_some();
        stays || !is_edited && old.identity().kind == "Service" && change.is_deleted(it.id)
    })
}

/// Whether a workload matches a part of a selector, and may put the other labels on its own pods, as
/// an elected leader does.
fn may_add_labels(
    linked: &Linked<'_>,
    change: Option<&ChangeSet<'_>>,
    workload: Deployed<'_>,
    selector: &Node,
) -> bool {
    if !link::internal::may_label_own_pods(linked, workload) {
        return false;
    }

    // No program sets a label that the template has just lost, or one that identifies an application.
    let old = change.and_then(|it| it.base.pods(it.earlier(workload)?.id).next());
    let is_static = |key: &str| {
        let mut pods = linked.pods(workload.id).chain(old);
        key == "app"
            || key.starts_with("app.kubernetes.io/")
            || pods.any(|pod| pod.template.path(&["metadata", "labels", key]).is_some())
    };

    let mut rest = selector.clone();
    if let Some(pairs) = rest.get_mut("matchLabels").and_then(Node::entries_mut) {
        pairs.retain(|pair| pair.key.as_str().is_none_or(is_static));
    }
    if let Some(terms) = rest.get_mut("matchExpressions").and_then(Node::items_mut) {
        terms.retain(|term| term.str_at(&["key"]).is_none_or(is_static));
    }

    let matching = linked.select_pods(workload.cluster(), workload.namespace(), &rest);
    !describe(&rest).is_empty() && matching.iter().any(|it| it.id == workload.id)
}

/// Whether Git has the workload of a Service in another namespace, or in a file that nothing lists.
fn has_misplaced_workload(linked: &Linked<'_>, service: Deployed<'_>, selector: &Node) -> bool {
    let cluster = service.cluster();
    let is_omitted = |fact: &BootstrapFact| match &fact.provides {
        Provision::Object {
            kind,
            namespace,
            name,
        } if fact.origin == FactOrigin::Omitted => {
            matches!(kind.as_str(), "DaemonSet" | "Deployment" | "StatefulSet")
                && (*namespace == service.namespace() || *name == service.identity().name)
        }
        _ => false,
    };

    let mut others = linked.populated_namespaces(cluster).into_iter();
    others.any(|other| {
        linked
            .matching_pods(cluster, other, selector)
            .next()
            .is_some()
    }) || linked.world.bootstrap_facts.iter().any(is_omitted)
}

/// Suggests a label of a rendered object that the selector would match but for a typo in it.
fn intended_label(
    linked: &Linked<'_>,
    owner: Deployed<'_>,
    namespace: &str,
    selector: &Node,
    target: &str,
) -> Option<(Correction, Span)> {
    let cluster = owner.cluster();
    let pairs = selector.get("matchLabels")?.entries();
    pairs.iter().take(MAX_LABELS).find_map(|pair| {
        let (key, value) = (pair.key.as_str()?, pair.value.as_str()?);
        let mut rest = selector.clone();
        rest.remove_path(&["matchLabels", key]);

        let suggest = |candidate: Deployed<'_>| {
            let object = &candidate.object.node;
            let labelled = object.path(template_path_of(object).unwrap_or_default())?;
            let labels = labelled.path(&["metadata", "labels"])?;
            labels.entries().iter().find_map(|label| {
                let (own_key, own_value) = (label.key.as_str()?, label.value.as_str()?);
                let is_slip = (own_key == key && is_typo(own_value, value))
                    || (own_value == value && labels.get(key).is_none() && is_typo(own_key, key));
                let (site, old, new) = match own_key == key {
                    _ if !is_slip => return None,
                    true => (Site::Value, value, own_value),
                    false => (Site::Key, key, own_key),
                };

                let name = phrases::object(candidate.identity());
                let help = eco_format!("did you mean `{own_key}: {own_value}`, as in {name}?");
                let own = object.str_at(&["spec", "selector", "matchLabels", own_key]);
                Some(
                    Correction::new(site, old, new)
                        .with_help(help)
                        .of_reference(&Witnesses {
                            is_established: own == Some(own_value),
                            context: &context(owner.component, Some(owner.object)),
                            is_repeated: &|| false,
                        }),
                )
            })
        };

        let candidates: Vec<_> = match target {
            "Pod" => linked
                .matching_pods(cluster, namespace, &rest)
                .take(MAX_CANDIDATES)
                .collect(),
            _ => linked
                .matching_services(cluster, namespace, &rest)
                .take(MAX_CANDIDATES)
                .collect(),
        };
        let mut found = candidates.into_iter().filter_map(suggest);
        let first = found.next()?;
        let is_alone = found.all(|other| other.new == first.new);
        Some((first.only_if(is_alone), pair.value.span))
    })
}

fn namespaces<'a>(linked: &'a Linked<'_>, object: Deployed<'a>) -> Vec<&'a str> {
    if object
        .field(&["spec", "namespaceSelector", "any"])
        .and_then(Node::as_bool)
        == Some(true)
    {
        return linked.populated_namespaces(object.cluster());
    }
    match object.items(&["spec", "namespaceSelector", "matchNames"]) {
        [] => vec![object.namespace()],
        names => names.iter().filter_map(Node::as_str).collect(),
    }
}

fn describe(selector: &Node) -> Vec<EcoString> {
    let pairs = selector
        .get("matchLabels")
        .into_iter()
        .flat_map(Node::entries);
    let pairs =
        pairs.filter_map(|pair| Some(eco_format!("{}={}", pair.key.text()?, pair.value.text()?)));

    let expressions = items_at(selector, &["matchExpressions"])
        .iter()
        .filter_map(|expression| {
            let values: Vec<&str> = items_at(expression, &["values"])
                .iter()
                .filter_map(Node::as_str)
                .collect();

            let (key, operator) = (
                expression.str_at(&["key"])?,
                expression.str_at(&["operator"])?,
            );
            Some(
                format!("{key} {operator} {}", values.join(","))
                    .trim_end()
                    .into(),
            )
        });
    pairs.chain(expressions).collect()
}
