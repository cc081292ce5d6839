//! Waits until Flux has done all that it will do with a commit, and records the result.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::manifests::RENDER_ERROR;
use crate::deletions::cluster::Cluster;
use crate::{Result, items, text};

const COMPONENTS: &str = "gitrepositories,kustomizations,helmreleases";
const OBJECTS: &str = "configmaps,persistentvolumeclaims,kustomizations,helmreleases";
const POLL: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(600);

/// Serves a directory as the next commit. Returns the UIDs of the `objects`, the `versions` that
/// have arrived, and the `outcomes` of the components.
pub(super) fn apply(cluster: &Cluster, directory: &Path) -> Result<Value> {
    let old_revision = revision(&cluster.list("gitrepositories")?).clone();
    cluster.serve(directory)?;

    // Failed components are retried, so they are never all idle at once.
    let mut finished = BTreeMap::new();
    let (started, mut previous, mut pending) = (Instant::now(), Value::Null, Vec::new());
    while started.elapsed() < TIMEOUT {
        std::thread::sleep(POLL);
        let all = cluster.list(COMPONENTS)?;
        if *revision(&all) == old_revision {
            continue;
        }

        let mut outcomes = json!({});
        pending.clear();
        for component in all.iter().filter(|it| it["kind"] != "GitRepository") {
            let metadata = &component["metadata"];
            let spec = format!("{} {}", metadata["uid"], metadata["generation"]);
            if has_finished(component, &all) {
                finished.insert(
                    spec.clone(),
                    condition(component, "Ready")["reason"].clone(),
                );
            }

            let name = text(&metadata["name"]);
            match finished
                .get(&spec)
                .cloned()
                .or_else(|| idle_reason(component, &all))
            {
                Some(outcome) if metadata["deletionTimestamp"].is_null() => {
                    outcomes[name] = outcome
                }
                _ => pending.push(format!("{name}: {}", condition(component, "Ready"))),
            }
        }

        skip_backoff(cluster, &all)?;
        if pending.is_empty() {
            let mut state = snapshot(&cluster.list(OBJECTS)?);
            if state == previous {
                state["outcomes"] = outcomes;
                return Ok(state);
            }
            previous = state;
        }
    }
    Err(format!("Flux did not settle\n{}", pending.join("\n")).into())
}

/// Requests the next attempt of each release that has retries left. After many failures,
/// helm-controller would wait for up to 15 minutes.
fn skip_backoff(cluster: &Cluster, all: &[Value]) -> Result<()> {
    for release in all.iter().filter(|it| it["kind"] == "HelmRelease") {
        let is_waiting = condition(release, "Reconciling")["reason"] == "ProgressingWithRetry";
        let is_deleted = !release["metadata"]["deletionTimestamp"].is_null();
        if !is_waiting || is_deleted || has_finished(release, all) {
            continue;
        }

        let name = format!("helmrelease/{}", text(&release["metadata"]["name"]));
        let version = text(&release["metadata"]["resourceVersion"]);
        let request = format!("reconcile.fluxcd.io/requestedAt={version}");
        cluster.kubectl(&[
            "annotate",
            "--overwrite",
            "-n",
            "flux-system",
            &name,
            &request,
        ])?;
    }
    Ok(())
}

/// Fails unless all components of a state have succeeded.
pub(super) fn require_ready(state: &Value) -> Result<()> {
    let mut outcomes = state["outcomes"].as_object().into_iter().flatten();
    match outcomes.find(|(_, reason)| !text(reason).ends_with("Succeeded")) {
        Some((name, reason)) => Err(format!("{name} was not installed: {reason}").into()),
        None => Ok(()),
    }
}

fn revision(all: &[Value]) -> &Value {
    let source = all.iter().find(|it| it["kind"] == "GitRepository");
    source.map_or(&Value::Null, |it| &it["status"]["artifact"]["revision"])
}

fn condition<'a>(component: &'a Value, name: &str) -> &'a Value {
    let is_current = |it: &&Value| it["observedGeneration"] == component["metadata"]["generation"];
    let mut conditions = items(&component["status"]["conditions"]).filter(is_current);
    conditions
        .find(|it| it["type"] == name)
        .unwrap_or(&Value::Null)
}

/// Whether a component has tried its current spec and commit to the end.
fn has_finished(component: &Value, all: &[Value]) -> bool {
    let (ready, status) = (condition(component, "Ready"), &component["status"]);
    if component["kind"] == "HelmRelease" {
        // A chart that does not render creates no release, so its retries are never used up.
        return ready["status"] == "True"
            || condition(component, "Stalled")["status"] == "True"
            || text(&ready["message"]).contains(RENDER_ERROR);
    }

    match text(&ready["reason"]) {
        "ReconciliationSucceeded" => status["lastAppliedRevision"] == *revision(all),
        "BuildFailed" | "ReconciliationFailed" => status["lastAttemptedRevision"] == *revision(all),
        _ => false,
    }
}

/// Returns the reason why a component does not try the commit for now.
fn idle_reason(component: &Value, all: &[Value]) -> Option<Value> {
    if component["spec"]["suspend"] == true {
        return Some("Suspended".into());
    }

    let has_applied = |dependency: &Value| {
        let mut named = all
            .iter()
            .filter(|it| it["metadata"]["name"] == dependency["name"]);
        named.any(|it| {
            it["status"]["lastAppliedRevision"] == *revision(all) && it["spec"]["suspend"] != true
        })
    };
    let reason = &condition(component, "Ready")["reason"];
    let is_idle = match text(reason) {
        "DependencyNotReady" => !items(&component["spec"]["dependsOn"]).all(has_applied),
        // Its directory is gone, but its parent has not deleted it.
        "ArtifactFailed" => true,
        _ => false,
    };
    is_idle.then(|| reason.clone())
}

fn snapshot(objects: &[Value]) -> Value {
    let mut state = json!({});
    for object in objects {
        let metadata = &object["metadata"];
        let name = text(&metadata["name"]);
        if !name.starts_with('h') || !metadata["deletionTimestamp"].is_null() {
            continue;
        }

        let identity = [text(&object["kind"]), text(&metadata["namespace"]), name].join("/");
        state["objects"][identity] = metadata["uid"].clone();
        if let Some(component) = name.strip_suffix("-version") {
            state["versions"][component] = object["data"]["commit"].clone();
        }
    }
    state
}
