//! The digest that shows whether the producer of a recorded object has changed.

use sha2::{Digest, Sha256};
use yaml::Node;

/// Returns a digest of the parts of a rendered object that can decide the keys of what an operator
/// derives from it. Records store it, so it must stay the same in all releases.
pub fn fingerprint(object: &Node) -> String {
    let mut content = object.clone();
    for key in ["apiVersion", "metadata", "status", "sops"] {
        content.remove(key);
    }

    // A digest of a secret value would confirm a guess, and a new value changes no key.
    let secret_maps: [&[&str]; 6] = [
        &["data"],
        &["stringData"],
        &["binaryData"],
        &["spec", "encryptedData"],
        &["spec", "template", "data"],
        &["spec", "target", "template", "data"],
    ];
    for path in secret_maps {
        if let Some(map) = content.path_mut(path).filter(|map| map.is_map()) {
            let keys = map.entries().iter().filter_map(|entry| entry.key.text());
            *map = Node::map(keys.map(|key| (key.clone(), Node::null())));
        }
    }

    let mut hasher = Sha256::new();
    hash(&content, &mut hasher);
    let digest = hasher.finalize();
    digest
        .iter()
        .take(8)
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

fn hash(node: &Node, hasher: &mut Sha256) {
    if let Some(text) = node.text() {
        // The marker of an unknown value depends on where the value comes from.
        let text = yaml::unknown::replace(text, "?");
        hasher.update(format!("{}:{text}", text.len()));
        return;
    }

    let mut entries: Vec<_> = node.entries().iter().collect();
    entries.sort_by_key(|entry| entry.key.text());

    hasher.update(if node.is_map() { "{" } else { "[" });
    for entry in entries {
        hash(&entry.key, hasher);
        hash(&entry.value, hasher);
    }
    for item in node.items() {
        hash(item, hasher);
    }
    hasher.update(".");
}
