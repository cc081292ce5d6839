//! Finds the Kustomizations that `flux create kustomization` or Azure's Flux extension creates.

use ecow::{EcoString, eco_format};

use super::{Format, assignment, lines, mentions, unquote};
use crate::layout::has_variable;

const FLUX_COMMAND: &str = "flux create kustomization ";
const AZURE_COMMAND: &str = "k8s-configuration flux create ";
const AZURE_RESOURCES: [&str; 2] = ["kubernetes_flux_configuration\"", "/fluxConfigurations@"];

/// Kustomizations that are created together and share a source.
#[derive(Clone, Debug, Default)]
pub(crate) struct RootGroup {
    /// `file:line` of the first definition.
    pub origin: EcoString,
    /// Whether a cloud extension creates them. It prefixes their names with that of the source.
    pub is_extension: bool,
    /// Their namespace, unless it is computed.
    pub namespace: Option<EcoString>,
    /// The source as `name` or `Kind/name`, unless it is computed.
    pub source: Option<EcoString>,
    pub roots: Vec<Root>,
}

/// The arguments that define a Kustomization.
#[derive(Clone, Debug, Default)]
pub(crate) struct Root {
    pub name: EcoString,
    /// The path as written, possibly with variables.
    pub path: EcoString,
    pub depends_on: Vec<EcoString>,
    pub target_namespace: Option<EcoString>,
    /// Whether SOPS documents are decrypted.
    pub decrypts: bool,
}

/// Returns the groups that a file creates.
pub(super) fn find(path: &str, format: Format, text: &str) -> Vec<RootGroup> {
    let mut found = Vec::new();
    if format == Format::Infrastructure {
        let mut lines = lines(text);
        while let Some((number, line)) = lines.next() {
            if AZURE_RESOURCES.iter().any(|name| line.contains(name)) {
                found.push((number, azure_resource(lines.by_ref().map(|(_, line)| line))));
            }
        }
    }
    if matches!(format, Format::Script | Format::Readme) {
        found.extend(
            commands(text, AZURE_COMMAND)
                .iter()
                .map(|(number, words)| (*number, azure_command(words))),
        );
    }
    if format == Format::Script {
        for (number, words) in commands(text, FLUX_COMMAND) {
            let Some(group) = flux_command(&words) else {
                continue;
            };
            match found.last_mut() {
                Some((_, last))
                    if last.source == group.source && last.namespace == group.namespace =>
                {
                    last.roots.extend(group.roots)
                }
                _ => found.push((number, group)),
            }
        }
    }
    found
        .into_iter()
        .map(|(number, group)| RootGroup {
            origin: eco_format!("{path}:{number}"),
            ..group
        })
        .collect()
}

/// Returns the line number and the arguments of each call of a command.
fn commands<'a>(text: &'a str, command: &str) -> Vec<(usize, Vec<&'a str>)> {
    let mut found = Vec::new();
    if !mentions(text, command) {
        return found;
    }
    let mut lines = lines(text).peekable();
    while let Some((number, line)) = lines.next() {
        let Some((_, mut line)) = line.split_once(command) else {
            continue;
        };
        let mut words = Vec::new();
        loop {
            words.extend(line.trim_end_matches('\\').split_whitespace());
            // A folded YAML scalar continues without a backslash.
            match lines.next_if(|(_, next)| line.ends_with('\\') || next.starts_with("--")) {
                Some((_, next)) => line = next,
                None => break,
            }
        }
        found.push((number, words));
    }
    found
}

/// Returns the value of `name=value` or `name value`.
fn option<'a>(words: &[&'a str], names: &[&str]) -> Option<&'a str> {
    let value = words
        .iter()
        .enumerate()
        .find_map(|(index, word)| match word.split_once('=') {
            Some((name, value)) => names.contains(&name).then_some(value),
            None => words
                .get(index + 1)
                .copied()
                .filter(|_| names.contains(word)),
        });
    value.map(unquote)
}

