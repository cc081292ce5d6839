//! Upgrades of Flux and Kubernetes, and the arguments of Flux's controllers.

use review::Policy;
use review::internal::Upgrade;

use crate::fixture::{
    Outcome, config, plain_review, remote_release, repository, request, run, side,
};

/// An API version that Flux 2.8 has removed.
const OLD_SOURCE: &str = "---\napiVersion: source.toolkit.fluxcd.io/v1beta2\nkind: HelmRepository\n\
    metadata: {name: old, namespace: default}\nspec: {interval: 1h, url: 'https://charts.example.org'}\n";
/// A commit template that stalls since Flux 2.7.
const OLD_TEMPLATE: &str = "---\napiVersion: image.toolkit.fluxcd.io/v1beta2\nkind: ImageUpdateAutomation\n\
    metadata: {name: fleet, namespace: flux-system}\nspec:\n  interval: 1h\n  \
    sourceRef: {kind: GitRepository, name: flux-system}\n  \
    git: {commit: {author: {email: a@example.org}, messageTemplate: '{{ .Updated.Images }}'}}\n";
/// A flag of image-reflector-controller that Flux 2.7 has removed.
const OLD_FLAG: &str = "--aws-autologin-for-ecr";
const REFLECTOR: &str = "image-reflector-controller";

fn controller(name: &str, version: &str, arguments: &str) -> String {
    format!(
        "---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: {name}, namespace: flux-system}}\n\
         spec:\n  selector: {{matchLabels: {{app: {name}}}}}\n  template:\n    \
         metadata: {{labels: {{app: {name}}}}}\n    spec:\n      containers:\n        \
         - {{name: manager, image: 'ghcr.io/fluxcd/{name}:v{version}', args: [{arguments}]}}\n"
    )
}

/// Returns the `spec` of a FluxInstance that passes [`OLD_FLAG`].
fn patched_spec(distribution: &str) -> String {
    let patch =
        format!("[{{op: add, path: /spec/template/spec/containers/0/args/-, value: {OLD_FLAG}}}]");
    format!(
        "distribution: {{registry: ghcr.io/fluxcd, {distribution}}}, \
         components: [source-controller, kustomize-controller, helm-controller, {REFLECTOR}, image-automation-controller], \
         kustomize: {{patches: [{{target: {{name: {REFLECTOR}}}, patch: '{patch}'}}]}}"
    )
}

fn instance(spec: &str) -> String {
    format!(
        "---\napiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\n\
         metadata: {{name: flux, namespace: flux-system}}\nspec: {{{spec}}}\n"
    )
}

fn instance_of(version: &str, fields: &str) -> String {
    instance(&format!(
        "distribution: {{registry: ghcr.io/fluxcd, version: '{version}'}}, {fields}"
    ))
}

fn review_with(text: &str, flux: Option<&str>, kubernetes: Option<&str>) -> Outcome {
    let mut request = request(&repository(text), Policy::default());
    request.details.upgrade = Upgrade {
        flux: flux.map(|version| version.parse().unwrap()),
        kubernetes: kubernetes.map(|version| version.parse().unwrap()),
    };
    run(&request)
}

/// Returns the severity and the message of the findings of some rules.
fn findings(outcome: &Outcome, rules: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for finding in outcome.json["findings"].as_array().unwrap() {
        let field = |name: &str| finding[name].as_str().unwrap();
        if rules.contains(&field("rule")) {
            found.push(format!("{}: {}", field("severity"), field("message")));
        }
    }
    found.sort();
    found
}

/// Asserts that a rule has one finding that starts with the severity and has the text, or none.
#[track_caller]
fn assert_finding(text: &str, rule: &str, expected: &str) {
    let found = findings(&plain_review(&repository(text)), &[rule]);
    let is_right = match (expected.split_once(": "), &found[..]) {
        (Some((severity, part)), [only]) => only.starts_with(severity) && only.contains(part),
        (None, []) => true,
        _ => false,
    };
    assert!(
        is_right,
        "expected {expected:?}, found {found:?} for\n{text}"
    );
}

