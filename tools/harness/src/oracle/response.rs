//! The oracle's response. `oracle/README.md` describes the fields.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A response: either `error` or the fields of the operation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Response {
    /// A string, or a list with one item per document.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<Value>,
    /// The resources of a build.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub objects: Option<Vec<Value>>,
    /// The kustomization file of a Flux build.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub manifest: Option<String>,
    /// The responses to a batch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answers: Option<Vec<Response>>,
    /// Upstream's message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The step that failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    /// The libraries panicked.
    #[serde(skip_serializing_if = "is_false")]
    pub panic: bool,
    /// The worker process crashed.
    #[serde(skip_serializing_if = "is_false")]
    pub crash: bool,
    /// The request timed out.
    #[serde(skip_serializing_if = "is_false")]
    pub timeout: bool,
}

fn is_false(value: &bool) -> bool {
    !value
}

impl Response {
    /// Creates an error response.
    pub fn failed(message: impl Into<String>) -> Self {
        Response {
            error: Some(message.into()),
            ..Response::default()
        }
    }

    /// Returns the output as a string, or upstream's error.
    pub fn text(&self) -> Result<&str, &str> {
        match (&self.error, &self.output) {
            (Some(error), _) => Err(error),
            (None, Some(Value::String(text))) => Ok(text),
            (None, _) => Err("the output is not a string"),
        }
    }

    /// Returns one output item per document, or upstream's error.
    pub fn items(&self) -> Result<&[Value], &str> {
        match (&self.error, &self.output) {
            (Some(error), _) => Err(error),
            (None, Some(Value::Array(items))) => Ok(items),
            (None, _) => Err("the output is not a list"),
        }
    }
}
