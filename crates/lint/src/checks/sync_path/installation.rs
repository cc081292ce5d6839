//! A model of the objects that the Flux Operator or `flux install` creates, where Git lacks them.
//!
//! It has the fields that patches commonly address, so that their effects can be compared.

use catalog::SOURCE_GROUP;
use kustomize::{Documents, Options};
use link::items_at;
use model::Object;
use serde_json::{Value, json};
use vfs::{Memory, Tree};
use yaml::{FileId, Node, SourceMap};

use super::members::{HELM_CONTROLLER, KUSTOMIZE_CONTROLLER, SOURCE_CONTROLLER};

/// The number of patches that are evaluated, because each takes a build.
const MAX_PATCHES: usize = 200;

/// The kinds on the path that the model lacks.
const UNMODELLED_KINDS: [&str; 5] = [
    "ClusterRole",
    "ClusterRoleBinding",
    "NetworkPolicy",
    "PersistentVolumeClaim",
    "Service",
];

/// The objects of those kinds that are not on the path.
const BYSTANDERS: [&str; 6] = [
    "allow-scraping",
    "allow-webhooks",
    "flux-edit",
    "flux-view",
    "notification-controller",
    "webhook-receiver",
];

/// The objects on the path that a FluxInstance creates.
pub(super) struct Installation<'a> {
    pub objects: Vec<Object>,
    /// The patches whose effect on the path is unknown.
    pub unevaluated: Vec<&'a Node>,
}

impl<'a> Installation<'a> {
    pub fn new(spec: &'a Node, namespace: &str) -> Self {
        let mut objects = Vec::new();
        for name in [SOURCE_CONTROLLER, KUSTOMIZE_CONTROLLER, HELM_CONTROLLER] {
            objects.extend(deployment(namespace, name));
            objects.extend(object(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata(namespace, name)})));
        }
        if let Some(sync) = spec.get("sync") {
            objects.extend(sync_objects(sync, namespace).iter().filter_map(object));
        }

        let mut unevaluated = Vec::new();
        for (index, patch) in items_at(spec, &["kustomize", "patches"]).iter().enumerate() {
            match (index < MAX_PATCHES)
                .then(|| apply(patch, &objects))
                .flatten()
            {
                Some(patched) => objects = patched,
                None => unevaluated.push(patch),
            }
        }
        Installation {
            objects,
            unevaluated,
        }
    }
}

pub(super) fn object(value: &Value) -> Option<Object> {
    Object::new(yaml::manifest_to_json(&value.to_string(), FileId::NONE, false).ok()?)
}

fn metadata(namespace: &str, name: &str) -> Value {
    json!({
        "name": name,
        "namespace": namespace,
        // A JSON patch can only add to a mapping that exists.
        "annotations": {"prometheus.io/scrape": "true"},
        "labels": {
            "app": name,
            "app.kubernetes.io/component": name,
            "app.kubernetes.io/instance": namespace,
            "app.kubernetes.io/part-of": "flux",
            "control-plane": "controller",
        },
    })
}