#[test]
fn every_way_to_upgrade_gets_the_same_findings() {
    let artifact =
        "artifact: 'oci://ghcr.io/controlplaneio-fluxcd/flux-operator-manifests:v0.«28|45».0'";
    let exact = patched_spec("version: «2.6.4|2.8.3»");
    let chart_values = format!(
        "values: {{imageReflectionController: {{container: {{additionalArgs: [{OLD_FLAG}]}}}}}}"
    );
    let ways = [
        controller("kustomize-controller", "«1.6.1|1.8.2»", "")
            + &controller("image-automation-controller", "«0.41.2|1.1.1»", "")
            + &controller(REFLECTOR, "«0.35.2|1.1.1»", OLD_FLAG),
        instance(&exact),
        instance(&patched_spec("version: 2.«6|8».x")),
        instance(&patched_spec("version: '>=2.5.0 <2.«7|9».0'")),
        instance(&patched_spec(&format!("version: 2.x, {artifact}"))),
        instance(&patched_spec("version: 2.x"))
            + &remote_release("flux-operator", "0.«28|45».0", ""),
        remote_release(
            "flux-instance",
            "0.45.0",
            &format!("values: {{instance: {{{exact}}}}}"),
        ),
        remote_release("flux2", "2.«16|18».2", &chart_values),
    ];

    let rules = ["FL-G006", "FL-R033", "FL-R042", "FL-V016"];
    let mut first = None;
    for way in ways {
        let text = format!("{way}{OLD_SOURCE}{OLD_TEMPLATE}");
        let committed = findings(&review_with(&text, None, None), &rules);
        assert_eq!(committed.len(), 3, "{committed:?}\n{way}");
        assert_eq!(&committed, first.get_or_insert(committed.clone()), "{way}");

        let planned = review_with(&side(&text, 0), Some("2.8"), None);
        assert_eq!(findings(&planned, &rules), committed, "{way}");
    }
}

#[test]
fn old_manifests_do_not_hide_an_upgrade_to_an_open_range() {
    // That many objects would otherwise count as evidence of an older Flux.
    let copies = (0..12).map(|index| OLD_SOURCE.replace("old", &format!("old-{index}")));
    let sources: String = copies.collect();
    for (range, severity) in [("2.x", "warning"), (">=2.8.0", "error")] {
        let text = instance(&patched_spec(&format!("version: '«2.6.4|{range}»'")))
            + &sources
            + OLD_TEMPLATE;
        let outcome = plain_review(&repository(&text));

        // The range may select a controller that is newer than the table of flags.
        for (rule, severity) in [("FL-G006", severity), ("FL-R033", "warning")] {
            let found = findings(&outcome, &[rule]);
            assert!(
                found.iter().any(|it| it.starts_with(severity)),
                "{rule}: {}",
                outcome.markdown
            );
        }
        assert!(
            outcome.rules("findings").contains(&"FL-R042"),
            "{}",
            outcome.markdown
        );
    }
}

#[test]
fn a_configured_version_does_not_hide_an_upgrade() {
    let text = instance_of("2.«6|8».x", "");
    assert_finding(
        &(text.clone() + &config("fluxVersion: '2.6'")),
        "FL-V016",
        "warning: installs Flux `2.8`",
    );
    assert_finding(&(text + &config("fluxVersion: '2.«6|8»'")), "FL-V016", "");
}

#[test]
fn a_kubernetes_upgrade_names_skipped_versions_and_an_unsupported_flux() {
    let upgrade = |flux: &str, target| {
        let text = config(&format!("fluxVersion: '{flux}', kubeVersion: '1.33'"));
        review_with(&text, None, Some(target))
    };
    let warnings = |flux, target| findings(&upgrade(flux, target), &["FL-V016"]);

    assert_eq!(
        warnings("2.9", "1.36"),
        ["warning: the upgrade of Kubernetes from `1.33` to `1.36` skips 1.34 and 1.35"]
    );
    assert_eq!(
        warnings("2.4", "1.34"),
        ["warning: Flux `2.4` does not support Kubernetes `1.34`"]
    );
    for flux in ["2.6", "2.9", "2.25"] {
        assert!(warnings(flux, "1.34").is_empty(), "{flux}");
    }
    upgrade("2.6", "1.34").says("Flux 2.6 does not support Kubernetes 1.34");
}

