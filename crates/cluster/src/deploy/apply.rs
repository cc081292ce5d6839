//! Applies one object.

use std::time::Duration;

use kube::api::PatchParams;
use kube::core::Status;
use sealed::ObjectRef;
use serde_json::Value;

use super::lock::Lock;
use super::ownership::{applied_fields, hash, is_terminating, owner};
use super::target::Target;
use super::{Conflicts, DeployError, Effect, drift};
use crate::request::{Collection, FIELD_MANAGER, RequestError};

/// The delays between attempts, in milliseconds. Discovery lags behind a CRD's status.
const DELAYS: [u64; 7] = [0, 20, 50, 100, 250, 500, 1000];
/// No object has this resource version, so an apply that names it can only create.
const CREATE_ONLY: &str = "1";

/// The result of an apply.
pub(super) struct Applied {
    pub effect: Effect,
    pub old: Option<Value>,
    pub new: Value,
}

/// The result of one attempt.
pub(super) enum Attempt {
    Applied(Box<Applied>),
    /// The kind or the namespace does not exist.
    Missing(String),
    /// Another manager owns a field. A dry run includes the result of forcing it.
    Conflict(String, Option<Box<Applied>>),
    /// The object changed after it was read.
    Raced,
}

impl Target<'_> {
    /// Applies an object unless it is up to date.
    pub async fn apply(
        &self,
        object: &ObjectRef,
        desired: &Value,
        lock: &Lock<'_>,
    ) -> Result<Applied, DeployError> {
        let mut cause = String::new();
        for delay in DELAYS {
            if delay > 0 {
                tokio::time::sleep(Duration::from_millis(delay)).await;
            }
            cause = match self.try_apply(object, desired, Some(lock)).await? {
                Attempt::Applied(applied) => return Ok(*applied),
                Attempt::Conflict(message, _) => return Err(DeployError::Refused(message)),
                Attempt::Raced => "another client keeps changing the object".into(),
                Attempt::Missing(cause) => {
                    self.api.invalidate().await;
                    cause
                }
            };
        }
        Err(DeployError::Refused(cause))
    }

    /// Makes one attempt. Without a lock, it is a dry run.
    pub async fn try_apply(
        &self,
        object: &ObjectRef,
        desired: &Value,
        lock: Option<&Lock<'_>>,
    ) -> Result<Attempt, DeployError> {
        let Some(collection) = self.api.collection(object).await? else {
            return Ok(Attempt::Missing(format!(
                "no matches for kind \"{}\" in version \"{}\": its CRD is not installed or was removed",
                object.kind, object.api_version
            )));
        };
        let old = collection.get(&object.name).await?;
        let effect = match &old {
            Some(live) => self.compare(&collection, desired, live).await?,
            None => Effect::Created,
        };
        let applied = |old, new| Ok(Attempt::Applied(Box::new(Applied { effect, old, new })));
        if effect == Effect::Unchanged {
            return applied(None, old.unwrap_or_default());
        }
        if let Some(lock) = lock {
            lock.acquire().await?;
        }
        match self
            .patch(&collection, desired, old.as_ref(), lock.is_none())
            .await
        {
            Ok(new) => applied(old, new),
            Err(RequestError::Conflict(status)) => match describe_conflicts(&status) {
                Some(message) if old.is_some() && lock.is_none() => {
                    let new = forced_dry_run(&collection, desired).await?;
                    Ok(Attempt::Conflict(
                        message,
                        Some(Box::new(Applied { effect, old, new })),
                    ))
                }
                Some(message) if old.is_some() => Ok(Attempt::Conflict(message, None)),
                _ => Ok(Attempt::Raced),
            },
            Err(error @ RequestError::NotFound(_)) => {
                Ok(Attempt::Missing(self.describe(error.into())?))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the effect of applying to an existing object. Fails if it is foreign.
    async fn compare(
        &self,
        collection: &Collection,
        desired: &Value,
        live: &Value,
    ) -> Result<Effect, DeployError> {
        self.check_owner(live).map_err(DeployError::Refused)?;
        // A terminating object is created again once it has disappeared.
        if is_terminating(live) || drift::is_current(desired, live) {
            return Ok(Effect::Unchanged);
        }
        if hash(live) != hash(desired) || owner(live).is_none() || applied_fields(live).is_none() {
            return Ok(Effect::Configured);
        }
        let result = forced_dry_run(collection, desired).await?;
        Ok(
            match drift::content(result) == drift::content(live.clone()) {
                true => Effect::Unchanged,
                false => Effect::Drifted,
            },
        )
    }

    fn check_owner(&self, live: &Value) -> Result<(), String> {
        match owner(live) {
            Some(owner) if owner != self.owner => Err(format!(
                "the object belongs to the deployment `{owner}`; import it, or remove it there first"
            )),
            None if !self.options.adopt => Err(format!(
                "the object already exists and is not owned by this deployment; import it, or \
                 adopt it with `--adopt` or the label `{}`",
                self.selector()
            )),
            _ => Ok(()),
        }
    }

    /// Applies on the condition that `live` is still the object of that name.
    async fn patch(
        &self,
        collection: &Collection,
        desired: &Value,
        live: Option<&Value>,
        dry_run: bool,
    ) -> Result<Value, RequestError> {
        let mut params = PatchParams::apply(FIELD_MANAGER);
        params.dry_run = dry_run;
        let mut body = desired.clone();
        let Some(live) = live else {
            body["metadata"]["resourceVersion"] = CREATE_ONLY.into();
            return collection.apply(&body, &params).await;
        };
        body["metadata"]["uid"] = live["metadata"]["uid"].clone();
        match collection.apply(&body, &params).await {
            Err(RequestError::Conflict(status)) if may_force(self.options.conflicts, &status) => {
                // Only the conflicts that were just examined may be forced.
                body["metadata"]["resourceVersion"] = live["metadata"]["resourceVersion"].clone();
                collection.apply(&body, &params.force()).await
            }
            result => result,
        }
    }
}

/// Whether an object is a Job that its TTL deletes. Its absence after a successful deployment is
/// not drift.
pub(super) fn expires(manifest: &Value) -> bool {
    manifest["apiVersion"] == "batch/v1" && manifest["spec"]["ttlSecondsAfterFinished"].is_number()
}

async fn forced_dry_run(collection: &Collection, desired: &Value) -> Result<Value, RequestError> {
    let params = PatchParams::apply(FIELD_MANAGER).force().dry_run();
    collection.apply(desired, &params).await
}

/// Returns the field and manager of each conflict. The manager is available only as text.
fn conflicts(status: &Status) -> impl Iterator<Item = (&str, &str)> {
    let causes = status.details.iter().flat_map(|details| &details.causes);
    causes
        .filter(|cause| cause.reason == "FieldManagerConflict")
        .map(|cause| {
            (
                cause.field.as_str(),
                cause.message.split('"').nth(1).unwrap_or_default(),
            )
        })
}

fn may_force(policy: Conflicts, status: &Status) -> bool {
    conflicts(status).next().is_some()
        && conflicts(status).all(|(_, manager)| match policy {
            Conflicts::Report => false,
            Conflicts::RevertKubectl => manager == "kubectl" || manager.starts_with("kubectl-"),
            Conflicts::Force => true,
        })
}

fn describe_conflicts(status: &Status) -> Option<String> {
    let list: Vec<_> = conflicts(status)
        .map(|(field, manager)| format!("`{field}` is managed by `{manager}`"))
        .collect();
    (!list.is_empty()).then(|| {
        format!(
            "field conflict: {}; remove the field from the package, or revert the other change",
            list.join(", ")
        )
    })
}
