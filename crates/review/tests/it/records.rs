//! The record of a cluster: its versions, APIs, schemas and roots, and changes that edit it.

use engine::{OpenOptions, Project, RenderCache, RenderOptions, Snapshot};
use review::{Policy, Request, Verdict};
use testkit::TempRepo;

use crate::fixture::{
    SOURCE, accepting, automerge, claim, cluster, config, config_map, local_release, plain_review,
    repository, request, review, web,
};

const PATH: &str = ".fluxlint/externals/clusters.main.lock";
const SERVED: &str = "apis: {example.org/v1: [Widget]}";
const REFRESH: &str = "run fluxlint externals clusters/main";

fn record(fields: &str) -> String {
    format!("=== {PATH}\nversion: 1\nentrypoint: clusters/main\n{fields}\ncrds: 0\n")
}

/// Returns a record with the CRD of a Widget, whose `spec` has `size` and `field`.
fn record_with_crd(fields: &str, field: &str) -> String {
    let spec = serde_json::json!({"type": "object", "properties": {"size": {"type": "integer"}, field: {"type": "integer"}}});
    let crd = serde_json::json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.example.org"},
        "spec": {
            "group": "example.org",
            "scope": "Namespaced",
            "names": {"kind": "Widget", "plural": "widgets"},
            "versions": [{
                "name": "v1", "served": true, "storage": true,
                "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}},
            }],
        },
    });
    record(fields).replace(
        "crds: 0",
        &format!("crds: 1\n--- # CRD of Widget.example.org\n{crd}"),
    )
}

fn widget(version: &str, field: &str) -> String {
    repository(&format!(
        "apiVersion: example.org/{version}\nkind: Widget\nmetadata: {{name: a, namespace: default}}\nspec: {{{field}: 1}}\n"
    ))
}

/// Returns a cluster whose chart prints its capabilities.
fn curious_chart() -> String {
    let printed = r#".Capabilities.KubeVersion.Version }} {{ .Capabilities.APIVersions.Has "example.org/v1/Widget""#;
    repository(&local_release("1.0.0").replace(".Chart.Version", printed))
}

fn root(name: &str, path: &str, fields: &str) -> String {
    format!(
        "roots:\n  - manifest:\n      apiVersion: kustomize.toolkit.fluxcd.io/v1\n      kind: Kustomization\n      \
         metadata: {{name: {name}, namespace: flux-system}}\n      \
         spec: {{interval: 5m, prune: true, path: ./{path}, {SOURCE}}}\n    {fields}"
    )
}

fn render(text: &str, cache: &RenderCache) -> Result<Snapshot, engine::Error> {
    let mut options = RenderOptions::default();
    options.cache = Some(cache.clone());
    request(text, Policy::default()).head.render(&options)
}

#[test]
fn charts_see_the_record_through_a_shared_cache() {
    let cache = RenderCache::default();
    let printed = |settings: &str| {
        let snapshot = render(&(curious_chart() + settings), &cache).unwrap();
        let components = snapshot.entrypoints()[0].components.iter();
        let mut objects = components.flat_map(|it| it.objects());
        objects
            .find_map(|it| it.node.str_at(&["data", "version"]))
            .unwrap()
            .to_owned()
    };

    let with_api = record(&format!("kubernetes: v1.31.4+k3s1\n{SERVED}"));
    assert_eq!(
        printed(&record("kubernetes: v1.31.4+k3s1")),
        "v1.31.4+k3s1 false"
    );
    assert_eq!(printed(&with_api), "v1.31.4+k3s1 true");
    assert_eq!(
        printed(&(with_api + &config("kubeVersion: '1.33'"))),
        "v1.33.0 true"
    );
}

#[test]
fn a_recorded_version_applies_unless_git_has_one() {
    let text = repository(&web("Always"))
        + "«|---\napiVersion: source.toolkit.fluxcd.io/v1beta2\nkind: HelmRepository\n\
           metadata: {name: old, namespace: default}\nspec: {interval: 1h, url: 'https://charts.example.org'}\n»"
        + &record("flux: v2.8.1");

    assert!(
        plain_review(&text)
            .says("removed in Flux 2.8")
            .says(REFRESH)
            .fails
    );
    assert!(!plain_review(&(text + &config("fluxVersion: '2.6'"))).fails);
}