#[test]
fn flux_2_10_needs_a_role_for_object_identities() {
    let source = "---\napiVersion: source.toolkit.fluxcd.io/v1\nkind: OCIRepository\nmetadata: {name: a, namespace: default}\n\
        spec: {interval: 1h, url: 'oci://example.org/a', provider: aws, serviceAccountName: default}\n";
    let role = "---\napiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata: {name: tokens}\n\
        rules: [{apiGroups: [''], resources: [serviceaccounts/token], verbs: [create]}]\n";
    let text = controller("kustomize-controller", "1.«9|10».1", "") + source;

    assert_finding(&text, "FL-V016", "warning: request a token");
    assert_finding(&text.replace("aws", "generic"), "FL-V016", "");

    for (namespace, role_name, account, expected) in [
        ("default", "tokens", "source-controller", ""),
        ("default", "cluster-admin", "source-controller", ""),
        ("default", "view", "source-controller", "warning: a token"),
        ("default", "tokens", "vault", "warning: a token"),
        (
            "flux-system",
            "tokens",
            "source-controller",
            "warning: a token",
        ),
    ] {
        let binding = format!(
            "---\napiVersion: rbac.authorization.k8s.io/v1\nkind: RoleBinding\n\
             metadata: {{name: tokens, namespace: {namespace}}}\n\
             roleRef: {{apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {role_name}}}\n\
             subjects: [{{kind: ServiceAccount, name: {account}, namespace: flux-system}}]\n"
        );
        assert_finding(&format!("{text}{role}{binding}"), "FL-V016", expected);
    }
}

#[test]
fn arguments_are_checked_against_the_version_of_the_image() {
    for (version, arguments, expected) in [
        ("1.9.1", "--concurrent, '8', --no-remote-bases", ""),
        ("1.9.1", "--concurrent=$(WORKERS)", ""),
        ("1.9.1", "--concurent, '8'", "error: no flag `--concurent`"),
        (
            "1.9.1",
            "--requeue-dependency=5",
            "error: refuses the value",
        ),
        ("1.9.1", "--concurrent", "error: refuses the value"),
        (
            "1.9.1",
            "--watch-label-selector=a!=b",
            "error: refuses the value",
        ),
        (
            "1.9.1",
            "--no-remote-bases, 'false'",
            "warning: ignores the argument",
        ),
        (
            "1.9.1",
            "--feature-gates=OOMWatch=true",
            "error: no feature gate",
        ),
        (
            "1.9.1",
            "--feature-gates=GroupChangeLog",
            "error: refuses the value",
        ),
        (
            "1.6.1",
            "--feature-gates=ExternalArtifact=false",
            "error: before Flux 2.7",
        ),
        (
            "1.10.1",
            "--feature-gates=ObjectLevelWorkloadIdentity=true",
            "",
        ),
        ("1.9.1", "--default-service-account=a", ""),
        (
            "1.9.1",
            "--default-decryption-service-account=a",
            "error: without the feature gate",
        ),
        (
            "1.9.1",
            "--default-decryption-service-account=a, --feature-gates=ObjectLevelWorkloadIdentity=true",
            "",
        ),
        ("1.10.1", "--default-decryption-service-account=a", ""),
        ("1.9.1-fork", "--own-flag", "warning: no flag"),
        (
            "1.10.40",
            "--feature-gates=Backported=true",
            "warning: no feature gate",
        ),
        ("1.40.0", "--future=1, --feature-gates=Future=true", ""),
        ("1.40.0", "--concurent=8", "warning: no flag"),
        ("0.20.0", "--ancient", ""),
    ] {
        let text = controller("kustomize-controller", version, &format!("«|{arguments}»"));
        assert_finding(&text, "FL-R033", expected);
    }

    let other_program = controller("helm-controller", "1.3.0", "«|--threads=2»");
    assert_finding(&other_program.replace("fluxcd", "k3s-io"), "FL-R033", "");
}

#[test]
fn a_patch_for_a_controller_that_is_not_installed_is_harmless() {
    let spec = patched_spec("version: 2.«6|8».x").replace(&format!("{REFLECTOR}, "), "");
    assert_finding(&instance(&spec), "FL-R033", "");
}

