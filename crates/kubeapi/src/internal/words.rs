//! The lists of words that several crates guess from. A list with one user is in that crate's `words.rs`.
//!
//! `tests/it/words.rs` of the catalog checks the example and the counterexample of each list.

use super::word_list::{Position, WordList};

/// The controllers of Flux. Each has a Deployment and a ServiceAccount of its name.
pub const FLUX_CONTROLLERS: [&str; 7] = [
    "kustomize-controller",
    "helm-controller",
    "source-controller",
    "notification-controller",
    "image-reflector-controller",
    "image-automation-controller",
    "source-watcher",
];

/// The names of directories with manifests that no longer run.
pub const RETIRED_DIRECTORIES: WordList = WordList {
    words: &[
        "archive",
        "archived",
        "attic",
        "bak",
        "deprecated",
        "disabled",
        "retired",
        "unused",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "attic",
    counterexample: "backup",
};

/// The words that any repository has in its names and paths, and that identify nothing.
pub const LAYOUT_WORDS: WordList = WordList {
    words: &[
        "apps",
        "base",
        "cluster",
        "clusters",
        "config",
        "flux",
        "k8s",
        "kube",
        "kubernetes",
        "system",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "apps",
    counterexample: "staging",
};

/// The names of directories that clusters share.
pub const SHARED_DIRECTORIES: WordList = WordList {
    words: &["base", "bases", "common", "shared", "components", "global"],
    position: Position::Whole,
    ignores_case: false,
    example: "common",
    counterexample: "staging",
};

/// The words that mark the directory of a cluster as a copy or a model. An application may have them.
pub const IDLE_CLUSTERS: WordList = WordList {
    words: &[
        "backup",
        "example",
        "old",
        "skeleton",
        "template",
        "templates",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "skeleton",
    counterexample: "test",
};

/// The endings of the names of YAML files.
pub const YAML_FILES: WordList = WordList {
    words: &[".yaml", ".yml"],
    position: Position::End,
    ignores_case: false,
    example: "app.yml",
    counterexample: "app.yaml.j2",
};

/// The endings of the names of files that a YAML parser reads.
pub const DOCUMENT_FILES: WordList = WordList {
    words: &[".json", ".yaml", ".yml"],
    position: Position::End,
    ignores_case: false,
    example: "settings.json",
    counterexample: "nginx.conf",
};

/// The top-level domains that only a private DNS server resolves.
pub const PRIVATE_DOMAINS: WordList = WordList {
    words: &[
        "arpa",
        "corp",
        "home",
        "internal",
        "intranet",
        "lan",
        "local",
        "localdomain",
        "private",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "lan",
    counterexample: "com",
};

/// Parts of the labels and annotations that give a pod an identity outside the cluster.
pub const IDENTITY_KEYS: WordList = WordList {
    words: &[
        "aadpodidbinding",
        "amazonaws.com/role",
        "azure.workload.identity/",
        "iam.gke.io/",
        "pod-identity.alibabacloud.com/",
        "spiffe.io/",
        "vault.hashicorp.com/",
    ],
    position: Position::Anywhere,
    ignores_case: true,
    example: "eks.amazonaws.com/role-arn",
    counterexample: "meta.helm.sh/release-name",
};

/// The endings of the keys whose value is a credential, without separators.
pub const CREDENTIAL_KEYS: WordList = WordList {
    words: &["password", "passwd", "secret", "token", "apikey"],
    position: Position::End,
    ignores_case: true,
    example: "adminPassword",
    counterexample: "secretName",
};

/// The keys that switch a feature on.
pub const SWITCHES: WordList = WordList {
    words: &["enabled", "enable", "create"],
    position: Position::Whole,
    ignores_case: false,
    example: "enabled",
    counterexample: "disabled",
};

/// The values that leave a feature off.
pub const OFF_VALUES: WordList = WordList {
    words: &["", "0", "false"],
    position: Position::Whole,
    ignores_case: true,
    example: "False",
    counterexample: "1",
};

/// The values of a label or annotation that switch the injection of a sidecar off.
pub const OPT_OUTS: WordList = WordList {
    words: &["false", "disabled", "none"],
    position: Position::Whole,
    ignores_case: false,
    example: "disabled",
    counterexample: "enabled",
};

/// Parts of the names of ports that serve only metrics.
pub const METRICS_PORTS: WordList = WordList {
    words: &["metric", "prom", "monitoring", "telemetry"],
    position: Position::Anywhere,
    ignores_case: true,
    example: "http-metrics",
    counterexample: "http",
};
