//! Emberstack Reflector.

use ecow::EcoString;
use yaml::Node;

use crate::entry::Entry;

const ENABLED: &str = "reflector.v1.k8s.emberstack.com/reflection-auto-enabled";
const NAMESPACES: &str = "reflector.v1.k8s.emberstack.com/reflection-auto-namespaces";

pub(super) const ENTRIES: &[Entry] = &[Entry::Copies(|annotations| {
    let enabled = annotations.get(ENABLED)?.text()? == "true";
    let namespaces = annotations.get(NAMESPACES).and_then(Node::text);
    enabled.then(|| namespaces.map_or("", EcoString::as_str))
})];
