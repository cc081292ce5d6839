//! The comment APIs of GitHub, GitLab, and Gitea or Forgejo.

use std::path::Path;
use std::time::Duration;

use engine::Error;
use serde_json::{Value, json};
use source::http::{Client, Method, NetworkLimits, Reply, Request};
use source::internal::next_page;
use source::url::Url;

const PAGE_SIZE: usize = 100;
const MAX_PAGES: usize = 100;
const MAX_RESPONSE_BYTES: u64 = 64 << 20;

/// The number of times that a request is repeated after a rate limit, or a comment is looked for.
const RETRIES: u32 = 3;
const PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, PartialEq)]
enum Service {
    GitHub,
    GitLab,
    /// Gitea and its fork Forgejo, which have GitHub's variables and API paths.
    Gitea,
}

/// The pull or merge request of the current CI job.
pub struct MergeRequest {
    service: Service,
    api: Url,
    /// The URL that lists and creates comments.
    comments: Url,
    /// The URL of one comment, without its ID.
    comment: Url,
    authorization: String,
    /// Retries temporary failures. Reading and replacing a comment are safe to repeat.
    client: Client,
    /// Sends a request once, because repeating a `POST` could create a second comment.
    single_try: Client,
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
            let api = variable("GITHUB_API_URL")
                .ok_or_else(|| outside_ci("neither CI_API_V4_URL nor GITHUB_API_URL is set"))?;
            let Some(number) = pull_request_number()? else {
                return Ok(None);
            };
            let issues = format!("repos/{}/issues", required("GITHUB_REPOSITORY")?);
            let service = match api.trim_end_matches('/').ends_with("/api/v1") {
                true => Service::Gitea,
                false => Service::GitHub,
            };
            (
                service,
                api,
                format!("{issues}/{number}/comments"),
                format!("{issues}/comments"),
            )
        };
        let token = variable("FLUXLINT_TOKEN")
            .ok_or_else(|| Error::new("FLUXLINT_TOKEN is not set").help(service.token_help()))?;
        let api = Url::parse(&api).map_err(|cause| failure().because(cause))?;
        let once = NetworkLimits {
            tries: 1,
            ..NetworkLimits::default()
        };
        Ok(Some(MergeRequest {
            service,
            comments: api.below(&comments),
            comment: api.below(&comment),
            api,
            authorization: format!("Bearer {}", token.trim()),
            client: Client::new(NetworkLimits::default(), false),
            single_try: Client::new(once, false),
        }))
    }

    /// Returns the ID of the comment that starts with `marker` and belongs to the token's user.
    pub fn find_comment(&self, marker: &str) -> Result<Option<i64>, Error> {
        let user = self.user_id()?;
        let mut page = self
            .comments
            .join(&format!("?per_page={PAGE_SIZE}"))
            .map_err(|cause| failure().because(cause))?;
        for _ in 0..MAX_PAGES {
            let reply = self.send(Method::GetOrPost, &page, None)?;
            let Value::Array(comments) = self.decode(&reply)? else {
                return Err(failure().because("the response is not a list of comments"));
            };
            let own = comments.iter().find(|comment| {
                comment["body"]
                    .as_str()
                    .is_some_and(|body| body.starts_with(marker))
                    && is_written_by(comment, user)
            });
            if let Some(comment) = own {
                return Ok(Some(id_of(comment)?));
            }
            // A page's length means nothing: GitLab filters its pages, and Gitea has only one.
            match next_page(&reply, &self.api).map_err(|cause| failure().because(cause))? {
                Some(next) => page = next,
                None => return Ok(None),
            }
        }
        Err(failure().because(format!("there are more than {MAX_PAGES} pages of comments")))
    }

    /// Adds a comment whose body starts with `marker`.
    pub fn create_comment(&self, marker: &str, body: &str) -> Result<(), Error> {
        let error = match self.send(Method::GetOrPost, &self.comments, Some(body)) {
            Ok(reply) if reply.status < 500 => return self.decode(&reply).map(drop),
            Ok(reply) => self.status_error(&reply),
            Err(error) => error,
        };
        // A gateway can give up on a request that the service still completes, even later. So the
        // comment's absence does not make it safe to send the request again.
        for _ in 0..RETRIES {
            std::thread::sleep(PAUSE);
            match self.find_comment(marker) {
                Ok(Some(_)) => return Ok(()),
                Ok(None) => {}
                Err(_) => break,
            }
        }
        Err(error.help("run the job again, which creates or updates the comment"))
    }

    /// Replaces the body of a comment.
    pub fn update_comment(&self, id: i64, body: &str) -> Result<(), Error> {
        let method = match self.service {
            Service::GitHub | Service::Gitea => Method::Patch,
            Service::GitLab => Method::Put,
        };
        let reply = self.send(method, &self.comment.below(&id.to_string()), Some(body))?;
        self.decode(&reply).map(drop)
    }

    /// Returns the token's user. The token of a GitHub workflow or app may not ask for it.
    fn user_id(&self) -> Result<Option<i64>, Error> {
        let reply = self.send(Method::GetOrPost, &self.api.below("user"), None)?;
        if self.service == Service::GitHub && reply.status == 403 {
            return Ok(None);
        }
        id_of(&self.decode(&reply)?).map(Some)
    }

    fn send(&self, method: Method, url: &Url, body: Option<&str>) -> Result<Reply, Error> {
        let content = body.map(|body| json!({ "body": body }).to_string());
        let request = Request {
            content: content
                .as_ref()
                .map(|json| ("application/json", json.as_bytes())),
            headers: &[("authorization", &self.authorization)],
            stays: true,
            ..Request::new(url, MAX_RESPONSE_BYTES)
        };
        let creates = method == Method::GetOrPost && body.is_some();
        let client = if creates {
            &self.single_try
        } else {
            &self.client
        };
        let mut retries = 0;
        loop {
            let result = client.send_as(method, &request);
            // A rate limit rejects a request before it has any effect.
            let pause = match &result {
                Ok(reply) if reply.status == 403 => github_rate_limit(reply),
                Err(source::Error::RateLimited { after, .. }) if creates => {
                    Some(after.map_or(PAUSE, Duration::from_secs))
                }
                _ => None,
            };
            let Some(pause) = pause else {
                return result.map_err(|cause| failure().because(cause));
            };
            if retries == RETRIES || pause > LONGEST_PAUSE {
                let cause = format!("{} limits the rate of requests", url.bare());
                return Err(failure().because(cause).help("run the job again later"));
            }
            std::thread::sleep(pause);
            retries += 1;
        }
    }

    fn decode(&self, reply: &Reply) -> Result<Value, Error> {
        if !reply.is_success() {
            return Err(self.status_error(reply));
        }
        serde_json::from_slice(&reply.body).map_err(|cause| failure().because(cause))
    }

    fn status_error(&self, reply: &Reply) -> Error {
        let error = failure().because(format!(
            "{} returned status {}",
            reply.url.bare(),
            reply.status
        ));
        match reply.status {
            401 | 403 | 404 => error.help(self.service.token_help()),
            _ => error,
        }
    }
}

