//! The lists of words from which this crate guesses what a name means.
//!
//! `tests/it/words.rs` checks the example and the counterexample of each list.

use catalog::internal::{Position, WordList};

/// Words that do not relate one name to another, besides the shared `LAYOUT_WORDS`.
pub(crate) const GENERIC_WORDS: WordList = WordList {
    words: &[
        "app",
        "charts",
        "com",
        "controller",
        "crd",
        "crds",
        "github",
        "infra",
        "main",
        "operator",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "operator",
    counterexample: "redis",
};

/// Words that mark an artifact as the installation manifests of a single project.
pub(crate) const BUNDLE_WORDS: WordList = WordList {
    words: &["api", "controller", "crd", "crds", "manifests", "operator"],
    position: Position::Whole,
    ignores_case: false,
    example: "crds",
    counterexample: "fleet",
};

/// Words that mark a source as a layer of a cluster, which has Flux objects for others to refer to.
pub(crate) const LAYER_WORDS: WordList = WordList {
    words: &[
        "addons",
        "apps",
        "bootstrap",
        "cluster",
        "clusters",
        "common",
        "core",
        "fleet",
        "gitops",
        "infra",
        "infrastructure",
        "platform",
        "private",
        "repositories",
        "shared",
        "sources",
        "sync",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "platform",
    counterexample: "podinfo",
};

/// The beginnings of the keys of Helm values that name an object which the chart does not create.
pub(crate) const REFERENCE_PREFIXES: WordList = WordList {
    words: &["existing"],
    position: Position::Start,
    ignores_case: false,
    example: "existingSecret",
    counterexample: "secretName",
};

/// The endings of such keys.
pub(crate) const REFERENCE_SUFFIXES: WordList = WordList {
    words: &["Ref", "Refs"],
    position: Position::End,
    ignores_case: false,
    example: "issuerRef",
    counterexample: "href",
};

/// What follows a kind in the name of the project that installs its CRD.
pub(crate) const OPERATOR_SUFFIXES: WordList = WordList {
    words: &["-operator", "-controller"],
    position: Position::Start,
    ignores_case: false,
    example: "-operator-crds",
    counterexample: "-exporter",
};

/// Words at the end of a workload's name that its objects do not repeat: `cilium-operator` creates
/// `cilium-ca`.
pub(crate) const WORKLOAD_ROLES: WordList = WordList {
    words: &[
        "agent",
        "certgen",
        "controller",
        "create",
        "generator",
        "init",
        "job",
        "manager",
        "operator",
        "server",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "operator",
    counterexample: "ui",
};

/// Parts of the name of a component that concerns Kustomizations. If it is also a webhook, it may
/// add their variables.
pub(crate) const KUSTOMIZATION_NAMES: WordList = WordList {
    words: &["kustomiz"],
    position: Position::Anywhere,
    ignores_case: false,
    example: "kustomize-mutating-webhook",
    counterexample: "cert-manager-webhook",
};

/// Parts of the name of a component that installs a webhook.
pub(crate) const WEBHOOK_NAMES: WordList = WordList {
    words: &["webhook"],
    position: Position::Anywhere,
    ignores_case: false,
    example: "kustomize-mutating-webhook",
    counterexample: "kustomize-controller",
};

/// The endings of the keys of Helm values, in lower case, that pass flags to a controller.
pub(crate) const ARGUMENT_KEYS: WordList = WordList {
    words: &["args", "arguments"],
    position: Position::End,
    ignores_case: false,
    example: "extraargs",
    counterexample: "extraenv",
};
