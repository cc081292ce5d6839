//! Configuration that names an implied root as earlier releases did.

use engine::Analysis;

use crate::fixture::{self, Files};

fn kustomization(name: &str, path: &str) -> String {
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: {name}, namespace: flux-system}}\n\
         spec: {{interval: 1h, prune: true, path: ./{path}, \
         sourceRef: {{kind: GitRepository, name: flux-system}}}}\n"
    )
}

fn config_map(name: &str, namespace: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: {namespace}}}\n")
}

/// Checks a cluster whose root applies `own`, and whose Kustomization `name` applies `child`.
fn analyse(name: &str, own: &str, child: &str, config: &str) -> Analysis {
    let children = kustomization(name, "shop");
    let files = [
        ("clusters/main/shop.yaml", children.as_str()),
        ("clusters/main/own.yaml", own),
        ("shop/all.yaml", child),
        (config::FILE_NAME, config),
    ];
    let files = Files::from(files.map(|(path, text)| (path.into(), text.into())));
    fixture::analyse(&files, None)
}

/// Returns the first component of each error.
fn failing(analysis: &Analysis) -> Vec<String> {
    analysis
        .findings()
        .filter(|finding| finding.severity == lint::Severity::Error)
        .map(|finding| finding.components[0].to_string())
        .collect()
}

#[test]
fn an_ignore_entry_matches_the_former_name_and_patterns_of_it() {
    let child = config_map("shop", "default");
    for own in [
        config_map("own", "nowhere"),
        config_map("Own_Name", "default"),
    ] {
        let plain = analyse("flux-system", &own, &child, "{}");
        assert_eq!(failing(&plain), ["flux-system/root"], "{own}");
        let mut errors = plain.findings();
        let error = errors.find(|finding| finding.severity == lint::Severity::Error);
        let id = error.unwrap().rule;

        for component in ["flux-system/flux-system", "*/flux-*", "flux-system/root"] {
            let config = format!("ignore: [{{rule: {id}, component: '{component}'}}]");
            let analysis = analyse("flux-system", &own, &child, &config);

            assert_eq!(failing(&analysis), [""; 0], "{config}");
            assert!(analysis.notices().is_empty(), "{:?}", analysis.notices());
            // A suppressed rejection does not keep the cluster from converging.
            assert!(analysis.results()[0].timing.is_some(), "{config}");
        }
    }
}

#[test]
fn an_ordinary_kustomization_called_root_has_no_former_name() {
    let (own, child) = (config_map("own", "default"), config_map("shop", "nowhere"));
    let config = "ignore: [{rule: FL-G004, component: flux-system/flux-system}]";

    let analysis = analyse("root", &own, &child, config);
    assert_eq!(failing(&analysis), ["flux-system/root"]);
}

#[test]
fn an_assertion_selects_the_root_by_its_former_name() {
    let (own, child) = (config_map("own", "default"), config_map("shop", "default"));
    let config = "assertions:\n- name: no-own\n  \
                  match: {kind: ConfigMap, component: flux-system/flux-system}\n  \
                  expr: object.metadata.name != 'own'\n";

    let analysis = analyse("flux-system", &own, &child, config);
    assert_eq!(failing(&analysis), ["flux-system/root"]);
}

#[test]
fn the_root_provides_runtime_crds_under_its_former_name() {
    let own = config_map("own", "default")
        + "---\napiVersion: acme.example.org/v1\nkind: Widget\n\
           metadata: {name: a, namespace: default}\n";
    let child = config_map("shop", "default");
    let providers = |provider: &str| {
        let config = format!(
            "externals: {{runtimeCRDs: [{{group: acme.example.org, providedBy: {provider}}}]}}"
        );
        let analysis = analyse("flux-system", &own, &child, &config);
        let linked = analysis.graphs()[0].linked();
        let mut imports = linked.imports.iter();
        let crd = imports.find(|import| import.cause == link::Cause::CustomResource);
        format!("{:?}", linked.providers_of(crd.unwrap()))
    };

    // The ordinary Kustomization, which has the index 1, is a provider too.
    assert!(providers("flux-system/root").contains("[0]"));
    assert!(providers("flux-system/flux-system").contains("[0, 1]"));
}

#[test]
fn a_root_that_is_applied_by_hand_keeps_its_assumed_name_in_suppressions() {
    let mut files = Files::from([
        (
            "clusters/main/kustomization.yaml".into(),
            "resources: [own.yaml]\n".into(),
        ),
        (
            "clusters/main/own.yaml".into(),
            config_map("Own_Name", "default"),
        ),
    ]);
    let error = |files: &Files| {
        let analysis = fixture::analyse(files, None);
        let mut findings = analysis.findings();
        findings
            .find(|it| it.severity == lint::Severity::Error)
            .cloned()
    };
    let assumed = error(&files).unwrap();

    files.insert(
        "clusters/main/root.yaml".into(),
        kustomization("lab", "clusters/main"),
    );
    let real = error(&files).unwrap();
    assert_eq!(real.components[0].to_string(), "flux-system/lab");

    // Baselines hash these parts of a member.
    let former = lint::internal::with_former_root(&real).remove(0);
    assert_eq!(former.members[0].component, assumed.members[0].component);
    assert_eq!(former.members[0].key, assumed.members[0].key);

    let config = format!(
        "ignore: [{{rule: {}, component: flux-system/flux-system}}]",
        real.rule
    );
    files.insert(config::FILE_NAME.into(), config);
    assert!(error(&files).is_none());
}
