//! A failed build is the only finding about the objects in its files.

use testkit::TempRepo;

use crate::common::{ROOT, run_in, tree};

const MALFORMED: &str = "resources: [";

/// Creates `apps`, which needs a namespace and variables that `infra` reads from `directory`.
fn repository(directory: &str, namespace: &str) -> TempRepo {
    let kustomization = |name: &str, rest: &str| {
        let root = ROOT.split("---").next().unwrap();
        root.replacen("flux-system", name, 1)
            .replace("cluster", name)
            + rest
    };
    tree(&[
        ("cluster/root.yaml", ROOT),
        ("cluster/infra.yaml", &kustomization("infra", "")),
        (
            "cluster/apps.yaml",
            &kustomization(
                "apps",
                "  dependsOn: [{name: infra}]\n  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n",
            ),
        ),
        (
            "infra/kustomization.yaml",
            &format!("resources: [../{directory}]"),
        ),
        (
            &format!("{directory}/kustomization.yaml"),
            "resources: [objects.yaml]",
        ),
        (
            &format!("{directory}/objects.yaml"),
            "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: billing\n---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings\n  namespace: flux-system\n",
        ),
        (
            "apps/app.yaml",
            &format!(
                "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: app, namespace: {namespace}}}\n"
            ),
        ),
    ])
}

fn errors(repo: &TempRepo) -> Vec<String> {
    let (_, out, _) = run_in(repo, &["check"]);
    let mut rules: Vec<String> = out
        .split("error[")
        .skip(1)
        .map(|rest| rest[..7].into())
        .collect();
    rules.sort();
    rules
}

#[test]
fn dependents_are_reported_only_for_their_own_typos() {
    for (directory, broken) in [
        ("infra", "infra"),
        ("infra/core", "infra"),
        ("infra/core", "infra/core"),
        ("base", "base"),
    ] {
        for (namespace, expected) in [
            ("billing", &["FL-G008"][..]),
            ("biling", &["FL-G004", "FL-G008"]),
            ("defualt", &["FL-G004", "FL-G008"]),
        ] {
            let repo = repository(directory, namespace);
            repo.write(format!("{broken}/kustomization.yaml"), MALFORMED);
            assert_eq!(errors(&repo), expected, "{directory} {broken} {namespace}");
        }
    }
}

#[test]
fn a_manifest_that_a_working_build_omits_stays_an_error() {
    let repo = repository("infra", "shop");
    repo.write("infra/kustomization.yaml", MALFORMED);
    repo.write("apps/kustomization.yaml", "resources: [app.yaml]");
    repo.write(
        "apps/namespace.yaml",
        "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: shop\n",
    );
    assert_eq!(errors(&repo), ["FL-G004", "FL-G008"]);
}

#[test]
fn a_missing_entry_provides_nothing() {
    let repo = repository("infra", "billing");
    repo.write("infra/kustomization.yaml", "resources: [object.yaml]");
    assert_eq!(errors(&repo), ["FL-G004", "FL-G008", "FL-S002"]);
}
