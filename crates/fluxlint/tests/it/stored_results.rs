//! The results of entrypoints that are stored between runs.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use loopback::{Request, Response, Server};
use rayon::prelude::*;
use testkit::{Random, TempRepo, parse_files};

use crate::common::ROOT;

const CLUSTERS: [&str; 3] = ["east", "north", "west"];
const CANARY: &str = "planted-7f3a91c2e5Zq";
const REVIEW: [&str; 3] = ["review", "--base", "HEAD"];

/// `@` stands for the name of each cluster.
const FILES: &str = r#"
=== clusters/@/apps.yaml
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: apps, namespace: flux-system}
spec:
  interval: 1m
  prune: true
  suspend: false
  path: ./apps/@
  sourceRef: {kind: GitRepository, name: flux-system}
=== clusters/@/release.yaml
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: charts, namespace: flux-system}
spec: {interval: 1h, url: 'https://charts.example.org'}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: db, namespace: flux-system}
spec:
  interval: 1m
  chart: {spec: {chart: db, version: 1.x, sourceRef: {kind: HelmRepository, name: charts}}}
  values: {port: 80}
=== apps/@/kustomization.yaml
namespace: flux-system
resources: [../base, own.yaml]
components: [../patches]
=== apps/@/own.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: own}
data: {colour: red}
=== apps/base/kustomization.yaml
resources: [web.yaml]
=== apps/base/web.yaml
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
    - name: web
      image: example.org/web:1.0.0 # {"$imagepolicy": "flux-system:web"}
      envFrom: [{secretRef: {name: login}}]
=== apps/patches/kustomization.yaml
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - {target: {name: patched}, patch: '- {op: add, path: /data/a, value: b}'}
=== apps/spare/kustomization.yaml
resources: [thing.yaml]
=== apps/spare/thing.yaml
{apiVersion: example.org/v1, kind: Thing, metadata: {name: login}, size: 1}
=== clusters/east/images.yaml
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImagePolicy
metadata: {name: web, namespace: flux-system}
spec:
  imageRepositoryRef: {name: web}
  policy: {semver: {range: 1.x}}
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImageUpdateAutomation
metadata: {name: all, namespace: flux-system}
spec:
  interval: 1m
  sourceRef: {kind: GitRepository, name: flux-system}
  update: {path: ./apps}
=== mirror/db/Chart.yaml
{apiVersion: v2, name: db, version: 1.0.0}
=== mirror/db/templates/service.yaml
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {ports: [{port: {{ .Values.port }} }]}}
=== schemas/example.org/thing_v1.json
{"type": "object", "properties": {"size": {"type": "integer"}}}
=== README.md
A fleet.
=== .fluxlint.yaml
sources: {mirrors: [{url: 'https://charts.example.org', path: mirror}]}
schemas: [schemas]
ignore: []
externals: {}
rules: {}
"#;

