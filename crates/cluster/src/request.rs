//! Requests for JSON objects, with bounded retries and errors that quote no Secret.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use kube::Client;
use kube::api::{
    DeleteParams, GetParams, ListParams, LogParams, Patch, PatchParams, PostParams, Preconditions,
};
use kube::core::{Request, Status};
use serde_json::Value;

use crate::ClusterError;
use crate::retry::retry;

/// The field manager of all writes.
pub(crate) const FIELD_MANAGER: &str = "fluxlint";
/// The time for which a request is retried.
const RETRY_TIME: Duration = Duration::from_secs(60);
const LOG_TIME: Duration = Duration::from_secs(5);
const PAGE_SIZE: u32 = 500;
/// The number of times that a list starts again after its `continue` token has expired.
const MAX_RELISTS: usize = 3;
/// The advice for a write that failed with an internal error, as one does without its webhook.
const WEBHOOK_HELP: &str = "if an admission webhook does not answer, restore its pods and make \
    this object wait for them with `requires`, or delete its webhook configuration";

/// The failure of a request.
pub(crate) enum RequestError {
    NotFound(Box<Status>),
    Conflict(Box<Status>),
    Invalid(Box<Status>),
    Other(ClusterError),
}

impl From<RequestError> for ClusterError {
    fn from(error: RequestError) -> Self {
        match error {
            RequestError::NotFound(status)
            | RequestError::Conflict(status)
            | RequestError::Invalid(status) => Self::Rejected(status.message),
            RequestError::Other(error) => error,
        }
    }
}

/// Sends a request, and repeats it during an outage.
pub(crate) async fn send<T, F: Future<Output = kube::Result<T>>>(
    request: impl Fn() -> F,
) -> Result<T, RequestError> {
    let attempts = AtomicUsize::new(0);
    let attempt = || async {
        let status = match request().await {
            Err(kube::Error::Api(status)) => status,
            other => return other.map(Ok),
        };
        Ok(Err(match status.code {
            404 => RequestError::NotFound(status),
            409 => RequestError::Conflict(status),
            410 => RequestError::Other(ClusterError::Expired),
            422 => RequestError::Invalid(status),
            400 => RequestError::Other(ClusterError::Rejected(status.message)),
            // Server-side apply reports a schema violation in the same way as an etcd error.
            500 if status.reason.is_empty() && attempts.fetch_add(1, Ordering::Relaxed) >= 2 => {
                RequestError::Other(ClusterError::Rejected(status.message))
            }
            _ => return Err(kube::Error::Api(status)),
        }))
    };

    let mut cause = ClusterError::Unavailable("the request timed out".into());
    let result = tokio::time::timeout(RETRY_TIME, retry(attempt, |error| cause = error)).await;
    result.unwrap_or(Err(cause)).map_err(RequestError::Other)?
}

/// Converts "not found" to `None`.
pub(crate) fn optional<T>(result: Result<T, RequestError>) -> Result<Option<T>, ClusterError> {
    match result {
        Err(RequestError::NotFound(_)) => Ok(None),
        other => Ok(Some(other?)),
    }
}

/// Returns a string in `metadata`, or an empty one.
pub(crate) fn metadata<'a>(object: &'a Value, field: &str) -> &'a str {
    object["metadata"][field].as_str().unwrap_or_default()
}

