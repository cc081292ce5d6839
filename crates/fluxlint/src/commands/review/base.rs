//! Chooses the two sides of a review.

use engine::internal::{is_own_base, own_tree};
use engine::{Error, Project};

use super::upgrade;
use crate::cli::ReviewArgs;

/// GitLab's variables with the target of a merge request. The diff base can be older than the merge
/// that a merged results pipeline checks out.
const GITLAB_TARGETS: [&str; 2] = [
    "CI_MERGE_REQUEST_TARGET_BRANCH_SHA",
    "CI_MERGE_REQUEST_DIFF_BASE_SHA",
];

/// Returns the revision to compare with, or `None` for an upgrade of the same tree.
pub fn reference(args: &ReviewArgs, head: &Project) -> Result<Option<String>, Error> {
    if args.base.is_some() || upgrade(args).is_requested() {
        return Ok(args.base.clone());
    }
    let target = github_target().or_else(|| GITLAB_TARGETS.into_iter().find_map(variable));
    if target.is_some() {
        return Ok(target);
    }

    let branch = match default_branch_of_job(head) {
        Some(branch) => branch,
        None => engine::internal::default_base(head)?,
    };
    // After a push to the default branch, that branch is the change itself.
    let before = pushed_range()
        .and_then(|(before, after)| engine::internal::base_of_push(head, &branch, &before, &after));
    Ok(Some(before.unwrap_or(branch)))
}

/// Returns the revision into which a job of GitHub, Forgejo or Gitea would merge its change.
fn github_target() -> Option<String> {
    if is_event("merge_group") {
        // The branch lacks the pull requests ahead in the queue, which have their own reviews.
        return event_field("/merge_group/base_sha");
    }
    variable("GITHUB_BASE_REF").map(|branch| format!("origin/{branch}"))
}

/// Returns the default branch that the CI service names, if the clone has it. A job's checkout has
/// no `origin/HEAD`, and `main` may be just another branch.
fn default_branch_of_job(head: &Project) -> Option<String> {
    // `--rev` can name a merged commit, which is compared with its parent.
    if head.revision().is_some() {
        return None;
    }

    let name =
        event_field("/repository/default_branch").or_else(|| variable("CI_DEFAULT_BRANCH"))?;
    let branch = format!("origin/{name}");
    let repository = vfs::GitRepository::around(head.root()?).ok()?;
    vfs::internal::commit_id(&repository, &branch).map(|_| branch)
}

/// Returns the commits of the branch before and after the push that has started a CI job.
fn pushed_range() -> Option<(String, String)> {
    if is_event("push") {
        return event_field("/before").zip(event_field("/after"));
    }
    variable("CI_COMMIT_BEFORE_SHA").zip(variable("CI_COMMIT_SHA"))
}

/// Fails if the job of a pull request has checked out a branch without the change. The review
/// would be `safe` whatever the pull request does.
pub fn require_change(args: &ReviewArgs, head: &Project, base: &Project) -> Result<(), Error> {
    if upgrade(args).is_requested() || !is_checkout_of_target(args, head, base) || has_edits(head) {
        return Ok(());
    }
    Err(
        Error::new("the job has checked out the target branch, and not the pull request")
            .help("run the workflow on `pull_request` with the default checkout, or fetch the pull request's head and pass it with `--rev`"),
    )
}

fn is_checkout_of_target(args: &ReviewArgs, head: &Project, base: &Project) -> bool {
    // Unlike a merge request on GitLab, a pull request always has commits of its own.
    if args.base.is_none() && github_target().is_some() && is_own_base(head, base) {
        return true;
    }
    // The commit of this event is never the pull request's, and need not be its target either.
    let Some(commit) = variable("GITHUB_SHA").filter(|_| is_event("pull_request_target")) else {
        return false;
    };
    engine::internal::is_contained_in(head, &commit)
}

/// Whether tracked files differ from the checked out commit, as after `git merge --no-commit`.
fn has_edits(head: &Project) -> bool {
    if head.revision().is_some() {
        return false;
    }
    let Ok(committed) = head.base("HEAD") else {
        return false;
    };
    let untracked = engine::internal::untracked(head);
    vfs::internal::changed_paths(committed.tree(), own_tree(head)).is_ok_and(|paths| {
        paths
            .iter()
            .any(|path| untracked.binary_search(path).is_err())
    })
}

fn is_event(name: &str) -> bool {
    variable("GITHUB_EVENT_NAME").is_some_and(|event| event == name)
}

/// Returns the string at a JSON pointer in the event that has started a workflow.
fn event_field(pointer: &str) -> Option<String> {
    let event = std::fs::read(std::env::var_os("GITHUB_EVENT_PATH")?).ok()?;
    let event: serde_json::Value = serde_json::from_slice(&event).ok()?;
    Some(event.pointer(pointer)?.as_str()?.to_owned())
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