/// A file and a replacement in it. Replacing the empty text creates the file.
type Edit = (&'static str, &'static str, &'static str);

const COLOUR: Edit = ("apps/@/own.yaml", "red", "blue");
const README: Edit = ("README.md", "A fleet", "Our fleet");
const COPY: Edit = (
    "apps/@/own.yaml",
    "metadata: {",
    "metadata: {labels: {copy: 'planted-7f3a91c2e5Zq!'}, ",
);
const SECRET: Edit = (
    "clusters/@/login.yaml",
    "",
    "apiVersion: v1\nkind: Secret\nmetadata: {name: login, namespace: flux-system}\nstringData:\n  password: planted-7f3a91c2e5Zq\n",
);
const GENERATOR: Edit = (
    "apps/@/kustomization.yaml",
    "components:",
    "secretGenerator: [{name: made, literals: [password=planted-7f3a91c2e5Zq]}]\ncomponents:",
);
const CHART_SECRET: Edit = (
    "mirror/db/templates/secret.yaml",
    "",
    "{apiVersion: v1, kind: Secret, metadata: {name: db, labels: {a: 'planted-7f3a91c2e5Zq!'}}, stringData: {a: planted-7f3a91c2e5Zq}}",
);
const LOGIN_IN_URL: Edit = (
    "clusters/@/release.yaml",
    "https://charts",
    "https://me:planted-7f3a91c2e5Zq@charts",
);

/// The edits that concern one cluster, or none.
const NARROW: &[Edit] = &[
    COLOUR,
    README,
    COPY,
    SECRET,
    GENERATOR,
    ("apps/@/own.yaml", "name: own", "name: patched"),
    ("apps/@/own.yaml", "\ndata:", "\ndate:"),
    (
        "apps/@/own.yaml",
        "kind: ConfigMap",
        "kind: ConfigMap # fluxlint: ignore FL-V009",
    ),
    (
        "apps/@/kustomization.yaml",
        "own.yaml",
        "own.yaml, more.yaml",
    ),
    ("apps/@/kustomization.yaml", "../base", "../spare, ../base"),
    (
        "apps/@/more.yaml",
        "",
        "{apiVersion: v1, kind: Secret, metadata: {name: login}}",
    ),
    (
        "clusters/@/new/namespace.yaml",
        "",
        "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}",
    ),
    ("clusters/@/apps.yaml", "suspend: false", "suspend: true"),
    ("clusters/@/apps.yaml", "./apps/", "./aps/"),
    ("clusters/@/release.yaml", "port: 80", "port: 99999"),
    ("clusters/@/release.yaml", "1.x", "2.x"),
    (
        "clusters/@/setup.sh",
        "",
        "kubectl -n flux-system create secret generic login",
    ),
];

const WIDE: &[Edit] = &[
    CHART_SECRET,
    ("apps/base/web.yaml", "1.0.0", "2.0.0"),
    ("apps/spare/thing.yaml", "size: 1", "size: one"),
    ("clusters/east/images.yaml", "./apps", "./other"),
    ("clusters/east/images.yaml", "{name: web,", "{name: wep,"),
    (
        "clusters/east/images.yaml",
        "semver: {range: 1.x}",
        "numerical: {}",
    ),
    (
        "clusters/south/namespace.yaml",
        "",
        "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}",
    ),
    ("mirror/db/Chart.yaml", "1.0.0", "2.0.0"),
    ("mirror/db/templates/service.yaml", "ports", "prots"),
    ("schemas/example.org/thing_v1.json", "integer", "boolean"),
    (
        "scripts/setup.sh",
        "",
        "kubectl -n flux-system create secret generic login",
    ),
    ("scripts/cluster.tf", "", "kubernetes_version = \"1.31\""),
    (".sourceignore", "", "own.yaml"),
    (
        ".fluxlint.yaml",
        "ignore: []",
        "ignore: [{rule: FL-V009, reason: known}]",
    ),
    (".fluxlint.yaml", "rules: {}", "rules: {FL-G009: error}"),
    (
        ".fluxlint.yaml",
        "externals: {}",
        "externals: {crdGroups: [example.org]}",
    ),
    (
        ".fluxlint/catalog/things.yaml",
        "",
        "{version: 1, kinds: [{group: example.org, kind: Thing, creates: [{kind: Secret, name: login}]}]}",
    ),
    (
        ".fluxlint/externals/clusters.west.lock",
        "",
        "version: 1\nentrypoint: clusters/west\nkinds: {Secret: {listed: [flux-system], objects: {flux-system/login: {}}}}\ncrds: 0\n",
    ),
];

struct Fleet {
    repo: TempRepo,
    cache: TempRepo,
}

/// The exit status and the reports of a run, and the number of results that it has reused.
struct Run {
    answer: String,
    reused: usize,
}

impl Fleet {
    fn new() -> Self {
        let repo = TempRepo::new();
        for name in CLUSTERS {
            for (path, text) in parse_files(&FILES.trim_start().replace('@', name)) {
                repo.write(path, text);
            }
            let root = ROOT.replace("./cluster", &format!("./clusters/{name}"));
            repo.write(format!("clusters/{name}/flux-system/gotk-sync.yaml"), root);
        }
        repo.commit();
        Fleet {
            repo,
            cache: TempRepo::new(),
        }
    }

    /// Applies an edit, or reverts it if it is in effect.
    fn toggle(&self, (path, old, new): Edit, cluster: &str) {
        let path = path.replace('@', cluster);
        match fs::read_to_string(self.repo.join(&path)) {
            Err(_) => self.repo.write(path, new),
            Ok(_) if old.is_empty() => fs::remove_file(self.repo.join(path)).unwrap(),
            Ok(text) if text.contains(new) => self.repo.write(path, text.replacen(new, old, 1)),
            Ok(text) => self.repo.write(path, text.replacen(old, new, 1)),
        }
    }

    fn run(&self, args: &[&str]) -> Run {
        let own = || snapbox::cmd::cargo_bin!("fluxlint").into();
        let output =
            std::process::Command::new(std::env::var_os("FLUXLINT_BIN").unwrap_or_else(own))
                .args(args)
                .env("FLUXLINT_CACHE_DIR", self.cache.path())
                .env("FLUXLINT_CACHE_STATS", "1")
                .env_remove("FLUXLINT_OFFLINE")
                .current_dir(self.repo.path())
                .output()
                .unwrap();
        assert!(matches!(output.status.code(), Some(0 | 1)), "{output:?}");

        let stderr = String::from_utf8(output.stderr).unwrap();
        let count = stderr.split("reused the results of ").nth(1).unwrap_or("0");
        Run {
            answer: format!(
                "{}\n{}",
                output.status,
                String::from_utf8(output.stdout).unwrap()
            ),
            reused: count.split(' ').next().unwrap().parse().unwrap(),
        }
    }

    /// Requires the same reports with and without the cache. Returns the number of reused results.
    fn compare(&self, command: &[&str], history: &str) -> usize {
        let [cached, fresh] = [&[][..], &["--no-cache"]].map(|flags| {
            let reports = TempRepo::new();
            let formats = ["json", "sarif", "markdown"];
            let files = formats.map(|it| format!("--report={it}={}", reports.join(it).display()));
            let mut run = self.run(
                &[
                    command,
                    flags,
                    &["--offline"],
                    &files.each_ref().map(String::as_str),
                ]
                .concat(),
            );

            // Two formats have a line with the duration.
            for format in formats {
                let text = reports.read(format);
                run.answer.extend(
                    text.split_inclusive('\n')
                        .filter(|it| !it.contains("elapsedMs") && !it.starts_with("<sub>")),
                );
            }
            run
        });

        let difference = cached
            .answer
            .lines()
            .zip(fresh.answer.lines())
            .find(|(a, b)| a != b);
        assert!(
            cached.answer == fresh.answer,
            "{command:?}: {difference:#?}\n{history}"
        );
        cached.reused
    }
}

/// `FLUXLINT_EDITS=1000` runs more, and `FLUXLINT_BIN` names an optimised program for that.
#[test]
fn cached_and_fresh_answers_are_equal_after_random_edits() {
    let edits: usize = std::env::var("FLUXLINT_EDITS").map_or(10, |it| it.parse().unwrap());
    let steps = edits.div_ceil(2).min(10);

    let seeds = (0..edits.div_ceil(steps)).into_par_iter();
    let counts: Vec<_> = seeds
        .map(|seed| edit_randomly(seed as u64, steps))
        .collect();
    let (checks, reviews) = counts
        .iter()
        .fold((0, 0), |sum, it| (sum.0 + it.0, sum.1 + it.1));
    println!("{edits} edits: checks reused {checks} results, reviews {reviews}");
    assert!(checks >= edits / 2 && reviews >= edits / 4);
}

/// Returns the numbers of results that the checks and the reviews have reused.
fn edit_randomly(seed: u64, steps: usize) -> (usize, usize) {
    let (fleet, mut random) = (Fleet::new(), Random::new(seed));
    let (mut checks, mut reviews, mut history) = (0, 0, format!("seed {seed}\n"));
    fleet.toggle(README, "");
    fleet.run(&["check", "--offline"]);
    fleet.run(&[&REVIEW[..], &["--offline"]].concat());

    for step in 0..steps {
        let edits = if random.once_in(4) { WIDE } else { NARROW };
        let (edit, cluster) = (random.pick(edits), random.pick(&CLUSTERS));
        fleet.toggle(edit, cluster);
        fleet.repo.write("NOTES", step.to_string());
        history += &format!("{edit:?} in {cluster}\n");
        if random.once_in(25) {
            fleet.run(&["check", "--offline", "--write-baseline"]);
            history += "baseline\n";
        }

        fleet.repo.git(&["add", "--all"]);
        checks += fleet.compare(&["check"], &history);
        reviews += fleet.compare(&REVIEW, &history);

        if random.once_in(2) {
            fleet.repo.git(&["reset", "--hard"]);
            history += "reverted\n";
        } else {
            fleet.repo.commit();
        }
    }
    (checks, reviews)
}

#[test]
fn only_the_clusters_that_a_change_reaches_are_rendered() {
    let fleet = Fleet::new();
    let reused = || [&["check"][..], &REVIEW].map(|it| fleet.compare(it, ""));

    fleet.toggle(README, "");
    assert_eq!(reused(), [0, 0]);
    fleet.repo.write("README.md", "Another change.");
    assert_eq!(reused(), [3, 3]);
    fleet.toggle(COLOUR, "west");
    assert_eq!(reused(), [2, 2]);
}

#[test]
fn a_planted_secret_is_in_no_file_of_the_cache() {
    [SECRET, GENERATOR, CHART_SECRET, LOGIN_IN_URL]
        .into_par_iter()
        .for_each(|edit| {
            let fleet = Fleet::new();
            fleet.toggle(edit, "west");
            fleet.repo.commit();
            fleet.toggle(README, "");
            fleet.run(&["check", "--offline"]);
            fleet.run(&[&REVIEW[..], &["--offline"]].concat());

            let files = fs::read_dir(fleet.cache.join("builds-v1")).unwrap();
            let bytes = Vec::from_iter(files.flat_map(|it| fs::read(it.unwrap().path()).unwrap()));
            let stored = String::from_utf8_lossy(&bytes);
            assert!(stored.contains("\"result\":"), "{edit:?}");
            for form in [CANARY, &STANDARD.encode(CANARY)] {
                assert!(!stored.contains(form), "{edit:?}");
            }
        });
}

#[test]
fn a_secret_is_stored_under_no_digest_until_it_is_committed() {
    let fleet = Fleet::new();
    fleet.toggle(SECRET, "west");
    fleet.run(&["check", "--offline"]);
    fleet.repo.commit();
    assert_eq!(fleet.run(&["check", "--offline"]).reused, 0);

    // It is still masked in the findings of another cluster.
    fleet.toggle(COPY, "north");
    assert_eq!(fleet.compare(&["check"], ""), 2);
}

#[test]
fn a_new_file_of_a_published_artifact_reaches_its_cluster() {
    const READER: &str = "\
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {name: extra, namespace: flux-system}
spec: {interval: 1m, url: 'oci://example.org/extra'}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: extra, namespace: flux-system}
spec: {interval: 1m, prune: true, path: ./, sourceRef: {kind: OCIRepository, name: extra}}
";
    const PIPELINE: &str = "\
jobs:
  publish:
    steps:
      - run: flux push artifact oci://example.org/extra:latest --path=./extra
";
    const MANIFEST: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: extra}\n";

    for path in ["./,", "./new,"] {
        let fleet = Fleet::new();
        let repo = &fleet.repo;
        repo.write("clusters/west/extra.yaml", READER.replace("./,", path));
        repo.write(".github/workflows/publish.yaml", PIPELINE);
        repo.write("extra/old/map.yaml", MANIFEST);
        repo.commit();
        let review = || fleet.run(&[&REVIEW[..], &["--offline"]].concat());
        fleet.toggle(README, "");
        review();
        assert_eq!(review().reused, 3);

        // Another cluster builds the file, so it does not count as unread.
        repo.write("extra/new/map.yaml", MANIFEST);
        repo.write(
            "apps/east/kustomization.yaml",
            repo.read("apps/east/kustomization.yaml")
                .replace("own.yaml", "own.yaml, ../../extra/new/map.yaml"),
        );
        let answer = review().answer;
        assert!(answer.contains("may read `extra/new/map.yaml`"), "{answer}");
    }
}

