//! The default reports of `check`: what they list, in which order, and what they only count.

use snapbox::str;
use testkit::TempRepo;

use crate::common::{ROOT, fluxlint, run_in, tree};

fn config_map(namespace: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: app, namespace: {namespace}}}\n")
}

/// Returns a Pod with further fields in its container.
fn pod(name: &str, fields: &str) -> String {
    format!(
        "---\napiVersion: v1\nkind: Pod\nmetadata: {{name: {name}, namespace: default}}\n\
         spec:\n  containers:\n    - {{name: app, image: app, {fields}}}\n"
    )
}

fn repository(manifests: &str) -> TempRepo {
    tree(&[("cluster/root.yaml", ROOT), ("cluster/app.yaml", manifests)])
}

fn check(repo: &TempRepo, args: &[&str]) -> String {
    run_in(repo, &[&["check"], args].concat()).1
}

#[test]
fn every_distinct_warning_is_listed_before_the_errors() {
    let namespaces = ["first", "other", "third", "zebra"];
    let repo = repository(&namespaces.map(config_map).join("---\n"));
    repo.write("cluster/a.yaml", pod("a", "ports: none"));
    repo.write(".fluxlint.yaml", "rules: {FL-G004: warning}\n");
    let text = check(&repo, &[]);
    let (warnings, errors) = text.split_once("\nerror[").expect(&text);
    for namespace in namespaces {
        let headline = format!("warning[FL-G004] missing-namespace: namespace `{namespace}`");
        assert!(warnings.contains(&headline), "{text}");
    }
    assert!(!warnings.contains("= help"), "{text}");
    let (_, summary) = errors.rsplit_once("\n\n").unwrap();
    assert!(summary.contains("; 1 error, 4 warnings; "), "{text}");
    assert!(summary.lines().count() <= 3, "{text}");
}

#[test]
fn a_merged_warning_names_all_members() {
    let names = ["alpha", "bravo", "charlie", "delta", "echo", "foxtrot"];
    let repo = repository(&names.map(reader).concat());
    let text = check(&repo, &["--only", "FL-R001"]);
    assert_eq!(text.matches("warning[FL-R001]").count(), 1, "{text}");
    for name in names {
        assert!(text.contains(&format!("Secret `default/{name}`")), "{text}");
    }
}

#[test]
fn init_is_offered_only_if_it_can_declare_something() {
    let repo = repository(&config_map("lost"));
    assert!(check(&repo, &[]).contains("\nnext: `fluxlint init` declares"));
    repo.write(".fluxlint.yaml", "kubeVersion: '1.33'\n");
    assert!(check(&repo, &[]).contains("\nnext: `fluxlint init --stdout`"));
    // `init` comments out a typo.
    let namespace = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: monitoring}}\n";
    repo.write("cluster/app.yaml", config_map("monitorign") + namespace);
    let text = check(&repo, &[]);
    assert!(
        text.contains("\nnext: `fluxlint explain FL-G004`"),
        "{text}"
    );
}

#[test]
fn timing_advice_is_one_line_unless_it_is_requested() {
    let (root, _) = ROOT.split_once("---").unwrap();
    let app = root
        .replacen("flux-system", "app", 1)
        .replace("10m\n  retryInterval: 1m", "1h")
        .replace("./cluster", "./app");
    let repo = repository(&app);
    repo.write("app/app.yaml", config_map("default"));

    for format in ["text", "markdown", "html"] {
        let text = check(&repo, &["--format", format]);
        assert!(text.contains("1 timing warning"), "{text}");
        assert!(
            !text.contains("FL-T00") && !text.contains("at most"),
            "{text}"
        );
        let text = check(&repo, &["--format", format, "-v"]);
        assert!(
            text.contains("FL-T007") && text.contains("at most"),
            "{text}"
        );
    }

    assert!(check(&repo, &["--only", "FL-T007"]).contains("warning[FL-T007]"));
    repo.write(".fluxlint.yaml", "rules: {FL-T007: warning}\n");
    assert!(check(&repo, &[]).contains("warning[FL-T007]"));
}

