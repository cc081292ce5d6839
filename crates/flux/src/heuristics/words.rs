//! The lists of words from which this crate guesses what a path, a script or a key is for.
//!
//! `tests/it/words.rs` checks the example and the counterexample of each list.

use catalog::internal::{Position, WordList};

/// Directories with test data, examples or downloaded code, which every search skips.
pub(crate) const SAMPLE_DIRECTORIES: WordList = WordList {
    words: &[
        "examples",
        "fixtures",
        "node_modules",
        "samples",
        "test-data",
        "test-fixtures",
        "testdata",
        "tests",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "testdata",
    counterexample: "test",
};

/// Further directories in which entrypoints and provisioning files are not searched.
pub(crate) const FIXTURE_DIRECTORIES: WordList = WordList {
    words: &["docs", "template", "templates", "vendor"],
    position: Position::Whole,
    ignores_case: false,
    example: "templates",
    counterexample: "test",
};

/// Names that show that a neighbouring `test` directory is an environment.
pub(crate) const ENVIRONMENTS: WordList = WordList {
    words: &[
        "dev",
        "development",
        "live",
        "main",
        "prd",
        "prod",
        "production",
        "stage",
        "staging",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "staging",
    counterexample: "src",
};

/// Further directories whose manifests are not meant to be applied by Flux.
pub(crate) const UNAPPLIED_DIRECTORIES: WordList = WordList {
    words: &["bootstrap", "doc", "docs", "test"],
    position: Position::Whole,
    ignores_case: false,
    example: "bootstrap",
    counterexample: "apps",
};

/// API groups of configuration files that are not applied to a cluster.
pub(crate) const TOOL_CONFIG_GROUPS: WordList = WordList {
    words: &[
        "apiserver.config.k8s.io",
        "apiserver.k8s.io",
        "audit.k8s.io",
        "backstage.io",
        "cli.kyverno.io",
        "client.authentication.k8s.io",
        "config.karmada.io",
        "ctlptl.dev",
        "eksctl.io",
        "helm.config.kubernetes.io",
        "image-policy.k8s.io",
        "k0sctl.k0sproject.io",
        "k3d.io",
        "kind.x-k8s.io",
        "kops.k8s.io",
        "kubeadm.k8s.io",
        "kubecontrollermanager.config.k8s.io",
        "kubelet.config.k8s.io",
        "kubeproxy.config.k8s.io",
        "kubescheduler.config.k8s.io",
        "kustomize.config.k8s.io",
        "skaffold",
        "talos.dev",
        "viaduct.ai",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "kind.x-k8s.io",
    counterexample: "cluster.x-k8s.io",
};

/// Further directories in which bootstrap steps are not searched, without leading `.` or `_`.
pub(crate) const UNUSED_DIRECTORIES: WordList = WordList {
    words: &["e2e", "example", "git", "old", "test", "vendor", "venv"],
    position: Position::Whole,
    ignores_case: false,
    example: "old",
    counterexample: "docs",
};

/// Directories that tools fill with their state and downloads.
pub(crate) const TOOL_DIRECTORIES: WordList = WordList {
    words: &[".git", ".venv", ".terraform"],
    position: Position::Whole,
    ignores_case: false,
    example: ".terraform",
    counterexample: "terraform",
};

/// Words in the paths of files that set up a cluster.
pub(crate) const BOOTSTRAP_WORDS: WordList = WordList {
    words: &[
        "ansible",
        "bootstrap",
        "hack",
        "helmfile",
        "k0sctl",
        "omni",
        "playbooks",
        "provision",
        "scripts",
        "setup",
        "talconfig",
        "talos",
        "terraform",
        "tofu",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "talos",
    counterexample: "apps",
};

/// The endings of the paths of scripts, task runners and Terraform files.
pub(crate) const SCRIPT_SUFFIXES: WordList = WordList {
    words: &[
        ".sh",
        ".bash",
        ".zsh",
        ".ps1",
        ".just",
        ".mk",
        ".tf",
        "justfile",
        "makefile",
        "mise.toml",
    ],
    position: Position::End,
    ignores_case: true,
    example: "hack/Makefile",
    counterexample: "hack/values.yaml",
};

/// The beginnings of paths in scripts that may lead to a checkout on the author's machine.
pub(crate) const ABSOLUTE_PATHS: WordList = WordList {
    words: &["/", "~", "$"],
    position: Position::Start,
    ignores_case: false,
    example: "~/git/fleet/crds.yaml",
    counterexample: "fleet/crds.yaml",
};

/// Directories of a machine in which people keep no checkout.
pub(crate) const SYSTEM_PATHS: WordList = WordList {
    words: &["/tmp/", "/etc/", "/var/", "/dev/"],
    position: Position::Start,
    ignores_case: false,
    example: "/tmp/crds.yaml",
    counterexample: "/home/me/fleet/crds.yaml",
};

/// The names of directories with examples or templates.
pub(crate) const EXAMPLE_DIRECTORIES: WordList = WordList {
    words: &[
        "example",
        "examples",
        "sample",
        "samples",
        "template",
        "templates",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "samples",
    counterexample: "sampler",
};

/// The extensions of examples and templates.
pub(crate) const EXAMPLE_SUFFIXES: WordList = WordList {
    words: &[
        ".j2",
        ".tpl",
        ".tmpl",
        ".gotmpl",
        ".tftpl",
        ".template",
        ".example",
        ".sample",
        ".dist",
    ],
    position: Position::End,
    ignores_case: true,
    example: "secret.yaml.example",
    counterexample: "secret.yaml",
};

/// Pairs of words that are a name, and mark no example: the reserved domains, and a widely used
/// chart.
pub(crate) const NAMES_LIKE_EXAMPLES: WordList = WordList {
    words: &[
        "app-template",
        "example-com",
        "example-net",
        "example-org",
        "example.com",
        "example.net",
        "example.org",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "app-template",
    counterexample: "secret-template",
};

/// The extensions of scripts, task runners, playbooks, workflows, infrastructure code and prose.
pub(crate) const COMMAND_EXTENSIONS: WordList = WordList {
    words: &[
        "adoc", "bash", "bat", "bicep", "cmd", "env", "fish", "groovy", "hcl", "j2", "just", "md",
        "mdx", "mk", "nix", "nu", "ps1", "py", "rst", "sh", "tf", "tofu", "toml", "yaml", "yml",
    ],
    position: Position::Whole,
    ignores_case: true,
    example: "md",
    counterexample: "png",
};

/// Commands and actions that start a cluster for tests.
pub(crate) const TEST_CLUSTERS: WordList = WordList {
    words: &[
        "kind create cluster",
        "kind-action",
        "setup-kind",
        "k3d cluster create",
        "k3d-action",
        "minikube start",
        "setup-minikube",
        "talosctl cluster create",
    ],
    position: Position::Anywhere,
    ignores_case: false,
    example: "uses: helm/kind-action@v1",
    counterexample: "run: eksctl create cluster",
};

/// The commands that upload a directory.
pub(crate) const UPLOAD_COMMANDS: WordList = WordList {
    words: &[
        "flux push artifact",
        "oras push",
        "s3 sync",
        "gsutil rsync",
        "storage rsync",
        "mc mirror",
    ],
    position: Position::Anywhere,
    ignores_case: false,
    example: "aws s3 sync ./deploy s3://fleet",
    counterexample: "aws s3 ls s3://fleet",
};

/// Variables that hold the Kubernetes version, in lower case and without separators.
pub(crate) const KUBERNETES_VERSION_KEYS: WordList = WordList {
    words: &[
        "clusterversion",
        "eksversion",
        "installk3sversion",
        "installrke2version",
        "k3sreleaseversion",
        "k3sversion",
        "k8sversion",
        "kubernetesversion",
        "kubeversion",
        "minmasterversion",
        "rke2version",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "k3sversion",
    counterexample: "kubectlversion",
};

/// Parts of the paths of YAML files that configure machines.
pub(crate) const MACHINE_PATHS: WordList = WordList {
    words: &[
        "talos",
        "talconfig",
        "talenv",
        "machineconfig",
        "group_vars",
        "k0sctl",
    ],
    position: Position::Anywhere,
    ignores_case: false,
    example: "ansible/group_vars/all.yaml",
    counterexample: "apps/values.yaml",
};

/// API groups of cluster installers.
pub(crate) const INSTALLER_APIS: WordList = WordList {
    words: &["eksctl.io/v1", "kubeadm.k8s.io/v1", "kops.k8s.io/v1"],
    position: Position::Anywhere,
    ignores_case: false,
    example: "apiVersion: eksctl.io/v1alpha5",
    counterexample: "apiVersion: kind.x-k8s.io/v1alpha4",
};

/// Commands of scripts that test manifests, and whose Kubernetes version is not the cluster's.
pub(crate) const VALIDATION_COMMANDS: WordList = WordList {
    words: &["kubeconform", "kubeval", "helm template", "kind create"],
    position: Position::Anywhere,
    ignores_case: false,
    example: "kubeconform -strict apps",
    counterexample: "kubeadm init",
};

/// Parts of the name or version of an upgrade plan for Kubernetes, rather than for the operating
/// system.
pub(crate) const DISTRIBUTIONS: WordList = WordList {
    words: &["k3s", "rke2", "k8s", "kube"],
    position: Position::Anywhere,
    ignores_case: false,
    example: "v1.31.2+k3s1",
    counterexample: "os-upgrade",
};

/// Words in the name of a Kustomization that suggest a root rather than an application.
pub(crate) const ROOT_NAMES: WordList = WordList {
    words: &["root", "sync"],
    position: Position::Whole,
    ignores_case: false,
    example: "sync",
    counterexample: "syncthing",
};

/// Parts of the settings that give a controller credentials, a proxy or its own name resolution.
pub(crate) const CONTROLLER_SETTINGS: WordList = WordList {
    words: &[
        "http_proxy",
        "https_proxy",
        "hostaliases",
        "dnsconfig",
        "envfrom",
        "netrc",
        "gitconfig",
        "git_config",
        "git-credentials",
        "docker_config",
        ".docker/",
    ],
    position: Position::Anywhere,
    ignores_case: false,
    example: "/home/flux/.netrc",
    counterexample: "--concurrent=10",
};

/// The kinds that make the cluster itself serve a host name.
pub(crate) const ROUTE_KINDS: WordList = WordList {
    words: &[
        "DNSEndpoint",
        "HTTPRoute",
        "Ingress",
        "IngressRoute",
        "Route",
        "VirtualService",
    ],
    position: Position::Whole,
    ignores_case: false,
    example: "HTTPRoute",
    counterexample: "IngressClass",
};

/// The prefixes that, by convention, mark a key of Helm values as no setting.
pub(crate) const ANCHOR_HOLDERS: WordList = WordList {
    words: &["x-", ".", "_"],
    position: Position::Start,
    ignores_case: false,
    example: "x-defaults",
    counterexample: "xmlConfig",
};

/// The endings of the keys that bots update, whether or not their feature is in use.
pub(crate) const VERSION_KEYS: WordList = WordList {
    words: &["tag", "version", "digest", "image", "sha"],
    position: Position::End,
    ignores_case: false,
    example: "imagetag",
    counterexample: "tags",
};

/// The endings of the keys whose value is a string even if it looks like a number, such as `1.10`.
pub(crate) const STRING_VERSION_KEYS: WordList = WordList {
    words: &["tag", "version"],
    position: Position::End,
    ignores_case: false,
    example: "appversion",
    counterexample: "ratio",
};

/// Keys besides switches that most maps of a chart have, so that one at another level is a coincidence.
pub(crate) const COMMON_KEYS: WordList = WordList {
    words: &["name", "type"],
    position: Position::Whole,
    ignores_case: false,
    example: "name",
    counterexample: "replicaCount",
};
