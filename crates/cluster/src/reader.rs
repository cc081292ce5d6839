//! Blocking access to a cluster that can only read.

use std::time::Duration;

use kube::api::{GetParams, ListParams};
use kube::core::Request;
use serde_json::Value;
use tokio::runtime::{Builder, Runtime};
use tokio::time::{Instant, timeout_at};

use crate::connection::Connection;
use crate::request::Collection;
use crate::retry::retry_if_busy;
use crate::{ClusterError, ConnectOptions};

/// A page is in memory as a whole, and each ConfigMap in it can have a megabyte.
const PAGE_SIZE: u32 = 50;

/// A connection without a method that writes.
pub struct Reader {
    connection: Connection,
    executor: Executor,
}

/// A request for a list.
pub struct ListQuery<'a> {
    /// The group and version.
    pub api_version: &'a str,
    /// The name of the resource.
    pub plural: &'a str,
    /// The namespace, or the empty string for all.
    pub namespace: &'a str,
    /// A field selector, which may be empty.
    pub fields: &'a str,
    /// Whether more than the metadata is needed.
    pub is_whole: bool,
}

impl Reader {
    /// Loads the credentials. All requests together must finish within `timeout`.
    ///
    /// # Errors
    ///
    /// Fails if the kubeconfig is missing or invalid.
    pub fn open(options: &ConnectOptions, timeout: Duration) -> Result<Self, ClusterError> {
        let runtime = Builder::new_current_thread().enable_all().build();
        let executor = Executor {
            runtime: Some(runtime.map_err(|error| ClusterError::Configuration(error.to_string()))?),
            deadline: Instant::now() + timeout,
        };
        let connection = executor.run(Connection::open(options))?;
        Ok(Reader {
            connection,
            executor,
        })
    }

    /// Returns the server and the context.
    pub fn description(&self) -> &str {
        &self.connection.description
    }

    /// Returns a document of the API's discovery, such as `/apis`. Returns `None` if the server
    /// has no answer, as for an aggregated API whose pods are down.
    ///
    /// # Errors
    ///
    /// Fails at once if the server is unreachable.
    pub fn discover(&self, path: &str) -> Result<Option<Value>, ClusterError> {
        let (parent, name) = path.rsplit_once('/').unwrap_or_default();
        let send = || async {
            let request = Request::new(parent).get(name, &GetParams::default());
            let request = request.map_err(kube::Error::BuildRequest)?;
            self.connection.client.request::<Value>(request).await
        };

        self.executor.run(async {
            match retry_if_busy(send).await {
                Err(kube::Error::Api(status)) if matches!(status.code, 403 | 404 | 503) => Ok(None),
                result => Ok(Some(result?)),
            }
        })
    }

    /// Visits each object of a list at least once, page by page.
    ///
    /// # Errors
    ///
    /// Fails if any page is unavailable or forbidden.
    pub fn list(
        &self,
        query: &ListQuery<'_>,
        visit: &mut dyn FnMut(&Value),
    ) -> Result<(), ClusterError> {
        let client = &self.connection.client;
        let collection = Collection::new(client, query.api_version, query.plural, query.namespace);
        let params = ListParams::default().fields(query.fields).limit(PAGE_SIZE);
        self.executor
            .run(collection.list_with(params, query.is_whole, visit))
    }
}

struct Executor {
    /// `None` only while it is dropped.
    runtime: Option<Runtime>,
    deadline: Instant,
}

impl Executor {
    fn run<T>(
        &self,
        future: impl Future<Output = Result<T, ClusterError>>,
    ) -> Result<T, ClusterError> {
        let limited = async { timeout_at(self.deadline, future).await.ok() };
        let result = self
            .runtime
            .as_ref()
            .and_then(|runtime| runtime.block_on(limited));
        result.unwrap_or_else(|| {
            Err(ClusterError::Unavailable(
                "the time limit has passed".into(),
            ))
        })
    }
}

impl Drop for Executor {
    fn drop(&mut self) {
        // Dropping the runtime would wait for a hanging exec plugin.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
