//! Names instances in findings, in place of the Kustomizations that are generated for them.

use std::collections::HashMap;

use ecow::EcoString;
use lint::Finding;
use model::internal::message::{Part, parts};
use model::{ComponentKey, ComponentKind, RenderedEntrypoint};

/// Rewrites the prose of findings on the trees of a cluster file. Their keys stay.
pub(crate) fn name_instances<'a>(
    findings: &mut [Finding],
    trees: impl Iterator<Item = &'a RenderedEntrypoint>,
) {
    let mut phrases = HashMap::new();
    for tree in trees {
        let root = tree.components.first();
        phrases.extend(root.map(|it| (it.key.to_string(), format!("`{}`", tree.entrypoint))));
        let generated = tree.components.iter().filter(|it| it.parents.contains(&0));
        phrases.extend(generated.filter_map(|it| Some((it.key.to_string(), describe(&it.key)?))));
    }
    for finding in findings {
        // Without a key, the fingerprint hashes the names in the message.
        let message = Some(&mut finding.message).filter(|_| !finding.key.is_empty());
        let notes = finding.details.iter_mut().map(|note| &mut note.message);
        for text in notes.chain(message).chain(&mut finding.help) {
            *text = replace_quoted(text, &phrases);
        }
    }
}

/// Describes the Kustomization `NAMESPACE.INSTANCE`, or one of its stages.
fn describe(key: &ComponentKey) -> Option<String> {
    // A name near the limit of 63 characters may have been shortened.
    if key.kind != ComponentKind::Kustomization || key.name.len() >= 60 {
        return None;
    }
    match Vec::from_iter(key.name.split('.'))[..] {
        [namespace, name] => Some(format!("instance `{namespace}/{name}`")),
        [namespace, name, stage] => Some(format!("stage {stage} of instance `{namespace}/{name}`")),
        _ => None,
    }
}

/// Replaces the names in backticks that have a phrase, together with a preceding kind.
fn replace_quoted(text: &str, phrases: &HashMap<String, String>) -> EcoString {
    let (mut result, mut before) = (EcoString::new(), "");
    for part in parts(text) {
        match part {
            Part::Wording(wording) => before = wording,
            Part::Quoted(name) => {
                let before = std::mem::take(&mut before);
                // Flux's source has the same name as the root.
                let phrase = phrases
                    .get(name)
                    .filter(|_| !before.ends_with("Repository "));
                result.push_str(&match phrase {
                    Some(phrase) => {
                        format!("{}{phrase}", before.trim_end_matches("Kustomization "))
                    }
                    None => format!("{before}`{name}`"),
                });
            }
        }
    }
    result.push_str(before);
    result
}
