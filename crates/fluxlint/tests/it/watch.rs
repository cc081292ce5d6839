//! `check --watch`.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use snapbox::cmd::cargo_bin;
use testkit::TempRepo;

use crate::common::{ROOT, fluxlint, release_of, tree};

/// Ends a test that would otherwise hang.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Gives an unwanted answer the chance to start. A correct program passes with any value.
const PAUSE: Duration = Duration::from_millis(300);

/// A running `check --watch`, which ends on drop.
struct Watch {
    child: Child,
    /// Both streams, split after each status line.
    answers: Receiver<String>,
    _cache: TempRepo,
}

impl Watch {
    fn start(repo: &TempRepo, args: &[&str]) -> Self {
        Watch::command("check", repo, args)
    }

    fn command(name: &str, repo: &TempRepo, args: &[&str]) -> Self {
        let (reader, writer) = std::io::pipe().unwrap();
        let cache = TempRepo::new();
        let child = Command::new(cargo_bin!("fluxlint"))
            .args([name, "--watch", "--offline"])
            .args(args)
            .env("FLUXLINT_CACHE_DIR", cache.path())
            .current_dir(repo.path())
            .stdout(writer.try_clone().unwrap())
            .stderr(writer)
            .spawn()
            .unwrap();

        let (sender, answers) = mpsc::channel();
        std::thread::spawn(move || {
            let mut answer = String::new();
            for line in BufReader::new(reader).lines().map_while(Result::ok) {
                answer += &format!("{line}\n");
                if line.ends_with("watching for changes") {
                    let _ = sender.send(std::mem::take(&mut answer));
                }
            }
            let _ = sender.send(answer);
        });

        Watch {
            child,
            answers,
            _cache: cache,
        }
    }

    /// Returns the first answer that contains `text`. A save can cause more than one.
    #[track_caller]
    fn expect(&self, text: &str) -> String {
        let mut skipped = String::new();
        while let Ok(answer) = self.answers.recv_timeout(TIMEOUT) {
            if answer.contains(text) {
                return answer;
            }
            skipped += &answer;
        }
        panic!("no answer contains {text:?}:\n{skipped}");
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns a ConfigMap. Findings name its namespace, unless that is `default`.
fn config_map(namespace: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: app, namespace: {namespace}}}\n")
}

fn repository() -> TempRepo {
    tree(&[
        ("cluster/root.yaml", ROOT),
        ("cluster/app.yaml", &config_map("default")),
    ])
}

#[test]
fn rebuilds_only_what_changed() {
    let repo = release_of(&config_map("default"));
    let watch = Watch::start(&repo, &[]);
    let answer = watch.expect("passed in ");
    assert!(answer.contains(" 0 reused"), "{answer}");
    repo.write("chart/templates/a.yaml", config_map("edited"));
    let answer = watch.expect("edited");
    assert!(
        answer.contains("failed in ") && answer.contains("(1 built, "),
        "{answer}"
    );
    assert!(
        !answer.contains(" 0 reused") && !answer.contains('\x1b'),
        "{answer}"
    );
}

#[test]
fn a_review_follows_edits_and_commit_messages() {
    let repo = repository();
    repo.write(
        "cluster/shop.yaml",
        "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}",
    );
    repo.commit();
    repo.git(&["checkout", "-qb", "topic"]);

    let watch = Watch::command("review", &repo, &["--base", "main"]);
    watch.expect("safe: no cluster changes");
    fs::remove_file(repo.join("cluster/shop.yaml")).unwrap();
    watch.expect("unsafe: deletes data");
    repo.git(&[
        "commit",
        "-qam",
        "Close the shop\n\nFluxlint-Accept: Namespace/shop",
    ]);
    watch.expect("deletes data as accepted");
}

#[test]
fn a_review_repeats_the_merge() {
    let namespace =
        |name| format!("{{apiVersion: v1, kind: Namespace, metadata: {{name: {name}}}}}");
    let repo = repository();
    repo.write("cluster/shop.yaml", namespace("shop"));
    let first = repo.commit();
    repo.write("cluster/shop.yaml", namespace("store"));
    repo.commit();
    repo.git(&["checkout", "-qb", "topic", &first]);

    let watch = Watch::command("review", &repo, &["--base", "main"]);
    watch.expect("safe: no cluster changes");
    repo.write("cluster/shop.yaml", namespace("market"));
    watch.expect("conflicts in");
    repo.write("cluster/shop.yaml", namespace("store"));
    watch.expect("safe: no cluster changes");
}

