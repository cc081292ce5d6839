//! Roots that are applied by hand, or whose path or namespace is not written in their manifest.

use flux::Settings;
use flux::internal::WalkOptions;
use model::RenderedEntrypoint;

use crate::support::*;

const LISTS_SETTINGS: &str = "resources: [settings.yaml]\n";
const CHARTS: &str = "apiVersion: source.toolkit.fluxcd.io/v1\nkind: HelmRepository\n\
    metadata: {name: charts}\nspec: {url: 'https://charts.example.com'}\n";

fn root_for(zone: &str) -> String {
    let spec = format!("targetNamespace: lab\npostBuild: {{substitute: {{zone: {zone}}}}}");
    kustomization(zone, "./deploy/lab", &spec)
}

/// Renders `deploy/lab` with further files, and with `roots` as its configured manifests.
fn render_lab(more: &[(&str, &str)], roots: &[&str]) -> RenderedEntrypoint {
    let settings = config_map("settings", &[("zone", "${zone}")]);
    let own = [
        ("deploy/lab/kustomization.yaml", LISTS_SETTINGS),
        ("deploy/lab/settings.yaml", settings.as_str()),
    ];

    let roots = [(
        "deploy/lab".into(),
        roots.iter().map(|&it| it.into()).collect(),
    )];
    let mut options = WalkOptions::new(&|_| {});
    options.roots = &roots;

    let (mut repository, ..) = flux::internal::render_with(
        tree(&[&own, more].concat()),
        yaml::SourceMap::new(),
        &settings_for("deploy/lab"),
        options,
    );
    repository.worlds.remove(0)
}

fn zone(rendered: &RenderedEntrypoint, root: &str) -> Option<String> {
    value(rendered, root, "ConfigMap/lab/settings", &["data", "zone"])
}

#[test]
fn an_unlisted_root_applies_with_its_settings_and_companions() {
    let roots = root_for("east") + &kustomization("tools", "./tools", "");
    let tools = config_map("tools", &[]);
    let rendered = render_lab(
        &[("deploy/lab/root.yaml", &roots), ("tools/all.yaml", &tools)],
        &[],
    );

    assert_eq!(keys(&rendered), ["flux-system/east", "flux-system/tools"]);
    assert_eq!(zone(&rendered, "flux-system/east").unwrap(), "east");
    assert_eq!(rendered.unreached, []);
}

#[test]
fn the_configuration_chooses_among_several_manifests() {
    let (east, west) = (root_for("east"), root_for("west"));
    let files = [
        ("deploy/lab/east.yaml", east.as_str()),
        ("deploy/lab/west.yaml", &west),
    ];

    let ambiguous = render_lab(&files, &[]);
    assert_eq!(keys(&ambiguous), ["flux-system/flux-system"]);
    assert!(
        ambiguous
            .assumptions
            .iter()
            .any(|it| it.message.contains("deploy/lab/west.yaml"))
    );

    let chosen = render_lab(&files, &["./deploy/lab/west.yaml"]);
    assert_eq!(zone(&chosen, "flux-system/west").unwrap(), "west");

    for wrong in [
        "deploy/lab/north.yaml",
        "../west.yaml",
        "deploy/lab/settings.yaml",
    ] {
        let rendered = render_lab(&files, &[wrong]);
        assert!(!rendered.components[0].is_rendered(), "{wrong}");
    }
}

#[test]
fn only_a_root_that_fits_into_the_same_cluster_lends_its_sources() {
    for (name, is_lent) in [("core", true), ("east", false)] {
        let other = kustomization(name, "./deploy/core", "targetNamespace: lab");
        let rendered = render_lab(
            &[
                ("deploy/lab/root.yaml", &root_for("east")),
                ("deploy/core/root.yaml", &other),
                (
                    "deploy/core/kustomization.yaml",
                    "resources: [charts.yaml]\n",
                ),
                ("deploy/core/charts.yaml", CHARTS),
            ],
            &[],
        );

        let mut sources = rendered.sources.iter().map(|(key, ..)| key.to_string());
        assert_eq!(
            sources.any(|key| key == "HelmRepository/lab/charts"),
            is_lent,
            "{name}"
        );
    }
}

#[test]
fn a_root_gets_its_namespace_from_an_overlay_or_a_variable() {
    let root = kustomization("root", "./site", "postBuild: {substitute: {home: ops}}");
    for (line, overlay) in [("", "namespace: ops\n"), ("  namespace: ${home}\n", "")] {
        let files = [
            (
                "site/kustomization.yaml",
                &*format!("{overlay}resources: [root.yaml]\n"),
            ),
            (
                "site/root.yaml",
                &*root.replace("  namespace: flux-system\n", line),
            ),
        ];
        assert_eq!(
            keys(&render_with(&files, &Settings::default())),
            ["ops/root"]
        );
    }
}

#[test]
fn a_shared_root_gets_its_path_from_the_variables_of_each_cluster() {
    let spec = "postBuild: {substituteFrom: [{kind: ConfigMap, name: site}]}";
    let generator = "resources: [../../shared]\ngeneratorOptions: {disableNameSuffixHash: true}\n\
        configMapGenerator: [{name: site, namespace: flux-system, literals: [dir=sites/west]}]\n";
    let files = [
        ("shared/kustomization.yaml", "resources: [root.yaml]\n"),
        ("shared/root.yaml", &kustomization("root", "${dir}", spec)),
        (
            "sites/east/kustomization.yaml",
            "resources: [../../shared, site.yaml]\n",
        ),
        (
            "sites/east/site.yaml",
            &config_map("site", &[("dir", "./sites/east")]),
        ),
        ("sites/west/kustomization.yaml", generator),
    ];

    let repository = render_all(&files, &Settings::default());
    assert_eq!(entrypoints(&repository), ["sites/east", "sites/west"]);
    for rendered in &repository.worlds {
        assert_eq!(keys(rendered), ["flux-system/root"]);
    }
}
