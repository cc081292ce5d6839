//! `fluxlint init --ci` and `--hooks`.

mod renovate;

use testkit::TempRepo;

use crate::common::{ROOT, run_in, tree};
use crate::packaging::{lint, read};

const WORKFLOW: &str = ".github/workflows/fluxlint.yml";
const PIPELINE: &str = ".gitlab-ci.yml";
const HOOKS: &str = ".pre-commit-config.yaml";
const FROM: &str = "--from=Example/fluxlint@v1.2.3";

fn repository() -> TempRepo {
    let repo = tree(&[("cluster/root.yaml", ROOT)]);
    repo.commit();
    repo
}

/// Runs `init`, which must succeed, and returns what it prints.
fn init(repo: &TempRepo, args: &[&str]) -> String {
    let (is_success, stdout, stderr) = run_in(repo, &[&["init"], args].concat());
    assert!(is_success, "{stderr}");
    stdout
}

/// Runs `init`, which must fail without changing a file, and returns the error.
fn refusal(repo: &TempRepo, args: &[&str]) -> String {
    repo.commit();
    let (is_success, _, stderr) = run_in(repo, &[&["init"], args].concat());
    assert!(!is_success, "{stderr}");
    assert_eq!(repo.git(&["status", "--porcelain"]).trim(), "");
    stderr
}

fn parse(text: &str) -> yaml::Node {
    let documents = yaml::parse(text, yaml::FileId::NONE, &yaml::Limits::default());
    documents.expect(text).pop().unwrap()
}

/// Whether `new` has all lines of `old`, in order and with their endings.
fn keeps_lines(old: &str, new: &str) -> bool {
    let mut lines = new.split_inclusive('\n');
    old.split_inclusive('\n')
        .all(|line| lines.any(|it| it == line))
}

#[test]
fn the_files_are_those_of_the_manual() {
    let repo = repository();
    let printed = init(&repo, &["--ci=github", "--hooks", FROM]);
    assert!(printed.contains("next: run `pre-commit install`") && !printed.contains("replace"));
    let template = read("docs/ci/github.yml").replace("OWNER/REPO@REF", "Example/fluxlint@v1.2.3");
    assert_eq!(parse(&repo.read(WORKFLOW)), parse(&template));
    lint("actionlint", &[repo.join(WORKFLOW).to_str().unwrap()]);

    let hooks = parse(&repo.read(HOOKS));
    let source = &hooks.get("repos").unwrap().items()[0];
    assert_eq!(
        source.str_at(&["repo"]),
        Some("https://github.com/Example/fluxlint")
    );
    assert_eq!(source.str_at(&["rev"]), Some("v1.2.3"));
    let offered = parse(&read(".pre-commit-hooks.yaml"));
    let ids =
        |hooks: &yaml::Node| Vec::from_iter(hooks.items().iter().map(|it| it.get("id").cloned()));
    assert_eq!(ids(source.get("hooks").unwrap()), ids(&offered));

    init(
        &repo,
        &["--ci=gitlab", "--from=https://git.example.org/a/b@v1.2.3"],
    );
    assert_eq!(
        parse(&repo.read(PIPELINE)),
        parse(&read("docs/ci/gitlab.yml"))
    );
}

#[test]
fn an_unknown_address_is_left_to_the_user() {
    let repo = repository();
    // GitHub runs no Action from another host.
    let args = ["--ci=github", "--from=https://git.example.org/a/b@main"];
    for _ in 0..2 {
        assert!(init(&repo, &args).contains("next: replace OWNER/REPO@REF"));
    }

    assert!(!repo.read(WORKFLOW).contains("example.org"));
    if env!("CARGO_PKG_REPOSITORY").is_empty() {
        init(&repo, &["--hooks"]);
        assert!(repo.read(HOOKS).contains("- repo: local\n"));
    }

    // Only a release has an image.
    let preview = |from: &str| init(&repo, &["--ci=gitlab", "--stdout", from]);
    assert!(preview(FROM).contains("FLUXLINT_IMAGE: ghcr.io/example/fluxlint:1.2.3-git\n"));
    assert!(!preview("--from=Example/fluxlint@0123abc").contains("ghcr.io"));
    assert!(!repo.join(PIPELINE).exists());

    for from in [
        "a/b",
        "https://me:secret@github.com/a/b@v1",
        "a/b@v1 #",
        "a/b/c@v1",
    ] {
        assert!(
            !run_in(&repo, &["init", "--hooks", "--from", from]).0,
            "{from}"
        );
    }
}

