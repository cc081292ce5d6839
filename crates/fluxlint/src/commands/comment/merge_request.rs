//! The comment APIs of GitHub and GitLab.

use std::path::Path;

use engine::Error;
use serde_json::{Value, json};
use source::http::{Client, Method, NetworkLimits, Reply, Request};
use source::url::Url;

const PAGE_SIZE: usize = 100;
const MAX_PAGES: usize = 100;
const MAX_RESPONSE_BYTES: u64 = 64 << 20;

#[derive(Clone, Copy, PartialEq)]
enum Service {
    GitHub,
    GitLab,
}

/// The pull or merge request of the current CI job.
pub struct MergeRequest {
    service: Service,
    api: String,
    /// The API path that lists and creates comments.
    comments: String,
    /// The API path of one comment, without its ID.
    comment: String,
    authorization: String,
    client: Client,
}

impl MergeRequest {
    /// Reads the CI service's variables. Returns `None` for other jobs, such as those of a push.
    pub fn from_environment() -> Result<Option<Self>, Error> {
        let (service, api, comments, comment) = if let Some(api) = variable("CI_API_V4_URL") {
            let Some(number) = variable("CI_MERGE_REQUEST_IID") else {
                return Ok(None);
            };
            let project = required("CI_MERGE_REQUEST_PROJECT_ID")?;
            let notes = format!("projects/{project}/merge_requests/{number}/notes");
            (Service::GitLab, api, notes.clone(), notes)
        } else {
            let api = required("GITHUB_API_URL")?;
            let Some(number) = pull_request_number()? else {
                return Ok(None);
            };
            let issues = format!("repos/{}/issues", required("GITHUB_REPOSITORY")?);
            (
                Service::GitHub,
                api,
                format!("{issues}/{number}/comments"),
                format!("{issues}/comments"),
            )
        };
        let token = variable("FLUXLINT_TOKEN")
            .ok_or_else(|| Error::new("FLUXLINT_TOKEN is not set").help(service.token_help()))?;
        // A retried request could create a second comment.
        let limits = NetworkLimits {
            tries: 1,
            ..NetworkLimits::default()
        };
        Ok(Some(MergeRequest {
            service,
            api,
            comments,
            comment,
            authorization: format!("Bearer {}", token.trim()),
            client: Client::new(limits, false),
        }))
    }

    /// Returns the ID of the comment that starts with `marker` and belongs to the token's user.
    pub fn find_comment(&self, marker: &str) -> Result<Option<u64>, Error> {
        let user = self.user_id()?;
        for page in 1..=MAX_PAGES {
            let path = format!("{}?per_page={PAGE_SIZE}&page={page}", self.comments);
            let Value::Array(comments) = self.call(Method::GetOrPost, &path, None)? else {
                return Err(failure().because("the response is not a list of comments"));
            };
            let own = comments.iter().find(|comment| {
                comment["body"]
                    .as_str()
                    .is_some_and(|body| body.starts_with(marker))
                    && is_written_by(comment, user)
            });
            if own.is_some() || comments.len() < PAGE_SIZE {
                return Ok(own.and_then(|comment| comment["id"].as_u64()));
            }
        }
        Err(failure().because(format!(
            "there are more than {} comments",
            MAX_PAGES * PAGE_SIZE
        )))
    }

    /// Adds a comment.
    pub fn create_comment(&self, body: &str) -> Result<(), Error> {
        self.call(Method::GetOrPost, &self.comments, Some(body))
            .map(drop)
    }

    /// Replaces the body of a comment.
    pub fn update_comment(&self, id: u64, body: &str) -> Result<(), Error> {
        let method = match self.service {
            Service::GitHub => Method::Patch,
            Service::GitLab => Method::Put,
        };
        self.call(method, &format!("{}/{id}", self.comment), Some(body))
            .map(drop)
    }

    /// Returns the token's user. The token of a GitHub workflow or app may not ask for it.
    fn user_id(&self) -> Result<Option<u64>, Error> {
        let reply = self.send(Method::GetOrPost, "user", None)?;
        if self.service == Service::GitHub && reply.status == 403 {
            return Ok(None);
        }
        Ok(self.decode(&reply)?["id"].as_u64())
    }

    fn call(&self, method: Method, path: &str, body: Option<&str>) -> Result<Value, Error> {
        self.decode(&self.send(method, path, body)?)
    }

    fn send(&self, method: Method, path: &str, body: Option<&str>) -> Result<Reply, Error> {
        let url = Url::parse(&format!("{}/{path}", self.api.trim_end_matches('/')))
            .map_err(|cause| failure().because(cause))?;
        let content = body.map(|body| json!({ "body": body }).to_string());
        let request = Request {
            content: content
                .as_ref()
                .map(|json| ("application/json", json.as_bytes())),
            headers: &[("authorization", &self.authorization)],
            stays: true,
            ..Request::new(&url, MAX_RESPONSE_BYTES)
        };
        self.client
            .send_as(method, &request)
            .map_err(|cause| failure().because(cause))
    }

    fn decode(&self, reply: &Reply) -> Result<Value, Error> {
        if reply.is_success() {
            return serde_json::from_slice(&reply.body).map_err(|cause| failure().because(cause));
        }
        let error = failure().because(format!(
            "{} returned status {}",
            reply.url.bare(),
            reply.status
        ));
        Err(match reply.status {
            401 | 403 | 404 => error.help(self.service.token_help()),
            _ => error,
        })
    }
}

impl Service {
    fn token_help(self) -> &'static str {
        match self {
            Service::GitHub => {
                "set FLUXLINT_TOKEN to a token with `pull-requests: write`; workflows of pull requests from forks have none"
            }
            Service::GitLab => {
                "set FLUXLINT_TOKEN to an access token with the `api` scope; CI_JOB_TOKEN cannot write comments"
            }
        }
    }
}

/// Checks the author, because anyone can write a comment with the marker and edit it later.
fn is_written_by(comment: &Value, user: Option<u64>) -> bool {
    let author = comment.get("author").unwrap_or(&comment["user"]);
    match user {
        Some(id) => author["id"] == id,
        None => author["type"] == "Bot",
    }
}

fn pull_request_number() -> Result<Option<u64>, Error> {
    let path = required("GITHUB_EVENT_PATH")?;
    let event: Value = serde_json::from_str(&super::read(Path::new(&path))?)
        .map_err(|cause| Error::new(format!("invalid workflow event in {path}")).because(cause))?;
    Ok(event["pull_request"]["number"].as_u64())
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn required(name: &str) -> Result<String, Error> {
    variable(name).ok_or_else(|| {
        Error::new(format!("{name} is not set"))
            .help("run this command in GitHub Actions or GitLab CI")
    })
}

fn failure() -> Error {
    Error::new("cannot post the comment")
}
