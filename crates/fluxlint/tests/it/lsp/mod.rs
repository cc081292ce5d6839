//! `fluxlint lsp`, over its protocol and in Neovim.

mod background;
mod diagnostics;
mod editor;
mod fixes;
mod protocol;
mod queries;
mod workspaces;

use testkit::TempRepo;

use crate::common::ROOT;

const SETTINGS: &str = "\
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: default}
data: {mode: fast}
";

/// A pod that needs the ConfigMap in `SETTINGS`.
const POD: &str = "\
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: default}
spec:
  restartPolicy: Always
  containers:
    - name: web
      image: example.org/web:1
      env:
        - name: MODE
          valueFrom:
            configMapKeyRef: {name: settings, key: mode}
";

/// The diagnostic that a change of the ConfigMap's key causes.
const MISSING_KEY: &str = "cluster/pod.yaml:11:51 error FL-R001";

/// Creates a repository without findings.
fn repository() -> TempRepo {
    let repo = TempRepo::new();
    write_repository(&repo, ".");
    repo
}

fn write_repository(repo: &TempRepo, directory: &str) {
    for (name, text) in [("root", ROOT), ("settings", SETTINGS), ("pod", POD)] {
        repo.write(format!("{directory}/cluster/{name}.yaml"), text);
    }
}

fn without_key() -> String {
    SETTINGS.replace("mode", "speed")
}