#[test]
fn editing_the_record_changes_no_cluster() {
    let old = record("kubernetes: v1.29.1\nflux: v2.4.0");
    let new = record(&format!(
        "kubernetes: v1.34.1\nflux: v2.7.0\n{SERVED}\n{}",
        root("extra", "extra", "")
    ));
    let damaged = format!("=== {PATH}\n<<<<<<<\n");

    for (base, head) in [
        (&*old, &*new),
        (&new, &old),
        ("", &new),
        (&new, ""),
        (&damaged, &new),
    ] {
        let text = format!(
            "{}=== extra/a.yaml\n{}«{base}|{head}»",
            curious_chart(),
            web("Always")
        );
        let outcome = plain_review(&text);
        outcome.assert(Verdict::Safe, false).says(PATH);
        assert!(
            !outcome.markdown.contains("shop") && !outcome.markdown.contains("web"),
            "{}",
            outcome.markdown
        );
    }
}

#[test]
fn recorded_crds_validate_objects() {
    let external = record_with_crd(SERVED, "depth");
    assert!(!plain_review(&(widget("v1", "«size|depth»") + &external)).fails);

    let typo = widget("v1", "«size|deph»");
    assert!(
        plain_review(&(typo.clone() + &external))
            .says("spec.deph")
            .says(REFRESH)
            .fails
    );
    assert!(
        plain_review(&(widget("«v1|v2»", "size") + &external))
            .says("does not serve")
            .fails
    );

    // Git installs this one, and may have upgraded it since.
    assert!(
        !plain_review(&(typo + &record_with_crd("", "depth")))
            .says("spec.deph")
            .fails
    );
}

#[test]
fn a_finding_that_an_edit_of_the_record_hides_is_listed() {
    let edited = record_with_crd(SERVED, "«depth|colour»");
    let deleted = format!("«{}|»", record_with_crd(SERVED, "depth"));

    for settings in [edited, deleted] {
        let text = widget("v1", "«size|colour»") + &settings;
        let outcome = plain_review(&text);
        outcome
            .says("silences 1 new error")
            .says("spec.colour")
            .says(PATH);
        assert!(review(&text, automerge()).fails);
    }
}

#[test]
fn a_recorded_root_is_reviewed() {
    let with_root = |apps: &str, fields: &str| {
        let own = repository(&config_map("a", ""));
        plain_review(&format!(
            "{own}=== extra/a.yaml\n{apps}{}",
            record(&root("extra", "extra", fields))
        ))
    };

    assert!(with_root(&web("«Always|Sometimes»"), "").fails);
    assert!(!with_root(&web("«Always|${POLICY}»"), "variables: [POLICY]").fails);
    with_root(&web("«Always|${POLCY}»"), "variables: [POLICY]").says("POLCY");

    let patched = with_root(&web("«Always|Never»"), "omitted: [patches]");
    assert_ne!(patched.says("--values").verdict, Verdict::Safe);
}

#[test]
fn a_recorded_root_replaces_the_guessed_one() {
    let text = format!("=== clusters/main/a.yaml\n{}", web("Always"))
        + &config("entrypoints: [clusters/main]")
        + &record(&root("platform", "clusters/main", ""));

    let snapshot = render(&text, &RenderCache::default()).unwrap();
    let rendered = &snapshot.entrypoints()[0];
    let names = Vec::from_iter(rendered.components.iter().map(|it| it.key.name.as_str()));
    assert_eq!((names, rendered.guessed), (vec!["platform"], false));
}

#[test]
fn a_damaged_or_copied_record_is_refused() {
    for text in [
        record("kinds: 1"),
        record("").replace("clusters/main", "clusters/other"),
    ] {
        let error = render(&(curious_chart() + &text), &RenderCache::default())
            .err()
            .unwrap();
        assert!(error.to_string().contains(PATH), "{error}");
    }
}

/// Returns a Kustomization of the directory `name`, on one line.
fn kustomization(name: &str, fields: &str) -> String {
    format!(
        "{{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, \
         metadata: {{name: {name}, namespace: flux-system}}, \
         spec: {{interval: 5m, prune: true, path: ./{name}, {fields}}}}}"
    )
}