#[test]
fn a_base_leaves_one_line_for_existing_findings_and_shows_new_assumptions() {
    let repo = repository(&config_map("lost"));
    // The change gives the root new credentials, whose warning is not the subject here.
    repo.write(".fluxlint.yaml", "rules: {FL-D044: off}\n");
    repo.commit();
    // An exact provider, because a new need that only a guess satisfies is a warning.
    repo.write(
        "bootstrap.sh",
        "kubectl create secret generic age -n flux-system\n",
    );

    let secret = "  url: https://git.example.org/fleet.git\n  secretRef: {name: deploy-key}\n";
    let root = ROOT.replace("  url: https://git.example.org/fleet.git\n", secret);
    repo.write(
        "cluster/root.yaml",
        root.replace(
            "path:",
            "decryption: {provider: sops, secretRef: {name: age}}\n  path:",
        ),
    );

    for format in ["text", "markdown", "html"] {
        let args = ["--base", "HEAD", "--format", format];
        let text = check(&repo, &args);
        assert!(text.contains("no new errors or warnings"), "{text}");
        assert!(text.contains("not shown: 1 existing error"), "{text}");
        assert!(text.contains("new assumption: "), "{text}");
        assert!(
            !text.contains("FL-G004") && !text.contains("rollout"),
            "{text}"
        );
        let text = check(&repo, &[&args[..], &["-v"]].concat());
        assert!(text.contains("missing-namespace (existing)"), "{text}");
    }

    repo.commit();
    assert!(!check(&repo, &["--base", "HEAD"]).contains("new assumption"));
}

#[test]
fn a_failure_is_explained_if_the_report_goes_to_a_file() {
    let repo = repository(&config_map("lost"));
    let run = |args: &[&str]| {
        fluxlint(&["check"])
            .args(args)
            .current_dir(repo.path())
            .assert()
    };
    for args in [
        &["-o", "out"][..],
        &["--format", "sarif", "-q", "-o", "out"],
        &["--format", "json", "--report", "html=out"],
    ] {
        run(args).code(1).stderr_eq(str![[r#"
error[FL-G004] missing-namespace: namespace `lost` is never created, but `flux-system/flux-system` needs it
 --> cluster/app.yaml:3:34
failed; see out

"#]]);
    }
    run(&["--report", "json=out"]).code(1).stderr_eq("");
    repo.write("cluster/app.yaml", config_map("default"));
    run(&["-o", "out"]).success().stderr_eq("");
}

/// Returns a Pod that reads a Secret of the same name.
fn reader(name: &str) -> String {
    pod(name, &format!("envFrom: [{{secretRef: {{name: {name}}}}}]"))
}

fn assert_in_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        (_, rest) = rest
            .split_once(part)
            .unwrap_or_else(|| panic!("no {part:?} in its place:\n{text}"));
    }
}

fn assert_answer(text: &str, answer: &str) {
    let start = format!("running cluster: {answer};");
    assert!(text.lines().last().unwrap().starts_with(&start), "{text}");
}

#[test]
fn the_text_has_three_parts_and_merge_prints_the_same() {
    let repo = repository(&[config_map("lost"), reader("token"), pod("a", "ports: none")].concat());
    repo.commit();
    let text = check(&repo, &[]);
    assert_in_order(
        &text,
        &[
            "must come from outside Git:\n",
            "  Namespace  `lost`\n  Secret     `default/token`\n",
            "`fluxlint externals`",
            "would stop a rebuild:\n\nerror[FL-G004]",
            "broken now:\n\nerror[FL-V",
        ],
    );
    assert!(
        !text.contains("FL-R001") && !text.contains("exit status"),
        "{text}"
    );
    assert_answer(&text, "1 defect");

    check(
        &repo,
        &["--shard", "1/1", "--format", "json", "-o", "shard"],
    );
    assert_eq!(
        run_in(&repo, &["merge", "shard", "--format", "text"]).1,
        text
    );
}

#[test]
fn a_typo_and_a_missing_flux_object_or_file_are_broken_now() {
    let namespace = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: monitoring}}\n";
    let (root, _) = ROOT.split_once("---").unwrap();
    let app = root.replacen("flux-system", "app", 1);

    for (manifests, rule) in [
        (config_map("monitorign") + namespace, "FL-G004"),
        (
            app.replace("./cluster", "./app\n  dependsOn: [{name: database}]"),
            "FL-G001",
        ),
        (app.replace("./cluster", "./nowhere"), "FL-G008"),
    ] {
        let repo = repository(&manifests);
        repo.write("app/app.yaml", config_map("default"));
        let text = check(&repo, &[]);
        assert!(
            text.contains(&format!("broken now:\n\nerror[{rule}]")),
            "{text}"
        );
        assert!(!text.contains("must come from"), "{text}");
        assert_answer(&text, "1 defect");
    }
}

