//! The choice among possible entrypoints.

use flux::{Settings, Survey};
use model::Provision;

use crate::support::*;

type Files = Vec<(&'static str, String)>;

const RELEASE: &str = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web, namespace: web}\n";
const SOURCE: &str = "---\napiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\n\
    metadata: {name: flux-system, namespace: flux-system}\nspec: {url: 'https://git.example.com/fleet'}\n";

fn ks(name: &str, path: &str) -> String {
    kustomization(name, path, "")
}

fn sync(path: &str) -> String {
    SOURCE.to_owned() + &ks("flux-system", path)
}

/// Returns two applications and `more`.
fn repository(more: &[(&'static str, &str)]) -> Files {
    let mut files = vec![
        ("apps/web/cm.yaml", config_map("web", &[])),
        ("apps/db/cm.yaml", config_map("db", &[])),
    ];
    files.extend(more.iter().map(|(path, text)| (*path, text.to_string())));
    files
}

/// Like [`repository`], with the bootstrapped cluster `clusters/eu`, which applies `apps/web`.
fn bootstrapped(more: &[(&'static str, &str)]) -> Files {
    let mut files = repository(more);
    files.push((
        "clusters/eu/flux-system/gotk-sync.yaml",
        sync("./clusters/eu"),
    ));
    files.push(("clusters/eu/web.yaml", ks("web", "./apps/web")));
    files
}

fn borrowed(files: &Files) -> Vec<(&str, &str)> {
    files
        .iter()
        .map(|(path, text)| (*path, text.as_str()))
        .collect()
}

/// Returns `entrypoint: names of components` for each cluster. Naming an entrypoint, as a shard
/// does, must give the same components.
fn read(files: &Files) -> Vec<String> {
    let files = borrowed(files);
    let repository = render_all(&files, &Settings::default());
    let survey = Survey::new(&tree(&files), &Settings::default(), &[]);
    assert_eq!(survey.paths(), entrypoints(&repository));
    let describe = |rendered: &model::RenderedEntrypoint| {
        let alone = render_with(&files, &settings_for(&rendered.entrypoint));
        assert_eq!(keys(&alone), keys(rendered));
        let names = keys(rendered).join(" ").replace("flux-system/", "");
        format!("{}: {names}", rendered.entrypoint)
    };
    repository.worlds.iter().map(describe).collect()
}

const EU: &str = "clusters/eu: flux-system web";

#[test]
fn a_cluster_without_a_bootstrap_manifest_is_found_beside_others() {
    let files = bootstrapped(&[
        ("clusters/us/a/web.yaml", &ks("web", "./apps/web")),
        ("clusters/us/b/db.yaml", &ks("db", "./apps/db")),
        (
            "clusters/lab/kustomization.yaml",
            "resources: [../../apps/db/cm.yaml]",
        ),
        ("clusters/base/db.yaml", &ks("db", "./apps/db")),
        ("clusters/eu-old/web.yaml", &ks("web", "./apps/web")),
        ("clusters/notes/cm.yaml", &config_map("a", &[])),
    ]);
    let expected = [
        EU,
        "clusters/lab: flux-system",
        "clusters/us: flux-system db web",
    ];
    assert_eq!(read(&files), expected);

    let files = repository(&[
        (
            "sites/eu/flux/flux-system/gotk-sync.yaml",
            &sync("./sites/eu/flux"),
        ),
        ("sites/eu/flux/web.yaml", &ks("web", "./apps/web")),
        ("sites/us/flux/web.yaml", &ks("web", "./apps/web")),
        ("sites/parts/flux/db.yaml", &ks("db", "./apps/db")),
    ]);
    let expected = [
        "sites/eu/flux: flux-system web",
        "sites/us/flux: flux-system web",
    ];
    assert_eq!(read(&files), expected);
}

#[test]
fn a_cluster_may_be_flatter_than_its_neighbour() {
    let files = repository(&[
        (
            "clusters/eu/root/gotk-sync.yaml",
            &sync("./clusters/eu/root"),
        ),
        ("clusters/us/web.yaml", &ks("web", "./apps/web")),
    ]);
    let expected = [
        "clusters/eu/root: flux-system",
        "clusters/us: flux-system web",
    ];
    assert_eq!(read(&files), expected);
}

#[test]
fn an_empty_flux_system_marks_the_root() {
    let files = repository(&[
        ("live/flux-system/.gitkeep", ""),
        ("live/a/web.yaml", &ks("web", "./apps/web")),
        ("live/b/db.yaml", &ks("db", "./apps/db")),
    ]);
    assert_eq!(read(&files), ["live: flux-system db web"]);
}

#[test]
fn a_neighbour_that_a_cluster_applies_is_no_cluster() {
    let patch = "patches:\n- patch: |\n    - op: replace\n      path: /spec/path\n      value: ./clusters/layer";
    for more in [
        ks("layer", "./clusters/layer"),
        ks("layer", "./clusters/layer/a"),
        kustomization(
            "layer",
            "./clusters/layer",
            "kubeConfig: {secretRef: {name: a}}",
        ),
        kustomization("layer", "./apps/db", patch),
    ] {
        let files = bootstrapped(&[
            ("clusters/eu/layer.yaml", &more),
            ("clusters/layer/a/a.yaml", RELEASE),
            ("clusters/layer/b/b.yaml", &config_map("b", &[])),
        ]);
        assert_eq!(read(&files).len(), 1, "{more}");
    }
}

#[test]
fn directories_in_clusters_outweigh_an_unused_application() {
    let files = repository(&[
        ("apps/web/kustomization.yaml", "resources: [release.yaml]"),
        ("apps/web/release.yaml", RELEASE),
        ("apps/spare/ks.yaml", &ks("db", "./apps/db")),
        (
            "clusters/aws/eu/kustomization.yaml",
            "resources: [../../../apps/web]",
        ),
        (
            "clusters/aws/us/kustomization.yaml",
            "resources: [../../../apps/web]",
        ),
        ("clusters/lab/release.yaml", RELEASE),
    ]);

    let found = entrypoints(&render_all(&borrowed(&files), &Settings::default()));
    assert_eq!(
        found,
        ["clusters/aws/eu", "clusters/aws/us", "clusters/lab"]
    );
}

#[test]
fn a_root_that_is_applied_by_hand_starts_its_cluster() {
    let (web, db) = (ks("web", "./apps/web"), ks("db", "./apps/db"));
    let mut files = repository(&[
        (
            "setup/eu.yaml",
            &(SOURCE.to_owned() + &ks("root", "./sites/eu")),
        ),
        (
            "setup/us.yaml",
            &(SOURCE.to_owned() + &ks("root", "./sites/us")),
        ),
        ("sites/eu/web.yaml", &web),
        ("sites/us/db.yaml", &db),
    ]);
    assert_eq!(read(&files), ["sites/eu: root web", "sites/us: root db"]);

    files = repository(&[
        ("setup/root.yaml", &ks("root", "./clusters/${NAME}")),
        ("clusters/eu/web.yaml", &web),
        ("clusters/us/db.yaml", &db),
    ]);
    assert_eq!(
        read(&files),
        ["clusters/eu: root web", "clusters/us: root db"]
    );

    files = repository(&[
        ("live/flux-system/gotk-sync.yaml", &sync("${DIRECTORY}")),
        ("live/web.yaml", &web),
    ]);
    assert_eq!(read(&files), ["live: flux-system web"]);
}

#[test]
fn a_root_joins_the_cluster_that_provides_its_needs() {
    for more in ["dependsOn: [{name: web}]", ""] {
        let root = kustomization("extra", "./extra", more);
        let files = bootstrapped(&[
            ("extra/sync.yaml", &root),
            ("extra/db.yaml", &ks("db", "./apps/db")),
        ]);
        assert_eq!(read(&files), ["clusters/eu: flux-system db extra web"]);
    }

    // Two clusters that have a Kustomization of one name, or a source each.
    for more in [ks("web", "./apps/web"), SOURCE.to_owned()] {
        let files = bootstrapped(&[
            ("extra/sync.yaml", &ks("extra", "./extra")),
            ("extra/more.yaml", &more),
        ]);
        assert_eq!(read(&files).len(), 2);
    }

    let files = repository(&[
        ("first/db.yaml", &ks("db", "./apps/db")),
        (
            "second/web.yaml",
            &kustomization("web", "./apps/web", "dependsOn: [{name: db}]"),
        ),
    ]);
    assert_eq!(
        read(&files),
        ["first: flux-system db flux-system-second web"]
    );
}

#[test]
fn a_disabled_application_does_not_join_the_cluster_that_depends_on_it() {
    let files = repository(&[
        ("live/all.yaml", &ks("all", "./teams")),
        ("teams/kustomization.yaml", "resources: [red/web.yaml]"),
        (
            "teams/red/web.yaml",
            &kustomization("web", "./apps/web", "dependsOn: [{name: db}]"),
        ),
        ("teams/blue/deep/db.yaml", &ks("db", "./apps/db")),
    ]);
    assert_eq!(read(&files), ["live: flux-system all web"]);

    let files = bootstrapped(&[("apps/db/sync.yaml", &ks("db", "./apps/db"))]);
    assert_eq!(read(&files), [EU]);
}

#[test]
fn a_flux_instance_belongs_to_the_cluster_that_applies_it() {
    let instance = "apiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\n\
        metadata: {name: flux, namespace: flux-system}\n\
        spec: {sync: {name: next, kind: GitRepository, url: 'https://git.example.com/fleet', path: next}}";
    let db = ks("db", "./apps/db");
    let files = bootstrapped(&[("apps/web/flux.yaml", instance), ("next/db.yaml", &db)]);
    assert_eq!(read(&files), ["clusters/eu: flux-system db next web"]);
    let files = bootstrapped(&[("setup/flux.yaml", instance), ("next/db.yaml", &db)]);
    assert_eq!(read(&files), [EU, "next: next db"]);
}

#[test]
fn a_cluster_that_sourceignore_excludes_fails() {
    let mut files = bootstrapped(&[
        ("clusters/.sourceignore", "us\nus-old"),
        (
            "clusters/us/flux-system/gotk-sync.yaml",
            &sync("./clusters/us"),
        ),
    ]);
    files.push((
        "clusters/us-old/flux-system/gotk-sync.yaml",
        sync("./clusters/us-old"),
    ));

    let repository = render_all(&borrowed(&files), &Settings::default());
    assert_eq!(entrypoints(&repository), ["clusters/eu", "clusters/us"]);
    let found = problems(&repository.worlds[1], "flux-system/flux-system");
    assert_eq!(found, ["path missing: ./clusters/us"]);
}

/// Returns one command in several kinds of file.
fn in_each_format(command: &str) -> Vec<(&'static str, String)> {
    let (program, arguments) = command.split_once(' ').unwrap();
    let folded = command.replace(" --", "\n      --");
    let listed = arguments.replace(' ', "\n  - ");
    vec![
        ("bin/up", format!("#!/bin/sh\nset -e && {command}\n")),
        ("docs.md", format!("Then run `{command}`\n")),
        (
            "roles/flux/tasks/main.yml",
            format!("- shell: >\n      {folded}\n- name: Wait\n"),
        ),
        (
            ".github/workflows/up.yaml",
            format!("steps:\n- run: {command}\n"),
        ),
        (
            "Taskfile.yaml",
            format!("tasks:\n  up:\n    cmds:\n    - \"{command}\"\n"),
        ),
        (
            "helmfile.yaml",
            format!("hooks:\n- command: {program}\n  args:\n  - {listed}\n  showlogs: true\n"),
        ),
        (
            "up.tf",
            format!("provisioner \"local-exec\" {{\n  command = \"{command}\"\n}}\n"),
        ),
    ]
}

#[test]
fn any_file_may_hold_the_command_that_creates_a_root() {
    let create =
        "flux -n flux-system create kustomization db --source=flux-system --path ./apps/db";
    for (file, text) in in_each_format(create) {
        let files = bootstrapped(&[(file, &text)]);
        assert_eq!(read(&files), ["clusters/eu: flux-system db web"], "{file}");
    }

    let mut bootstraps = in_each_format("flux bootstrap git --silent --path=edge");
    let terraform = "resource \"flux_bootstrap_git\" \"a\" {\n  path = \"edge\"\n}";
    bootstraps.push(("main.tf", terraform.into()));

    for (file, text) in bootstraps {
        let files = bootstrapped(&[(file, &text), ("edge/cm.yaml", &config_map("a", &[]))]);
        assert_eq!(read(&files), [EU, "edge: flux-system"], "{file}");
    }

    for (file, text) in [
        (
            ".github/workflows/e2e.yaml",
            format!("- uses: helm/kind-action@v1\n- run: {create}"),
        ),
        ("README.md", create.replace("apps/db", "apps/web")),
    ] {
        assert_eq!(read(&bootstrapped(&[(file, &text)])), [EU], "{file}");
    }
}

#[test]
fn any_file_may_hold_the_command_that_applies_manifests() {
    let is_applied = |file: &'static str, text: &str| {
        let files = bootstrapped(&[
            (file, text),
            ("seed/keys/kustomization.yaml", "resources: [cm.yaml]"),
            ("seed/keys/cm.yaml", &config_map("keys", &[])),
        ]);
        let facts = render_with(&borrowed(&files), &Settings::default()).bootstrap_facts;
        facts.iter().any(|fact| {
            fact.file == file
                && matches!(&fact.provides, Provision::Object { name, .. } if name == "keys")
        })
    };

    for command in [
        "kubectl apply --server-side -k ~/src/fleet/seed/keys",
        "kustomize build --load-restrictor LoadRestrictionsNone /home/kim/fleet/seed/keys | kubectl apply -f -",
        "kubectl kustomize seed/keys | kubectl apply -f -",
    ] {
        for (file, text) in in_each_format(command) {
            assert!(is_applied(file, &text), "{text}");
        }
    }

    assert!(!is_applied(
        "up.sh",
        "kubectl apply --dry-run=server -k seed/keys"
    ));
    assert!(!is_applied("up.sh", "kubectl apply -k /tmp/seed/keys"));
}

#[test]
fn an_unlisted_root_beside_a_bootstrapped_cluster_needs_its_own_source() {
    let root = ks("lab", "./deploy/lab");
    for (manifest, clusters) in [(SOURCE.to_owned() + &root, 2), (root, 1)] {
        let files = bootstrapped(&[
            (
                "deploy/lab/kustomization.yaml",
                "resources: [../../apps/db/cm.yaml]\n",
            ),
            ("deploy/lab/root.yaml", &manifest),
        ]);
        assert_eq!(read(&files).len(), clusters, "{manifest}");
    }
}