#[test]
fn the_operator_refuses_versions_and_fields() {
    let crd_patch = "kustomize: {patches: [{target: {name: alerts.notification.toolkit.fluxcd.io}, \
        patch: '[{op: add, path: /spec/versions/2/deprecated, value: true}]'}]}";
    for (version, fields, expected) in [
        ("«2.8.x|latest»", "", "error: not a semver range"),
        ("2.«8|7».x", "", "warning: goes back from Flux 2.8 to 2.7"),
        ("2.6.«4|9»", "", "warning: not a release"),
        ("2.10.«0|9»", "", ""),
        (
            "2.8.x",
            "sync: {kind: GitRepository, url: 'https://git.example.org/fleet.git', ref: «refs/heads/|»main, path: clusters/main}",
            "error: not a full Git reference",
        ),
        ("2.8.«3|2»", "", ""),
        ("2.«8|14».x", "", ""),
        (
            "2.6.x",
            "«|cluster: {objectLevelWorkloadIdentity: true}»",
            "",
        ),
        (
            "2.5.x",
            "«|cluster: {objectLevelWorkloadIdentity: true}»",
            "error: requires Flux 2.6",
        ),
        (
            "2.8.x",
            "sharding: {shards: [a«|, a»]}",
            "error: lists `a` twice",
        ),
        (
            "2.8.x",
            "storage: {class: a, size: 10G«i|B»}",
            "error: not a quantity",
        ),
        (
            "2.8.x",
            "storage: {«class: a, |»size: 1Gi}",
            "warning: is required",
        ),
        (
            "2.8.x",
            "cluster: {size: «large|huge»}",
            "warning: unsupported value",
        ),
        (
            "2.8.x",
            "«|kustomize: {patches: [{patch: '[{op: remove, path: /a}]'}]}»",
            "error: without a `target`",
        ),
        ("2.«5|6».x", crd_patch, ""),
        ("2.«6|7».x", crd_patch, "error: the CRD of Alert lacks"),
    ] {
        assert_finding(&instance_of(version, fields), "FL-R042", expected);
    }

    for (operator, expected) in [
        ("0.40.0", "error: manifests end at 2.7"),
        ("0.45.0", ""),
        ("0.90.0", ""),
    ] {
        let text = instance_of("2.«7|8».x", "") + &remote_release("flux-operator", operator, "");
        assert_finding(&text, "FL-R042", expected);
    }
}

#[test]
fn an_instance_enables_workload_identity_without_a_patch() {
    let scan = "«|---\napiVersion: image.toolkit.fluxcd.io/v1\nkind: ImageRepository\nmetadata: {name: a, namespace: default}\n\
        spec: {interval: 1h, image: example.org/a, provider: aws, serviceAccountName: default}\n»";
    for (is_enabled, expected) in [(true, ""), (false, "warning: ImageRepository")] {
        let fields = format!(
            "components: [source-controller, kustomize-controller, {REFLECTOR}], cluster: {{objectLevelWorkloadIdentity: {is_enabled}}}"
        );
        assert_finding(&(instance_of("2.8.x", &fields) + scan), "FL-R042", expected);
    }
}

#[test]
fn an_upgrade_cannot_skip_the_migration_of_a_storage_version() {
    let text = instance_of("2.«5|8».x", "");
    assert_finding(
        &text,
        "FL-D005",
        "warning: the storage version of `OCIRepository`",
    );
    review_with(&side(&text, 0), Some("2.8"), None).says("the storage version of OCIRepository");

    // Only the image kinds lose theirs here, and they are not installed.
    assert_finding(&instance_of("2.«6|9».x", ""), "FL-D005", "");
}

#[test]
fn only_the_shards_of_an_instance_have_a_role() {
    let patch = "[{op: add, path: /spec/template/spec/containers/0/args/-, value: --concurent=8}]";
    for (selector, shards, expected) in [
        ("!sharding.fluxcd.io/role", "", "error: no flag"),
        ("sharding.fluxcd.io/role", "", ""),
        (
            "sharding.fluxcd.io/role",
            "sharding: {shards: [a]},",
            "error: no flag",
        ),
    ] {
        let target = format!("{{name: helm-controller, annotationSelector: '{selector}'}}");
        let fields =
            format!("{shards} kustomize: {{patches: [«|{{target: {target}, patch: '{patch}'}}»]}}");
        assert_finding(&instance_of("2.8.x", &fields), "FL-R033", expected);
    }
}

#[test]
fn a_source_of_the_manifests_upgrades_flux_like_an_instance() {
    let artifact = "oci://ghcr.io/fluxcd/flux-manifests";
    for (kind, url, reference) in [
        ("OCIRepository", artifact, "tag: v2.«6|8».1"),
        ("OCIRepository", artifact, "semver: 2.«6|8».x"),
        (
            "GitRepository",
            "https://github.com/fluxcd/flux2",
            "tag: v2.«6|8».1",
        ),
    ] {
        let text = format!(
            "---\napiVersion: source.toolkit.fluxcd.io/v1\nkind: {kind}\n\
             metadata: {{name: flux, namespace: flux-system}}\n\
             spec: {{interval: 1h, url: '{url}', ref: {{{reference}}}}}\n{OLD_SOURCE}"
        );
        assert_finding(&text, "FL-G006", "error: v1beta2");

        let configured = text + &config("fluxVersion: '2.6'");
        assert_finding(&configured, "FL-V016", "warning: installs Flux `2.8`");
    }
}

