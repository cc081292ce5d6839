//! Selects rendered namespaces by label.

use ecow::EcoString;
use model::RenderedEntrypoint;
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::Node;

use crate::types::NameKey;

/// Labels of the rendered namespaces, by cluster.
pub(crate) struct NamespaceLabels(FxHashMap<EcoString, Vec<(EcoString, Node)>>);

impl NamespaceLabels {
    pub(crate) fn of(world: &RenderedEntrypoint) -> Self {
        let mut found: FxHashMap<EcoString, Vec<(EcoString, Node)>> = FxHashMap::default();
        for component in &world.components {
            for object in component.objects() {
                if object.identity.group.is_empty() && object.identity.kind == "Namespace" {
                    let labels = object.node.path(&["metadata", "labels"]).cloned();
                    let labels = labels.unwrap_or_else(Node::null);
                    found
                        .entry(component.cluster.clone())
                        .or_default()
                        .push((object.identity.name.clone(), labels));
                }
            }
        }
        // A namespace without a manifest still matches an empty selector, or one on its name.
        let mut known: FxHashSet<_> = found
            .iter()
            .flat_map(|(cluster, list)| {
                list.iter()
                    .map(move |(name, _)| NameKey::new(cluster, name))
            })
            .collect();
        for component in &world.components {
            for name in component
                .objects()
                .iter()
                .map(|object| &object.identity.namespace)
            {
                if !name.is_empty() && known.insert(NameKey::new(&component.cluster, name)) {
                    found
                        .entry(component.cluster.clone())
                        .or_default()
                        .push((name.clone(), Node::null()));
                }
            }
        }
        NamespaceLabels(found)
    }

    /// Returns the namespaces of a cluster that are listed or selected.
    pub(crate) fn selected(
        &self,
        cluster: &str,
        selectors: &[Node],
        listed: &[EcoString],
    ) -> Vec<EcoString> {
        let rendered = self.0.get(cluster).into_iter().flatten();
        let mut names: Vec<EcoString> = rendered
            .filter(|(name, labels)| {
                selectors
                    .iter()
                    .any(|selector| matches(selector, name, labels))
            })
            .map(|(name, _)| name.clone())
            .chain(listed.iter().cloned())
            .collect();
        names.sort();
        names.dedup();
        names
    }
}

/// Whether a label selector accepts a namespace. An empty one accepts all.
pub(crate) fn matches(selector: &Node, name: &str, labels: &Node) -> bool {
    let label = |key: &str| match key {
        "kubernetes.io/metadata.name" => Some(name),
        _ => labels.get(key).and_then(Node::text).map(EcoString::as_str),
    };
    let equal = selector
        .get("matchLabels")
        .map_or(&[][..], Node::entries)
        .iter()
        .all(|entry| match (entry.key.text(), entry.value.text()) {
            (Some(key), Some(value)) => label(key) == Some(value.as_str()),
            _ => false,
        });
    let expressions = selector
        .get("matchExpressions")
        .map_or(&[][..], Node::items)
        .iter()
        .all(|expression| {
            let found = expression.str_at(&["key"]).and_then(label);
            let listed = expression
                .get("values")
                .map_or(&[][..], Node::items)
                .iter()
                .any(|value| value.text().map(EcoString::as_str) == found && found.is_some());
            match expression.str_at(&["operator"]) {
                Some("In") => listed,
                Some("NotIn") => !listed,
                Some("Exists") => found.is_some(),
                Some("DoesNotExist") => found.is_none(),
                _ => false,
            }
        });
    equal && expressions
}
