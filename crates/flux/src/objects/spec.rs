//! Parses Flux objects of any API version into [`model::Spec`].

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use model::{
    ComponentKey, ComponentKind, Dependency, Duration, HealthExpression, HelmAction,
    HelmReleaseSpec, KustomizationSpec, Object, ObjectDependency, Reference, ResourceSetSpec, Spec,
    SubstituteSource, duration,
};
use yaml::{Node, Span};

/// The API group of Flux Kustomizations.
pub(crate) const KUSTOMIZE_GROUP: &str = "kustomize.toolkit.fluxcd.io";
/// The API group of HelmReleases.
pub(crate) const HELM_GROUP: &str = "helm.toolkit.fluxcd.io";
/// The API group of sources.
pub(crate) const SOURCE_GROUP: &str = "source.toolkit.fluxcd.io";
/// The API group of the Flux Operator.
pub(crate) const OPERATOR_GROUP: &str = "fluxcd.controlplane.io";
/// The kind that provides inputs to ResourceSets.
pub(crate) const INPUT_PROVIDER: &str = "ResourceSetInputProvider";

/// Returns the key of the component that an object defines.
pub(crate) fn component_key(object: &Object) -> Option<ComponentKey> {
    let identity = &object.identity;
    let kind = match (identity.group.as_str(), identity.kind.as_str()) {
        (KUSTOMIZE_GROUP, "Kustomization") => ComponentKind::Kustomization,
        (HELM_GROUP, "HelmRelease") => ComponentKind::HelmRelease,
        (OPERATOR_GROUP, "ResourceSet") => ComponentKind::ResourceSet,
        _ => return None,
    };
    Some(ComponentKey {
        kind,
        namespace: identity.namespace.clone(),
        name: identity.name.clone(),
    })
}

/// Parses the spec of a component.
pub(crate) fn read(key: &ComponentKey, object: &Node) -> Spec {
    let spec = SpecParser {
        spec: object.get("spec").unwrap_or(object),
        namespace: &key.namespace,
    };
    match key.kind {
        ComponentKind::Kustomization => Spec::Kustomization(Box::new(spec.kustomization())),
        ComponentKind::HelmRelease => Spec::HelmRelease(Box::new(spec.helm_release(key))),
        ComponentKind::ResourceSet => Spec::ResourceSet(Box::new(spec.resource_set(object))),
    }
}

/// Whether an annotation makes the Flux Operator skip an object.
pub(crate) fn is_disabled_for_operator(object: &Node) -> bool {
    text(operator_annotation(object, "reconcile")).is_some_and(|value| value == "disabled")
}

fn operator_annotation<'a>(object: &'a Node, name: &str) -> Option<&'a Node> {
    object.path(&[
        "metadata",
        "annotations",
        &format!("{OPERATOR_GROUP}/{name}"),
    ])
}

/// Whether the reconciliation of a component is suspended.
pub(crate) fn is_suspended(object: &Node) -> bool {
    match object.str_at(&["kind"]) {
        Some("ResourceSet") => is_disabled_for_operator(object),
        _ => flag(object.path(&["spec", "suspend"])),
    }
}

/// Returns the text of a scalar, unless it is null or empty.
pub(crate) fn text(node: Option<&Node>) -> Option<EcoString> {
    let node = node.filter(|node| !node.is_null())?;
    node.text().filter(|text| !text.is_empty()).cloned()
}

fn flag(node: Option<&Node>) -> bool {
    node.and_then(Node::as_bool).unwrap_or(false)
}

/// Iterates over an optional list field.
pub(crate) fn items(node: Option<&Node>) -> impl Iterator<Item = &Node> {
    node.map(Node::items).unwrap_or_default().iter()
}

/// A parser for a spec, with the default namespace for its references.
struct SpecParser<'a> {
    spec: &'a Node,
    namespace: &'a EcoString,
}

