//! An approval passes one transition, and ends when that changes.

use lint::Severity;
use review::{Policy, Verdict};

use crate::fixture::*;

fn strict() -> Policy {
    let mut policy = Policy::default();
    policy.fail_on = Severity::Warning;
    policy
}

/// Returns the printed words of a change that fails, and checks that they pass it.
#[track_caller]
fn words_of(change: &str, policy: &Policy) -> Vec<String> {
    let outcome = review(change, policy.clone());
    assert!(outcome.fails, "{}", outcome.markdown);

    let words = outcome.words();
    let accepted = review(change, accepting(policy.clone(), &words));
    assert!(!accepted.fails, "{}", accepted.markdown);
    assert!(accepted.words().is_empty(), "{}", accepted.markdown);
    words
}

/// Asserts whether the approval of one change also passes another.
#[track_caller]
fn assert_carries_over(approved: &str, other: &str, policy: Policy, carries_over: bool) {
    let words = words_of(approved, &policy);
    let outcome = review(other, accepting(policy, &words));
    assert_eq!(!outcome.fails, carries_over, "{}", outcome.markdown);
    if !carries_over {
        outcome.says("nothing is accepted by");
    }
}

#[test]
fn an_accepted_finding_is_named() {
    let change = repository(&web("«Always|Sometimes»"));
    let words = words_of(&change, &Policy::default());
    assert!(matches!(&words[..], [one] if one.starts_with("FL-V004@")));

    let outcome = review(&change, accepting(Policy::default(), &words));
    outcome
        .assert(Verdict::Safe, false)
        .says("1 new error accepted")
        .says("accepted: FL-V004 ");
    assert_eq!(outcome.rules("approved"), ["FL-V004"]);
}

#[test]
fn the_whole_line_works_as_an_argument() {
    let change = repository(&web("«Always|Sometimes»"));
    let line = format!("Fluxlint-Accept: {}", plain_review(&change).words()[0]);
    review(&change, accepting(Policy::default(), &[line])).assert(Verdict::Safe, false);
}

#[test]
fn a_warning_that_passes_prints_no_line_but_has_one_in_json() {
    let outcome = plain_review(&repository(&database("«16|17»")));
    outcome.assert(Verdict::Check, false);
    assert!(outcome.words().is_empty());
    assert!(outcome.json["findings"][0]["accept"][0].is_string());
}

#[test]
fn each_finding_needs_its_own_line() {
    let change = repository(&format!(
        "{}«{}|»",
        web("«Always|Sometimes»"),
        claim("data")
    ));
    let words = words_of(&change, &Policy::default());
    assert_eq!(words.len(), 2);
    for word in words {
        review(&change, accepting(Policy::default(), &[word])).assert(Verdict::Unsafe, true);
    }
}

#[test]
fn an_approval_ends_with_another_old_or_new_value() {
    let approved = repository(&database("«15|16»"));
    for other in ["«15|17»", "«15|16.1»", "«14|16»", "«16|17»"] {
        assert_carries_over(&approved, &repository(&database(other)), strict(), false);
    }

    let invalid = |values: &str| repository(&web(values));
    for other in ["«Always|Often»", "«Never|Sometimes»"] {
        let approved = invalid("«Always|Sometimes»");
        assert_carries_over(&approved, &invalid(other), Policy::default(), false);
    }
}

#[test]
fn an_approval_covers_a_value_that_comes_from_a_variable() {
    let change = |versions: &str| {
        let fields = format!("path: ./apps, postBuild: {{substitute: {{PG: '{versions}'}}}}");
        cluster("main", &fields) + "=== apps/all.yaml\n" + &database("${PG}-alpine")
    };
    assert_carries_over(&change("«15|16.1»"), &change("«15|16.2»"), strict(), false);
}

#[test]
fn an_approval_of_a_selector_covers_all_its_labels() {
    let change = |tier: &str| {
        let labels = |indent: &str| format!("{indent}app: «a|b»\n{indent}tier: {tier}\n");
        repository(&format!(
            "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: web, namespace: default}}\n\
             spec:\n  selector:\n    matchLabels:\n{}  template:\n    metadata:\n      labels:\n{}    \
             spec: {{containers: [{{name: app, image: 'web:1'}}]}}\n",
            labels("      "),
            labels("        ")
        ))
    };
    assert_carries_over(&change("x"), &change("«x|y»"), Policy::default(), false);
}

