//! `fluxlint comment --approvals`, against loopback models of GitHub, GitLab and Gitea.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use loopback::testing::{ok, serve, status};
use serde_json::{Value, json};
use snapbox::cmd::Command;
use testkit::TempRepo;

use crate::common::{fluxlint, tree};

const TOKEN: &str = "token-for-approvals";
const WORD: &str = "FL-D035@3f9a1c2e7b40a1b2";
const LINE: &str = "Fluxlint-Accept: FL-D035@3f9a1c2e7b40a1b2";

/// The users. Their ID is their index.
const USERS: [&str; 4] = ["owner", "writer", "reader", "stranger"];

const PAGE_SIZE: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    GitHub,
    GitLab,
    Gitea,
}

const KINDS: [Kind; 3] = [Kind::GitHub, Kind::GitLab, Kind::Gitea];

impl Kind {
    fn root(self) -> &'static str {
        match self {
            Kind::GitHub => "/api/v3",
            Kind::GitLab => "/api/v4",
            Kind::Gitea => "/api/v1",
        }
    }

    fn comments(self) -> &'static str {
        match self {
            Kind::GitHub | Kind::Gitea => "/repos/o/r/issues/7/comments",
            Kind::GitLab => "/projects/3/merge_requests/7/notes",
        }
    }
}

#[derive(Default)]
struct State {
    comments: Vec<Value>,
    /// The status and body for a path, or for a path with its query. Any other path gets 404.
    answers: BTreeMap<String, (u16, Value)>,
}

/// A service with pull request 7, as the token of a workflow sees it.
pub struct Forge {
    kind: Kind,
    server: loopback::Server,
    state: Arc<Mutex<State>>,
    files: TempRepo,
}