impl SpecParser<'_> {
    fn kustomization(&self) -> KustomizationSpec {
        let spec = self.spec;
        let path = spec.get("path");
        KustomizationSpec {
            depends_on: self.depends_on(),
            source: spec.get("sourceRef").map(|node| self.reference(node, "")),
            path: text(path).unwrap_or_default(),
            path_span: path.unwrap_or(spec).span,
            interval: duration_of(spec.get("interval")),
            retry_interval: duration_of(spec.get("retryInterval")),
            timeout: duration_of(spec.get("timeout")),
            wait: flag(spec.get("wait")),
            prune: flag(spec.get("prune")),
            force: flag(spec.get("force")),
            health_checks: items(spec.get("healthChecks")).map(health_check).collect(),
            health_expressions: items(spec.get("healthCheckExprs"))
                .map(health_expression)
                .collect(),
            deletion_policy: text(spec.get("deletionPolicy")),
            target_namespace: text(spec.get("targetNamespace")),
            post_build: spec.get("postBuild").is_some_and(|node| !node.is_null()),
            substitute_from: items(spec.path(&["postBuild", "substituteFrom"]))
                .map(|node| self.optional_reference(node))
                .collect(),
            decryption: spec.get("decryption").is_some_and(|node| !node.is_null()),
            decryption_secret: spec
                .path(&["decryption", "secretRef"])
                .map(|node| self.local(node, "Secret")),
            service_account: self.service_account(),
            kube_config: self.kube_config(),
        }
    }

    fn helm_release(&self, key: &ComponentKey) -> HelmReleaseSpec {
        let spec = self.spec;
        let chart = spec.path(&["chart", "spec"]);
        let version = chart.and_then(|chart| chart.get("version"));
        HelmReleaseSpec {
            depends_on: self.depends_on(),
            source: match chart.and_then(|chart| chart.get("sourceRef")) {
                _ if has_inline_source(spec) => Some(Reference {
                    api_version: None,
                    kind: "OCIRepository".into(),
                    namespace: key.namespace.clone(),
                    name: eco_format!("{}-{}", key.namespace, key.name),
                    span: chart.unwrap_or(spec).span,
                }),
                Some(node) => Some(self.reference(node, "HelmRepository")),
                None => spec
                    .get("chartRef")
                    .map(|node| self.reference(node, "HelmChart")),
            },
            chart: text(chart.and_then(|chart| chart.get("chart"))),
            version: text(version),
            version_span: version.or(chart).unwrap_or(spec).span,
            interval: duration_of(spec.get("interval")),
            timeout: duration_of(spec.get("timeout")),
            release_name: text(spec.get("releaseName")),
            install_timeout: duration_of(spec.path(&["install", "timeout"])),
            install_retries: spec
                .path(&["install", "remediation", "retries"])
                .and_then(Node::as_i64),
            retry_on_failure: spec.str_at(&["install", "strategy", "name"])
                == Some("RetryOnFailure"),
            retry_interval: duration_of(spec.path(&["install", "strategy", "retryInterval"])),
            disable_wait: flag(spec.path(&["install", "disableWait"])),
            disable_wait_for_jobs: flag(spec.path(&["install", "disableWaitForJobs"])),
            disable_hooks: flag(spec.path(&["install", "disableHooks"])),
            upgrade: self.action("upgrade"),
            uninstalls_failed_upgrade: spec.str_at(&["upgrade", "remediation", "strategy"])
                == Some("uninstall"),
            rollback: self.action("rollback"),
            uninstall: self.action("uninstall"),
            test: self.action("test"),
            hook_events: Vec::new(),
            tests: flag(spec.path(&["test", "enable"])),
            create_namespace: flag(spec.path(&["install", "createNamespace"])),
            target_namespace: text(spec.get("targetNamespace")),
            values_from: items(spec.get("valuesFrom"))
                .map(|node| self.optional_reference(node))
                .collect(),
            service_account: self.service_account(),
            kube_config: self.kube_config(),
        }
    }

    fn action(&self, name: &str) -> HelmAction {
        let mut action = HelmAction::default();
        if let Some(node) = self.spec.get(name) {
            let retries = node.path(&["remediation", "retries"]);
            action.timeout = duration_of(node.get("timeout"));
            action.retries = retries.and_then(Node::as_i64).unwrap_or(0);
            action.retry_on_failure = node.str_at(&["strategy", "name"]) == Some("RetryOnFailure");
            action.disable_wait = flag(node.get("disableWait"));
            action.disable_hooks = flag(node.get("disableHooks"));
        }
        action
    }

    fn resource_set(&self, object: &Node) -> ResourceSetSpec {
        let declared = items(self.spec.get("dependsOn")).map(|node| ObjectDependency {
            reference: health_check(node),
            ready: flag(node.get("ready")) && text(node.get("readyExpr")).is_none(),
        });

        let providers = items(self.spec.get("inputsFrom"))
            .filter(|node| node.get("name").is_some())
            .map(|node| ObjectDependency {
                reference: Reference {
                    api_version: Some(eco_format!("{OPERATOR_GROUP}/v1")),
                    ..self.local(node, INPUT_PROVIDER)
                },
                ready: false,
            });

        let mut spec = ResourceSetSpec::default();
        spec.dependencies = declared.chain(providers).collect();
        spec.wait = flag(self.spec.get("wait"));
        spec.has_steps = items(self.spec.get("steps")).count() > 1;
        spec.interval = duration_of(operator_annotation(object, "reconcileEvery"));
        spec.timeout = duration_of(operator_annotation(object, "reconcileTimeout"));
        spec.service_account = self.service_account();
        spec
    }

    fn depends_on(&self) -> Vec<Dependency> {
        items(self.spec.get("dependsOn"))
            .map(|node| Dependency {
                namespace: text(node.get("namespace")).unwrap_or_else(|| self.namespace.clone()),
                name: text(node.get("name")).unwrap_or_default(),
                ready_expr: text(node.get("readyExpr")).is_some(),
                span: name_span(node),
            })
            .collect()
    }

    /// Parses a reference whose namespace defaults to the object's.
    fn reference(&self, node: &Node, default_kind: &str) -> Reference {
        Reference {
            api_version: text(node.get("apiVersion")),
            kind: text(node.get("kind")).unwrap_or_else(|| default_kind.into()),
            namespace: text(node.get("namespace")).unwrap_or_else(|| self.namespace.clone()),
            name: text(node.get("name")).unwrap_or_default(),
            span: name_span(node),
        }
    }

    /// Parses a reference that is always in the object's namespace.
    fn local(&self, node: &Node, kind: &str) -> Reference {
        Reference {
            api_version: None,
            kind: kind.into(),
            namespace: self.namespace.clone(),
            name: text(node.get("name")).unwrap_or_default(),
            span: name_span(node),
        }
    }

    /// Parses an entry of `substituteFrom` or `valuesFrom`.
    fn optional_reference(&self, node: &Node) -> SubstituteSource {
        let kind = text(node.get("kind")).unwrap_or_default();
        SubstituteSource {
            reference: self.local(node, &kind),
            optional: flag(node.get("optional")),
        }
    }

    fn service_account(&self) -> Option<Reference> {
        let node = self.spec.get("serviceAccountName")?;
        Some(Reference {
            api_version: None,
            kind: "ServiceAccount".into(),
            namespace: self.namespace.clone(),
            name: text(Some(node))?,
            span: node.span,
        })
    }

    fn kube_config(&self) -> Option<Reference> {
        let config = self.spec.get("kubeConfig")?;
        if let Some(secret) = config.get("secretRef") {
            return Some(self.local(secret, "Secret"));
        }
        config
            .get("configMapRef")
            .map(|node| self.local(node, "ConfigMap"))
    }
}