/// Returns the time to wait if a 403 is a rate limit, and not a missing permission.
fn github_rate_limit(reply: &Reply) -> Option<Duration> {
    let number = |name| reply.header(name)?.trim().parse::<u64>().ok();
    if let Some(seconds) = number("retry-after") {
        return Some(Duration::from_secs(seconds));
    }
    // This limit lasts for up to an hour.
    (number("x-ratelimit-remaining") == Some(0)).then_some(Duration::MAX)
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
            Service::Gitea => {
                "set FLUXLINT_TOKEN to the workflow's token, or to an access token with the scopes `write:issue` and `read:user`; workflows of pull requests from forks cannot write"
            }
        }
    }
}

/// Returns the ID of a user or comment. The user of Gitea's workflows has the ID -2.
fn id_of(object: &Value) -> Result<i64, Error> {
    let id = object["id"].as_i64();
    id.ok_or_else(|| failure().because("the response has no `id`"))
}

/// Checks the author, because anyone can write a comment with the marker and edit it later.
fn is_written_by(comment: &Value, user: Option<i64>) -> bool {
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
    variable(name).ok_or_else(|| outside_ci(&format!("{name} is not set")))
}

fn outside_ci(problem: &str) -> Error {
    Error::new(problem).help("run this command in a CI job of GitHub, GitLab, Forgejo or Gitea")
}

fn failure() -> Error {
    Error::new("cannot post the comment")
}