impl Forge {
    pub fn start(kind: Kind) -> Self {
        let state = Arc::new(Mutex::new(State::default()));
        let shared = state.clone();
        let forge = Forge {
            kind,
            server: serve(move |request| respond(kind, &shared.lock().unwrap(), request)),
            state,
            files: tree(&[("event", r#"{"pull_request": {"number": 7}}"#)]),
        };

        match kind {
            Kind::GitHub => {
                for (user, level) in USERS.iter().zip(["admin", "write", "read", "none"]) {
                    forge.answer(&permission(user), 200, json!({"permission": level}));
                }
            }
            Kind::GitLab => {
                for (id, level) in [50, 30, 20].into_iter().enumerate() {
                    let member = json!({"access_level": level, "state": "active"});
                    forge.answer(&format!("/projects/3/members/all/{id}"), 200, member);
                }
            }
            Kind::Gitea => {
                for user in USERS {
                    forge.answer(&permission(user), 403, json!({}));
                }
                forge.answer("/repos/o/r/assignees", 200, json!([{"id": 0}, {"id": 1}]));
                forge.answer("/repos/o/r/teams", 405, json!({}));
            }
        }
        forge
    }

    fn answer(&self, path: &str, status: u16, body: Value) {
        let mut state = self.state.lock().unwrap();
        state.answers.insert(path.into(), (status, body));
    }

    pub fn comment(&self, login: &str, body: &str) {
        self.comment_with(login, json!({"body": body}));
    }

    fn comment_with(&self, login: &str, mut comment: Value) {
        let id = USERS.iter().position(|it| *it == login).unwrap_or(99);
        if self.kind == Kind::GitLab {
            comment["author"] = json!({"id": id, "username": login});
        } else {
            comment["user"] = json!({"id": id, "login": login});
            comment["author_association"] = json!("MEMBER");
        }

        let mut state = self.state.lock().unwrap();
        comment["id"] = json!(state.comments.len());
        state.comments.push(comment);
    }

    /// Makes every request for the comments fail.
    pub fn hide_comments(&self) {
        self.answer(self.kind.comments(), 403, json!({}));
    }

    /// Turns the job into one of GitHub's merge queue.
    pub fn enqueue(&self, head_ref: &str, base: &str) {
        let event = json!({"merge_group": {"head_ref": head_ref, "base_sha": base}});
        self.files.write("event", event.to_string());
    }

    pub fn environment(&self) -> Vec<(&'static str, String)> {
        let api = self.server.http(self.kind.root());
        let gitlab_api = if self.kind == Kind::GitLab { &api } else { "" };
        let event = self.files.join("event").display().to_string();
        vec![
            ("CI_API_V4_URL", gitlab_api.into()),
            ("CI_MERGE_REQUEST_PROJECT_ID", "3".into()),
            ("CI_MERGE_REQUEST_IID", "7".into()),
            ("GITHUB_API_URL", api.clone()),
            ("GITHUB_REPOSITORY", "o/r".into()),
            ("GITHUB_EVENT_PATH", event),
            ("FLUXLINT_TOKEN", TOKEN.into()),
        ]
    }

    fn command(&self) -> Command {
        fluxlint(&["comment", "--approvals"]).envs(self.environment())
    }

    /// Asserts that exactly these words are accepted, and returns the log.
    #[track_caller]
    fn accepts(&self, words: &[&str]) -> String {
        let output = self.command().output().unwrap();
        let stdout = String::from_utf8(output.stdout).unwrap();
        let log = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success(), "{:?}: {log}", self.kind);
        assert_eq!(Vec::from_iter(stdout.lines()), words, "{log}");
        log
    }

    /// Asserts that the command fails without accepting anything, and returns the error.
    #[track_caller]
    fn fails(&self) -> String {
        let output = self.command().output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        assert!(output.stdout.is_empty(), "{output:?}");

        let error = String::from_utf8(output.stderr).unwrap();
        assert!(error.contains("cannot read the approvals"), "{error}");
        assert!(!error.contains("accepts") && !error.contains(TOKEN));
        error
    }
}

fn respond(kind: Kind, state: &State, request: &loopback::Request) -> loopback::Response {
    if request.header("authorization") != Some(&format!("Bearer {TOKEN}")) {
        return status(401, "{}");
    }

    let path = request.path().strip_prefix(kind.root()).unwrap();
    let with_query = state.answers.get(&format!("{path}?{}", request.query()));
    if let Some((code, body)) = with_query.or(state.answers.get(path)) {
        return status(*code, body.to_string());
    }
    if request.method != "GET" || path != kind.comments() {
        return status(404, "{}");
    }

    let after = request.query().strip_prefix("after=");
    let start: usize = after.map_or(0, |after| after.parse().unwrap());
    let end = state.comments.len().min(start + PAGE_SIZE);
    let page = ok(json!(state.comments[start..end]).to_string());
    if end == state.comments.len() {
        return page;
    }
    let link = format!(r#"<{}?after={end}>; rel="next""#, request.path());
    page.with("link", link)
}

fn permission(login: &str) -> String {
    format!("/repos/o/r/collaborators/{login}/permission")
}

fn word(label: &str) -> String {
    format!("{label}@0123456789abcdef")
}

fn line(label: &str) -> String {
    format!("Fluxlint-Accept: {}", word(label))
}

#[test]
fn only_people_with_write_access_approve() {
    for kind in KINDS {
        let forge = Forge::start(kind);
        forge.comment("bystander", "Looks good.");
        for user in USERS {
            forge.comment(user, &line(user));
            forge.comment(user, &line(user));
        }

        let log = forge.accepts(&[&word("owner"), &word("writer")]);
        for expected in [
            "comment 3 by writer: accepts writer@0123456789abcdef\n",
            "comment 5 by reader: ignored because the author has no write access\n",
            "comment 8 by stranger: ignored because the author has no write access\n",
        ] {
            assert!(log.contains(expected), "{kind:?}: {log}");
        }
        assert!(!log.contains("bystander"), "{log}");

        // Each author of an approval is looked up once.
        let requests = forge.server.requests();
        let is_lookup = |path: &str| path.ends_with("/permission") || path.contains("/members/");
        let lookups = requests.iter().filter(|it| is_lookup(it.path()));
        assert_eq!(lookups.count(), USERS.len());
        assert!(requests.iter().all(|request| request.method == "GET"));
    }
}

#[test]
fn a_line_that_the_author_states_counts() {
    let bodies = [
        "LINE",
        "We have a backup.\nLINE\nThanks!",
        "We have a backup.\r\n\r\nLINE\r\n",
        "A hard break.  \n  LINE",
        "`LINE`",
        "* LINE",
        "```\nLINE\n```",
        "Intended:\r\n```text\r\n  LINE\r\n\r\n```\r\n",
        "~~~\nLINE",
        "          LINE",
        "> unsafe: deletes data\n> * **help**: add this line\n\nLINE",
        ">>>\nunsafe: deletes data\n>>>\nLINE\n>>>\nmore\n>>>",
        "```\n>>>\n```\nLINE",
        "```\nunsafe: deletes data\n  = help: add this line\n```\n\nLINE",
        "<details>\n\nunsafe: deletes data\n\n</details>\n\nLINE",
        "<!-- a note -->\n\nLINE",
        "safe: I made a backup\nLINE",
    ];

    for body in bodies {
        let forge = Forge::start(Kind::GitHub);
        forge.comment("writer", &body.replace("LINE", LINE));
        let log = forge.accepts(&[WORD]);
        assert!(!log.contains("ignored"), "{body:?}: {log}");
    }
}

#[test]
fn asterisks_are_not_emphasis() {
    let (first, second) = ("Kind/*.a.example.org", "Kind/*.b.example.org");
    let forge = Forge::start(Kind::GitLab);
    forge.comment("writer", &format!("{}\n{}", line(first), line(second)));
    forge.accepts(&[&word(first), &word(second)]);
}

#[test]
fn a_quoted_or_copied_line_does_not_count() {
    let bodies = [
        // Quotations.
        "> LINE",
        "> Somebody wrote:\nLINE",
        "> Somebody wrote:\r\nLINE\r\n",
        "> ```text\n> LINE\n> ```\n\nIs this needed?",
        "* > LINE",
        ">>>\nLINE\n>>>",
        ">>>\r\n\r\n```\r\nLINE\r\n```\r\n>>>",
        ">>>>\n>>>\ninner\n>>>\nLINE\n>>>>",
        ">>> [!note]\n\nLINE\n>>>",
        "* >>>\n  LINE\n  >>>",
        // HTML.
        "<blockquote>\nLINE\n</blockquote>",
        "<BLOCKQUOTE class=\"x\">\n\nLINE\n\n</BLOCKQUOTE>",
        "<details><summary>Log</summary>\n\n```\nLINE\n```\n\n</details>",
        "<details>\n<details>\n\n</details>\n\nLINE\n\n</details>",
        "<details>\n<!-- </details> -->\n\nLINE",
        "He wrote <q>\nLINE\n</q>",
        "<pre>\n\nLINE\n</pre>",
        "<!--\n\nLINE\n\n-->",
        "Text <!--\nLINE\n-->",
        "<div><!--\n\nLINE\n\n--></div>",
        // Other Markdown.
        "Do not write LINE yet.",
        "`LINE` is what it asks for, but why?",
        "`log\nLINE\n`",
        "~~Fine.\nLINE\nThanks.~~",
        "[text](url \"\nLINE\n\")",
        "![\nLINE\n](url)",
        "- [ ] LINE",
        // Logs.
        "```\n$ fluxlint review\nLINE\n```",
        "    $ fluxlint review\n    LINE",
        "error[FL-D035] name: text\n  = help: add this line:\n          LINE",
        "```\n### unsafe: text\n```diff\n-a\n```\n```text\nLINE\n```\n```",
        // Reports, with and without their markers.
        "<!-- fluxlint comment default -->\nLINE",
        "See:\n\n<!-- fluxlint review -->\n\nLINE",
        "<!-- fluxlint -->\n\nLINE",
        "### unsafe: deletes data\n\n```text\nLINE\n```",
        "### check: 1 new warning\n\n```text\nLINE\n```",
        "* **help**: if this is intended, add this line\n```text\nLINE\n```",
        "🔴 FL-D035 name: text\n\nLINE",
        "⚠️ **Not proven**: text\n\n```text\nLINE\n```",
        "not proven: 1 component\n\nLINE",
    ];
    for kind in KINDS {
        let forge = Forge::start(kind);
        for body in bodies {
            forge.comment("owner", &body.replace("LINE", LINE));
        }

        let log = forge.accepts(&[]);
        for (id, body) in bodies.iter().enumerate() {
            let reported = format!("comment {id} by owner: ignored ");
            assert!(log.contains(&reported), "{body:?}: {log}");
        }
    }
}

#[test]
fn only_the_bound_form_counts() {
    let forge = Forge::start(Kind::GitHub);
    let unbound = "Fluxlint-Accept: PersistentVolumeClaim/docs/*";
    forge.comment(
        "owner",
        &format!("{unbound}\n{LINE} <!-- {} -->", word("b")),
    );
    forge.comment("owner", "Fluxlint-Accept: FL-D035@3f9a1c2e");

    let log = forge.accepts(&[WORD]);
    assert_eq!(log.matches("a line without `@` and a digest").count(), 2);
}

#[test]
fn system_notes_imports_and_inactive_members_do_not_count() {
    let gitlab = Forge::start(Kind::GitLab);
    gitlab.comment_with("owner", json!({"body": LINE, "system": true}));
    gitlab.comment_with("owner", json!({"body": LINE, "imported": true}));
    gitlab.comment("writer", LINE);
    let blocked = json!({"access_level": 40, "state": "blocked"});
    gitlab.answer("/projects/3/members/all/1", 200, blocked);
    let log = gitlab.accepts(&[]);
    assert!(log.contains("system note") && log.contains("imported"));

    let gitea = Forge::start(Kind::Gitea);
    gitea.comment_with("owner", json!({"body": LINE, "original_author": "x"}));
    assert!(gitea.accepts(&[]).contains("imported"));
}

#[test]
fn an_unreadable_page_accepts_nothing() {
    for kind in KINDS {
        for (code, body) in [(403, json!([])), (200, json!({}))] {
            let forge = Forge::start(kind);
            for _ in 0..=PAGE_SIZE {
                forge.comment("owner", LINE);
            }
            let second_page = format!("{}?after={PAGE_SIZE}", kind.comments());
            forge.answer(&second_page, code, body);
            forge.fails();
        }
    }
}

#[test]
fn an_unreadable_permission_accepts_nothing() {
    for (kind, path) in [
        (Kind::GitHub, permission("writer")),
        (Kind::GitLab, "/projects/3/members/all/1".into()),
        (Kind::Gitea, "/repos/o/r/assignees".into()),
        (Kind::Gitea, "/repos/o/r/teams".into()),
    ] {
        let forge = Forge::start(kind);
        forge.comment("owner", LINE);
        forge.comment("writer", LINE);

        forge.answer(&path, 403, json!({}));
        assert!(forge.fails().contains("FLUXLINT_TOKEN"));
        forge.answer(&path, 200, json!({}));
        forge.fails();
    }
}

#[test]
fn an_assignee_on_gitea_may_be_in_a_team_of_readers() {
    let team =
        |id, level| json!({"id": id, "permission": "none", "units_map": {"repo.code": level}});
    let owners = json!({"id": 1, "permission": "owner"});
    let forge = Forge::start(Kind::Gitea);
    let set_teams = |teams| forge.answer("/repos/o/r/teams", 200, teams);
    forge.comment("writer", LINE);

    set_teams(json!([owners, team(2, "write")]));
    forge.accepts(&[WORD]);
    set_teams(json!([team(2, "write")]));
    assert!(forge.fails().contains("cannot see all teams"));
    set_teams(json!([owners, team(2, "write"), team(3, "read")]));
    assert!(forge.fails().contains("`read:organization`"));

    // An owner's token sees the members, and `none` for those who have access through a team.
    forge.answer(&permission("writer"), 200, json!({"permission": "none"}));
    forge.answer("/teams/3/members/writer", 200, json!({}));
    forge.accepts(&[]);
    forge.answer("/teams/2/members/writer", 200, json!({}));
    forge.accepts(&[WORD]);
}

#[test]
fn a_merge_queue_reads_the_queued_pull_request() {
    let forge = Forge::start(Kind::GitHub);
    forge.comment("owner", LINE);

    forge.enqueue("refs/heads/gh-readonly-queue/pr-1-x/1.0/pr-7-0a1b2c", "");
    forge.accepts(&[WORD]);
    forge.enqueue("refs/heads/other", "");
    assert!(forge.fails().contains("`head_ref`"));
}

#[test]
fn a_push_has_no_approvals() {
    for kind in KINDS {
        let forge = Forge::start(kind);
        forge.files.write("event", "{}");
        let command = forge.command().env("CI_MERGE_REQUEST_IID", "");
        command.assert().success().stdout_eq("");
        assert!(forge.server.requests().is_empty());
    }
}

#[test]
fn names_and_words_are_text_in_the_job_log() {
    let forge = Forge::start(Kind::GitHub);
    forge.comment("a/../b\n::error::x ##[group]", LINE);
    forge.comment("app[bot]", LINE);
    forge.comment("owner", &line("::error::x"));

    let output = forge.command().output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(!printed.contains("##["), "{printed}");
    assert!(!printed.lines().any(|it| it.starts_with("::")), "{printed}");

    let requests = forge.server.requests();
    assert!(requests.iter().all(|it| !it.path().contains("/../")));
}

#[test]
fn approvals_take_no_file() {
    for args in [&["comment"][..], &["comment", "--approvals", "report.md"]] {
        let assert = fluxlint(args).assert().code(2);
        assert.stderr_eq("error: [..]\n...\nUsage: [..]\n...");
    }
}

#[test]
fn the_job_of_a_push_reads_the_approvals_of_its_merge_request() {
    for kind in KINDS {
        let forge = Forge::start(kind);
        forge.comment("writer", LINE);
        let event = json!({"ref": "refs/heads/renovate/db", "after": "0a1b", "repository": {"default_branch": "main"}});
        forge.files.write("event", event.to_string());

        for (commit, target, expected) in [
            ("0a1b", "main", WORD),
            ("2c3d", "main", ""),
            ("0a1b", "staging", ""),
        ] {
            let pull = json!({"number": 7, "head": {"sha": commit, "ref": "renovate/db"}, "base": {"ref": target}});
            forge.answer(
                "/repos/o/r/pulls?state=open&per_page=100",
                200,
                json!([pull]),
            );
            let request = json!({"iid": 7, "sha": commit, "source_branch": "renovate/db", "target_branch": target});
            forge.answer(
                "/projects/3/merge_requests?state=opened&per_page=100",
                200,
                json!([request]),
            );

            let command = forge.command().envs([
                ("CI_MERGE_REQUEST_IID", ""),
                ("CI_PROJECT_ID", "3"),
                ("CI_COMMIT_BRANCH", "renovate/db"),
                ("CI_DEFAULT_BRANCH", "main"),
                ("CI_COMMIT_SHA", "0a1b"),
            ]);
            let output = command.output().unwrap();
            assert!(output.status.success(), "{output:?}");
            assert_eq!(String::from_utf8_lossy(&output.stdout).trim(), expected);
        }
    }
}
