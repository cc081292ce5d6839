//! The scripts of the recommended workflows in `docs/ci`, run on a merge request.

use testkit::TempRepo;

use crate::comment::Service;
use crate::comment_approvals::{Forge, Kind};
use crate::common::{ROOT, tree};
use crate::packaging::{gitlab_script, parse, script, theme};

/// A release whose chart is not available offline.
const RELEASE: &str = "\
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: charts, namespace: flux-system}
spec: {interval: 1h, url: 'https://charts.example.org'}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: app, namespace: flux-system}
spec:
  interval: 1h
  chart:
    spec: {chart: app, version: 1.0.0, sourceRef: {kind: HelmRepository, name: charts}}
";

fn claim(name: &str) -> String {
    format!(
        "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {{name: {name}, namespace: default}}\n\
         spec: {{accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 1Gi}}}}}}\n"
    )
}

/// A job whose checkout merges a change of the theme with a target branch that has since deleted
/// the claim `theirs`.
struct Job {
    repo: TempRepo,
    service: Service,
    scratch: TempRepo,
    script: String,
    variables: Vec<(&'static str, String)>,
}

impl Job {
    fn new(is_gitlab: bool) -> Self {
        let repo = tree(&[
            ("cluster/sync.yaml", ROOT),
            ("cluster/theme.yaml", &theme("crimson")),
            ("cluster/ours.yaml", &claim("ours")),
            ("cluster/theirs.yaml", &claim("theirs")),
        ]);
        let fork_point = repo.commit();
        repo.git(&["rm", "-q", "cluster/theirs.yaml"]);
        let target = repo.commit();
        repo.git(&["update-ref", "refs/remotes/origin/main", &target]);
        repo.git(&["checkout", "-q", &fork_point]);
        repo.write("cluster/theme.yaml", theme("indigo"));
        let change = repo.commit();
        repo.git(&["checkout", "-q", &target]);
        repo.git(&["merge", "-q", "--no-edit", &change]);

        let service = Service::start(is_gitlab);
        let scratch = gitlab_script("docs/ci/gitlab.yml");
        let path = |directory: &TempRepo, name| directory.join(name).display().to_string();
        let mut variables = service.environment();
        let script = if is_gitlab {
            variables.extend([
                ("CI_JOB_NAME", "fluxlint".into()),
                ("CI_MERGE_REQUEST_DIFF_BASE_SHA", fork_point),
                ("CI_MERGE_REQUEST_TARGET_BRANCH_SHA", target),
                ("FLUXLINT_CACHE_DIR", path(&repo, ".fluxlint-cache")),
                ("FLUXLINT_ARGS", "--refresh".into()),
            ]);
            path(&scratch, "job.sh")
        } else {
            variables.extend([
                ("GITHUB_BASE_REF", "main".into()),
                ("GITHUB_OUTPUT", path(&scratch, "outputs")),
                ("GITHUB_STEP_SUMMARY", path(&scratch, "summary")),
                ("FLUXLINT_RESTORED", "key".into()),
                ("INPUT_COMMAND", "review".into()),
                ("INPUT_COMMENT", "true".into()),
                ("INPUT_SARIF", "fluxlint.sarif".into()),
            ]);
            "packaging/github/check.sh".into()
        };
        Job {
            repo,
            service,
            scratch,
            script,
            variables,
        }
    }

    /// Runs the script, asserts its exit status, and returns the comments.
    #[track_caller]
    fn run(&self, extra: &[(&str, &str)], status: i32) -> Vec<String> {
        let variables = self.variables.iter().map(|(name, value)| (*name, &**value));
        let env: Vec<_> = variables.chain(extra.iter().copied()).collect();
        let output = script(&self.script, self.repo.path(), &env, &[]).unwrap();
        assert_eq!(output.status.code(), Some(status), "{output:?}");
        self.service.bodies()
    }