#[test]
fn a_failure_without_a_defect_is_explained() {
    let conditional = "no defect found, if it has what Git does not create";
    let (passes, text, _) = run_in(&repository(&config_map("lost")), &["check"]);
    assert!(!passes && !text.contains("broken now"), "{text}");
    assert_in_order(
        &text,
        &["error[FL-G004]", "exit status 1: an error that would stop"],
    );
    assert_answer(&text, conditional);

    let repo = repository(&reader("token"));
    let (passes, text, _) = run_in(&repo, &["check"]);
    assert!(passes && !text.contains("exit status"), "{text}");
    assert_answer(&text, conditional);

    let text = check(&repo, &["--fail-on", "warning"]);
    assert_in_order(&text, &["warning[FL-R001]", "exit status 1: `--fail-on`"]);
}

#[test]
fn a_configured_error_is_no_defect() {
    let repo = repository(&pod("a", ""));
    repo.write("cluster/b.yaml", "{apiVersion: v1, kind: Service, metadata: {name: b, namespace: default},\n spec: {selector: {app: b}, ports: [{port: 80}]}}\n");
    repo.write(".fluxlint.yaml", "rules: {FL-R016: error}\n");
    let text = check(&repo, &[]);
    assert_in_order(&text, &["error[FL-R016]", "exit status 1: every error"]);
    assert_answer(&text, "no defect found");
}

#[test]
fn a_partial_check_does_not_answer_for_the_whole_cluster() {
    let text = check(
        &repository(&pod("a", "ports: none")),
        &["--only", "FL-G001"],
    );
    assert_answer(&text, "no defect found in what was checked");
}

#[test]
fn the_table_does_not_show_a_name_that_comes_from_a_secret() {
    let (root, _) = ROOT.split_once("---").unwrap();
    let app = root.replacen("flux-system", "app", 1).replace(
        "./cluster",
        "./app\n  postBuild: {substituteFrom: [{kind: Secret, name: vars}]}",
    );
    let secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: vars, namespace: flux-system},\n \
                  stringData: {NAME: hunter2hunter2}}\n";
    let repo = repository(&(app + secret));
    repo.write(
        "app/app.yaml",
        pod("a", "envFrom: [{secretRef: {name: '${NAME}'}}]"),
    );
    repo.commit();

    let text = check(&repo, &[]);
    assert!(
        text.contains("  Secret  `") && !text.contains("hunter2"),
        "{text}"
    );
    let shard = check(&repo, &["--shard", "1/1", "--format", "json"]);
    assert!(
        shard.contains("\"outside\"") && !shard.contains("hunter2"),
        "{shard}"
    );
}

#[test]
fn a_cluster_on_another_branch_is_not_called_broken() {
    let root = |path: &str, branch: &str| {
        ROOT.replace("./cluster", path)
            .replace("branch: main", &format!("branch: {branch}"))
    };
    let repo = tree(&[("clusters/test/app.yaml", pod("a", "ports: none").as_str())]);
    repo.write("clusters/test/root.yaml", root("./clusters/test", "trial"));
    assert_answer(&check(&repo, &[]), "1 defect");

    repo.write("clusters/prod/root.yaml", root("./clusters/prod", "main"));
    repo.commit();
    let (passes, text, _) = run_in(&repo, &["check"]);
    assert!(!passes && !text.contains("broken now"), "{text}");
    assert_answer(
        &text,
        "not known, because the clusters follow different branches",
    );

    for (shard, file) in [("1/2", "one"), ("2/2", "two")] {
        check(&repo, &["--shard", shard, "--format", "json", "-o", file]);
    }
    assert_eq!(
        run_in(&repo, &["merge", "one", "two", "--format", "text"]).1,
        text
    );

    repo.write("clusters/prod/app.yaml", pod("b", "args: none"));
    assert_answer(&check(&repo, &[]), "1 defect");
}
