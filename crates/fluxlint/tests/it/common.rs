//! Helpers that run the program.

use snapbox::cmd::{Command, cargo_bin};
use testkit::TempRepo;
pub use testkit::workspace_root as root;

/// A root Kustomization for the directory `cluster`, and its source.
pub const ROOT: &str = "\
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: flux-system
  namespace: flux-system
spec:
  interval: 10m
  retryInterval: 1m
  path: ./cluster
  prune: true
  sourceRef:
    kind: GitRepository
    name: flux-system
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: flux-system
  namespace: flux-system
spec:
  interval: 1m
  url: https://git.example.org/fleet.git
  ref:
    branch: main
";

/// The program with arguments, run in the workspace's root.
pub fn fluxlint(args: &[&str]) -> Command {
    Command::new(cargo_bin!("fluxlint"))
        .current_dir(root())
        .env_remove("NO_COLOR")
        // Tests use neither the network nor the cache of an earlier run.
        .env("FLUXLINT_OFFLINE", "1")
        .env("FLUXLINT_CACHE_DIR", root().join("target/tmp/no-cache"))
        .args(args)
}

/// Creates a temporary directory with the files.
pub fn tree(files: &[(&str, &str)]) -> TempRepo {
    TempRepo::from_files(files)
}
