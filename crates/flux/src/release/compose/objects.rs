//! Converts the documents of a rendered chart to objects.

use std::borrow::Cow;
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use helm::Output;
use kubeapi::Scope;
use kustomize::{ResMap, Resource};
use model::{Identity, Object, Template};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::{FileId, Node, Span};

use super::post_render::{Document, PostRender, Strategy};
use super::{Request, chart_span};
use crate::release::chart::LoadedChart;
use crate::release::sharing::{Interner, relocated};

/// The labels that identify an object's HelmRelease.
const ORIGIN_LABELS: [&str; 2] = [
    "helm.toolkit.fluxcd.io/name",
    "helm.toolkit.fluxcd.io/namespace",
];

/// Returns the objects that a release applies: CRDs, then manifests, then install and upgrade
/// hooks.
pub(super) fn objects(
    request: &Request<'_>,
    release: &helm::Release,
    output: Output,
) -> Result<Vec<Arc<Object>>, EcoString> {
    let span = chart_span(request.object);
    let mut nodes = crds(request, &output, span)?;
    let loaded = request.loaded;
    let read = |path: &str, text: &str, tree: Option<Vec<Node>>| {
        let objects = match tree {
            Some(documents) => kustomize::objects_of(documents),
            None => kustomize::objects(text, FileId::NONE),
        };
        let objects = objects
            .map_err(|error| eco_format!("error merging manifests: parsing {path}: {error}"))?;
        let template = template(loaded, path, false);
        let documents = objects.into_iter().map(move |node| Document {
            node,
            template: template.clone(),
        });
        Ok::<_, EcoString>(documents)
    };

    let post = PostRender::new(request);
    let joined = JoinedDocuments::new(&output, post.strategy()?);
    let mut manifests = Vec::with_capacity(output.manifests.len());
    for (manifest, is_followed) in output.manifests.into_iter().zip(joined.manifests) {
        let (text, tree) = rejoin(&manifest.text, manifest.tree, is_followed);
        manifests.extend(read(&manifest.path, &text, tree)?);
    }

    let mut hooks = Vec::new();
    for (hook, is_followed) in output.hooks.into_iter().zip(joined.hooks) {
        let runs = hook.events.iter().any(runs_on_deploy);
        if runs {
            let (text, tree) = rejoin(&hook.text, hook.tree, is_followed);
            hooks.extend(read(&hook.path, &text, tree)?);
        }
    }

    let mut interner = Interner::default();
    for mut document in post.run(manifests, hooks)? {
        document.node.each_span(&mut |node_span| {
            if node_span.is_none() || post.is_rendered(*node_span) {
                *node_span = span;
            }
        });
        if kubeapi::Crd::read(&document.node).is_some() {
            interner.share(&mut document.node);
        }
        nodes.push(document);
    }

    let results = nodes.into_iter().filter_map(|document| {
        let mut node = document.node;
        default_namespace(&mut node, &release.namespace);
        Some(Arc::new(Object {
            identity: Identity::of(&node)?,
            node: Arc::new(node),
            template: Some(document.template),
        }))
    });
    Ok(results.collect())
}

/// Returns an error in the chart's own CRDs or in the release's policies. No value affects them.
pub(super) fn unconditional_error(request: &Request<'_>) -> Option<EcoString> {
    let output = helm::internal::own_crds(request.loaded.package.chart());
    let crds = crds(request, &output, chart_span(request.object));
    crds.and_then(|_| PostRender::new(request).strategy())
        .err()
        .filter(|message| !yaml::unknown::contains(message))
}

/// The documents that another one follows when Helm joins them.
///
/// Unless hooks are post-rendered with the manifests, Helm rejoins each file's documents in
/// install order and splits them again. That adds a newline to all but the last document, which
/// can change a trailing block scalar.
struct JoinedDocuments {
    manifests: Vec<bool>,
    hooks: Vec<bool>,
}

impl JoinedDocuments {
    fn new(output: &Output, strategy: Strategy) -> Self {
        if strategy == Strategy::Combined {
            return JoinedDocuments {
                manifests: vec![false; output.manifests.len()],
                hooks: vec![false; output.hooks.len()],
            };
        }

        let manifests: Vec<&str> = output.manifests.iter().map(|m| m.path.as_str()).collect();
        let hooks: Vec<&str> = output.hooks.iter().map(|hook| hook.path.as_str()).collect();

        // With `nohooks`, a file's manifests follow its hooks.
        let followed: FxHashSet<&str> = match strategy {
            Strategy::NoHooks => manifests.iter().copied().collect(),
            _ => FxHashSet::default(),
        };

        let hooks_followed = repeats_later(&hooks);
        let hooks_followed = hooks.iter().zip(hooks_followed);
        JoinedDocuments {
            manifests: repeats_later(&manifests),
            hooks: hooks_followed
                .map(|(path, repeats)| repeats || followed.contains(path))
                .collect(),
        }
    }
}

/// Returns, for each path, whether it occurs again later.
fn repeats_later(paths: &[&str]) -> Vec<bool> {
    let last: FxHashMap<&str, usize> = paths
        .iter()
        .enumerate()
        .map(|(index, path)| (*path, index))
        .collect();
    let paths = paths.iter().enumerate();
    paths
        .map(|(index, path)| last.get(path) != Some(&index))
        .collect()
}