#[test]
fn a_record_does_not_restore_what_flux_prunes() {
    let delete = |manifest: &str, apps: &str, extra: &str| {
        plain_review(&format!(
            "{apps}«---\n{manifest}\n|»=== apps/a.yaml\n{}=== extra/a.yaml\n{extra}{}",
            config_map("a", ""),
            record(&format!("roots: [{{manifest: {manifest}}}]"))
        ))
    };
    let (extra, harmless) = (kustomization("extra", SOURCE), config_map("b", ""));

    let independent = cluster("main", "path: ./apps");
    assert!(!delete(&extra, &independent, &harmless).fails);
    delete(&extra, &independent, &claim("data"))
        .assert(Verdict::Unsafe, true)
        .says("FL-D013");

    let dependent = cluster("main", "path: ./apps, dependsOn: [{name: extra}]");
    delete(&extra, &dependent, &harmless).assert(Verdict::Unsafe, true);

    let source = "{apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, \
                  metadata: {name: two, namespace: flux-system}, \
                  spec: {interval: 1m, url: 'https://git.example.org/fleet.git', ref: {branch: main}}}";
    let reader = kustomization("extra", "sourceRef: {kind: GitRepository, name: two}");
    delete(source, &format!("{independent}---\n{reader}\n"), &harmless)
        .assert(Verdict::Unsafe, true);
}

#[test]
fn a_record_that_covers_less_loses_no_object() {
    let pod = repository(&(web("Always") + "      serviceAccountName: web\n"));
    let accounts = |fields: &str| record(&format!("kinds: {{ServiceAccount: {{{fields}}}}}"));
    let full = accounts("listed: [default], objects: {default/web: {}}");

    for poorer in [accounts("listed: [shop]"), record(""), String::new()] {
        plain_review(&format!("{pod}«{full}|{poorer}»")).assert(Verdict::Safe, false);
    }
    let lost = accounts("listed: [default]");
    plain_review(&format!("{pod}«{full}|{lost}»")).assert(Verdict::Unsafe, true);

    let with_apis = |new: &str| {
        let apis = record(&format!("«allApis: true\n{SERVED}|{new}»"));
        plain_review(&(widget("v1", "size") + &apis))
    };
    with_apis("").assert(Verdict::Safe, false);
    with_apis("allApis: true").assert(Verdict::Unsafe, true);
}

#[test]
fn a_first_configuration_is_compared_with_the_recorded_versions() {
    let manifests = "apiVersion: flowcontrol.apiserver.k8s.io/v1beta3\nkind: FlowSchema\n\
        metadata: {name: a}\nspec: {priorityLevelConfiguration: {name: exempt}}\n\
        ---\napiVersion: source.toolkit.fluxcd.io/v1beta2\nkind: HelmRepository\n\
        metadata: {name: old, namespace: default}\nspec: {interval: 1h, url: 'https://charts.example.org'}\n";
    let repo = TempRepo::from_text(
        &(repository(manifests) + &record("kubernetes: v1.31.4\nflux: v2.6.1")),
    );
    let base = repo.commit();

    for (settings, fails) in [
        ("{kubeVersion: '1.31', fluxVersion: '2.6'}", false),
        ("kubeVersion: '1.33'", true),
        (
            "entrypoints: [{path: clusters/main, kubeVersion: '1.33'}]",
            true,
        ),
        ("fluxVersion: '2.8'", true),
    ] {
        repo.write(".fluxlint.yaml", settings);
        let head = Project::open(&OpenOptions::directory(repo.path())).unwrap();
        let outcome = crate::fixture::run(&Request::against(head, &base).unwrap());
        assert_eq!(outcome.fails, fails, "{settings}: {}", outcome.markdown);
    }
}

#[test]
fn configuring_another_version_than_the_recorded_one_is_an_upgrade() {
    let old = record("kubernetes: v1.31.4");
    let configure = |version: &str, new: &str| {
        let config = config(&format!("kubeVersion: '{version}'"));
        plain_review(&format!("{}«{old}|{new}{config}»", curious_chart()))
    };

    configure("1.31", &old).says("no object changes");
    configure("1.33", &old).says("flux-system/shop");
    configure("1.33", "").says("flux-system/shop");
}

#[test]
fn editing_the_record_accepts_no_loss() {
    let old = record(&root("extra", "extra", ""));

    for new in [old.replace("prune: true", "prune: false"), String::new()] {
        let text = format!(
            "{}=== extra/a.yaml\n{}«{}{old}|{new}»",
            repository(&config_map("a", "")),
            config_map("b", ""),
            claim("data")
        );
        let outcome = plain_review(&text);
        outcome.assert(Verdict::Unsafe, true).says("FL-D013");
        assert!(!review(&text, accepting(Policy::default(), &outcome.words())).fails);

        let with_rule_off = |rule: &str| {
            let config = config(&format!("rules: {{{rule}: 'off'}}"));
            plain_review(&format!("{text}«|{config}»"))
        };
        with_rule_off("FL-R002").assert(Verdict::Unsafe, true);
        assert!(!with_rule_off("FL-D013").says("silences").fails);
    }
}