#[test]
fn existing_files_only_gain_lines() {
    let pipeline = "# Ours.\nspec:\n  inputs: {a: {default: b}}\n---\nstages: [.pre, lint, deploy]\n\
        default:\n  before_script: [apt-get update]\n.base: &base\n  tags: [small] # cheap\n\
        lint:\n  <<: *base\n  script:\n    - !reference [.base, tags]\n";
    let hooks = "# Ours.\nrepos:\n-   repo: local # here\n    hooks:\n    -   &own\n        id: own\n    \
        -   <<: *own\n        id: other\n\n# The end.\nexclude: ^docs/\n";
    for (start, newline) in [("", "\n"), ("", "\r\n"), ("\u{feff}", "\r\n")] {
        let repo = repository();
        let [pipeline, hooks] =
            [pipeline, hooks].map(|it| start.to_owned() + &it.replace('\n', newline));
        repo.write(PIPELINE, &pipeline);
        repo.write(HOOKS, &hooks);
        repo.write(".fluxlint.yaml", "# Mine.\n");
        init(&repo, &["--ci=gitlab", "--hooks"]);
        for (name, old) in [(PIPELINE, pipeline), (HOOKS, hooks)] {
            let new = repo.read(name);
            assert!(keeps_lines(&old, &new), "{new}");
            assert_eq!(
                new.matches('\n').count(),
                new.matches(newline).count(),
                "{new}"
            );
        }
        let job = parse(&repo.read(PIPELINE)).remove("fluxlint").unwrap();
        assert_eq!(job.str_at(&["stage"]), Some("lint"));
        assert!(job.get("before_script").unwrap().items().is_empty());
        assert!(repo.read(HOOKS).contains("id: fluxlint-review"));
        assert_eq!(repo.read(".fluxlint.yaml"), "# Mine.\n");

        repo.commit();
        let printed = init(&repo, &["--ci=gitlab", "--hooks"]);
        assert!(
            printed.lines().all(|it| it.starts_with("kept ")),
            "{printed}"
        );
        assert_eq!(repo.git(&["status", "--porcelain"]).trim(), "");
    }
}

#[test]
fn a_pipeline_with_shards_gets_no_second_job() {
    let repo = repository();
    let shards = read("docs/ci/gitlab-shards.yml");
    repo.write(PIPELINE, &shards);
    init(&repo, &["--ci=gitlab"]);
    assert_eq!(repo.read(PIPELINE), shards);
}

#[test]
fn only_the_missing_hook_is_added() {
    let repo = repository();
    let old = "default_install_hook_types: [commit-msg, pre-commit]\nrepos:\n  \
        - {repo: local, hooks: [{id: fluxlint}]}";
    repo.write(HOOKS, old);
    init(&repo, &["--hooks"]);
    let new = repo.read(HOOKS);
    assert!(new.contains("[commit-msg, pre-commit, pre-push]"), "{new}");
    assert_eq!(new.matches("id: fluxlint").count(), 2, "{new}");
}

#[test]
fn a_file_that_cannot_be_extended_stops_the_run() {
    for (name, text, flag) in [
        (PIPELINE, "{lint: {script: [a]}}\n", "--ci=gitlab"),
        (PIPELINE, "lint: {script: [a]}\n...\n", "--ci=gitlab"),
        (PIPELINE, "token: [hunter2hunter2\n", "--ci=gitlab"),
        (HOOKS, "shared: &shared []\nrepos: *shared\n", "--hooks"),
        (HOOKS, "- repo: local\n", "--hooks"),
    ] {
        let repo = tree(&[("cluster/root.yaml", ROOT), (name, text)]);
        let error = refusal(&repo, &[flag]);
        assert!(
            error.contains("--stdout") && !error.contains("hunter2"),
            "{error}"
        );
    }
}

#[cfg(unix)]
#[test]
fn links_are_not_followed() {
    let outside = tree(&[("file", "repos: []\n")]);
    for (link, target, flag) in [
        (".github", "", "--ci=github"),
        (HOOKS, "file", "--hooks"),
        (PIPELINE, "absent", "--ci=gitlab"),
    ] {
        let repo = tree(&[("cluster/root.yaml", ROOT)]);
        std::os::unix::fs::symlink(outside.join(target), repo.join(link)).unwrap();
        assert!(refusal(&repo, &[flag]).contains("is a symbolic link"));
    }
    assert_eq!(std::fs::read_dir(outside.path()).unwrap().count(), 1);
    assert_eq!(outside.read("file"), "repos: []\n");
}