#[test]
fn a_review_names_what_it_cannot_check_in_a_newer_flux() {
    assert_finding(
        &instance_of("2.«9|25».x", ""),
        "FL-V016",
        "warning: is newer than",
    );
    assert_finding(&instance_of("2.25.«0|1»", ""), "FL-V016", "");

    let scan = "---\napiVersion: image.toolkit.fluxcd.io/v1\nkind: ImageRepository\n\
        metadata: {name: a, namespace: default}\nspec: {interval: 1h, image: example.org/a}\n";
    let components = format!("components: [source-controller, kustomize-controller, {REFLECTOR}]");
    let text = instance_of("2.«9|10».x", &components) + scan;
    let note = "Flux 2.10 to ImageRepository are not checked";
    review_with(&text, None, None).says(note);
    review_with(&side(&text, 0), Some("2.10"), None).says(note);

    let text = controller(REFLECTOR, "1.40.0", "--earlier=1«|, --future=1»");
    let outcome = review_with(&text, None, None);
    outcome.says("--future is not checked");
    assert!(!outcome.markdown.contains("earlier` is not checked"));
}

#[test]
fn a_provider_may_identify_its_github_app_by_the_client_id() {
    for (key, expected) in [("githubAppClientID", ""), ("id", "warning: has no token")] {
        let text = format!(
            "---\napiVersion: v1\nkind: Secret\nmetadata: {{name: app, namespace: default}}\n\
             stringData: {{«githubAppID|{key}»: '1', githubAppInstallationID: '2', githubAppPrivateKey: '3'}}\n\
             ---\napiVersion: notification.toolkit.fluxcd.io/v1\nkind: Provider\n\
             metadata: {{name: status, namespace: default}}\n\
             spec: {{type: github, address: 'https://git.example.org/a/b', secretRef: {{name: app}}}}\n"
        );
        assert_finding(&text, "FL-R042", expected);
    }
}

#[test]
fn a_controller_is_upgraded_with_its_crds() {
    let crd = |release: &str| {
        format!(
            "---\napiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n\
         metadata: {{name: buckets.source.toolkit.fluxcd.io, labels: {{app.kubernetes.io/version: v{release}}}}}\n\
         spec: {{group: source.toolkit.fluxcd.io, scope: Namespaced, names: {{kind: Bucket, plural: buckets}}, \
         versions: [{{name: v1, served: true, storage: true, schema: {{openAPIV3Schema: {{type: object}}}}}}]}}\n"
        )
    };

    let stale = "warning: without the CRDs";
    for (name, version, release, expected) in [
        ("source-controller", "1.«5|6».0", "2.5.0", stale),
        ("helm-controller", "1.«2|3».0", "2.5.0", stale),
        ("source-controller", "1.«5|6».0", "2.«5|6».0", ""),
        ("source-controller", "1.«5|6».0", "2.6.0", ""),
        ("source-controller", "1.6.«0|1»", "2.5.0", ""),
    ] {
        assert_finding(
            &(controller(name, version, "") + &crd(release)),
            "FL-V016",
            expected,
        );
    }
}

#[test]
fn flags_must_fit_together() {
    for (arguments, is_refused) in [
        ("'--metrics-addr=:9090'", true),
        ("--metrics-addr=8081", true),
        ("'--metrics-addr=:81', '--health-addr=localhost:81'", true),
        ("'--metrics-addr=:9090', '--storage-addr=:9091'", false),
        ("--metrics-addr=0", false),
        ("--leader-election-lease-duration=30s", true),
        ("--leader-election-renew-deadline=1m", true),
        ("--leader-election-retry-period=25s", true),
        (
            "--leader-election-lease-duration=15s, --leader-election-renew-deadline=10s",
            false,
        ),
        (
            "--leader-election-lease-duration=1s, --enable-leader-election=false",
            false,
        ),
    ] {
        let arguments = format!("--enable-leader-election, «|{arguments}»");
        let expected = if is_refused {
            "error: refuses the value"
        } else {
            ""
        };
        assert_finding(
            &controller("source-controller", "1.6.0", &arguments),
            "FL-R033",
            expected,
        );
    }
}

#[test]
fn an_unknown_crd_may_have_a_stable_version() {
    let generator = "«|---\napiVersion: source.extensions.fluxcd.io/v1\nkind: ArtifactGenerator\n\
        metadata: {name: a, namespace: default}\nspec: {}\n»";
    let components = "components: [source-controller, kustomize-controller, source-watcher]";
    for (version, expected) in [
        ("2.9.x", "error: not a version"),
        ("2.10.x", "warning: not a version"),
    ] {
        assert_finding(
            &(instance_of(version, components) + generator),
            "FL-G006",
            expected,
        );
    }
}
