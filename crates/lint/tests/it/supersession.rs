//! A problem that two rules detect is reported once, whichever of them runs.

use engine::{AnalysisOptions, Project, RenderOptions};
use lint::Selection;
use lint::Severity::{self, Error, Info, Warning};
use vfs::{Memory, Tree};

const SERVICE: &str = "
apiVersion: v1
kind: Service
metadata: {name: db, namespace: default}
spec: {ports: [{port: 5432}]}
---";

const CLAIM: &str = "
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: default}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---";

fn client(host: &str) -> String {
    format!(
        "
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web, namespace: default}}
spec:
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      containers:
        - {{name: web, image: 'web:1', env: [{{name: DB_URL, value: 'postgres://{host}:5432/shop'}}]}}
"
    )
}

/// The files of a repository besides its configuration.
type Files = Vec<(&'static str, String)>;

fn cluster(manifests: &str) -> Files {
    vec![("cluster/all.yaml", manifests.into())]
}

fn project(files: &Files, config: &str) -> Project {
    let config = (
        config::FILE_NAME,
        format!("entrypoints: [cluster]\n{config}"),
    );
    let all = files.iter().chain([&config]);
    let memory = Memory::new(all.map(|(path, text)| (*path, text.as_bytes())));
    Project::from_tree(Tree::new(memory.unwrap())).unwrap()
}

/// A change, and the two rules that detect its problem.
struct Overlap {
    base: Files,
    head: Files,
    rules: [&'static str; 2],
}

impl Overlap {
    fn findings(&self, config: &str) -> Vec<(&'static str, Severity)> {
        self.findings_with(config, &AnalysisOptions::default())
    }

    fn findings_with(
        &self,
        config: &str,
        options: &AnalysisOptions,
    ) -> Vec<(&'static str, Severity)> {
        let (base, head) = (project(&self.base, config), project(&self.head, config));
        let comparison = head.compare(&base, &RenderOptions::default()).unwrap();
        let analysis = comparison.analyse(options);
        let own = analysis
            .findings()
            .filter(|it| self.rules.contains(&it.rule));
        own.map(|it| (it.rule, it.severity)).collect()
    }
}

fn deleted_service(host: &str) -> Overlap {
    Overlap {
        base: cluster(&format!("{SERVICE}{}", client(host))),
        head: cluster(&client(host)),
        rules: ["FL-D017", "FL-R018"],
    }
}

#[test]
fn a_deleted_service_is_reported_once_however_its_client_names_it() {
    for (host, by_default) in [("db.default.svc", "FL-R018"), ("db", "FL-D017")] {
        let change = deleted_service(host);
        assert_eq!(change.findings(""), [(by_default, Warning)]);
        assert_eq!(
            change.findings("rules: {FL-R018: off}"),
            [("FL-D017", Warning)]
        );
    }
}

#[test]
fn a_finding_with_a_lower_level_supersedes_nothing() {
    let change = deleted_service("db.default.svc");
    assert_eq!(
        change.findings("rules: {FL-R018: info}"),
        [("FL-D017", Warning), ("FL-R018", Info)]
    );
    assert_eq!(
        change.findings("rules: {FL-D017: error}"),
        [("FL-D017", Error), ("FL-R018", Warning)]
    );
    assert_eq!(
        change.findings("rules: {FL-R018: error}"),
        [("FL-R018", Error)]
    );
}

#[test]
fn an_unselected_rule_supersedes_nothing() {
    let mut options = AnalysisOptions::default();
    options.rules = Selection::from_names(&["FL-D017".into()]).unwrap();
    let found = deleted_service("db.default.svc").findings_with("", &options);
    assert_eq!(found, [("FL-D017", Warning)]);
}

#[test]
fn a_suppressed_problem_does_not_return_under_another_rule() {
    let change = deleted_service("db.default.svc");
    assert_eq!(change.findings("ignore: [{rule: FL-R018}]"), []);
}

#[test]
fn a_deleted_claim_is_a_warning_unless_its_loss_is_reported() {
    let change = Overlap {
        base: cluster(&format!("{CLAIM}{SERVICE}")),
        head: cluster(SERVICE),
        rules: ["FL-D001", "FL-D013"],
    };
    assert_eq!(change.findings(""), [("FL-D001", Warning)]);
    assert_eq!(
        change.findings("rules: {FL-D013: error}"),
        [("FL-D001", Info), ("FL-D013", Error)]
    );
}

#[test]
fn the_service_of_a_webhook_is_checked_by_one_rule() {
    let webhook = "
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: guard}
webhooks:
  - name: guard.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: {service: {name: guard, namespace: default}}
    rules: [{apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [cronjobs]}]
---
apiVersion: v1
kind: Service
metadata: {name: guard, namespace: default}
spec: {selector: {app: web}, ports: [{port: 443}]}
---";

    let misspelt = webhook.replace("app: web", "app: wep");
    let change = Overlap {
        base: cluster(&format!("{webhook}{}", client("db"))),
        head: cluster(&format!("{misspelt}{}", client("db"))),
        rules: ["FL-R004", "FL-R016"],
    };
    assert_eq!(change.findings(""), [("FL-R004", Error)]);
    assert_eq!(
        change.findings("rules: {FL-R004: off}"),
        [("FL-R016", Warning)]
    );
}

/// Returns a release with the value `colour`, and a chart whose template reads the value `read`.
fn release(version: &str, read: &str) -> Files {
    let release = "
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: shop, namespace: flux-system}
spec:
  interval: 1h
  chart: {spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: flux-system}}}
  values: {colour: red}