#[derive(Clone, Copy)]
enum Verb<'a> {
    Get(&'a str),
    List(&'a ListParams),
    ListMetadata(&'a ListParams),
    Create(&'a Value),
    DryRunCreate(&'a Value),
    Update(&'a Value),
    Apply(&'a Value, &'a PatchParams),
    Merge(&'a str, &'a Value, &'a PatchParams),
    Delete(&'a str, &'a DeleteParams),
}

/// The objects of one resource, in one namespace or in all.
pub(crate) struct Collection {
    client: Client,
    path: Request,
}

impl Collection {
    pub fn new(client: &Client, api_version: &str, plural: &str, namespace: &str) -> Self {
        let root = if api_version.contains('/') {
            "apis"
        } else {
            "api"
        };
        let path = match namespace {
            "" => format!("/{root}/{api_version}/{plural}"),
            _ => format!("/{root}/{api_version}/namespaces/{namespace}/{plural}"),
        };
        Collection {
            client: client.clone(),
            path: Request::new(path),
        }
    }

    pub async fn get(&self, name: &str) -> Result<Option<Value>, ClusterError> {
        optional(self.send(Verb::Get(name)).await)
    }

    /// Visits the metadata of each object that matches a label selector, at least once.
    pub async fn list(
        &self,
        selector: &str,
        visit: impl FnMut(&Value),
    ) -> Result<(), ClusterError> {
        self.list_pages(
            ListParams::default().labels(selector),
            |params| Verb::ListMetadata(params),
            visit,
        )
        .await
    }

    /// Like [`list`](Self::list), with whole objects.
    pub async fn list_objects(
        &self,
        selector: &str,
        visit: impl FnMut(&Value),
    ) -> Result<(), ClusterError> {
        self.list_pages(
            ListParams::default().labels(selector),
            |params| Verb::List(params),
            visit,
        )
        .await
    }

    /// Visits whole objects or their metadata, with any selector and page size.
    pub async fn list_with(
        &self,
        params: ListParams,
        is_whole: bool,
        visit: impl FnMut(&Value),
    ) -> Result<(), ClusterError> {
        if is_whole {
            self.list_pages(params, |it| Verb::List(it), visit).await
        } else {
            self.list_pages(params, |it| Verb::ListMetadata(it), visit)
                .await
        }
    }

    /// Returns the objects that match a field selector.
    pub async fn find(&self, fields: &str) -> Result<Vec<Value>, ClusterError> {
        let (params, mut found) = (ListParams::default().fields(fields), Vec::new());
        self.list_pages(
            params,
            |params| Verb::List(params),
            |it| found.push(it.clone()),
        )
        .await?;
        Ok(found)
    }

    /// Returns the log of a Pod. An unreachable node is not waited for.
    pub async fn log(&self, name: &str, params: &LogParams) -> Option<String> {
        let request = self.client.request_text(self.path.logs(name, params).ok()?);
        tokio::time::timeout(LOG_TIME, Box::pin(request))
            .await
            .ok()?
            .ok()
    }

    async fn list_pages(
        &self,
        mut params: ListParams,
        verb: fn(&ListParams) -> Verb<'_>,
        mut visit: impl FnMut(&Value),
    ) -> Result<(), ClusterError> {
        params.limit.get_or_insert(PAGE_SIZE);
        let mut relists = 0;
        loop {
            let page = match self.send(verb(&params)).await {
                Err(RequestError::Other(ClusterError::Expired)) => {
                    if relists == MAX_RELISTS {
                        return Err(ClusterError::Unavailable("a list keeps expiring".into()));
                    }
                    relists += 1;
                    params.continue_token = None;
                    continue;
                }
                page => page?,
            };

            page["items"]
                .as_array()
                .into_iter()
                .flatten()
                .for_each(&mut visit);

            match metadata(&page, "continue") {
                "" => return Ok(()),
                token => params.continue_token = Some(token.into()),
            }
        }
    }

    /// Replaces an object at its resource version, or creates it if it has none.
    pub async fn save(&self, object: &Value) -> Result<Value, RequestError> {
        match metadata(object, "resourceVersion") {
            "" => self.send(Verb::Create(object)).await,
            _ => self.send(Verb::Update(object)).await,
        }
    }

    pub async fn apply(&self, object: &Value, params: &PatchParams) -> Result<Value, RequestError> {
        self.send(Verb::Apply(object, params)).await
    }

    /// Sends a JSON merge patch.
    pub async fn merge(
        &self,
        name: &str,
        patch: &Value,
        dry_run: bool,
    ) -> Result<Value, RequestError> {
        let mut params = PatchParams::apply(FIELD_MANAGER);
        params.dry_run = dry_run;
        self.send(Verb::Merge(name, patch, &params)).await
    }

    pub async fn dry_run_create(&self, object: &Value) -> Result<Value, RequestError> {
        self.send(Verb::DryRunCreate(object)).await
    }

    /// Deletes an object, unless it was replaced or changed after `live` was read.
    pub async fn delete(&self, live: &Value) -> Result<(), RequestError> {
        let params = DeleteParams::background().preconditions(Preconditions {
            uid: Some(metadata(live, "uid").into()),
            resource_version: Some(metadata(live, "resourceVersion").into()),
        });
        match self
            .send(Verb::Delete(metadata(live, "name"), &params))
            .await
        {
            Ok(_) | Err(RequestError::NotFound(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    async fn send(&self, verb: Verb<'_>) -> Result<Value, RequestError> {
        Box::pin(send(|| self.send_once(verb))).await
    }

    async fn send_once(&self, verb: Verb<'_>) -> kube::Result<Value> {
        let post = PostParams {
            dry_run: matches!(verb, Verb::DryRunCreate(_)),
            field_manager: Some(FIELD_MANAGER.into()),
        };

        let path = &self.path;
        let request = match verb {
            Verb::Get(name) => path.get(name, &GetParams::default()),
            Verb::List(params) => path.list(params),
            Verb::ListMetadata(params) => path.list_metadata(params),
            Verb::Create(object) | Verb::DryRunCreate(object) => {
                path.create(&post, object.to_string().into())
            }
            Verb::Update(object) => {
                path.replace(metadata(object, "name"), &post, object.to_string().into())
            }
            Verb::Apply(object, params) => {
                path.patch(metadata(object, "name"), params, &Patch::Apply(object))
            }
            Verb::Merge(name, patch, params) => path.patch(name, params, &Patch::Merge(patch)),
            Verb::Delete(name, params) => path.delete(name, params),
        };

        let mut result = self
            .client
            .request(request.map_err(kube::Error::BuildRequest)?)
            .await;
        if let Err(kube::Error::Api(status)) = &mut result
            && !matches!(verb, Verb::Get(_) | Verb::List(_) | Verb::ListMetadata(_))
        {
            if path.url_path.ends_with("/secrets") && status.code != 404 {
                status.message = describe_secret_error(status);
            }
            if matches!(status.reason.as_str(), "InternalError" | "Timeout") {
                status.message = format!("{}; {WEBHOOK_HELP}", status.message);
            }
        }

        result
    }
}

/// Describes a failed write without its message. Validation and admission can quote a Secret's
/// values in any encoding.
fn describe_secret_error(status: &Status) -> String {
    let mut message = format!(
        "cannot write the Secret: status {} {}",
        status.code, status.reason
    );
    message.truncate(message.trim_end().len());
    let causes = status.details.iter().flat_map(|details| &details.causes);
    for cause in causes.filter(|cause| !cause.field.is_empty()) {
        message += &format!(", {} at `{}`", cause.reason, cause.field);
    }
    message + " (the server's message is hidden because it can contain values)"
}