#[test]
fn a_secret_that_only_the_parser_finds_is_masked_in_other_clusters() {
    let bodies = [
        format!("data: {{a: {}, b: eA==}}", STANDARD.encode(CANARY)),
        format!("  annotations: {{a: &value {CANARY}}}\nstringData:\n  a: *value"),
    ];
    for body in bodies {
        let fleet = Fleet::new();
        let header =
            "apiVersion: v1\nkind: Secret\nmetadata:\n  name: login\n  namespace: flux-system";
        fleet
            .repo
            .write("clusters/west/login.yaml", format!("{header}\n{body}\n"));
        fleet.repo.commit();
        fleet.run(&["check", "--offline"]);

        fleet.toggle(COPY, "north");
        let answer = fleet.run(&["check", "--offline"]).answer;
        assert!(
            answer.contains("copy:") && !answer.contains(CANARY),
            "{answer}"
        );
    }
}

#[test]
fn a_secret_of_one_branch_is_masked_in_the_result_of_another() {
    let fleet = Fleet::new();
    let check = || fleet.run(&["check", "--offline"]);
    fleet.toggle(COPY, "north");
    assert!(check().answer.contains(CANARY));
    fleet.toggle(COPY, "north");

    fleet
        .repo
        .write("apps/west/login.env", format!("A={CANARY}\n"));
    let (path, old, _) = GENERATOR;
    fleet.toggle(
        (
            path,
            old,
            "secretGenerator: [{name: made, envs: [login.env]}]\ncomponents:",
        ),
        "west",
    );
    fleet.repo.commit();
    check();
    assert_eq!(check().reused, 3);

    fleet.toggle(COPY, "north");
    assert!(!check().answer.contains(CANARY));
}

