//! FL-R009: a manifest sets a field that another controller also writes.

use catalog::runtime::CA_TARGETS;
use ecow::eco_format;
use link::{Deployed, Linked, apply_policy, is_hook, items_at};
use yaml::Node;

use crate::finding::Subject;
use crate::framework::package_advice::PackageAdvice;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R009",
    name: "contested-field",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a manifest sets a field that another controller also writes",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::HelpFor(|finding| {
    let help = "remove the field from the template, or from a chart with `values` or `patches`";
    (finding.severity > Severity::Info).then(|| help.into())
});

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for scaler in linked.autoscalers() {
        let (kind, replicas) = (scaler.kind, scaler.target.replicas());
        let bound = |field| scaler.object.field(&["spec", field]).and_then(Node::as_i64);
        let is_pinned = kind.bounds.is_some_and(|(min, max)| {
            bound(min).or(Some(kind.default_minimum)) == replicas && bound(max) == replicas
        });

        // Both writers agree unless the scaler has switched off the only pod.
        let is_switch =
            replicas == Some(1) && kind.bounds.is_some_and(|(_, max)| bound(max) == replicas);
        let severity = if is_switch {
            Severity::Info
        } else {
            RULE.severity
        };
        if !is_pinned && (kind.scales_from_zero || replicas != Some(0)) {
            report(
                scaler.target,
                "spec.replicas",
                &phrases::object(scaler.object.identity()),
                severity,
                sink,
            );
        }
    }

    for (kind, path) in CA_TARGETS {
        for target in linked.objects_of_kind(kind.group, kind.kind) {
            if let Some(injector) = link::internal::catalog(linked).ca_injector(&target.object.node)
            {
                report(target, path, injector, RULE.severity, sink);
            }
        }
    }

    for role in linked.objects_of_kind("rbac.authorization.k8s.io", "ClusterRole") {
        if role.field(&["aggregationRule"]).is_some() {
            report(
                role,
                "rules",
                "the role aggregation controller",
                RULE.severity,
                sink,
            );
        }
    }
    check_vertical_autoscalers(linked, sink);
}

fn report(target: Deployed<'_>, path: &str, writer: &str, severity: Severity, sink: &mut Sink<'_>) {
    let segments: Vec<&str> = path.split('.').collect();
    let Some(value) =
        find_value(&target.object.node, &segments).filter(|_| is_reapplied(target, &segments))
    else {
        return;
    };

    let corrects_drift = target
        .component
        .field(&["spec", "driftDetection", "mode"])
        .and_then(Node::as_str)
        == Some("enabled");
    let is_release = target.component.key.kind.installs_chart();
    let occasion = if is_release && !corrects_drift {
        "upgrade"
    } else {
        "reconciliation"
    };

    let field = path.replace(".*", "[]");
    sink.report_object(
        target,
        message!(
            "{} sets `{field}`, which {writer} also writes",
            phrases::object(target.identity())
        ),
    )
    .key(path)
    .severity(severity)
    .at(value.span)
    .about(Subject::Field(path.into()))
    .detail(eco_format!(
        "each {occasion} resets the field, and the controller then changes it again"
    ))
    .help(if is_release {
        "omit the field through the chart's values, or remove it with a post-renderer"
    } else {
        "remove the field from the manifest"
    })
    .done();
}

/// Returns the first non-empty value at a path.
fn find_value<'a>(node: &'a Node, path: &[&str]) -> Option<&'a Node> {
    match path {
        [] => (!node.items().is_empty()
            || (!node.is_null() && node.text().is_some_and(|text| !text.is_empty())))
        .then_some(node),
        ["*", rest @ ..] => node.items().iter().find_map(|item| find_value(item, rest)),
        [key, rest @ ..] => find_value(node.get(key)?, rest),
    }
}

/// Whether Flux writes a field again after it has created the object.
fn is_reapplied(target: Deployed<'_>, path: &[&str]) -> bool {
    let (object, component) = (target.object, target.component);
    let upgrades_crds = component
        .field(&["spec", "upgrade", "crds"])
        .and_then(Node::as_str)
        == Some("CreateReplace");
    let is_created_once = !apply_policy(object).waited_for
        || (object
            .template
            .as_ref()
            .is_some_and(|template| template.definitions)
            && !upgrades_crds);

    let rules = component
        .field(&["spec", "driftDetection", "ignore"])
        .or(component.field(&["spec", "ignore"]));
    !is_created_once
        && !is_hook(object)
        && !rules
            .into_iter()
            .flat_map(Node::items)
            .any(|rule| ignores(rule, target, path))
}

/// Whether an ignore rule may cover a field. Regular expressions are assumed to match.
fn ignores(rule: &Node, target: Deployed<'_>, path: &[&str]) -> bool {
    let selects = |field, actual: &str| {
        rule.str_at(&["target", field]).is_none_or(|pattern| {
            pattern == actual || pattern.contains(['*', '+', '?', '|', '(', '[', '^'])
        })
    };

    let covers = |pointer: &str| {
        pointer
            .split('/')
            .skip(1)
            .zip(path)
            .all(|(ignored, segment)| *segment == "*" || ignored == *segment)
    };

    selects("kind", &target.identity().kind)
        && selects("name", &target.identity().name)
        && items_at(rule, &["paths"])
            .iter()
            .filter_map(Node::as_str)
            .any(covers)
}

/// A VerticalPodAutoscaler changes pods and not their template, so Flux reverts nothing.
fn check_vertical_autoscalers(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for scaler in linked.objects_of_kind("autoscaling.k8s.io", "VerticalPodAutoscaler") {
        if scaler.string(&["spec", "updatePolicy", "updateMode"]) != Some("Off")
            && let Some(target) = linked.scale_target(scaler, "targetRef")
            && let Some(requests) = target
                .containers()
                .find_map(|container| container.path(&["resources", "requests"]))
        {
            let (name, writer) = (
                phrases::object(target.identity()),
                phrases::object(scaler.identity()),
            );
            sink.report_object(
                target,
                message!("{name} sets `resources.requests`, which {writer} overrides in its pods"),
            )
            .key("resources")
            .severity(Severity::Info)
            .at(requests.span)
            .help("to bound the requests, set the autoscaler's `resourcePolicy`")
            .done();
        }
    }
}
