//! `fluxlint init`: what it writes, what it keeps, and that `check` passes afterwards.

use crate::common::{fluxlint, run_in, tree};
use snapbox::str;

const ROOT: &str = "\
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: flux-system
  namespace: flux-system
spec:
  interval: 10m
  retryInterval: 1m
  path: ./cluster
  prune: true
  sourceRef:
    kind: GitRepository
    name: flux-system
";

const LOST: &str = "\
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  namespace: legacy
";

fn repository() -> testkit::TempRepo {
    tree(&[
        ("cluster/flux-system/gotk-sync.yaml", ROOT),
        ("cluster/settings.yaml", LOST),
    ])
}

fn run(dir: &testkit::TempRepo, args: &[&str]) -> snapbox::cmd::OutputAssert {
    fluxlint(args).current_dir(dir.path()).assert()
}

#[test]
fn a_first_configuration_silences_what_it_declares() {
    let dir = repository();
    run(&dir, &["check"]).code(1);
    run(&dir, &["init"]).success().stdout_eq(str![[r#"
wrote [..]/.fluxlint.yaml: 1 entrypoint, 1 external resource
next: if you can reach the cluster, run `fluxlint externals` to record what it has outside Git
next: review `externals`, which fluxlint assumes to exist, and commit the result

"#]]);
    let text = std::fs::read_to_string(dir.path().join(".fluxlint.yaml")).unwrap();
    snapbox::assert_data_eq!(
        text,
        str![[r#"
# Settings of fluxlint. `fluxlint config schema` describes every key.

# Assumed to be created outside Git. Remove what belongs in Git, so that it is reported again.
externals:
  namespaces:
    - legacy # used in cluster/settings.yaml:5

"#]]
    );
    run(&dir, &["check"]).success();
}

#[test]
fn a_configuration_is_replaced_only_by_force() {
    let dir = repository();
    let path = dir.path().join(".fluxlint.yaml");
    std::fs::write(&path, "no: configuration\n").unwrap();
    run(&dir, &["init"])
        .code(2)
        .stdout_eq("")
        .stderr_eq(str![[r#"
error: [..]/.fluxlint.yaml already exists
  help: preview the result with `fluxlint init --stdout`, or update the file with --force

"#]]);
    let printed = run(&dir, &["init", "--dry-run"]).success();
    let printed = printed.get_output().stdout.clone();
    assert_eq!(
        std::fs::read_to_string(&path).unwrap(),
        "no: configuration\n"
    );
    run(&dir, &["init", "--force", "-q"])
        .success()
        .stdout_eq("");
    assert_eq!(std::fs::read(&path).unwrap(), printed);
}

#[test]
fn nothing_is_written_without_an_entrypoint() {
    let dir = tree(&[("README.md", "nothing\n")]);
    run(&dir, &["init"]).code(2).stderr_eq(str![[r#"
error: no entrypoint found in [..]
  cause: the repository has no gotk-sync.yaml, FluxInstance or root Kustomization
  help: specify the directory that you passed to `flux bootstrap --path`, as in `fluxlint check DIR`; if another repository deploys this one, pass its clone to `check`, `review` or `init --ci` with `--fleet DIR`

"#]]);
    assert!(!dir.path().join(".fluxlint.yaml").exists());
    run(&dir, &["init", "missing"]).code(2);
}

fn kustomization(name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: {name}, namespace: flux-system}}\nspec:\n  interval: 1m\n  prune: true\n  \
         path: ./{name}\n  sourceRef: {{kind: GitRepository, name: flux-system}}\n  {spec}\n"
    )
}

fn with_defect() -> testkit::TempRepo {
    let dir = repository();
    dir.write(
        "cluster/shop.yaml",
        kustomization("shop", "dependsOn: [{name: gone}]"),
    );
    dir.write("shop/kustomization.yaml", "resources: []\n");
    dir
}

#[test]
fn init_records_what_remains_and_names_the_defects() {
    let dir = with_defect();
    let (_, printed, _) = run_in(&dir, &["init", "--stdout"]);
    assert!(!printed.contains("baseline"), "{printed}");

    let (_, output, _) = run_in(&dir, &["init"]);
    assert!(
        output.contains("fluxlint-baseline.json: 1 defect"),
        "{output}"
    );
    assert!(
        output.contains("\n  cluster/shop.yaml:10: FL-G001 "),
        "{output}"
    );

    run(&dir, &["check", "--fail-on", "warning"]).success();
    run(&dir, &["check", "--no-baseline"]).code(1);
    let config = dir.read(".fluxlint.yaml");
    run(&dir, &["init", "--force"]).success();
    assert_eq!(dir.read(".fluxlint.yaml"), config);
}

#[test]
fn init_avoids_a_baseline_name_that_is_taken_or_ignored() {
    for (file, text) in [
        ("fluxlint-baseline.json", "mine"),
        (".gitignore", "*.json\n"),
    ] {
        let dir = with_defect();
        dir.write(file, text);
        dir.commit();
        run(&dir, &["init"]).success();
        run(&dir, &["check"]).success();
        assert_eq!(dir.read(file), text);
    }
}

#[test]
fn init_writes_nothing_if_the_baseline_cannot_be_written() {
    let dir = with_defect();
    let config = "baseline: shop/kustomization.yaml/known.json\n";
    dir.write(".fluxlint.yaml", config);
    run(&dir, &["init", "--force"]).code(2);
    assert_eq!(dir.read(".fluxlint.yaml"), config);
}

#[test]
fn init_extends_every_form_of_configuration() {
    for config in [
        r#"{"kubeVersion": "1.33", "externals": {"namespaces": ["mine"]}}"#,
        "# mine\n{\n  \"kubeVersion\": \"1.33\"\n}\n",
        "---\n  kubeVersion: '1.33' # mine\n...\n",
        "kubeVersion: '1.33'\r\nexternals:\r\n  # why\r\n  namespaces:\r\n    - mine\r\n",
        "externals: {}\nbaseline:\nkubeVersion: '1.33' # mine",
    ] {
        let dir = with_defect();
        dir.write(".fluxlint.yaml", config);
        run(&dir, &["init", "--force"]).success();
        run(&dir, &["check"]).success();

        let text = dir.read(".fluxlint.yaml");
        assert!(
            ["1.33", "mine", "legacy"]
                .iter()
                .all(|it| text.contains(it)),
            "{text}"
        );

        for comment in ["# why", "\r\n"] {
            assert_eq!(text.contains(comment), config.contains(comment), "{text}");
        }
    }
}

#[test]
fn init_leaves_discovery_on() {
    let dir = repository();
    run(&dir, &["init"]).success();
    dir.write(
        "edge/flux-system/gotk-sync.yaml",
        ROOT.replace("./cluster", "./edge"),
    );
    dir.write(
        "edge/shop.yaml",
        kustomization("shop", "dependsOn: [{name: gone}]"),
    );

    run(&dir, &["check"]).code(1);
    run(&dir, &["init", "--force", "cluster"]).success();
    assert!(
        dir.read(".fluxlint.yaml")
            .contains("entrypoints:\n  - cluster\n")
    );
}

#[test]
fn init_withdraws_only_the_declaration_that_adds_a_finding() {
    for (script, lists_variables) in [("echo ${1} ${SITE}", false), ("echo ${SITE}", true)] {
        let dir = repository();
        let spec = "postBuild: {substituteFrom: [{kind: Secret, name: site}]}";
        dir.write("cluster/shop.yaml", kustomization("shop", spec));
        dir.write(
            "shop/script.yaml",
            format!(
                "{}data:\n  run.sh: {script}\n",
                LOST.replace("settings", "scripts")
            ),
        );

        run(&dir, &["init"]).success();
        run(&dir, &["check", "--no-baseline", "--fail-on", "warning"]).success();

        let text = dir.read(".fluxlint.yaml");
        assert_eq!(
            text.contains("\n        SITE:\n"),
            lists_variables,
            "{text}"
        );
    }
}

/// A repository whose root Flux applies without a `kustomization.yaml`.
fn with_applied_root(manifest: &str) -> testkit::TempRepo {
    let root = ROOT.replace("./cluster", "./");
    tree(&[
        ("flux-system/gotk-sync.yaml", &root),
        ("settings.yaml", manifest),
    ])
}

/// An object with an error that no declaration resolves.
const INVALID: &str =
    "{apiVersion: v1, kind: ConfigMap, metadata: {name: Bad, namespace: default}}\n";

#[test]
fn flux_gets_no_file_that_it_cannot_decode() {
    for (manifest, config, args) in [
        (LOST, None, &["init"][..]),
        (INVALID, None, &["init"][..]),
        (
            INVALID,
            Some("# todo\n"),
            &["check", "--write-baseline"][..],
        ),
    ] {
        let dir = with_applied_root(manifest);
        if let Some(config) = config {
            dir.write(".fluxlint.yaml", config);
        }

        // Flux excludes it by default, and must continue to.
        dir.write(".github/workflows/ci.yaml", "on: push\n");
        run(&dir, args).success();
        let patterns = dir.read(".sourceignore");
        assert!(patterns.ends_with("\n/.fluxlint.yaml\n"), "{patterns}");

        run(&dir, &["check"]).success();
        let (_, report, _) = run_in(&dir, &["check", "--no-baseline"]);
        assert!(!report.contains("FL-G008"), "{report}");
    }
}

#[test]
fn source_ignore_changes_only_as_far_as_necessary() {
    let dir = with_applied_root(LOST);
    dir.write(".sourceignore", "/docs");
    run(&dir, &["init"]).success();
    assert_eq!(dir.read(".sourceignore"), "/docs\n/.fluxlint.yaml\n");

    let dir = with_applied_root(INVALID);
    dir.write("kustomization.yaml", "resources: [settings.yaml]\n");
    run(&dir, &["init"]).success();
    assert!(!dir.join(".sourceignore").exists());
}

#[test]
fn no_configuration_is_written_if_source_ignore_cannot_hide_it() {
    let source = "{apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, \
        metadata: {name: flux-system, namespace: flux-system}, \
        spec: {interval: 1m, url: 'https://git.example.org/fleet.git', ignore: /docs}}\n";
    for (file, text) in [
        ("docs/.sourceignore", "*.md\n"),
        ("flux-system/source.yaml", source),
    ] {
        let dir = with_applied_root(INVALID);
        dir.write(file, text);
        run(&dir, &["init"]).code(2);
        run(&dir, &["check", "--write-baseline"]).success();
        assert!(!dir.join(".fluxlint.yaml").exists() && !dir.join(".sourceignore").exists());
    }
}

#[test]
fn a_baseline_with_a_yaml_name_is_hidden_from_flux() {
    let dir = with_defect();
    dir.write(".fluxlint.yaml", "baseline: cluster/known.yaml\n");
    run(&dir, &["init", "--force"]).success();
    assert!(
        dir.read(".sourceignore")
            .ends_with("\n/cluster/known.yaml\n")
    );
    run(&dir, &["check"]).success();
}

#[test]
fn force_loses_nothing_silently() {
    for (config, flags, kept, warning) in [
        (
            "# ours\nrules: {FL-R008: 'off'}\nkubeVersoin: '1.30'\n",
            &[][..],
            "# ours\nrules: {FL-R008: 'off'}\n# kubeVersoin: '1.30'\n",
            "commented out `kubeVersoin`",
        ),
        (
            "rules: [\n",
            &[][..],
            "# rules: [\n",
            "commented out `rules`",
        ),
        (
            "entrypoints:\n  - cluster # live\n  - gone # old\n",
            &[][..],
            "entrypoints:\n  - cluster # live\n  # old\n",
            "removed `gone` from `entrypoints`",
        ),
        (
            "entrypoints:\n  - {path: cluster, kubeVersion: '1.33'}\n  - shop\n",
            &["cluster"][..],
            "entrypoints:\n  - {path: cluster, kubeVersion: '1.33'}\n\n",
            "removed `shop` from `entrypoints`",
        ),
        (
            "---\n# ours\nrules: {FL-R008: 'off'}\nkubeVersion: '1.30'\n",
            &["--config", "ci.yaml"][..],
            "kubeVersion: '1.33'\n# ours\nrules: {FL-R008: 'off'}\n# kubeVersion: '1.30'\n",
            "commented out `kubeVersion`",
        ),
        (
            "{\n \"externals\": {\"namespaces\": [\"a\"]} # ticket 12\n}\n",
            &[][..],
            "# ticket 12\n",
            "",
        ),
    ] {
        let dir = with_defect();
        dir.write("ci.yaml", "kubeVersion: '1.33'\n");
        dir.write(".fluxlint.yaml", config);
        let (succeeded, _, errors) = run_in(&dir, &[&["init", "--force", "-q"], flags].concat());
        assert!(succeeded && errors.contains(warning), "{config}: {errors}");
        assert_eq!(errors.is_empty(), warning.is_empty(), "{config}: {errors}");
        let text = dir.read(".fluxlint.yaml");
        assert!(text.contains(kept), "{text}");
        run(&dir, &["check"]).success();
    }
}

#[test]
fn a_shard_writes_only_a_named_baseline() {
    let dir = with_defect();
    let args = ["check", "--write-baseline", "--shard=1/1"];
    run(&dir, &args).code(2);
    assert!(!dir.join(".fluxlint.yaml").exists() && !dir.join("fluxlint-baseline.json").exists());
    dir.write(".fluxlint.yaml", "baseline: known.json\n");
    run(&dir, &args).success();
}

#[test]
fn a_baseline_survives_the_renaming_of_an_implied_root() {
    let dir = tree(&[
        ("clusters/prod/bad.yaml", INVALID),
        ("clusters/prod/shop.yaml", &kustomization("shop", "")),
        ("shop/kustomization.yaml", "resources: []\n"),
    ]);
    let check = ["check", "clusters/prod", "--baseline", "known.json"];
    run(&dir, &[&check[..], &["--write-baseline"]].concat()).success();

    let renamed = kustomization("shop", "").replace("name: shop", "name: flux-system");
    dir.write("clusters/prod/shop.yaml", renamed);
    let (_, report, _) = run_in(&dir, &["check", "clusters/prod"]);
    assert!(report.contains("flux-system/root"), "{report}");

    run(&dir, &check).success();
    run(&dir, &[&check[..], &["--update-baseline"]].concat()).success();
    run(&dir, &check).success();
    dir.write("clusters/prod/new.yaml", INVALID.replace("Bad", "Worse"));
    run(&dir, &check).code(1);
}

#[test]
fn a_first_baseline_applies_without_further_steps() {
    let dir = with_defect();
    dir.write(".fluxlint.yaml", "# mine\nkubeVersion: '1.33'\n");
    run(&dir, &["check", "--write-baseline"]).success();
    run(&dir, &["check"]).success();
    assert!(
        dir.read(".fluxlint.yaml")
            .starts_with("# mine\nkubeVersion: '1.33'\n")
    );
}

#[test]
fn a_guessed_root_is_named() {
    let app = kustomization("shop", "wait: true");
    let dir = tree(&[
        ("clusters/prod/shop.yaml", &app),
        ("shop/kustomization.yaml", "resources: []\n"),
    ]);
    let (_, printed, _) = run_in(&dir, &["init"]);
    assert!(
        printed.contains("only a warning: `clusters/prod`"),
        "{printed}"
    );
    let (_, printed, _) = run_in(&dir, &["init", "--force", "clusters/prod"]);
    assert!(!printed.contains("guessed"), "{printed}");
}

#[test]
fn the_counts_add_up_to_those_of_check() {
    let dir = with_defect();
    assert!(run_in(&dir, &["check"]).1.contains(": 1 defect; 2 errors"));
    let (_, printed, _) = run_in(&dir, &["init"]);
    assert!(
        printed.contains("in place of 1 error\n") && printed.contains(": 1 defect"),
        "{printed}"
    );
}

#[test]
fn fix_counts_what_the_baseline_hides() {
    let dir = with_defect();
    dir.write(
        "cluster/shop.yaml",
        kustomization("shop", "dependsOn: [{name: flux-sytsem}]"),
    );
    let fix = || run_in(&dir, &["check", "--fix", "--dry-run"]).2;
    assert!(!fix().contains("baseline"));
    run(&dir, &["init"]).success();
    assert!(
        fix().contains("the fixes of 1 finding in the baseline"),
        "{}",
        fix()
    );
}
