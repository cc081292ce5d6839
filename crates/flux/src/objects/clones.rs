//! The rules with which Kyverno copies ConfigMaps and Secrets into other namespaces.

use kubeapi::internal::selector;
use model::Object;
use yaml::Node;

/// One `clone` or `cloneList` of a ClusterPolicy.
#[derive(Clone, Debug)]
pub(crate) struct CloneRule {
    /// The `generate` of the rule, or an entry of its `foreach`.
    generator: Node,
    /// Whether the copies follow later edits of the original.
    pub is_synchronized: bool,
    /// Whether every namespace triggers it.
    pub is_unconditional: bool,
}

impl CloneRule {
    /// Returns the rules of an object. A namespaced Policy cannot copy between namespaces.
    pub fn all_in(policy: &Object) -> Vec<Self> {
        let mut all = Vec::new();
        if policy.identity.kind != "ClusterPolicy" || policy.identity.group != "kyverno.io" {
            return all;
        }

        for rule in items(&policy.node, &["spec", "rules"]) {
            let Some(generate) = rule.get("generate") else {
                continue;
            };
            let loops = items(generate, &["foreach"]);
            for generator in loops.iter().chain([generate]) {
                if generator.get("clone").is_some() || generator.get("cloneList").is_some() {
                    all.push(CloneRule {
                        generator: generator.clone(),
                        is_synchronized: generate.get("synchronize").and_then(Node::as_bool)
                            == Some(true),
                        is_unconditional: loops.is_empty() && matches_all_namespaces(rule),
                    });
                }
            }
        }
        all
    }

    /// Returns the namespace and the name of the original, if the rule may create this copy.
    pub fn original<'a>(
        &'a self,
        kind: &str,
        namespace: &str,
        name: &'a str,
    ) -> Option<(&'a str, &'a str)> {
        let field = |path: &[&str]| self.generator.str_at(path);
        let target = field(&["namespace"])?;
        if target != namespace && !target.contains('{') && !yaml::unknown::contains(target) {
            return None;
        }

        if field(&["kind"]) == Some(kind) && field(&["name"]) == Some(name) {
            return field(&["clone", "namespace"]).zip(field(&["clone", "name"]));
        }
        let mut kinds = items(&self.generator, &["cloneList", "kinds"])
            .iter()
            .filter_map(Node::as_str);
        let is_listed = kinds.any(|it| it.rsplit('/').next() == Some(kind));
        is_listed.then_some((field(&["cloneList", "namespace"])?, name))
    }

    /// Whether the labels of an original are selected. `None` if that depends on unknown values.
    pub fn selects(&self, original: &Object) -> Option<bool> {
        let labels = self.generator.path(&["cloneList", "selector"]);
        labels.map_or(Some(true), |it| selector::matches(it, &original.node))
    }
}

fn matches_all_namespaces(rule: &Node) -> bool {
    if rule.get("exclude").is_some() || rule.get("preconditions").is_some() {
        return false;
    }

    let mut filters = items(rule, &["match", "any"])
        .iter()
        .chain(rule.get("match"));
    filters.any(|filter| {
        let has_one_field = |node: &Node| node.entries().len() == 1;
        let mut kinds = items(filter, &["resources", "kinds"]).iter();
        has_one_field(filter)
            && filter.get("resources").is_some_and(has_one_field)
            && kinds.any(|it| matches!(it.as_str(), Some("Namespace" | "v1/Namespace")))
    })
}

fn items<'a>(node: &'a Node, path: &[&str]) -> &'a [Node] {
    node.path(path).map(Node::items).unwrap_or_default()
}
