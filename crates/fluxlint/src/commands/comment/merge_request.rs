//! Finds the pull or merge request of a CI job in the job's variables.

use std::path::Path;

use engine::Error;
use serde_json::Value;

use super::api::{Api, Purpose, Service};

/// The pull or merge request of the current CI job.
pub struct MergeRequest {
    pub api: Api,
    /// The API path of the repository into which it would be merged.
    pub repository: String,
    number: u64,
}

impl MergeRequest {
    /// Reads the CI service's variables. Returns `None` if the job has no merge request.
    pub fn from_environment(purpose: Purpose) -> Result<Option<Self>, Error> {
        match variable("CI_API_V4_URL") {
            Some(url) => Self::on_gitlab(&url, purpose),
            None => Self::on_github_or_gitea(purpose),
        }
    }

    /// The pipelines of a merge train have the same variables as those of a merge request.
    fn on_gitlab(url: &str, purpose: Purpose) -> Result<Option<Self>, Error> {
        let Some(number) = variable("CI_MERGE_REQUEST_IID") else {
            return Self::of_push(Push::on_gitlab(), Service::GitLab, url, purpose);
        };
        let number = number
            .parse()
            .map_err(|_| outside_ci("CI_MERGE_REQUEST_IID is not a number"))?;

        Ok(Some(MergeRequest {
            repository: format!("projects/{}", required("CI_MERGE_REQUEST_PROJECT_ID")?),
            number,
            api: connect(Service::GitLab, url, purpose)?,
        }))
    }

    fn on_github_or_gitea(purpose: Purpose) -> Result<Option<Self>, Error> {
        let url = variable("GITHUB_API_URL")
            .ok_or_else(|| outside_ci("neither CI_API_V4_URL nor GITHUB_API_URL is set"))?;
        let service = if url.trim_end_matches('/').ends_with("/api/v1") {
            Service::Gitea
        } else {
            Service::GitHub
        };

        let event = event()?;
        let Some(number) = pull_request_number(&event, purpose)? else {
            return Self::of_push(Push::of_event(&event), service, &url, purpose);
        };

        Ok(Some(MergeRequest {
            repository: format!("repos/{}", required("GITHUB_REPOSITORY")?),
            number,
            api: connect(service, &url, purpose)?,
        }))
    }

    /// Finds the open merge request of a pushed commit, for its approvals only.
    ///
    /// Renovate opens one when the job of its branch fails, and merges only once that job passes too.
    fn of_push(
        push: Option<Push>,
        service: Service,
        url: &str,
        purpose: Purpose,
    ) -> Result<Option<Self>, Error> {
        let Some(push) = push else {
            return Ok(None);
        };
        if purpose != Purpose::ReadApprovals
            || push.branch == push.default_branch
            || variable("FLUXLINT_TOKEN").is_none()
        {
            return Ok(None);
        }

        let api = connect(service, url, purpose)?;
        let (list, key) = match service {
            Service::GitHub | Service::Gitea => ("pulls?state=open", "number"),
            Service::GitLab => ("merge_requests?state=opened", "iid"),
        };
        let found = api.find(&format!("{}/{list}", push.repository), |request| {
            push.is_head_of(request, service)
        })?;

        let number = found.and_then(|request| request[key].as_u64());
        Ok(number.map(|number| MergeRequest {
            api,
            repository: push.repository,
            number,
        }))
    }

    /// Returns the API path that lists and creates comments.
    pub fn comments_path(&self) -> String {
        let (repository, number) = (&self.repository, self.number);
        match self.api.service {
            Service::GitHub | Service::Gitea => format!("{repository}/issues/{number}/comments"),
            Service::GitLab => format!("{repository}/merge_requests/{number}/notes"),
        }
    }

    /// Returns the API path of one comment.
    pub fn comment_path(&self, id: i64) -> String {
        match self.api.service {
            Service::GitHub | Service::Gitea => format!("{}/issues/comments/{id}", self.repository),
            Service::GitLab => format!("{}/{id}", self.comments_path()),
        }
    }
}

/// The push to a branch that has started a job.
struct Push {
    /// The API path of the repository.
    repository: String,
    branch: String,
    default_branch: String,
    commit: String,
}

impl Push {
    fn on_gitlab() -> Option<Self> {
        Some(Push {
            repository: format!("projects/{}", variable("CI_PROJECT_ID")?),
            branch: variable("CI_COMMIT_BRANCH")?,
            default_branch: variable("CI_DEFAULT_BRANCH")?,
            commit: variable("CI_COMMIT_SHA")?,
        })
    }

    fn of_event(event: &Value) -> Option<Self> {
        Some(Push {
            repository: format!("repos/{}", variable("GITHUB_REPOSITORY")?),
            branch: event["ref"].as_str()?.strip_prefix("refs/heads/")?.into(),
            default_branch: event["repository"]["default_branch"].as_str()?.into(),
            commit: event["after"].as_str()?.into(),
        })
    }

    /// Whether a merge request proposes this commit for the branch that the job compares it with.
    fn is_head_of(&self, request: &Value, service: Service) -> bool {
        let (commit, source, target) = match service {
            Service::GitHub | Service::Gitea => (
                &request["head"]["sha"],
                &request["head"]["ref"],
                &request["base"]["ref"],
            ),
            Service::GitLab => (
                &request["sha"],
                &request["source_branch"],
                &request["target_branch"],
            ),
        };
        *commit == self.commit && *source == self.branch && *target == self.default_branch
    }
}

/// Returns the user who wrote a comment. GitLab has another name for the field.
pub fn author_of(comment: &Value) -> &Value {
    comment.get("author").unwrap_or(&comment["user"])
}

fn connect(service: Service, url: &str, purpose: Purpose) -> Result<Api, Error> {
    let token = variable("FLUXLINT_TOKEN")
        .ok_or_else(|| Error::new("FLUXLINT_TOKEN is not set").help(purpose.token_help(service)))?;
    Api::new(service, url, &token, purpose)
}

fn event() -> Result<Value, Error> {
    let path = required("GITHUB_EVENT_PATH")?;
    serde_json::from_str(&super::read(Path::new(&path))?)
        .map_err(|cause| Error::new(format!("invalid workflow event in {path}")).because(cause))
}

fn pull_request_number(event: &Value, purpose: Purpose) -> Result<Option<u64>, Error> {
    // A merge queue needs the pull request's approvals, but must not replace its comment.
    let group = &event["merge_group"];
    if purpose == Purpose::ReadApprovals && group.is_object() {
        let number = group["head_ref"].as_str().and_then(queued_pull_request);
        return number.map(Some).ok_or_else(|| {
            purpose.failure("the `head_ref` of the merge group does not name a pull request")
        });
    }

    Ok(event["pull_request"]["number"].as_u64())
}

/// Returns the number in `refs/heads/gh-readonly-queue/TARGET/pr-NUMBER-COMMIT`.
fn queued_pull_request(head_ref: &str) -> Option<u64> {
    // The name of the target branch can contain slashes, and `pr-`.
    let (_, entry) = head_ref.rsplit_once('/')?;
    let (number, _) = entry.strip_prefix("pr-")?.split_once('-')?;
    number.parse().ok()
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