/// Returns the Deployment of a controller.
pub(super) fn deployment(namespace: &str, name: &str) -> Option<Object> {
    let mut args = vec![
        "--events-addr=http://notification-controller",
        "--watch-all-namespaces=true",
        "--log-level=info",
        "--log-encoding=json",
        "--enable-leader-election",
    ];
    let mut volumes = vec!["temp"];
    if name == SOURCE_CONTROLLER {
        args.push("--storage-path=/data");
        args.push("--storage-adv-addr=source-controller.$(RUNTIME_NAMESPACE).svc.cluster.local.");
        volumes = vec!["data", "tmp"];
    }
    let mounts: Vec<_> = volumes
        .iter()
        .map(|name| json!({"name": name, "mountPath": format!("/{name}")}))
        .collect();
    let volumes: Vec<_> = volumes
        .iter()
        .map(|name| json!({"name": name, "emptyDir": {}}))
        .collect();

    let container = json!({
        "name": "manager",
        "image": format!("ghcr.io/fluxcd/{name}"),
        "args": args,
        "env": [{"name": "RUNTIME_NAMESPACE", "value": namespace}],
        "ports": [{"name": "http", "containerPort": 9090}],
        "resources": {
            "limits": {"cpu": "1", "memory": "1Gi"},
            "requests": {"cpu": "100m", "memory": "64Mi"},
        },
        "livenessProbe": {"periodSeconds": 10},
        "readinessProbe": {"periodSeconds": 10},
        "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumeMounts": mounts,
    });
    let pod = json!({
        "containers": [container],
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "priorityClassName": "system-cluster-critical",
        "serviceAccountName": name,
        "volumes": volumes,
    });
    object(&json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": metadata(namespace, name),
        "spec": {"replicas": 1, "template": {"metadata": metadata(namespace, name), "spec": pod}},
    }))
}

/// Returns the source and the root for `spec.sync`.
fn sync_objects(sync: &Node, namespace: &str) -> [Value; 2] {
    let field = |name| sync.str_at(&[name]).filter(|text| !text.is_empty());
    let kind = field("kind").unwrap_or("GitRepository");
    let name = field("name").unwrap_or(namespace);

    let mut source = match kind {
        "GitRepository" => json!({"url": field("url"), "ref": {"name": field("ref")}}),
        "Bucket" => json!({"endpoint": field("url"), "bucketName": field("ref")}),
        _ => json!({"url": field("url"), "ref": {"tag": field("ref")}}),
    };
    source["interval"] = json!(field("interval").unwrap_or("1m"));
    source["provider"] = json!(field("provider").unwrap_or("generic"));
    if let Some(secret) = field("pullSecret") {
        source["secretRef"] = json!({"name": secret});
    }
    let root = json!({"interval": "10m", "path": field("path"), "prune": true, "sourceRef": {"kind": kind, "name": name}});

    let manifest = |group: &str, kind: &str, spec: Value| {
        json!({
            "apiVersion": format!("{group}/v1"),
            "kind": kind,
            "metadata": {"name": name, "namespace": namespace},
            "spec": spec,
        })
    };
    [
        manifest(SOURCE_GROUP, kind, source),
        manifest("kustomize.toolkit.fluxcd.io", "Kustomization", root),
    ]
}

/// Applies an entry of `kustomize.patches`. Returns `None` if its effect is unknown.
fn apply(entry: &Node, objects: &[Object]) -> Option<Vec<Object>> {
    let patch = entry.get("patch")?;
    let target = match entry.get("target").filter(|target| target.is_map()) {
        Some(target) => target.clone(),
        // Without a target, kustomize would fail for each object that the model lacks.
        None => {
            let body = yaml::manifest_to_json(patch.as_str()?, FileId::NONE, false).ok()?;
            Node::map([
                ("kind", body.get("kind")?.clone()),
                ("name", body.path(&["metadata", "name"])?.clone()),
            ])
        }
    };

    let field = |name| target.str_at(&[name]).unwrap_or_default();
    if UNMODELLED_KINDS.contains(&field("kind"))
        && !BYSTANDERS
            .iter()
            .any(|name| field("name").starts_with(name))
    {
        return None;
    }

    let documents: Vec<_> = objects.iter().map(|it| yaml::to_json(&it.node)).collect();
    let files = Memory::new([("all.yaml", documents.join("\n---\n").into_bytes())]).ok()?;
    let documents = Documents::new(Tree::new(files), SourceMap::new());
    let kustomization = Node::map([
        ("resources", Node::seq([Node::string("all.yaml")])),
        (
            "patches",
            Node::seq([Node::map([("patch", patch.clone()), ("target", target)])]),
        ),
    ]);

    let built = kustomize::build_root(&documents, "", kustomization, &Options::default()).ok()?;
    built.objects().into_iter().map(Object::new).collect()
}