#[test]
fn an_approval_survives_a_rebase_and_edits_of_other_values() {
    let approved = repository(&database("«15|16»"));
    let beside = |line: &str| database(&format!("«15|16»\n          {line}"));
    for other in [
        config_map("from-the-target-branch", "a: b") + &database("«15|16»"),
        beside("workingDir: /from-the-target-branch"),
        beside("workingDir: «/old|/new»"),
        database("«15|16»") + &config_map("pushed-later", "a: «b|c»"),
    ] {
        assert_carries_over(&approved, &repository(&other), strict(), true);
    }
}

#[test]
fn an_approval_names_its_objects_and_clusters() {
    let fleet = |test: &str, production: &str| {
        let files = [("test", test), ("production", production)].map(|(name, text)| {
            cluster(name, &format!("path: ./{name}"))
                + &format!("=== {name}/all.yaml\n{}{text}", config_map("a", ""))
        });
        files.concat()
    };
    let (kept, deleted) = (claim("data"), format!("«{}|»", claim("data")));
    let words = words_of(&fleet(&deleted, &kept), &Policy::default());
    assert!(words[0].starts_with("PersistentVolumeClaim/default/data@"));

    let policy = accepting(Policy::default(), &words);
    let both = review(&fleet(&deleted, &deleted), policy.clone());
    both.assert(Verdict::Unsafe, true);
    assert_eq!(
        both.json["findings"][0]["entrypoints"][0],
        "clusters/production"
    );
    assert_eq!(both.json["findings"].as_array().unwrap().len(), 1);

    let other_claim = format!("«{}|»", claim("other"));
    review(&fleet(&other_claim, &kept), policy).assert(Verdict::Unsafe, true);
}

#[test]
fn a_held_update_is_released_for_its_two_versions() {
    let update = |versions: &str| repository(&local_release(versions));
    let approved = update("«1.0.0|2.0.0»");
    review(&approved, automerge()).says("add this line to a pull request comment");

    for other in ["«1.0.0|3.0.0»", "«0.9.0|2.0.0»"] {
        assert_carries_over(&approved, &update(other), automerge(), false);
    }
}

#[test]
fn an_accepted_gap_passes_and_stays_not_proven() {
    let change = repository(&remote_release("shop", "«1.0.0|1.0.1»", ""));
    for policy in [Policy::default(), automerge()] {
        let words = words_of(&change, &policy);
        let outcome = review(&change, accepting(policy, &words));
        outcome.assert(Verdict::NotProven, false).says("(accepted)");
        assert_eq!(outcome.json["notProven"][0]["accepted"], true);
    }
}

#[test]
fn the_approval_of_a_gap_covers_the_inputs_of_its_component() {
    let change = |version: &str, values: &str, unrelated: &str| {
        let fields = "valuesFrom: [{kind: ConfigMap, name: values}]";
        repository(&format!(
            "{}{}{}",
            remote_release("shop", version, fields),
            config_map("values", &format!("values.yaml: 'replicas: {values}'")),
            config_map("unrelated", &format!("a: {unrelated}"))
        ))
    };

    let approved = change("«1.0.0|1.0.1»", "1", "b");
    for (other, carries_over) in [
        (change("«1.0.0|1.0.2»", "1", "b"), false),
        (change("«1.0.0|1.0.1»", "«1|2»", "b"), false),
        (change("«1.0.0|1.0.1»", "1", "«b|c»"), true),
    ] {
        assert_carries_over(&approved, &other, Policy::default(), carries_over);
    }
}

#[test]
fn the_approval_of_a_gap_covers_the_files_that_were_not_read() {
    let change = |value: &str, from_the_target: &str| {
        cluster("main", "path: ./apps")
            + "=== apps/kustomization.yaml\nresources: [all.yaml, missing.yaml]\n=== apps/all.yaml\n"
            + &config_map("a", &format!("a: «old|{value}»"))
            + from_the_target
    };

    let (approved, policy) = (change("new", ""), Policy::default());
    assert_carries_over(&approved, &change("newer", ""), policy.clone(), false);
    assert_carries_over(&approved, &change("new", &claim("data")), policy, true);
}

