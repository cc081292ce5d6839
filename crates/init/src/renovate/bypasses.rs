//! Names the options with which Renovate merges an update that no review has passed.

use serde_json::Value;

use super::resolve::{Assignment, strings};
use super::scopes::Scopes;

/// The options that become part of a commit message.
const MESSAGE_OPTIONS: [&str; 8] = [
    "commitBody",
    "commitMessage",
    "commitMessageAction",
    "commitMessageExtra",
    "commitMessagePrefix",
    "commitMessageSuffix",
    "commitMessageTopic",
    "commitTrailers",
];

/// The words in a commit message for which a CI service starts no job.
const SKIP_MARKERS: [&str; 6] = [
    "[skip ci]",
    "[ci skip]",
    "[no ci]",
    "[skip actions]",
    "[actions skip]",
    "skip-checks:",
];

/// An option that goes around the review.
#[derive(Clone, Debug)]
pub struct Bypass {
    /// Whether it does so even if CI is set up for it.
    pub is_warning: bool,
    /// The option, its effect and the remedy.
    pub message: String,
    /// The places that set it.
    pub origins: Vec<String>,
}

/// Lists the bypasses, with the warnings first.
pub(super) fn find(scopes: &Scopes, default_branch: &str) -> Vec<Bypass> {
    let set = |option: &str, is_bypass: &dyn Fn(&Value) -> bool| {
        let mut all = scopes.when_merging(option);
        all.retain(|it| is_bypass(&it.value));
        all
    };
    let enabled = |option: &str| set(option, &|value| value == true);
    let by_branch = set("automergeType", &is_branch_automerge);

    let mut found = vec![
        warning(
            "`ignoreTests` merges an update even if its review fails; remove it",
            &enabled("ignoreTests"),
        ),
        warning(
            "`internalChecksAsSuccess` can merge an update before its review starts; remove it",
            &enabled("internalChecksAsSuccess"),
        ),
        warning(
            "`branchName` hides its branches from `--automerge`; set `branchPrefix` instead",
            &set("branchName", &|name| {
                strings(name).any(|it| !it.trim_start_matches('{').starts_with("branchPrefix}"))
            }),
        ),
        warning(
            "`branchPrefix` hides its branches from `--automerge`; start it with letters, digits and `-_./` only",
            &set("branchPrefix", &|prefix| {
                super::plain_prefix(prefix).is_none()
            }),
        ),
    ];

    for option in MESSAGE_OPTIONS {
        found.push(warning(
            &format!("`{option}` makes CI skip the review; remove `[skip ci]` or its equivalent"),
            &set(option, &|text| mentions(text, &SKIP_MARKERS)),
        ));
        found.push(warning(
            &format!("`{option}` approves its own updates; remove `Fluxlint-Accept:`"),
            &set(option, &|text| mentions(text, &["fluxlint-accept:"])),
        ));
    }

    if !by_branch.is_empty() {
        found.push(warning(
            "`baseBranchPatterns` names other targets, but a push is reviewed against the default branch; use pull requests",
            &set("baseBranchPatterns", &|names| strings(names).any(|it| it != default_branch && it != "$default")),
        ));
    }

    // This also concerns branch automerge, which opens a pull request after a failure.
    found.push(warning(
        "`platformAutomerge` waits only for required checks; make fluxlint's job one, or set it to `false`",
        &enabled("platformAutomerge"),
    ));
    found.push(note("`automergeType: branch` opens no pull request, so CI must review the pushes to its branches", &by_branch));
    found.push(note(
        "`automerge` includes major versions, which only the review stops; exclude them with `matchUpdateTypes`",
        &scopes.merging_major(),
    ));

    found.retain(|bypass| !bypass.origins.is_empty());
    found
}

/// Whether an `automergeType` is `branch`, or an older name such as `branch-push`.
pub(super) fn is_branch_automerge(value: &Value) -> bool {
    value.as_str().is_some_and(|it| it.starts_with("branch"))
}

fn mentions(value: &Value, words: &[&str]) -> bool {
    strings(value)
        .map(str::to_lowercase)
        .any(|text| words.iter().any(|word| text.contains(word)))
}

fn warning(message: &str, assignments: &[&Assignment]) -> Bypass {
    Bypass {
        is_warning: true,
        ..note(message, assignments)
    }
}

fn note(message: &str, assignments: &[&Assignment]) -> Bypass {
    let mut origins = Vec::from_iter(assignments.iter().map(|it| it.origin.clone()));
    origins.dedup();

    Bypass {
        is_warning: false,
        message: format!("Renovate's {message}"),
        origins,
    }
}
