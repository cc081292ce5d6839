//! Drives the disposable cluster in `tools/cluster`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};

use crate::{Result, text};

const KINDS: &str =
    "namespaces,configmaps,secrets,persistentvolumeclaims,kustomizations,helmreleases";

/// A running cluster with Flux. It is stopped when this is dropped.
pub(super) struct Cluster(PathBuf);

impl Cluster {
    pub fn start() -> Result<Self> {
        Self::start_with(&[])
    }

    /// Starts Flux with its default flags and unchanged intervals, and serves `mirror` to it.
    pub fn start_plain(mirror: &Path) -> Result<Self> {
        Self::start_with(&["--plain", "--mirror", &mirror.to_string_lossy()])
    }

    fn start_with(options: &[&str]) -> Result<Self> {
        let cluster = Cluster(harness::paths::cluster());
        let mut command = cluster.command();
        harness::process::output(command.args(["up", "flux", "--fresh"]).args(options))?;
        Ok(cluster)
    }

    pub fn kubectl(&self, args: &[&str]) -> Result<Vec<u8>> {
        let mut command = self.command();
        command.args(["run", "kubectl"]).args(args);
        Ok(harness::process::output(&mut command)?)
    }

    fn command(&self) -> Command {
        let mut command = Command::new(&self.0);
        command.env("CLUSTER_NAME", "deletions");
        command
    }

    /// Serves a directory as the next commit, and waits until no more components become ready.
    pub fn push(&self, directory: &Path) -> Result<()> {
        self.apply_repo(directory, ["--quiet", "45"])
    }

    /// Serves a directory as the next commit, without waiting for Flux.
    pub fn serve(&self, directory: &Path) -> Result<()> {
        self.apply_repo(directory, ["--seconds", "0"])
    }

    fn apply_repo(&self, directory: &Path, limit: [&str; 2]) -> Result<()> {
        // It exits with 1 if a component is not ready, which the histories provoke.
        let mut command = self.command();
        command
            .arg("apply-repo")
            .arg(directory)
            .arg("cluster")
            .args(limit);
        command.stdout(Stdio::null()).status()?;
        Ok(())
    }

    /// Lists the objects of comma-separated kinds in all namespaces.
    pub fn list(&self, kinds: &str) -> Result<Vec<Value>> {
        let output = self.kubectl(&["get", kinds, "--all-namespaces", "--output=json"])?;
        let mut list: Value = serde_json::from_slice(&output)?;
        Ok(serde_json::from_value(list["items"].take())?)
    }

    /// Lets Flux reconcile a directory, and returns the generated objects once they stop changing.
    pub fn apply(&self, directory: &Path) -> Result<Value> {
        self.push(directory)?;
        let mut known = self.objects()?;
        for _ in 0..10 {
            std::thread::sleep(Duration::from_secs(15));
            let previous = std::mem::replace(&mut known, self.objects()?);
            if previous == known {
                break;
            }
        }
        Ok(json!(known))
    }

    /// Returns the UID, the namespace and the owner's state of each generated object, by name.
    fn objects(&self) -> Result<BTreeMap<String, Value>> {
        let items = self.list(KINDS)?;
        let is_failing = |owner: &Value| {
            let owner = items
                .iter()
                .find(|item| item["kind"] == "Kustomization" && item["metadata"]["name"] == *owner);
            let conditions = owner.and_then(|owner| owner["status"]["conditions"].as_array());
            conditions
                .into_iter()
                .flatten()
                .any(|condition| condition["type"] == "Ready" && condition["status"] != "True")
        };

        let metadata = items.iter().map(|item| &item["metadata"]);
        Ok(metadata
            .filter(|metadata| metadata["deletionTimestamp"].is_null())
            .filter(|metadata| text(&metadata["name"]).starts_with('h') && text(&metadata["name"]).ends_with('x'))
            .map(|metadata| {
                let state = json!({
                    "uid": metadata["uid"],
                    "namespace": metadata["namespace"],
                    "ownerFails": is_failing(&metadata["labels"]["kustomize.toolkit.fluxcd.io/name"]),
                });
                (text(&metadata["name"]).to_owned(), state)
            })
            .collect())
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if let Err(error) = self.command().args(["down", "--wipe"]).status() {
            eprintln!("warning: cannot stop the cluster: {error}");
        }
    }
}