/// Parses an entry of `healthChecks`. The controller does not default its namespace, so an
/// entry without one is cluster-scoped.
fn health_check(node: &Node) -> Reference {
    Reference {
        api_version: text(node.get("apiVersion")),
        kind: canonical_kind(text(node.get("kind")).unwrap_or_default()),
        namespace: text(node.get("namespace")).unwrap_or_default(),
        name: text(node.get("name")).unwrap_or_default(),
        span: name_span(node),
    }
}

/// Restores the capitals of a known kind. Kubernetes clients also resolve a kind in lower case.
fn canonical_kind(written: EcoString) -> EcoString {
    if written.contains(char::is_uppercase) {
        return written;
    }
    kubeapi::served(kubeapi::NEWEST)
        .map(|row| row.kind)
        .chain(["HelmRelease", "Kustomization"])
        .find(|kind| kind.eq_ignore_ascii_case(&written))
        .map_or(written, EcoString::from)
}

fn health_expression(node: &Node) -> HealthExpression {
    HealthExpression {
        api_version: text(node.get("apiVersion")).unwrap_or_default(),
        kind: text(node.get("kind")).unwrap_or_default(),
        span: node.span,
    }
}

/// Returns the span of a reference's name, or else of the whole reference.
fn name_span(node: &Node) -> Span {
    match node.get("name") {
        Some(name) if !name.span.is_none() => name.span,
        _ => node.span,
    }
}

fn duration_of(node: Option<&Node>) -> Option<Duration> {
    duration(&text(node)?)
}

/// Constructs a Flux object that has no manifest in the repository.
pub(crate) fn flux_object(identity: model::Identity, spec: Node) -> Object {
    let span = spec.span;
    let metadata = Node::map([
        ("name", Node::string(identity.name.clone())),
        ("namespace", Node::string(identity.namespace.clone())),
    ]);

    let api_version = eco_format!("{}/{}", identity.group, identity.version);
    let node = Node::map([
        ("apiVersion", Node::string(api_version)),
        ("kind", Node::string(identity.kind.clone())),
        ("metadata", metadata),
        ("spec", spec),
    ]);

    Object {
        identity,
        node: Arc::new(node.at(span)),
        template: None,
    }
}

/// Whether `chart` in a release's spec is the template of an OCIRepository (Flux 2.10).
pub(crate) fn has_inline_source(spec: &Node) -> bool {
    spec.str_at(&["chart", "kind"]) == Some("OCIRepository")
}

/// Returns the OCIRepository that helm-controller creates from a release's `spec.chart`.
pub(crate) fn inline_source(release: &Object) -> Option<Object> {
    let key = component_key(release)?;
    let spec = release
        .node
        .get("spec")
        .filter(|spec| has_inline_source(spec))?;

    let reference = read(&key, &release.node).source()?.clone();
    let identity = model::Identity {
        group: SOURCE_GROUP.into(),
        version: "v1".into(),
        kind: reference.kind,
        namespace: reference.namespace,
        name: reference.name,
    };

    Some(flux_object(
        identity,
        spec.path(&["chart", "spec"])?.clone(),
    ))
}
