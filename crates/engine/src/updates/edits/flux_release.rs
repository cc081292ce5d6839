//! The edits to Flux's generated manifests that come with a new release.
//!
//! The manifests of a release are not available offline, so this lists the fields that releases
//! change. Anybody can put Flux's labels on another object.

use catalog::internal::version_numbers;
use ecow::EcoString;
use transition::internal::Sides;
use yaml::Node;

use super::values::Difference;
use super::versions::replaced_versions;

/// The comment with which `flux install --export` starts its output.
const HEADER: &str = "# Flux Version: ";

/// The end of the names of Flux's API groups.
const GROUP_SUFFIX: &str = ".fluxcd.io";

/// A file that is generated again for another version of Flux.
pub(super) struct FluxUpgrade {
    pub versions: [EcoString; 2],
}

impl FluxUpgrade {
    pub fn between(texts: Sides<&str>) -> Option<Self> {
        let versions = texts.map(|text| {
            let mut header = text.lines().take(5);
            header.find_map(|line| line.strip_prefix(HEADER))
        });
        let Sides { base, head } = versions.both()?;
        let versions = replaced_versions(base, head)?.pop()?;

        // Without a new controller, nothing but the labels has a reason to differ.
        let images = texts.map(|text| {
            let words = text.split_whitespace();
            words.filter(|word| word.contains("-controller:"))
        });
        images
            .base
            .ne(images.head)
            .then_some(FluxUpgrade { versions })
    }

    /// Whether a difference in a document is one that such a release makes.
    pub fn explains(&self, document: &Node, difference: &Difference<'_>) -> bool {
        if document.str_at(&["metadata", "labels", "app.kubernetes.io/part-of"]) != Some("flux") {
            return false;
        }
        let kind = document.str_at(&["kind"]).unwrap_or_default();
        let name = document.str_at(&["metadata", "name"]).unwrap_or_default();
        let mut keys = Vec::from_iter(difference.keys());
        keys.reverse();

        match (kind, keys.as_slice()) {
            (_, [.., "metadata", "labels", label]) => label.starts_with("app.kubernetes.io/"),
            ("Deployment", ["spec", "template", "spec", field @ ..]) => match field {
                ["containers", "image"] => true,
                ["containers", "args" | "env", ..] | ["priorityClassName"] => !self.is_patch(),
                _ => false,
            },
            ("ClusterRole", ["rules", ..]) => {
                let is_extended = name.starts_with("crd-controller") && !self.is_patch();
                items(document, "rules")
                    .all(|rule| is_about_flux(rule) || is_extended && !has_wildcard(rule))
            }
            ("ClusterRoleBinding", ["subjects", ..]) => {
                name.starts_with("crd-controller")
                    && !self.is_patch()
                    && binds_only_controllers(document)
            }
            _ => false,
        }
    }

    fn is_patch(&self) -> bool {
        let [old, new] = self
            .versions
            .each_ref()
            .map(|it| version_numbers(it).unwrap_or_default());
        old.get(..2) == new.get(..2)
    }
}

pub(super) fn is_flux_crd(document: &Node) -> bool {
    document.str_at(&["kind"]) == Some("CustomResourceDefinition")
        && document
            .str_at(&["spec", "group"])
            .is_some_and(|it| it.ends_with(GROUP_SUFFIX))
}

fn items<'a>(node: &'a Node, key: &str) -> std::slice::Iter<'a, Node> {
    node.get(key).map(Node::items).unwrap_or_default().iter()
}

fn is_about_flux(rule: &Node) -> bool {
    rule.get("nonResourceURLs").is_none()
        && items(rule, "apiGroups")
            .filter_map(Node::as_str)
            .all(|it| it.ends_with(GROUP_SUFFIX))
}

fn has_wildcard(rule: &Node) -> bool {
    let mut values = rule.entries().iter().flat_map(|it| it.value.items());
    values.any(|it| it.as_str() == Some("*"))
}

fn binds_only_controllers(binding: &Node) -> bool {
    let namespace = binding.str_at(&["metadata", "labels", "app.kubernetes.io/instance"]);
    items(binding, "subjects").all(|subject| {
        let name = subject.str_at(&["name"]).unwrap_or_default();
        subject.str_at(&["namespace"]) == namespace
            && (name.ends_with("-controller") || name == "source-watcher")
    })
}
