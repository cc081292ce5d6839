//! The entries of `extends`.

use serde_json::{Value, json};

/// The groups of built-in presets besides `default`. None of their presets merges updates, skips
/// checks or changes the start of a branch's name.
const OTHER_GROUPS: [&str; 18] = [
    "abandonments",
    "compatibility",
    "config",
    "customManagers",
    "docker",
    "global",
    "group",
    "helpers",
    "mergeConfidence",
    "monorepo",
    "npm",
    "packages",
    "preview",
    "regexManagers",
    "replacements",
    "schedule",
    "security",
    "workarounds",
];

const GIT_HOSTS: [&str; 5] = ["github>", "gitlab>", "gitea>", "forgejo>", "local>"];

/// The location of a preset.
pub(super) enum Preset<'a> {
    /// Renovate has it, with these settings about merging.
    BuiltIn(Value),
    /// It is in a Git repository.
    File(File<'a>),
    /// It is on npm or at a URL.
    Elsewhere,
}

/// A preset in a Git repository.
pub(super) struct File<'a> {
    /// The repository, as `owner/name`; `None` for that of the referring preset.
    pub repository: Option<&'a str>,
    /// The tag or branch, unless it is the default branch.
    pub revision: Option<&'a str>,
    pub path: String,
    /// The keys that lead to the preset inside the file.
    pub keys: Vec<&'a str>,
}

impl<'a> Preset<'a> {
    /// Parses a reference without its arguments. `parent` is the file that contains it.
    pub fn parse(reference: &'a str, parent: &str) -> Self {
        if let Some((group, name)) = reference.split_once(':') {
            match group {
                "" | "default" => return Preset::BuiltIn(built_in(name)),
                "http" | "https" => return Preset::Elsewhere,
                _ if OTHER_GROUPS.contains(&group) => return Preset::BuiltIn(json!({})),
                _ => {}
            }
        }

        if ["./", "../", "/"]
            .iter()
            .any(|it| reference.starts_with(it))
        {
            let path = match parent.rsplit_once('/') {
                Some((directory, _)) if !reference.starts_with('/') => {
                    format!("{directory}/{reference}")
                }
                _ => reference.trim_start_matches('/').into(),
            };
            return Preset::File(File {
                repository: None,
                revision: None,
                path: with_extension(&path),
                keys: Vec::new(),
            });
        }

        match GIT_HOSTS
            .iter()
            .find_map(|host| reference.strip_prefix(host))
        {
            Some(address) => Preset::File(File::parse(address)),
            None if reference.contains('/') && !reference.contains(['@', '>']) => {
                Preset::File(File::parse(reference))
            }
            None => Preset::Elsewhere,
        }
    }
}

impl<'a> File<'a> {
    /// Parses `owner/name`, `owner/name:file/key` or `owner/name//path`, with an optional `#tag`.
    fn parse(address: &'a str) -> Self {
        let (address, revision) = match address.split_once('#') {
            Some((address, revision)) => (address, Some(revision)),
            None => (address, None),
        };

        let (repository, path, keys) = if let Some((repository, path)) = address.split_once("//") {
            (repository, path, Vec::new())
        } else {
            let (repository, name) = address.split_once(':').unwrap_or((address, "default"));
            let mut segments = name.split('/');
            (
                repository,
                segments.next().unwrap_or_default(),
                segments.collect(),
            )
        };

        File {
            repository: Some(repository),
            revision,
            path: with_extension(path),
            keys,
        }
    }
}

fn with_extension(path: &str) -> String {
    if super::EXTENSIONS.iter().any(|it| path.ends_with(it)) {
        path.into()
    } else {
        format!("{path}.json")
    }
}

/// Returns the effect of a preset in the group `default` on how manifests are merged. Those that
/// merge only linters, test frameworks or type definitions have none.
fn built_in(name: &str) -> Value {
    let merged = json!({"automerge": true});
    match name {
        "automergeAll" | "automergeMajor" => merged,
        "automergeMinor" => json!({"minor": merged, "patch": merged, "pin": merged}),
        "automergePatch" => json!({"patch": merged, "pin": merged}),
        "automergeDigest" => json!({"digest": merged}),
        "automergeStableNonMajor" => {
            json!({"packageRules": [{"matchUpdateTypes": ["minor", "patch"], "automerge": true}]})
        }
        "automergeDisabled" => json!({"automerge": false}),
        "automergeBranch" | "automergeBranchPush" | "automergeBranchMergeCommit" => {
            json!({"automergeType": "branch"})
        }
        "automergePr" => json!({"automergeType": "pr"}),
        "automergeRequireAllStatusChecks" => json!({"ignoreTests": false}),
        "skipStatusChecks" => json!({"ignoreTests": true}),
        "prImmediately" => json!({"prCreation": "immediate"}),
        "prNotPending" => json!({"prCreation": "not-pending"}),
        "renovatePrefix" => json!({"branchPrefix": super::DEFAULT_PREFIX}),
        _ => json!({}),
    }
}