fn literal(text: &str) -> Option<EcoString> {
    let is_valid = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '/');
    (!text.is_empty() && text.chars().all(is_valid)).then(|| text.into())
}

/// Returns the names in a list, in any of the supported syntaxes.
fn names(list: &str) -> Vec<EcoString> {
    list.split([',', '[', ']', '"', '\'', '\\', ' '])
        .filter_map(literal)
        .collect()
}

fn flux_command(words: &[&str]) -> Option<RootGroup> {
    let target_namespace = option(words, &["--target-namespace"]);
    let is_elsewhere =
        |word: &&str| word.starts_with("--export") || word.starts_with("--kubeconfig-secret-ref");
    if words.iter().any(is_elsewhere) || target_namespace.is_some_and(has_variable) {
        return None;
    }
    Some(RootGroup {
        namespace: literal(option(words, &["--namespace", "-n"]).unwrap_or("flux-system")),
        source: literal(option(words, &["--source"])?),
        roots: vec![Root {
            name: literal(unquote(words.first()?)).filter(|name| !name.starts_with('-'))?,
            path: option(words, &["--path"])?.into(),
            depends_on: option(words, &["--depends-on"])
                .map(names)
                .unwrap_or_default(),
            target_namespace: target_namespace.map(EcoString::from),
            decrypts: option(words, &["--decryption-provider"]).is_some(),
        }],
        ..RootGroup::default()
    })
}

fn azure_command(words: &[&str]) -> RootGroup {
    let roots = words
        .split(|word| matches!(*word, "--kustomization" | "-k"))
        .skip(1)
        .filter_map(|words| {
            Some(Root {
                name: literal(option(words, &["name"])?)?,
                path: option(words, &["path"])?.into(),
                depends_on: option(words, &["dependsOn", "depends_on"])
                    .map(names)
                    .unwrap_or_default(),
                ..Root::default()
            })
        });
    RootGroup {
        is_extension: true,
        namespace: literal(option(words, &["--namespace", "--ns"]).unwrap_or("default")),
        source: option(words, &["--name", "-n"]).and_then(literal),
        roots: roots.collect(),
        ..RootGroup::default()
    }
}

/// Reads the body of a Terraform or Bicep resource with one attribute per line.
fn azure_resource<'a>(lines: impl Iterator<Item = &'a str>) -> RootGroup {
    let mut group = RootGroup {
        is_extension: true,
        ..RootGroup::default()
    };
    let mut blocks: Vec<&str> = Vec::new();
    for line in lines {
        if line.starts_with(['}', ']']) {
            match blocks.pop() {
                Some(_) => continue,
                None => break,
            }
        }
        let (key, value) = assignment(line).unwrap_or((line.trim_end_matches([' ', '{']), line));
        if line.ends_with(['{', '[']) {
            blocks.push(key);
            if matches!(
                *blocks.as_slice(),
                ["kustomizations"] | ["properties", "kustomizations", _]
            ) {
                group.roots.push(Root {
                    name: key.into(),
                    ..Root::default()
                });
            }
            continue;
        }
        let string = value
            .strip_prefix(['"', '\''])
            .and_then(|rest| rest.split(['"', '\'']).next());
        match (blocks.as_slice(), key, group.roots.last_mut()) {
            ([], "name", _) => group.source = string.and_then(literal),
            ([] | ["properties"], "namespace", _) => group.namespace = string.and_then(literal),
            (["kustomizations"], "name", Some(root)) => {
                root.name = string.unwrap_or_default().into()
            }
            (["kustomizations"] | [_, "kustomizations", _], "path", Some(root)) => {
                root.path = string.unwrap_or_default().into()
            }
            (
                ["kustomizations"] | [_, "kustomizations", _],
                "depends_on" | "dependsOn",
                Some(root),
            )
            | (
                ["kustomizations", "depends_on"] | [_, "kustomizations", _, "dependsOn"],
                _,
                Some(root),
            ) => root.depends_on.extend(names(value)),
            _ => {}
        }
    }
    group.roots.retain(|root| literal(&root.name).is_some());
    group
}