    /// Runs the script with another service, asserts its exit status, and returns the job log.
    #[track_caller]
    fn log_on(&self, forge: &Forge, extra: &[(&str, &str)], status: i32) -> String {
        let variables = [self.variables.clone(), forge.environment()].concat();
        let variables = variables.iter().map(|(name, value)| (*name, &**value));
        let env: Vec<_> = variables.chain(extra.iter().copied()).collect();

        let output = script(&self.script, self.repo.path(), &env, &[]).unwrap();
        assert_eq!(output.status.code(), Some(status), "{output:?}");
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    /// Like [`Job::run`], but returns the only comment.
    #[track_caller]
    fn comment(&self, extra: &[(&str, &str)], status: i32) -> String {
        let [comment] = self.run(extra, status).try_into().unwrap();
        comment
    }
}

#[test]
fn one_comment_follows_the_review_of_the_change() {
    if testkit::program("bash").is_none() {
        return;
    }
    for (is_gitlab, report) in [(false, "fluxlint.sarif"), (true, "code-quality.json")] {
        let job = Job::new(is_gitlab);
        let comment = job.comment(&[], 0);
        assert!(comment.contains("indigo") && !comment.contains("theirs"));
        serde_json::from_str::<serde_json::Value>(&job.repo.read(report)).unwrap();
        // The cache and the reports of the first run are not part of the change.
        assert_eq!(job.comment(&[], 0), comment);

        job.repo.git(&["rm", "-q", "cluster/ours.yaml"]);
        let comment = job.comment(&[], 1);
        assert!(comment.contains("unsafe") && comment.contains("default/ours"));

        job.repo.write(".fluxlint.yaml", "entrypoints: [");
        let comment = job.comment(&[], 2);
        assert!(comment.contains("could not run") && !comment.contains("safe"));
    }
}

#[test]
fn a_job_without_merged_results_fetches_the_target() {
    if testkit::program("bash").is_none() {
        return;
    }
    let job = Job::new(true);
    job.repo.git(&["checkout", "-q", "HEAD^2"]);
    job.repo.git(&["remote", "add", "origin", "."]);

    let variables = [
        ("CI_MERGE_REQUEST_TARGET_BRANCH_SHA", ""),
        ("CI_MERGE_REQUEST_TARGET_BRANCH_NAME", "main"),
    ];
    let comment = job.comment(&variables, 0);
    assert!(comment.contains("the merge was reviewed"), "{comment}");
}

#[test]
fn the_action_passes_the_inputs_of_a_review() {
    if testkit::program("bash").is_none() {
        return;
    }
    let job = Job::new(false);
    job.repo.git(&["rm", "-q", "cluster/ours.yaml"]);
    job.repo.write("cluster/release.yaml", RELEASE);
    let accept = ("INPUT_ACCEPT", "\nPersistentVolumeClaim/default/ours\n");
    let allow = ("INPUT_ALLOW_UNPROVEN", "true");
    job.run(&[accept], 1);
    job.run(&[allow], 1);
    // `--refresh`, for the restored cache, conflicts with this flag.
    job.run(&[accept, allow, ("INPUT_ARGS", " --offline")], 0);
    assert!(job.scratch.read("summary").contains("indigo"));

    let comment = job.comment(&[("INPUT_COMMAND", "reveiw")], 2);
    assert!(comment.contains("could not run"));
}

#[test]
fn the_action_reviews_an_entry_of_a_merge_queue_without_a_comment() {
    if testkit::program("bash").is_none() {
        return;
    }

    let job = Job::new(false);
    let base = job.repo.git(&["rev-parse", "origin/main"]);
    let event = serde_json::json!({"merge_group": {"base_sha": base.trim()}});
    job.scratch.write("event.json", event.to_string());

    let path = job.scratch.join("event.json");
    let queue = [
        ("GITHUB_BASE_REF", ""),
        ("GITHUB_EVENT_NAME", "merge_group"),
        ("GITHUB_EVENT_PATH", path.to_str().unwrap()),
    ];
    assert!(job.run(&queue, 0).is_empty());
    assert!(job.scratch.read("summary").contains("indigo"));

    job.repo.git(&["rm", "-q", "cluster/ours.yaml"]);
    assert!(job.run(&queue, 1).is_empty());
}

#[test]
fn gitlab_checks_the_default_branch_without_a_comment() {
    if testkit::program("bash").is_none() {
        return;
    }
    let job = Job::new(true);
    let push = [("CI_MERGE_REQUEST_IID", "")];
    // Only a review fails for deleted data.
    job.repo.git(&["rm", "-q", "cluster/ours.yaml"]);
    assert!(job.run(&push, 0).is_empty());
    job.repo.write("cluster/theme.yaml", "kind: [");
    assert!(job.run(&push, 1).is_empty());
}

/// Returns the first `Fluxlint-Accept:` line of a report that is bound to its change.
pub fn approval_in(report: &str) -> &str {
    let mut lines = report.lines().map(str::trim);
    let line = lines.find(|line| line.starts_with("Fluxlint-Accept: ") && line.contains('@'));
    line.expect(report)
}

#[test]
fn a_comment_approves_the_change_until_it_is_merged() {
    if testkit::program("bash").is_none() {
        return;
    }
    for kind in [Kind::GitHub, Kind::GitLab] {
        let job = Job::new(kind == Kind::GitLab);
        job.repo.git(&["rm", "-q", "cluster/ours.yaml"]);
        let report = job.comment(&[], 1);

        let forge = Forge::start(kind);
        let no_comment = ("INPUT_COMMENT", "false");
        forge.comment("reader", approval_in(&report));
        job.log_on(&forge, &[no_comment], 1);
        forge.comment("writer", approval_in(&report));
        let log = job.log_on(&forge, &[no_comment], 0);
        assert!(log.contains("by writer: accepts"), "{log}");

        let base = job.repo.git(&["rev-parse", "origin/main"]);
        forge.enqueue("refs/heads/gh-readonly-queue/main/pr-7-0a1b2c", base.trim());
        let queue = [
            ("GITHUB_BASE_REF", ""),
            ("GITHUB_EVENT_NAME", "merge_group"),
            ("CI_MERGE_REQUEST_EVENT_TYPE", "merge_train"),
        ];
        job.log_on(&forge, &queue, 0);

        forge.hide_comments();
        let log = job.log_on(&forge, &queue, 1);
        assert!(log.contains("could not read the approvals"), "{log}");
    }
}

#[test]
fn the_shards_on_gitlab_read_the_approvals() {
    if testkit::program("bash").is_none() {
        return;
    }
    let job = Job::new(true);
    job.repo.git(&["rm", "-q", "cluster/ours.yaml"]);
    let report = job.comment(&[], 1);

    let pipeline = parse("docs/ci/gitlab-shards.yml");
    let shard = pipeline.path(&["check", "script"]).unwrap().items()[0].as_str();
    let shard = format!("set -eo pipefail\n{}", shard.unwrap());
    job.scratch.write("job.sh", shard);

    let forge = Forge::start(Kind::GitLab);
    let first = [("CI_NODE_INDEX", "1"), ("CI_NODE_TOTAL", "4")];
    job.log_on(&forge, &first, 1);
    forge.comment("writer", approval_in(&report));
    job.log_on(&forge, &first, 0);
}

/// Stands in for fluxlint, and prints what `review` gets. `$HELP` is the help of `comment`.
#[cfg(unix)]
const RECORDER: &str = r#"#!/bin/sh
case "$*" in
  "comment --help") echo "$HELP" ;;
  "comment --approvals") [ "$HELP" = --approvals ] && [ -n "$FLUXLINT_TOKEN" ] && echo '*@0123456789abcdef' ;;
  review*) echo "token=[$FLUXLINT_TOKEN] $*" ;;