";

    let template = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: shop}\ndata:\n  look: '{{ .Values.KEY }}'\n";
    vec![
        ("cluster/all.yaml", release.into()),
        (
            "chart/Chart.yaml",
            format!("apiVersion: v2\nname: shop\nversion: {version}\n"),
        ),
        ("chart/values.yaml", format!("{read}: blue\n")),
        (
            "chart/templates/settings.yaml",
            template.replace("KEY", read),
        ),
    ]
}

#[test]
fn a_value_that_a_new_chart_ignores_is_reported_by_one_rule() {
    let change = Overlap {
        base: release("1.0.0", "colour"),
        head: release("2.0.0", "theme"),
        rules: ["FL-D010", "FL-V011"],
    };
    assert_eq!(change.findings(""), [("FL-D010", Warning)]);
    assert_eq!(
        change.findings("rules: {FL-D010: off}"),
        [("FL-V011", Info)]
    );
}

#[test]
fn a_new_value_that_the_chart_does_not_read_is_reported_by_one_rule() {
    let base = release("1.0.0", "colour");
    let change = Overlap {
        head: edited(&base, "{colour: red}", "{colour: red, shape: round}"),
        base,
        rules: ["FL-V011", "FL-D028"],
    };
    change.assert_handover(Warning, Warning);
}

/// Returns the files with a replacement, which must apply to one of them.
fn edited(files: &Files, old: &str, new: &str) -> Files {
    assert!(files.iter().any(|(_, text)| text.contains(old)), "{old}");
    files
        .iter()
        .map(|(path, text)| (*path, text.replace(old, new)))
        .collect()
}

impl Overlap {
    /// Returns a change that adds `head` to a repository without problems.
    fn added(head: Files, rules: [&'static str; 2]) -> Self {
        Overlap {
            base: cluster(SERVICE),
            head,
            rules,
        }
    }

    /// Asserts that only the first rule reports the problem, and the second if the first is off.
    #[track_caller]
    fn assert_handover(&self, first_severity: Severity, second_severity: Severity) {
        let [first, second] = self.rules;
        assert_eq!(self.findings(""), [(first, first_severity)]);
        assert_eq!(
            self.findings(&format!("rules: {{{first}: off}}")),
            [(second, second_severity)]
        );
    }
}

/// Returns a Deployment that has further fields in its container, and mounts `volume` there.
fn deployment(fields: &str, volume: &str) -> String {
    format!(
        "
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web, namespace: default}}
spec:
  replicas: 2
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      containers:
        - {{name: web, image: 'web:1', volumeMounts: [{{name: data, mountPath: /data}}], {fields}}}
      volumes: [{{name: data, {volume}}}]
---"
    )
}

fn container(fields: &str) -> Files {
    cluster(&deployment(fields, "emptyDir: {}"))
}

#[test]
fn a_claim_that_replicas_share_is_reported_by_one_rule() {
    let claim = CLAIM.replace("ReadWriteOnce", "ReadWriteOncePod");
    let user = deployment("", "persistentVolumeClaim: {claimName: data}");
    Overlap::added(cluster(&format!("{claim}{user}")), ["FL-R020", "FL-R038"])
        .assert_handover(Warning, Warning);
}

#[test]
fn a_memory_limit_with_the_wrong_unit_is_reported_by_one_rule() {
    for limit in ["256m", "512"] {
        let head = container(&format!("resources: {{limits: {{memory: {limit}}}}}"));
        Overlap::added(head, ["FL-R033", "FL-R037"]).assert_handover(Error, Warning);
    }
}

#[test]
fn a_refused_value_of_the_base_is_not_new_under_another_rule() {
    let base = container("resources: {limits: {memory: 512}}");
    let change = Overlap {
        head: edited(&base, "web:1", "web:2"),
        base,
        rules: ["FL-R033", "FL-R037"],
    };
    assert_eq!(change.findings("rules: {FL-R033: off}"), []);
}

#[test]
fn a_port_that_a_readiness_probe_lacks_too_is_reported_by_one_rule() {
    let readiness = "readinessProbe: {tcpSocket: {port: http}}";
    let probes = container(&format!(
        "{readiness}, livenessProbe: {{tcpSocket: {{port: http}}}}"
    ));
    let service = SERVICE.replace(
        "ports: [{port: 5432}]",
        "selector: {app: web}, ports: [{port: 80, targetPort: http}]",
    );
    let behind_service = cluster(&(service + &deployment(readiness, "emptyDir: {}")));

    for head in [probes, behind_service] {
        Overlap::added(head, ["FL-R033", "FL-R036"]).assert_handover(Error, Warning);
    }
}