/// Appends a newline to a document that is followed. Drops the parsed tree if that may change it.
fn rejoin(
    text: &str,
    tree: Option<Vec<Node>>,
    is_followed: bool,
) -> (Cow<'_, str>, Option<Vec<Node>>) {
    // Only a block scalar with the indicator `+` keeps more than one newline.
    if is_followed && (!text.ends_with('\n') || text.contains("|+") || text.contains(">+")) {
        return (format!("{text}\n").into(), None);
    }
    (text.into(), tree)
}

/// Whether a hook runs on install or upgrade.
fn runs_on_deploy(event: &helm::HookEvent) -> bool {
    use helm::HookEvent::{PostInstall, PostUpgrade, PreInstall, PreUpgrade};
    matches!(event, PreInstall | PostInstall | PreUpgrade | PostUpgrade)
}

fn template(loaded: &LoadedChart, path: &str, definitions: bool) -> Arc<Template> {
    Arc::new(Template {
        chart: eco_format!("{}-{}", loaded.name, loaded.version),
        path: path.into(),
        definitions,
        placeholders: Vec::new(),
    })
}

/// Returns the CRDs in the chart's `crds/`, unless the policy is `Skip`. Other kinds are
/// ignored.
fn crds(request: &Request<'_>, output: &Output, span: Span) -> Result<Vec<Document>, EcoString> {
    let policy = request.object.str_at(&["spec", "install", "crds"]);
    match policy.unwrap_or_default() {
        "" | "Create" | "CreateReplace" => {}
        "Skip" => return Ok(Vec::new()),
        other => {
            return Err(eco_format!(
                "invalid CRD upgrade policy '{other}', valid values are 'Skip', 'Create' or \
                 'CreateReplace'"
            ));
        }
    }

    let mut documents = Vec::new();
    let mut interner = Interner::default();
    for file in &output.crds {
        let template = template(request.loaded, &file.name, true);
        for node in request.loaded.crds(file, span, &mut interner)?.iter() {
            let mut node = if node.span == span {
                node.clone()
            } else {
                relocated(node, span)
            };
            let key = request.key;
            set_labels(&mut node, &origin_labels(&key.namespace, &key.name));
            if let Some(metadata) = node.get_mut("metadata") {
                metadata.each_span(&mut |own| *own = span);
            }

            documents.push(Document {
                node,
                template: template.clone(),
            });
        }
    }

    Ok(documents)
}

/// Returns the [`ORIGIN_LABELS`] labels of a release.
pub(super) fn origin_labels(namespace: &EcoString, name: &EcoString) -> Vec<(EcoString, Node)> {
    let [name_label, namespace_label] = ORIGIN_LABELS;
    vec![
        (name_label.into(), Node::string(name.clone())),
        (namespace_label.into(), Node::string(namespace.clone())),
    ]
}

pub(super) fn set_labels(node: &mut Node, labels: &[(EcoString, Node)]) {
    set(node, "labels", labels);
}

/// Sets labels or annotations.
pub(super) fn set(node: &mut Node, field: &str, entries: &[(EcoString, Node)]) {
    if node
        .get("metadata")
        .is_none_or(|metadata| !metadata.is_map())
    {
        node.insert("metadata", Node::map::<&str>([]));
    }

    let Some(metadata) = node.get_mut("metadata") else {
        return;
    };

    if !metadata.get(field).is_some_and(Node::is_map) {
        metadata.insert(field, Node::map::<&str>([]));
    }
    if let Some(map) = metadata.get_mut(field) {
        for (key, value) in entries {
            map.insert(key, value.clone());
        }
    }
}

/// Defaults the namespace of a namespaced object to the release namespace. The scope of a
/// custom kind is inferred from its name. The namespace is removed at the end of the walk if a
/// CRD shows the kind to be cluster-scoped.
fn default_namespace(node: &mut Node, namespace: &str) {
    let Some(identity) = Identity::of(node) else {
        return;
    };
    let namespaced = match kubeapi::scope(&identity.group, &identity.kind) {
        Some(scope) => scope == Scope::Namespaced,
        None => !looks_cluster_scoped(&identity.kind),
    };
    if identity.namespace.is_empty() && namespaced {
        let span = node.span;
        if let Some(metadata) = node.get_mut("metadata") {
            metadata.insert("namespace", Node::string(namespace).at(span));
        }
    }
}

/// Whether the name of a custom kind suggests that it is cluster-scoped.
fn looks_cluster_scoped(kind: &str) -> bool {
    kind.starts_with("Cluster") || kind.ends_with("Class")
}

/// Fails on duplicate resource IDs, as kustomize does when loading objects.
pub(super) fn check_identities(documents: Vec<Document>) -> Result<Vec<Document>, EcoString> {
    let mut map = ResMap::new();
    let (nodes, templates): (Vec<Node>, Vec<Arc<Template>>) = documents
        .into_iter()
        .map(|document| (document.node, document.template))
        .unzip();
    map.extend(nodes.into_iter().map(Resource::new))
        .map_err(|error| eco_format!("{error}"))?;
    let resources = map.take().into_iter().zip(templates);
    Ok(resources
        .map(|(resource, template)| Document {
            node: resource.into_node(),
            template,
        })
        .collect())
}