#[test]
fn follows_the_configured_baseline() {
    let repo = repository();
    repo.write("cluster/app.yaml", config_map("lost"));
    repo.write(".fluxlint.yaml", "baseline: known.json\n");
    let watch = Watch::start(&repo, &[]);
    watch.expect("cannot read the baseline");
    let record = fluxlint(&["check", "--write-baseline"]);
    record.current_dir(repo.path()).assert().success();
    watch.expect("suppressed by the baseline");
    repo.write("known.json", r#"{"version": 1, "findings": []}"#);
    watch.expect("error[FL-G004]");
}

#[test]
fn follows_replaced_new_moved_and_deleted_files() {
    let repo = repository();
    let watch = Watch::start(&repo, &[]);
    watch.expect("passed in ");
    for namespace in ["first-save", "second-save"] {
        repo.write("cluster/.app.yaml.tmp", config_map(namespace));
        fs::rename(
            repo.join("cluster/.app.yaml.tmp"),
            repo.join("cluster/app.yaml"),
        )
        .unwrap();
        watch.expect(namespace);
    }
    fs::remove_file(repo.join("cluster/app.yaml")).unwrap();
    watch.expect("passed in ");
    repo.write("cluster/a/b/c/app.yaml", config_map("nested"));
    watch.expect("cluster/a/b/c/app.yaml");
    fs::rename(repo.join("cluster/a"), repo.join("cluster/z")).unwrap();
    watch.expect("cluster/z/b/c/app.yaml");
    repo.write("cluster/z/b/c/app.yaml", config_map("after-move"));
    watch.expect("after-move");

    let outside = tree(&[("z/b/c/app.yaml", &config_map("swapped"))]);
    fs::rename(repo.join("cluster/z"), outside.join("old")).unwrap();
    fs::rename(outside.join("z"), repo.join("cluster/z")).unwrap();
    watch.expect("swapped");
    repo.write("cluster/z/b/c/app.yaml", config_map("after-swap"));
    watch.expect("after-swap");
    fs::remove_dir_all(repo.join("cluster/z")).unwrap();
    watch.expect("passed in ");
}

#[test]
fn answers_the_last_of_many_saves() {
    let repo = repository();
    let watch = Watch::start(&repo, &[]);
    for number in 0..60 {
        repo.write("cluster/app.yaml", config_map(&format!("save-{number}")));
        std::thread::sleep(Duration::from_millis(number % 8));
    }
    watch.expect("save-59");
}

#[test]
fn survives_an_invalid_configuration() {
    let repo = repository();
    repo.write(".fluxlint.yaml", "entrypoint: [cluster]\n");
    let watch = Watch::start(&repo, &[]);
    assert!(
        watch
            .expect("stopped by an error")
            .contains("error: .fluxlint.yaml:1")
    );
    repo.write(".fluxlint.yaml", "entrypoints: [later]\n");
    watch.expect("no directory `later`");
    repo.write("later/app.yaml", config_map("absent"));
    watch.expect("later/app.yaml");
    fs::remove_file(repo.join(".fluxlint.yaml")).unwrap();
    watch.expect("passed in ");
}

#[test]
fn watches_named_files_and_overrides_outside_the_repository() {
    let repo = repository();
    repo.write("cluster/app.yaml", config_map("absent"));
    let outside = tree(&[("config.yaml", "{}\n")]);
    let path = |name: &str| outside.join(name).to_str().unwrap().to_owned();
    let (config, baseline) = (path("config.yaml"), path("new/baseline.json"));
    let watch = Watch::start(&repo, &["--config", &config, "--baseline", &baseline]);
    watch.expect("cannot read the baseline");
    fs::create_dir(outside.join("new")).unwrap();
    let record = fluxlint(&["check", "--write-baseline", "--baseline", &baseline]);
    record.current_dir(repo.path()).assert().success();
    watch.expect("suppressed by the baseline");

    let apps = ROOT
        .replace("name: flux-system", "name: apps")
        .replace("fleet.git", "apps.git");
    repo.write("cluster/apps.yaml", apps);
    outside.write("apps/cluster/app.yaml", config_map("overridden"));
    let entry = serde_json::json!({"kind": "GitRepository", "name": "apps", "path": path("apps")});
    outside.write(
        "config.yaml",
        format!("sources: {{overrides: [{entry}]}}\n"),
    );
    watch.expect("overridden");
    outside.write("apps/cluster/app.yaml", config_map("edited"));
    watch.expect("edited");
}

#[test]
fn follows_branches_the_base_and_ignore_rules() {
    let repo = repository();
    repo.commit();
    repo.git(&["switch", "-qc", "feature"]);
    repo.write("cluster/new/app.yaml", config_map("feature"));
    repo.commit();
    repo.git(&["switch", "-q", "main"]);
    let watch = Watch::start(&repo, &["--base", "main"]);
    watch.expect("passed in ");
    repo.git(&["switch", "-q", "feature"]);
    assert!(watch.expect("failed in ").contains("cluster/new/app.yaml"));
    // Only a reference moves, which makes the finding an existing one.
    repo.git(&["branch", "-f", "main", "feature"]);
    watch.expect("passed in ");

    repo.write(".gitignore", "/cluster/local/\n");
    repo.write("cluster/local/app.yaml", config_map("unignored"));
    repo.write(".gitignore", "/other/\n");
    watch.expect("unignored");
}

#[test]
fn ignores_its_own_output_and_unrelated_files() {
    let repo = repository();
    repo.write(".gitignore", "node_modules/\n*.local.yaml\n");
    repo.write("node_modules/a/app.yaml", "");
    repo.write("notes.txt", "");

    let outside = TempRepo::new();
    #[cfg(unix)]
    std::os::unix::fs::symlink(outside.path(), repo.join("cluster/link")).unwrap();
    repo.commit();

    let args = [
        "--report=markdown=report.md",
        "--report=json=cluster/report.json",
    ];
    let watch = Watch::start(
        &repo,
        &[&args[..], &["--cache-dir=.cache/fluxlint"]].concat(),
    );
    watch.expect("passed in ");

    for file in [
        "node_modules/a/app.yaml",
        "cluster/app.local.yaml",
        "cluster/.app.yaml.swp",
        ".cache/fluxlint/entry.yaml",
        "notes.txt",
    ] {
        repo.write(file, config_map("unrelated"));
    }

    outside.write("app.yaml", config_map("unrelated"));
    repo.git(&["add", "notes.txt"]);
    repo.git(&["commit", "-qm", "notes"]);
    std::thread::sleep(PAUSE);
    repo.write("cluster/app.yaml", config_map("marker"));

    let next = watch.expect("watching for changes");
    assert!(next.contains("marker"), "{next}");
    assert!(repo.read("report.md").contains("marker"));
}

#[test]
fn keeps_secrets_of_reused_builds_out_of_later_answers() {
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: vars, namespace: flux-system}\n\
                  stringData: {NS: hunter2-zq81xk47}\n";
    let child = ROOT
        .split("---")
        .next()
        .unwrap()
        .replacen("name: flux-system", "name: apps", 1);
    let child = child.replace("./cluster", "./apps")
        + "  postBuild: {substituteFrom: [{kind: Secret, name: vars}]}\n";
    let repo = repository();
    repo.write("cluster/secret.yaml", secret);
    repo.write("cluster/apps.yaml", child);
    repo.write("apps/app.yaml", config_map("\"${NS}\""));

    let watch = Watch::start(&repo, &[]);
    let first = watch.expect("failed in ");
    repo.write("cluster/app.yaml", config_map("edited"));
    for answer in [first, watch.expect("edited")] {
        assert!(
            answer.contains("apps/app.yaml") && !answer.contains("hunter2"),
            "{answer}"
        );
    }
}

