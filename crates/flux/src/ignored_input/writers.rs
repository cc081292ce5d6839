//! Finds the objects that decide what an image automation writes, and where.

use std::sync::Arc;

use model::internal::ImageWriter;
use model::{Artifact, Object, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use yaml::Node;

use crate::footprint::Automation;

pub(super) const GROUP: &str = "image.toolkit.fluxcd.io";

/// The image automation of one entrypoint.
pub(super) type Objects = Automation<Arc<Object>>;

/// Collects everything that decides what the automations of an entrypoint write.
pub(super) fn automation_of(rendered: &RenderedEntrypoint) -> Objects {
    let mut found = Objects::default();
    for component in &rendered.components {
        found.is_complete &= component.is_rendered() || component.key.kind.installs_chart();
        found.has_all_policies &= component.is_rendered();
        for object in component.objects() {
            if object.identity.group == GROUP || object.identity.kind == "GitRepository" {
                found
                    .objects
                    .push((component.cluster.to_string(), object.clone()));
            }
        }
    }

    // Any other source would make the results of all entrypoints depend on its revision.
    let objects = found.objects.clone();
    let updaters = objects
        .iter()
        .filter(|(_, it)| it.identity.kind == "ImageUpdateAutomation");
    let sources = Vec::from_iter(updaters.map(|(_, it)| target(it, "sourceRef", "GitRepository")));
    found
        .objects
        .retain(|(_, it)| it.identity.group == GROUP || sources.contains(&name_of(it)));

    for (key, artifact, ..) in &rendered.sources {
        let name = [&*key.kind, &*key.namespace, &*key.name];
        if *artifact != Artifact::Repository && sources.contains(&name) {
            found.other_sources.push(name.map(String::from));
        }
    }
    found
}

fn name_of(Object { identity, .. }: &Object) -> Name<'_> {
    [&identity.kind, &identity.namespace, &identity.name]
}

/// The index of an entrypoint, and one of its clusters.
pub(super) type Cluster<'a> = (usize, &'a str);

/// The kind, namespace and name of an object.
type Name<'a> = [&'a str; 3];

/// The ImageRepositories and GitRepositories of all entrypoints.
pub(super) struct Writers<'a> {
    entrypoints: &'a [Objects],
    repositories: FxHashMap<(Cluster<'a>, Name<'a>), &'a Arc<Object>>,
}

impl<'a> Writers<'a> {
    pub fn new(entrypoints: &'a [Objects]) -> Self {
        let mut repositories = FxHashMap::default();
        for (index, entrypoint) in entrypoints.iter().enumerate() {
            for (cluster, object) in &entrypoint.objects {
                repositories.insert(((index, cluster.as_str()), name_of(object)), object);
            }
        }

        Writers {
            entrypoints,
            repositories,
        }
    }

    /// Describes a policy and an automation that selects it.
    pub fn describe(
        &self,
        cluster: Cluster<'a>,
        policy: &'a Arc<Object>,
        automation: &'a Arc<Object>,
    ) -> ImageWriter {
        let name = target(policy, "imageRepositoryRef", "ImageRepository");
        ImageWriter {
            entrypoint: cluster.0,
            policy: policy.clone(),
            repository: self.repositories.get(&(cluster, name)).copied().cloned(),
            automation: automation.clone(),
            commits_directly: self.commits_directly(cluster, automation),
        }
    }

    fn commits_directly(&self, cluster: Cluster<'a>, automation: &'a Object) -> bool {
        let node = &automation.node;
        if node.path(&["spec", "suspend"]).and_then(Node::as_bool) == Some(true) {
            return false;
        }

        let name = target(automation, "sourceRef", "GitRepository");
        let mut elsewhere = self.entrypoints[cluster.0].other_sources.iter();
        if elsewhere.any(|it| *it == name) {
            return false;
        }

        let source = self.repositories.get(&(cluster, name));
        let applied = source.and_then(|it| branch(it.node.path(&["spec", "ref"])?));
        let checked_out = node
            .path(&["spec", "git", "checkout", "ref"])
            .and_then(branch);
        let pushed = node.str_at(&["spec", "git", "push", "branch"]);

        // Commits to another branch reach the cluster only if someone merges them.
        match (pushed.or(checked_out), applied.or(checked_out)) {
            (None, _) => true,
            (Some(pushed), Some(applied)) => pushed == applied,
            (Some(pushed), None) => matches!(pushed, "main" | "master"),
        }
    }
}

/// Returns the object that a field of `spec` refers to.
fn target<'a>(object: &'a Object, field: &str, kind: &'a str) -> Name<'a> {
    let part = |key| object.node.str_at(&["spec", field, key]);
    let namespace = part("namespace").unwrap_or(&object.identity.namespace);
    [kind, namespace, part("name").unwrap_or_default()]
}

fn branch(reference: &Node) -> Option<&str> {
    match reference.str_at(&["name"]) {
        Some(name) => name.strip_prefix("refs/heads/"),
        None => reference.str_at(&["branch"]),
    }
}
