//! Expands the variables in the path or the namespace of a root, before anything is built.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use ecow::EcoString;
use kustomize::Documents;
use memchr::memmem;
use vfs::Kind;
use yaml::{FileId, Limits, Node};

use crate::envsubst::{self, Value};
use crate::heuristics::layout;
use crate::objects::spec::items;
use crate::repository::build_inputs::is_yaml;

type Variables = BTreeMap<EcoString, EcoString>;

/// Returns the values that `text` has with the variables of each definition below `scope`. If
/// there is none, its own defaults apply.
pub(super) fn expansions(documents: &Documents, scope: &str, text: &str) -> BTreeSet<EcoString> {
    let names = RefCell::new(Vec::new());
    let parsed = envsubst::expand(text, &|name, _| {
        names.borrow_mut().push(name.to_owned());
        None
    });
    let names = names.into_inner();

    let mut found = BTreeSet::new();
    if parsed.is_err() || names.is_empty() {
        return found;
    }

    // An unreadable directory is treated as empty.
    let _ = documents.tree().walk(scope, &mut |file, kind| {
        if kind == Kind::File && (is_yaml(file) || file.ends_with(".env")) {
            let sets = definitions(documents, file, &names);
            found.extend(sets.iter().filter_map(|variables| expand(text, variables)));
        }
        true
    });

    if found.is_empty() {
        found.extend(expand(text, &Variables::new()));
    }
    found
}

/// Returns the directories that a path with variables names for some cluster.
pub(super) fn directories(documents: &Documents, path: &str) -> Vec<EcoString> {
    expansions(documents, "", path)
        .iter()
        .filter_map(|path| vfs::normalize(path).ok())
        .filter(|path| !path.is_empty() && layout::is_directory(documents.tree(), "", path))
        .take(layout::MAX_MATCHES)
        .collect()
}

fn expand(text: &str, variables: &Variables) -> Option<EcoString> {
    let expansion =
        envsubst::expand(text, &|name, _| Some(Value::known(variables.get(name)?))).ok()?;
    expansion
        .undefined
        .is_empty()
        .then(|| expansion.text.into())
}

/// Returns the sets of variables in a file that define one of `names`. Secrets are left out,
/// because their values must not become the name of an entrypoint.
fn definitions(documents: &Documents, file: &str, names: &[String]) -> Vec<Variables> {
    let bytes = documents.utf8_bytes(file).unwrap_or_default();
    let is_mentioned = |name: &String| memmem::find(&bytes, name.as_bytes()).is_some();
    if !names.iter().any(is_mentioned) {
        return Vec::new();
    }

    let text = String::from_utf8_lossy(&bytes);
    let mut sets = Vec::new();
    if is_yaml(file) {
        for node in yaml::parse(&text, FileId::NONE, &Limits::MANIFEST).unwrap_or_default() {
            if node.str_at(&["kind"]) == Some("ConfigMap") {
                sets.extend(node.get("data").map(entries));
            }
            sets.extend(node.path(&["spec", "postBuild", "substitute"]).map(entries));
            for generator in items(node.get("configMapGenerator")) {
                let literals = items(generator.get("literals")).filter_map(Node::as_str);
                sets.push(assignments(literals));
            }
        }
    } else {
        sets.push(assignments(text.lines()));
    }

    sets.retain(|set| names.iter().any(|name| set.contains_key(name.as_str())));
    sets
}

fn entries(mapping: &Node) -> Variables {
    mapping
        .entries()
        .iter()
        .filter_map(|entry| Some((entry.key.text()?.clone(), entry.value.text()?.clone())))
        .collect()
}

fn assignments<'a>(lines: impl Iterator<Item = &'a str>) -> Variables {
    lines
        .filter_map(|line| line.split_once('='))
        .map(|(name, value)| (name.trim().into(), value.trim_matches(['"', '\'']).into()))
        .collect()
}