esac
"#;

#[cfg(unix)]
#[test]
fn the_review_gets_the_approvals_but_not_the_token_in_any_version() {
    use std::os::unix::fs::PermissionsExt;

    if testkit::program("bash").is_none() {
        return;
    }
    let bin = tree(&[("fluxlint", RECORDER)]);
    let executable = std::fs::Permissions::from_mode(0o755);
    std::fs::set_permissions(bin.join("fluxlint"), executable).unwrap();
    let path = format!(
        "{}:{}",
        bin.path().display(),
        std::env::var("PATH").unwrap()
    );

    for kind in [Kind::GitHub, Kind::GitLab] {
        let job = Job::new(kind == Kind::GitLab);
        let forge = Forge::start(kind);
        let run = |help| {
            let extra = [("PATH", &*path), ("HELP", help), ("INPUT_SUMMARY", "false")];
            job.log_on(&forge, &extra, 0)
        };
        // A shell must not take the approval for a pattern of file names.
        job.repo.write("file@0123456789abcdef", "");
        job.repo.write("--accept=file@0123456789abcdef", "");

        let log = run("--approvals");
        assert!(log.contains("token=[] review"), "{log}");
        assert!(log.contains("--accept=*@0123456789abcdef"), "{log}");

        let log = run("--id");
        assert!(log.contains("token=[] review") && !log.contains("--accept"));
        assert!(!log.contains("::warning::"), "{log}");
    }
}

