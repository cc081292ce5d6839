//! Finds the workloads whose pods a change replaces.

use std::collections::{BTreeMap, BTreeSet};

use kubeapi::internal::workload::Pod;
use link::internal::resource;
use model::{Object, ObjectId, Problem};
use rustc_hash::FxHashMap;
use transition::Fate;
use yaml::Node;

use crate::changes::{Version, differs};
use crate::details::{images, skip_reason};
use crate::{Changes, Consequence};

const TEMPLATE: &[&str] = &["spec", "template"];

/// ConfigMaps and Secrets by cluster, namespace, kind and name, each with whether it has Reloader's
/// `match` annotation.
type Configs<'a> = FxHashMap<[&'a str; 4], bool>;

impl Changes<'_> {
    pub(crate) fn restarts(&self, changed: &BTreeSet<usize>) -> BTreeMap<ObjectId, Consequence> {
        let configs = self.changed_configs();
        let mut restarts = BTreeMap::new();
        for pair in &self.compared.transition.paired {
            // An unchanged workload restarts only for its configuration, its chart or its owner.
            let may_restart = pair.is_changed
                || pair.moved.is_some()
                || !configs.is_empty()
                || changed.contains(&pair.head.component().index());
            if may_restart
                && let Some(object) = self
                    .compared
                    .head
                    .object(pair.head)
                    .filter(|it| replaces_pods(it))
                && let Some(pod) = self
                    .compared
                    .transition
                    .catalog
                    .pods(resource(object))
                    .first()
                && let (Some(old), Some(new)) = (self.in_base(pair.base), self.in_head(pair.head))
            {
                let reason = if pair.moved == Some(Fate::Deleted) {
                    Some("may be recreated while it changes owner".into())
                } else if !rolls_out(&new.node) {
                    None
                } else if skip_reason(self.compared.head, &new).is_none()
                    && differs(&old, &new, TEMPLATE)
                {
                    Some(template_change(&old, &new).into())
                } else if changed.contains(&new.id.component().index())
                    && has_unstable_template(&new)
                {
                    Some("its pod template differs on every upgrade".into())
                } else {
                    reload_reason(&new, pod, &configs)
                };
                restarts.extend(reason.map(|reason| (new.id, self.consequence(&new, &reason))));
            }
        }
        restarts
    }

    fn changed_configs(&self) -> Configs<'_> {
        let mut configs = Configs::default();
        for edit in self.edits.values().flatten() {
            if let (Some(old), Some(new)) = (&edit.old, &edit.new)
                && ["data", "stringData", "binaryData"]
                    .iter()
                    .any(|field| differs(old, new, &[field]))
                && skip_reason(self.compared.head, new).is_none()
                && new.object.annotation("reloader.stakater.com/ignore") != Some("true")
            {
                let identity = &new.object.identity;
                let key = [
                    &new.owner.cluster,
                    &identity.namespace,
                    &identity.kind,
                    &identity.name,
                ];
                let is_match = new.object.annotation("reloader.stakater.com/match") == Some("true");
                configs.insert(key.map(|part| part.as_str()), is_match);
            }
        }
        configs
    }
}

/// Whether a workload keeps pods running, and replaces them when its template changes.
fn replaces_pods(object: &Object) -> bool {
    !matches!(object.identity.group.as_str(), "" | "batch")
        && object.identity.kind != "ReplicaSet"
        && object.node.path(TEMPLATE).is_some()
        && object
            .node
            .path(&["spec", "replicas"])
            .and_then(Node::as_i64)
            != Some(0)
}

/// Whether a new pod template replaces the running pods.
fn rolls_out(workload: &Node) -> bool {
    workload.path(&["spec", "paused"]).and_then(Node::as_bool) != Some(true)
        && workload.str_at(&["spec", "updateStrategy", "type"]) != Some("OnDelete")
}

fn template_change(old: &Version<'_>, new: &Version<'_>) -> &'static str {
    if images(&old.node) != images(&new.node) {
        "its images change"
    } else if differs(old, new, &["spec", "template", "spec"]) {
        "its pod spec changes"
    } else {
        "its pod labels or annotations change"
    }
}

/// Whether a chart generates a value in the pod template, and does not preserve it with `lookup`.
fn has_unstable_template(workload: &Version<'_>) -> bool {
    workload
        .object
        .placeholders()
        .iter()
        .any(|pointer| pointer.starts_with("/spec/template"))
        && workload
            .owner
            .problems
            .iter()
            .any(|problem| matches!(problem, Problem::UnstableRender { .. }))
}

/// Names a changed object for which the annotations of Stakater Reloader request a restart.
fn reload_reason(workload: &Version<'_>, pod: &Pod, configs: &Configs<'_>) -> Option<String> {
    let template = workload
        .node
        .path(TEMPLATE)
        .filter(|_| !configs.is_empty())?;
    let annotation = |key: &str| {
        [&workload.node, template]
            .into_iter()
            .find_map(|node| node.str_at(&["metadata", "annotations", key]))
    };
    ["ConfigMap", "Secret"].into_iter().find_map(|kind| {
        let used = || {
            pod.sources()
                .filter(|it| it.kind == kind)
                .map(|it| it.name.as_str())
        };
        let prefix = format!("{}.reloader.stakater.com", kind.to_lowercase());
        let listed = annotation(&format!("{prefix}/reload")).unwrap_or_default();
        let mut names: Vec<_> = listed.split(',').map(str::trim).collect();
        if [
            annotation("reloader.stakater.com/auto"),
            annotation(&format!("{prefix}/auto")),
        ]
        .contains(&Some("true"))
        {
            names.extend(used());
        }
        let (cluster, namespace) = (
            workload.owner.cluster.as_str(),
            workload.object.identity.namespace.as_str(),
        );
        let changed = |name: &str| configs.get(&[cluster, namespace, kind, name]).copied();
        if annotation("reloader.stakater.com/search") == Some("true") {
            names.extend(used().filter(|name| changed(name) == Some(true)));
        }
        let name = names.into_iter().find(|name| changed(name).is_some())?;
        Some(format!("Reloader reacts to {kind} `{name}`"))
    })
}