#[test]
fn no_word_depends_on_a_secret() {
    let secret = |name: &str, data: &str| {
        format!(
            "---\napiVersion: v1\nkind: Secret\nmetadata: {{name: {name}, namespace: default}}\n\
             stringData:\n  {data}\n"
        )
    };
    let changes = |password: &str| {
        let generator = format!(
            "=== apps/kustomization.yaml\nnamespace: default\nresources: [all.yaml]\n\
             secretGenerator: [{{name: login, literals: [password=«first-password|{password}»]}}]\n"
        );
        let reader = deployment(
            "web",
            &[
                "image: web:1",
                "envFrom: [{secretRef: {name: login}}]",
                "«|noSuchField: {a: b}»",
            ],
        );
        let fields = "valuesFrom: [{kind: Secret, name: values}]";
        let values = format!("values.yaml: 'token: «first-password|{password}»'");
        let broken = "=== apps/kustomization.yaml\nresources: [all.yaml, missing.yaml]\n";
        [
            repository(&secret("login", &format!("«a: b|bad key!: {password}»"))),
            repository(&reader) + &generator,
            repository(&(remote_release("shop", "1.0.0", fields) + &secret("values", &values))),
            repository(&secret("values", &values)) + broken,
        ]
    };

    for (one, other) in changes("hunter2-hunter2")
        .iter()
        .zip(changes("correct-horse-battery"))
    {
        let words = words_of(one, &strict());
        assert_eq!(words, review(&other, strict()).words(), "{one}");
    }
}

#[test]
fn an_accepted_build_failure_is_not_proven_and_covers_the_edits_behind_it() {
    let change = |manifests: &str| {
        cluster("main", "path: ./apps")
            + "=== apps/kustomization.yaml\nresources: [all.yaml«|, generated.yaml»]\n"
            + "=== apps/all.yaml\n"
            + &config_map("a", "")
            + manifests
    };

    let approved = change(&claim("data"));
    let policy = accepting(Policy::default(), &words_of(&approved, &Policy::default()));
    review(&approved, policy).assert(Verdict::NotProven, false);

    let deletion = change(&format!("«{}|»", claim("data")));
    assert_carries_over(&approved, &deletion, Policy::default(), false);
}

#[test]
fn the_approval_of_unread_files_tells_objects_and_generators_apart() {
    let change = |cache: &str, payments: &str, version: &str| {
        let replicas = |name: &str, count: &str| {
            format!(
                "---\nkind: Deployment\nmetadata:\n  name: {name}\nspec:\n  replicas: {count}\n"
            )
        };
        cluster("main", "path: ./apps")
            + "=== apps/kustomization.yaml\nresources: [missing.yaml]\npatches: [{path: app.yaml}]\n"
            + "secretGenerator: [{name: a, files: [secret-app.yaml]}]\n"
            + "configMapGenerator: [{name: b, envs: [versions.env]}]\n"
            + &format!("=== apps/secret-app.yaml\na: b\n=== apps/versions.env\nPG={version}\n")
            + "=== apps/app.yaml\n"
            + &replicas("cache", cache)
            + &replicas("payments", payments)
    };

    let approved = change("«3|0»", "3", "«15|16»");
    for other in [
        change("3", "«3|0»", "«15|16»"),
        change("«3|1»", "3", "«15|16»"),
        change("«3|0»", "3", "«15|17»"),
    ] {
        assert_carries_over(&approved, &other, Policy::default(), false);
    }
}

#[test]
fn a_public_value_counts_although_it_looks_like_a_checksum() {
    let change = |value: &str| {
        let fields = format!("values: {{image: {{tag: «old|{value}»}}}}");
        repository(&remote_release("shop", "1.0.0", &fields))
    };
    for (one, other) in [
        ("main-99bb44cc55".to_owned(), "main-f7d8c2b4b6".to_owned()),
        ("a".repeat(64), "b".repeat(64)),
    ] {
        assert_carries_over(&change(&one), &change(&other), Policy::default(), false);
    }
}

#[test]
fn no_word_depends_on_the_checksum_of_a_secret() {
    let change = |password: &str| {
        let secret = format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: values, namespace: flux-system}}\n\
             stringData: {{values.yaml: 'password: {password}'}}\n"
        );
        let release = local_release("«1.0.0|1.0.1»").replace(
            "interval: 5m",
            "interval: 5m, valuesFrom: [{kind: Secret, name: values}]",
        );
        let invalid = "«|---\napiVersion: v1\nkind: Service\nspec: {type: Wrong, ports: [{port: 80}]}\n\
            metadata:\n  name: shop\n  annotations:\n    \
            long: '{{ sha1sum .Values.password }}'\n    \
            short: 'sha256:{{ trunc 12 (sha256sum .Values.password) }}'\n»";
        repository(&(secret + &release + invalid))
    };

    let words = |password| words_of(&change(password), &Policy::default());
    assert_eq!(words("hunter2-hunter2"), words("correct-horse-battery"));
}