#[cfg(unix)]
#[test]
fn ends_on_an_interrupt_and_without_a_repository() {
    let repo = repository();
    let mut watch = Watch::start(&repo, &[]);
    watch.expect("passed in ");
    let kill = format!("kill -INT {}", watch.child.id());
    assert!(
        Command::new("sh")
            .args(["-c", &kill])
            .status()
            .unwrap()
            .success()
    );
    assert_eq!(watch.child.wait().unwrap().code(), Some(130));

    let parent = tree(&[("repo/cluster/root.yaml", ROOT)]);
    let mut watch = Watch::start(&parent, &["--repo=repo"]);
    watch.expect("passed in ");
    fs::remove_dir_all(parent.join("repo")).unwrap();
    watch.expect("no longer exists");
    assert_eq!(watch.child.wait().unwrap().code(), Some(2));
}

#[test]
fn rejects_flags_that_cannot_be_repeated() {
    for (args, message) in [
        (&["--rev=HEAD"][..], "cannot be used with"),
        (
            &["--baseline=b.json", "--write-baseline"],
            "cannot be used with",
        ),
        (
            &["--baseline=b.json", "--update-baseline"],
            "cannot be used with",
        ),
        (&["--observed=-"], "cannot read standard input"),
        (&["--repo=no-such-directory"], "cannot read the repository"),
    ] {
        let result = fluxlint(&["check", "--watch"]).args(args).assert().code(2);
        let errors = String::from_utf8_lossy(&result.get_output().stderr).into_owned();
        assert!(errors.contains(message), "{errors}");
    }
}

#[cfg(unix)]
#[test]
fn follows_a_linked_configuration() {
    let repo = repository();
    repo.write("cluster/app.yaml", config_map("shop"));
    std::os::unix::fs::symlink("ci/lint.yaml", repo.join(".fluxlint.yaml")).unwrap();
    let watch = Watch::start(&repo, &[]);
    watch.expect("target does not exist");
    repo.write("ci/lint.yaml", "{}");
    watch.expect("failed in ");
    repo.write("ci/lint.yaml", "externals: {namespaces: [shop]}");
    watch.expect("passed in ");
}