#[test]
fn an_unset_variable_in_a_sub_path_is_reported_by_one_rule() {
    let head = edited(&container(""), "/data", "/data, subPathExpr: $(SHARD)");
    Overlap::added(head, ["FL-R033", "FL-R034"]).assert_handover(Error, Warning);
}

#[test]
fn a_malformed_image_is_reported_by_one_rule() {
    // No registry is asked about a reference that does not parse.
    let head = edited(&container(""), "web:1", "example.org/Web:1");
    let change = Overlap::added(head, ["FL-X004", "FL-R033"]);
    let verify = "images: {verify: [example.org/*]}";
    assert_eq!(change.findings(verify), [("FL-X004", Error)]);
    assert_eq!(
        change.findings(&format!("{verify}\nrules: {{FL-X004: off}}")),
        [("FL-R033", Error)]
    );
}

#[test]
fn a_misspelt_source_of_a_claim_is_reported_by_one_rule() {
    let source = "
apiVersion: volsync.backube/v1alpha1
kind: ReplicationDestination
metadata: {name: restore, namespace: default}
spec: {trigger: {manual: once}}
";
    let claim = CLAIM.replace(
        "spec: {",
        "spec: {dataSourceRef: {apiGroup: volsync.backube, kind: ReplicationDestination, name: restroe}, ",
    );
    Overlap::added(cluster(&(claim + source)), ["FL-R031", "FL-R030"])
        .assert_handover(Warning, Warning);
}

/// Returns a release whose chart has one template.
fn chart(template: &str) -> Files {
    let mut files = release("1.0.0", "colour");
    files.push(("chart/templates/main.yaml", template.into()));
    files
}

#[test]
fn a_chart_that_waits_for_its_own_crd_is_reported_by_one_rule() {
    let template = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.org}
spec:
  group: example.org
  scope: Cluster
  names: {kind: Widget, plural: widgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
apiVersion: example.org/v1
kind: Widget
metadata: {name: first}
";
    Overlap::added(chart(template), ["FL-G007", "FL-G002"]).assert_handover(Error, Error);
}

#[test]
fn a_custom_resource_beside_its_likely_installer_is_reported_by_one_rule() {
    let installer = "
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: charts, namespace: flux-system}
spec: {interval: 1h, url: 'https://charts.example.org'}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cert-manager, namespace: flux-system}
spec:
  interval: 1h
  chart: {spec: {chart: cert-manager, version: 1.16.2, sourceRef: {kind: HelmRepository, name: charts}}}
---";

    let issuer = "
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: internal}
spec: {selfSigned: {}}
";
    let change = Overlap {
        base: cluster(installer),
        head: cluster(&format!("{installer}{issuer}")),
        rules: ["FL-G002", "FL-G005"],
    };
    change.assert_handover(Warning, Warning);
}

fn kustomization(name: &str, fields: &str) -> String {
    format!(
        "
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: {name}, namespace: flux-system}}
spec: {{interval: 1h, prune: true, path: ./{name}, sourceRef: {{kind: GitRepository, name: flux-system}}, {fields}}}
---"
    )
}

#[test]
fn a_namespace_that_is_late_for_a_release_is_reported_by_one_rule() {
    let namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}";
    let slow = kustomization("infra", "wait: true, timeout: 10m");
    let late = kustomization("tenants", "dependsOn: [{name: infra}]");

    let mut head = chart(&SERVICE.replace("default", "shop"));
    head.extend([
        ("cluster/others.yaml", slow + &late),
        ("infra/all.yaml", SERVICE.into()),
        ("tenants/all.yaml", namespace.into()),
    ]);
    Overlap::added(head, ["FL-G011", "FL-T006"]).assert_handover(Warning, Warning);
}

/// Asserts that the second rule reports a loss of data only while FL-D013, an opt-in, is off.
#[track_caller]
fn assert_yields_to_data_loss(change: &Overlap) {
    assert_eq!(
        change.findings("rules: {FL-D013: error}"),
        [("FL-D013", Error)]
    );
    assert_eq!(change.findings(""), [(change.rules[1], Warning)]);
}

#[test]
fn a_claim_that_is_deleted_between_the_revisions_is_reported_by_one_rule() {
    let with_prefix = |in_spec: &str, in_files: &str| {
        vec![
            ("cluster/all.yaml", kustomization("apps", in_spec)),
            (
                "apps/kustomization.yaml",
                format!("resources: [claim.yaml]\n{in_files}"),
            ),
            ("apps/claim.yaml", CLAIM.into()),
        ]
    };
    assert_yields_to_data_loss(&Overlap {
        base: with_prefix("", "namePrefix: shop-"),
        head: with_prefix("namePrefix: shop-", ""),
        rules: ["FL-D013", "FL-D022"],
    });
}

#[test]
fn a_claim_that_is_a_hook_is_reported_by_one_rule() {
    let base = chart(&CLAIM.replace(
        "namespace: default",
        "annotations: {helm.sh/hook: 'pre-install,pre-upgrade'}",
    ));
    assert_yields_to_data_loss(&Overlap {
        head: edited(&base, "colour: red", "colour: green"),
        base,
        rules: ["FL-D013", "FL-D023"],
    });
}
