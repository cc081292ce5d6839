//! A stored render is reused exactly if the chart saw the same `.Capabilities`.

use std::sync::Arc;

use engine::{OpenOptions, Project, RenderCache, RenderOptions};
use testkit::TempRepo;
use yaml::Node;

use crate::common::release_of;

const CRD: &str = "apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.example.com}
spec: {group: example.com, scope: Cluster, names: {kind: Thing, plural: things}, versions: [{name: v1, served: true}]}
";

fn config_map(expression: &str) -> String {
    format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata:\n  a: {{{{ {expression} | toString | sha256sum }}}}\n"
    )
}

/// Returns the release's object. A reused render shares it.
fn render(repo: &TempRepo, cache: &RenderCache) -> Arc<Node> {
    let mut options = RenderOptions::default();
    options.cache = Some(cache.clone());
    let project = Project::open(&OpenOptions::directory(repo.path())).unwrap();
    let snapshot = project.render(&options).unwrap();
    let release = &snapshot.entrypoints()[0].components[1];
    assert!(release.is_rendered(), "{:?}", release.problems);
    release.objects()[0].node.clone()
}

/// Writes a file between two renders, and returns whether the release was rendered again.
fn renders_again(repo: &TempRepo, (path, text): (&str, &str)) -> bool {
    let cache = RenderCache::default();
    let before = render(repo, &cache);
    repo.write(path, text);
    let after = render(repo, &cache);
    assert_eq!(after, render(repo, &RenderCache::default()));
    let again = !Arc::ptr_eq(&before, &after);
    assert_eq!(again, before != after);
    again
}

fn depends_on_crd(repo: &TempRepo) -> bool {
    renders_again(repo, ("cluster/crd.yaml", CRD))
}

#[test]
fn every_read_of_the_api_list_counts() {
    for expression in [
        r#".Capabilities.APIVersions.Has "example.com/v1""#,
        "len .Capabilities.APIVersions",
        ".Capabilities",
        "toYaml .Capabilities",
        "toJson (deepCopy .Capabilities)",
        "toJson (pick . \"Capabilities\")",
        "slice .Capabilities.APIVersions 1",
        r#"tpl (printf "{{ range .Capabilities.API%s }}{{ . }}{{ end }}" "Versions") ."#,
    ] {
        assert!(
            depends_on_crd(&release_of(&config_map(expression))),
            "{expression}"
        );
    }
}

#[test]
fn a_read_in_a_file_of_a_subchart_counts() {
    let repo = release_of("");
    repo.write(
        "chart/charts/sub/Chart.yaml",
        "{apiVersion: v2, name: sub, version: 1.0.0}",
    );
    repo.write(
        "chart/charts/sub/apis.txt",
        r#"{{ has "example.com/v1" .Capabilities.APIVersions }}"#,
    );
    repo.write(
        "chart/charts/sub/templates/a.yaml",
        config_map(r#"tpl (.Files.Get "apis.txt") ."#),
    );
    assert!(depends_on_crd(&repo));
}

#[test]
fn a_mention_of_the_api_list_does_not_count() {
    for expression in [
        r#"and false (len .Capabilities.APIVersions)"#,
        r#"(deepCopy .).Capabilities.APIVersions.Has "apps/v1""#,
        r#"tpl "{{ $apis := .Capabilities.APIVersions }}{{ $apis.Has `v1` }}" ."#,
    ] {
        assert!(
            !depends_on_crd(&release_of(&config_map(expression))),
            "{expression}"
        );
    }
}

#[test]
fn the_kubernetes_version_counts_if_it_is_read() {
    for (expression, expected) in [
        (".Capabilities.KubeVersion.Minor", true),
        (".Capabilities.KubeVersion.GitVersion", true),
        (".Capabilities.KubeVersion", true),
        ("toJson .Capabilities", true),
        (".Capabilities.HelmVersion.Version", false),
    ] {
        let repo = release_of(&config_map(expression));
        repo.write(".fluxlint.yaml", "kubeVersion: '1.33'");
        let edit = (".fluxlint.yaml", "kubeVersion: '1.34'");
        assert_eq!(renders_again(&repo, edit), expected, "{expression}");
    }
}

#[test]
fn a_stored_render_does_not_outlive_the_version_range_of_its_chart() {
    let (repo, cache) = (release_of(&config_map("1")), TempRepo::new());
    repo.write(
        "chart/Chart.yaml",
        "{apiVersion: v2, name: app, version: 1.0.0, kubeVersion: '<1.34.0'}",
    );
    for (version, passes) in [("1.33", true), ("1.34", false)] {
        repo.write(".fluxlint.yaml", format!("kubeVersion: '{version}'"));
        let args = ["check", "--cache-dir", cache.path().to_str().unwrap()];
        assert_eq!(crate::common::run_in(&repo, &args).0, passes, "{version}");
    }
}
