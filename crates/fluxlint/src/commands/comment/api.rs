//! Sends requests to the REST APIs of GitHub, GitLab, and Gitea or Forgejo.

use std::fmt::Display;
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
pub const RETRIES: u32 = 3;
pub const PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, PartialEq)]
pub enum Service {
    GitHub,
    GitLab,
    /// Gitea and its fork Forgejo, which have GitHub's variables and API paths.
    Gitea,
}

/// The reason for the requests, which decides what the token must be allowed to do.
#[derive(Clone, Copy, PartialEq)]
pub enum Purpose {
    Post,
    ReadApprovals,
}

impl Purpose {
    pub fn failure(self, cause: impl Display) -> Error {
        let message = match self {
            Purpose::Post => "cannot post the comment",
            Purpose::ReadApprovals => "cannot read the approvals",
        };
        Error::new(message).because(cause)
    }

    pub fn token_help(self, service: Service) -> &'static str {
        match (self, service) {
            (Purpose::Post, Service::GitHub) => {
                "set FLUXLINT_TOKEN to a token with `pull-requests: write`; workflows of pull requests from forks have none"
            }
            (Purpose::Post, Service::GitLab) => {
                "set FLUXLINT_TOKEN to an access token with the `api` scope; CI_JOB_TOKEN cannot write comments"
            }
            (Purpose::Post, Service::Gitea) => {
                "set FLUXLINT_TOKEN to the workflow's token, or to an access token with the scopes `write:issue` and `read:user`; workflows of pull requests from forks cannot write"
            }
            (Purpose::ReadApprovals, Service::GitHub) => {
                "set FLUXLINT_TOKEN to the workflow's token, and give the job the permission `pull-requests: read`"
            }
            (Purpose::ReadApprovals, Service::GitLab) => {
                "set FLUXLINT_TOKEN to an access token with the Reporter role and the `api` or `read_api` scope; CI_JOB_TOKEN cannot list members"
            }
            (Purpose::ReadApprovals, Service::Gitea) => {
                "set FLUXLINT_TOKEN to the workflow's token, or to an access token with the scopes `read:issue` and `read:repository`"
            }
        }
    }
}

/// An authenticated client of a service.
pub struct Api {
    pub service: Service,
    purpose: Purpose,
    root: Url,
    authorization: String,
    /// Retries temporary failures. Reading and replacing a comment are safe to repeat.
    client: Client,
    /// Sends a request once, because repeating a `POST` could create a second comment.
    single_try: Client,
}

impl Api {
    pub fn new(service: Service, url: &str, token: &str, purpose: Purpose) -> Result<Self, Error> {
        let once = NetworkLimits {
            tries: 1,
            ..NetworkLimits::default()
        };
        Ok(Api {
            service,
            purpose,
            root: Url::parse(url).map_err(|cause| purpose.failure(cause))?,
            authorization: format!("Bearer {}", token.trim()),
            client: Client::new(NetworkLimits::default(), false),
            single_try: Client::new(once, false),
        })
    }

    /// Requests a path. The reply can have any status.
    pub fn get(&self, path: &str) -> Result<Reply, Error> {
        self.send(Method::GetOrPost, &self.root.below(path), None)
    }

    /// Sends the text of a comment to a path. The reply can have any status.
    pub fn send_comment(&self, method: Method, path: &str, body: &str) -> Result<Reply, Error> {
        self.send(method, &self.root.below(path), Some(body))
    }

    /// Returns the items on all pages of a list.
    pub fn list(&self, path: &str) -> Result<Vec<Value>, Error> {
        let mut items = Vec::new();
        self.find(path, |item| {
            items.push(item.clone());
            false
        })?;
        Ok(items)
    }

    /// Returns the first item of a list that matches, and requests no further pages.
    pub fn find(
        &self,
        path: &str,
        mut is_match: impl FnMut(&Value) -> bool,
    ) -> Result<Option<Value>, Error> {
        let separator = if path.contains('?') { '&' } else { '?' };
        let mut page = self
            .root
            .below(&format!("{path}{separator}per_page={PAGE_SIZE}"));
        for _ in 0..MAX_PAGES {
            let reply = self.send(Method::GetOrPost, &page, None)?;
            let Value::Array(items) = self.decode(&reply)? else {
                return Err(self.failure(format!("{} did not return a list", page.bare())));
            };
            if let Some(item) = items.into_iter().find(&mut is_match) {
                return Ok(Some(item));
            }

            // A page's length means nothing: GitLab filters its pages, and Gitea has only one.
            match next_page(&reply, &self.root).map_err(|cause| self.failure(cause))? {
                Some(next) => page = next,
                None => return Ok(None),
            }
        }
        Err(self.failure(format!("{} has more than {MAX_PAGES} pages", page.bare())))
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
                return result.map_err(|cause| self.failure(cause));
            };

            if retries == RETRIES || pause > LONGEST_PAUSE {
                let cause = format!("{} limits the rate of requests", url.bare());
                return Err(self.failure(cause).help("run the job again later"));
            }
            std::thread::sleep(pause);
            retries += 1;
        }
    }

    /// Returns the JSON of a successful reply.
    pub fn decode(&self, reply: &Reply) -> Result<Value, Error> {
        if !reply.is_success() {
            return Err(self.status_error(reply));
        }
        serde_json::from_slice(&reply.body).map_err(|cause| self.failure(cause))
    }

    /// Returns the ID of a user, team or comment. The user of Gitea's workflows has the ID -2.
    pub fn id_of(&self, object: &Value) -> Result<i64, Error> {
        let id = object["id"].as_i64();
        id.ok_or_else(|| self.failure("the response has no `id`"))
    }

    pub fn status_error(&self, reply: &Reply) -> Error {
        let (url, status) = (reply.url.bare(), reply.status);
        let error = self.failure(format!("{url} returned status {status}"));
        match status {
            401 | 403 | 404 => error.help(self.purpose.token_help(self.service)),
            _ => error,
        }
    }

    pub fn failure(&self, cause: impl Display) -> Error {
        self.purpose.failure(cause)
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