#[test]
fn an_encrypted_comment_masks_no_word_of_the_help() {
    let secret = "---\napiVersion: v1\nkind: Secret\nmetadata: {name: a, namespace: default}\n\
        stringData:\n    #ENC[AES256_GCM,data:AAAA,iv:BBBB,tag:CCCC,type:comment]\n    a: b\n";
    let request = request(&repository(&(web("Always") + secret)), Policy::default());

    let reviewed = review::internal::run(&request, &Default::default()).unwrap();
    let help = "add this line to a pull request comment:";
    assert_eq!(engine::internal::redact(reviewed.comparison(), help), help);
}

#[test]
fn the_approval_of_an_encrypted_value_ends_with_another_ciphertext() {
    let change = |ciphertext: &str| {
        let fields = "path: ./apps, postBuild: {substituteFrom: [{kind: Secret, name: vars}]}";
        let root = cluster("main", fields).replace(
            "path: ./clusters/main",
            "path: ./clusters/main, decryption: {provider: sops}",
        );
        root + "=== clusters/main/vars.yaml\n"
            + "apiVersion: v1\nkind: Secret\nmetadata: {name: vars, namespace: flux-system}\n"
            + &format!(
                "stringData:\n  HOST: ENC[AES256_GCM,data:«AAAA|{ciphertext}»,iv:AAAA,tag:AAAA,type:str]\n"
            )
            + "sops:\n  mac: ENC[AES256_GCM,data:AAAA,iv:AAAA,tag:AAAA,type:str]\n  encrypted_regex: ^stringData$\n"
            + "=== apps/all.yaml\n"
            + &config_map("a", "host: '${HOST}'")
    };
    assert_carries_over(&change("BBBB"), &change("CCCC"), strict(), false);
}

/// Returns a change that deletes the namespace `shop` with its `contents`.
fn deleted_namespace(contents: &str, others: &str) -> String {
    let namespace = "---\napiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n";
    let contents = contents.replace("namespace: default", "namespace: shop");
    repository(&format!(
        "{}«{namespace}{contents}{others}|»",
        config_map("kept", "")
    ))
}

const FILLED_AT_RUN_TIME: &str =
    "---\napiVersion: v1\nkind: Secret\nmetadata: {name: token, namespace: default}\n";

#[test]
fn accepting_the_data_of_a_namespace_covers_its_deletion() {
    for (contents, lost) in [
        (FILLED_AT_RUN_TIME.to_owned(), "Namespace/shop"),
        (database("16"), "PersistentVolumeClaim/shop/db"),
    ] {
        let change = deleted_namespace(&contents, "");
        for policy in [strict(), automerge()] {
            let words = words_of(&change, &policy);
            assert!(
                words.iter().all(|it| !it.starts_with("FL-D001")),
                "{words:?}"
            );
        }
        review(&change, accepting(strict(), &[lost.into()])).assert(Verdict::Safe, false);
    }
}

#[test]
fn accepting_a_namespace_covers_no_other_deletion() {
    let policy = || accepting(strict(), &["Namespace/shop".into()]);

    let elsewhere = review(&deleted_namespace("", FILLED_AT_RUN_TIME), policy());
    assert_eq!(elsewhere.rules("findings"), ["FL-D001"]);
    review(&deleted_namespace(&claim("data"), ""), policy()).assert(Verdict::Unsafe, true);
}

#[test]
fn the_users_of_one_missing_object_are_one_finding() {
    let user = |name: &str, dependency: &str| {
        format!(
            "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
             metadata: {{name: {name}, namespace: flux-system}}\n\
             spec: {{interval: 5m, prune: true, path: ./none, {SOURCE}«|, dependsOn: [{{name: {dependency}}}]»}}\n"
        )
    };
    let users = [
        user("a", "storage"),
        user("b", "storage"),
        user("c", "network"),
    ]
    .concat();
    let change = repository(&users) + "=== none/kustomization.yaml\nresources: []\n";

    let outcome = plain_review(&change);
    assert_eq!(outcome.rules("findings"), ["FL-G001", "FL-G001"]);
    outcome.says("[apps/all.yaml:10]");
    words_of(&change, &Policy::default());
}
