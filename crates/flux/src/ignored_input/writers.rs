//! Finds the objects that decide what an image automation writes, and where.

use std::sync::Arc;

use model::internal::ImageWriter;
use model::{Artifact, Object, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use yaml::Node;

use super::Build;

/// The index of an entrypoint, and one of its clusters.
pub(super) type Cluster<'a> = (usize, &'a str);

/// The kind, namespace and name of an object.
type Name<'a> = [&'a str; 3];

/// The ImageRepositories and GitRepositories of all entrypoints.
pub(super) struct Writers<'a> {
    entrypoints: &'a [RenderedEntrypoint],
    repositories: FxHashMap<(Cluster<'a>, Name<'a>), &'a Arc<Object>>,
}

impl<'a> Writers<'a> {
    pub fn new(builds: &'a [Build<'a>], entrypoints: &'a [RenderedEntrypoint]) -> Self {
        let mut repositories = FxHashMap::default();
        for build in builds {
            let cluster = (build.entrypoint, build.component.cluster.as_str());
            for object in build.component.objects() {
                let identity = &object.identity;
                if matches!(identity.kind.as_str(), "GitRepository" | "ImageRepository") {
                    let name = [&*identity.kind, &*identity.namespace, &*identity.name];
                    repositories.insert((cluster, name), object);
                }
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
        let mut sources = self.entrypoints[cluster.0].sources.iter();
        let is_elsewhere = sources.any(|(key, artifact, ..)| {
            [&*key.kind, &*key.namespace, &*key.name] == name && *artifact != Artifact::Repository
        });
        if is_elsewhere {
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