#[test]
fn an_ignored_record_of_a_skipped_cluster_is_reported() {
    let fleet = Fleet::new();
    fleet.repo.write(".gitignore", "*.lock\n");
    fleet
        .repo
        .write(".fluxlint/externals/clusters.west.lock", "version: 1\n");
    fleet.run(&["check", "--offline"]);

    let run = fleet.run(&["check", "--offline"]);
    assert_eq!(run.reused, 3);
    assert!(run.answer.contains("clusters.west.lock is not read"));
}

#[test]
fn a_result_follows_what_the_host_answers() {
    use std::sync::atomic::{AtomicBool, Ordering};
    static HAS_MOVED: AtomicBool = AtomicBool::new(false);

    let charts = ["good", "Bad_Name"].map(|name| {
        crate::sources::chart_with(&format!(
            "{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}}}"
        ))
    });
    let [Some(good), Some(bad)] = charts else {
        return;
    };
    let server = Server::start(move |request: &Request| match request.target.as_str() {
        "/charts/0.tgz" => Response::ok(good.clone()),
        "/charts/1.tgz" => Response::ok(bad.clone()),
        _ => {
            let patch = u8::from(HAS_MOVED.load(Ordering::Relaxed));
            Response::ok(format!("apiVersion: v1\nentries:\n  app:\n  - name: app\n    version: 1.2.{patch}\n    urls:\n    - {patch}.tgz\n"))
        }
    }).unwrap();
    let fleet = Fleet {
        repo: crate::sources::repository(server.port(), "1.x"),
        cache: TempRepo::new(),
    };

    fleet.run(&["check"]);
    let requests = server.requests().len();
    assert_eq!(fleet.run(&["check"]).reused, 1);
    assert_eq!(server.requests().len(), requests);

    HAS_MOVED.store(true, Ordering::Relaxed);
    assert!(
        fleet
            .run(&["check", "--refresh"])
            .answer
            .contains("Bad_Name")
    );
}
