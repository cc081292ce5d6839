//! Emberstack Reflector.

use ecow::EcoString;
use yaml::Node;

use crate::entry::Entry;

const ENABLED: &str = "reflector.v1.k8s.emberstack.com/reflection-auto-enabled";
const ALLOWED: &str = "reflector.v1.k8s.emberstack.com/reflection-allowed-namespaces";
const NAMESPACES: &str = "reflector.v1.k8s.emberstack.com/reflection-auto-namespaces";

pub(super) const ENTRIES: &[Entry] = &[
    Entry::AddsKeys("reflector.v1.k8s.emberstack.com/reflects"),
    Entry::Copies(|annotations| {
        let enabled = annotations
            .get(ENABLED)?
            .text()?
            .eq_ignore_ascii_case("true");
        let namespaces = [NAMESPACES, ALLOWED]
            .into_iter()
            .filter_map(|key| annotations.get(key).and_then(Node::text))
            .find(|list| !list.is_empty());
        enabled.then(|| namespaces.map_or("", EcoString::as_str))
    }),
];