#[test]
fn a_workflow_that_is_not_checked_out_is_not_replaced() {
    let repo = tree(&[("cluster/root.yaml", ROOT), (WORKFLOW, "name: ours\n")]);
    repo.commit();
    repo.git(&["sparse-checkout", "set", "cluster"]);
    let (is_success, _, error) = run_in(&repo, &["init", "--ci=github"]);
    assert!(!is_success && error.contains("not checked out"), "{error}");
}

#[test]
fn a_subdirectory_and_the_default_branch_are_named() {
    let repo = tree(&[
        ("it's flux/cluster/root.yaml", ROOT),
        (".gitignore", "/.pre*\n"),
    ]);
    repo.commit();
    repo.git(&["update-ref", "refs/remotes/origin/1.0", "HEAD"]);
    repo.git(&[
        "symbolic-ref",
        "refs/remotes/origin/HEAD",
        "refs/remotes/origin/1.0",
    ]);

    let printed = init(&repo, &["--repo=it's flux", "--ci=github", "--hooks"]);
    assert!(
        printed.contains("git add --force .pre-commit-config.yaml"),
        "{printed}"
    );
    assert!(repo.join("it's flux/.fluxlint.yaml").exists());

    let workflow = repo.read(WORKFLOW);
    assert!(workflow.contains("branches: ['1.0']\n") && workflow.contains("repo: 'it''s flux'\n"));
    assert_eq!(
        repo.read(HOOKS)
            .matches("args: ['--repo=it''s flux']")
            .count(),
        2
    );

    init(&repo, &["--repo=it's flux", "--ci=gitlab"]);
    assert!(
        repo.read(PIPELINE)
            .contains(r"--repo='it'\''s flux' $FLUXLINT_ARGS")
    );
}

#[test]
fn flux_does_not_apply_the_hooks() {
    let repo = tree(&[(
        "flux-system/gotk-sync.yaml",
        &ROOT.replace("./cluster", "./"),
    )]);
    repo.commit();
    init(&repo, &[]);
    init(&repo, &["--hooks", "--ci=github"]);
    assert!(
        repo.read(".sourceignore")
            .contains(&format!("\n/{HOOKS}\n"))
    );
    let (is_success, report, _) = run_in(&repo, &["check"]);
    assert!(is_success, "{report}");
}

#[test]
fn an_existing_configuration_that_fails_is_pointed_out() {
    let broken = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: absent}}";
    let repo = tree(&[
        ("cluster/root.yaml", ROOT),
        ("cluster/a.yaml", broken),
        (".fluxlint.yaml", ""),
    ]);
    assert!(init(&repo, &["--ci=github"]).contains("`fluxlint init --force`"));
}

#[test]
fn the_job_installs_kyverno_only_for_an_enforced_policy() {
    let policy = "apiVersion: kyverno.io/v1\nkind: ClusterPolicy\nmetadata: {name: team}\n\
        spec:\n  validationFailureAction: ACTION\n  rules:\n    - name: team\n      \
        match: {any: [{resources: {kinds: [Pod]}}]}\n      \
        validate: {pattern: {metadata: {labels: {team: '?*'}}}}\n";

    for (flag, file, line) in [
        ("--ci=github", WORKFLOW, "kyverno: true"),
        ("--ci=gitlab", PIPELINE, "FLUXLINT_KYVERNO: \"true\""),
    ] {
        let repo = repository();
        repo.write("cluster/policy.yaml", policy.replace("ACTION", "Audit"));
        init(&repo, &[flag]);
        assert!(!repo.read(file).contains(line));

        repo.write("cluster/policy.yaml", policy.replace("ACTION", "Enforce"));
        assert!(init(&repo, &[flag]).contains(line));
        assert!(init(&repo, &[flag, "--stdout"]).contains(line));

        std::fs::remove_file(repo.join(file)).unwrap();
        init(&repo, &[flag, "--force"]);
        assert!(repo.read(file).contains(line));
        assert!(!init(&repo, &[flag]).contains(line));
    }
}