#[test]
fn the_branch_of_a_bot_is_reviewed_for_automerge_against_the_default_branch() {
    if testkit::program("bash").is_none() {
        return;
    }
    let pod = |tag: &str| {
        format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{name: shop, namespace: default}}\n\
            spec: {{containers: [{{name: app, image: 'example.org/shop:{tag}'}}]}}\n"
        )
    };

    for is_gitlab in [false, true] {
        let job = Job::new(is_gitlab);
        job.repo.write("cluster/pod.yaml", pod("1.0.0"));
        job.repo
            .write("deps-notes.md", "A pattern of branches matches this file.");
        let base = job.repo.commit();
        job.repo.git(&["branch", "trunk"]);
        job.repo.git(&["remote", "add", "origin", "."]);
        if !is_gitlab {
            job.repo.git(&["fetch", "-q", "origin", "trunk"]);
        }

        // Neither the last push nor the branch `main` differs by the update.
        job.repo.write("cluster/pod.yaml", pod("2.0.0"));
        let before = job.repo.commit();
        job.repo.write("README.md", "A later push.");
        let after = job.repo.commit();
        job.repo
            .git(&["update-ref", "refs/remotes/origin/main", &after]);

        let event = serde_json::json!({"before": before, "after": after, "repository": {"default_branch": "trunk"}});
        job.scratch.write("event.json", event.to_string());
        let event = job.scratch.join("event.json");

        for (branch, status) in [("renovate/shop", 1), ("deps-shop", 1), ("fix/renovate/", 0)] {
            let reference = format!("refs/heads/{branch}");
            let push = if is_gitlab {
                vec![
                    ("CI_MERGE_REQUEST_IID", ""),
                    ("CI_MERGE_REQUEST_DIFF_BASE_SHA", ""),
                    ("CI_MERGE_REQUEST_TARGET_BRANCH_SHA", ""),
                    ("CI_COMMIT_BRANCH", branch),
                    ("CI_DEFAULT_BRANCH", "trunk"),
                ]
            } else {
                vec![
                    ("GITHUB_BASE_REF", ""),
                    ("GITHUB_REF", &reference),
                    ("GITHUB_EVENT_NAME", "push"),
                    ("GITHUB_EVENT_PATH", event.to_str().unwrap()),
                    ("INPUT_COMMAND", "check"),
                ]
            };
            let merge_request = if is_gitlab {
                vec![
                    ("CI_MERGE_REQUEST_TARGET_BRANCH_SHA", base.as_str()),
                    ("CI_MERGE_REQUEST_SOURCE_BRANCH_NAME", branch),
                ]
            } else {
                vec![("GITHUB_BASE_REF", "trunk"), ("GITHUB_HEAD_REF", branch)]
            };

            for mut variables in [push, merge_request] {
                variables.push(("INPUT_AUTOMERGE_BRANCHES", "renovate/ deps-**"));
                variables.push(("FLUXLINT_AUTOMERGE_BRANCHES", "renovate/ deps-**"));
                job.run(&variables, status);
            }
        }
    }
}
