//! Image verification and attached contracts, with registries on loopback.

mod pulls;
mod review;
mod stated;

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;

use loopback::testing::{ok, serve, status};
use loopback::{Request, Response, Server};
use model::ImageRef;
use serde_json::{Value, json};
use source::cache::Digest;
use testkit::TempRepo;

use crate::common::{ROOT, fluxlint, tree};

const INDEX: &str = "application/vnd.oci.image.index.v1+json";
const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const CONFIG: &str = r#"{"os": "linux", "architecture": "amd64"}"#;
const CONTRACT: &str = "requires:\n  secrets: [{name: database}]\n";

fn descriptor(media_type: &str, content: &str) -> Value {
    json!({"mediaType": media_type, "digest": Digest::of(content.as_bytes()).to_string(), "size": content.len()})
}

fn manifest() -> String {
    let config = descriptor("application/vnd.oci.image.config.v1+json", CONFIG);
    json!({"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": []}).to_string()
}

fn index(entries: &[Value]) -> String {
    json!({"schemaVersion": 2, "mediaType": INDEX, "manifests": entries}).to_string()
}

fn deployment(name: &str, image: &str) -> String {
    format!(
        "---
apiVersion: apps/v1
kind: Deployment
metadata: {{name: {name}, namespace: default}}
spec:
  replicas: 1
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec: {{containers: [{{name: app, image: '{image}'}}]}}
"
    )
}

/// A repository with its own cache and home directory.
struct Client {
    repository: TempRepo,
    home: TempRepo,
}

impl Client {
    fn new(config: &str, workloads: &str) -> Self {
        let repository = tree(&[
            (".fluxlint.yaml", config),
            ("cluster/gotk-sync.yaml", ROOT),
            ("cluster/apps.yaml", workloads),
        ]);
        Client {
            repository,
            home: TempRepo::new(),
        }
    }

    /// Checks the exit status and returns all output.
    #[track_caller]
    fn run(&self, args: &[&str], code: i32) -> String {
        let output = fluxlint(args)
            .current_dir(self.repository.path())
            .env("FLUXLINT_OFFLINE", "0")
            .env("FLUXLINT_CACHE_DIR", self.home.join("cache"))
            .env("HOME", self.home.path())
            .env("DOCKER_CONFIG", self.home.path())
            .output()
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{text}");
        text
    }

    #[track_caller]
    fn expect(&self, args: &[&str], code: i32, part: &str) {
        let text = self.run(args, code);
        assert!(text.contains(part), "{text}");
    }

    /// Pushes and pulls two contracts, and checks that the second applies.
    fn round_trip(&self, image: &str) {
        self.expect(&["contract", "pull", image], 1, "has no contract");
        self.run(&["check"], 0);

        for contract in ["requires: {}\n", CONTRACT] {
            self.repository.write("fluxlint-contract.yaml", contract);
            self.expect(
                &["contract", "push", image],
                0,
                Digest::of(manifest().as_bytes()).hex(),
            );
            assert_eq!(self.run(&["contract", "pull", image], 0), contract);
        }

        #[cfg(unix)]
        {
            let args = format!("contract pull {image} -o fluxlint-contract.yaml");
            let (repo, cache) = (&self.repository, self.home.join("cache"));
            let mut pull = crate::writes::after_script("ulimit -f 0", repo, &cache, &args);
            pull.env("FLUXLINT_OFFLINE", "0")
                .env("HOME", self.home.path())
                .env("DOCKER_CONFIG", self.home.path());
            crate::writes::assert_loses_nothing(repo, &mut pull, 2);
        }

        for flag in ["--refresh", "--offline"] {
            self.expect(&["check", flag], 1, "requires Secret `default/database`");
        }

        self.expect(
            &["contract", "push", &format!("{image}0")],
            2,
            "has no tag 10",
        );
        self.expect(
            &["contract", "push", image, "--offline"],
            2,
            "network access is disabled",
        );

        self.repository
            .write("fluxlint-contract.yaml", "\nrequire: {}");
        self.expect(
            &["contract", "push", image],
            2,
            "fluxlint-contract.yaml:2:1",
        );
    }
}

/// A `docker-registry` process with the repository `shop`.
struct Distribution {
    process: Child,
    storage: TempRepo,
    host: String,
}

impl Distribution {
    fn start() -> Option<Self> {
        let program = testkit::program("docker-registry")?;
        let storage = TempRepo::new();
        let config = json!({"version": "0.1", "storage": {"filesystem": {"rootdirectory": storage.path()}}, "http": {"addr": "127.0.0.1:0"}});
        storage.write("config.yaml", config.to_string());

        let process = Command::new(program)
            .arg("serve")
            .arg(storage.join("config.yaml"))
            .env("OTEL_TRACES_EXPORTER", "none")
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();

        let mut registry = Distribution {
            process,
            storage,
            host: String::new(),
        };
        let mut log = BufReader::new(registry.process.stderr.take().unwrap())
            .lines()
            .map_while(Result::ok);
        registry.host = log
            .find_map(|line| {
                Some(
                    line.split_once("listening on ")?
                        .1
                        .split('"')
                        .next()?
                        .into(),
                )
            })
            .unwrap();

        std::thread::spawn(move || log.count());
        Some(registry)
    }

    /// Stores a blob, or a manifest if there is a tag.
    fn store(&self, content: &str, tag: Option<&str>) {
        let digest = Digest::of(content.as_bytes());
        let hex = digest.hex();
        self.storage.write(
            format!("docker/registry/v2/blobs/sha256/{hex:.2}/{hex}/data"),
            content,
        );

        let links = match tag {
            Some(tag) => vec![
                format!("_manifests/revisions/sha256/{hex}"),
                format!("_manifests/tags/{tag}/current"),
            ],
            None => vec![format!("_layers/sha256/{hex}")],
        };

        for link in links {
            self.storage.write(
                format!("docker/registry/v2/repositories/shop/{link}/link"),
                digest.to_string(),
            );
        }
    }

    fn manifest(&self, tag: &str) -> Value {
        let digest = self.storage.read(format!(
            "docker/registry/v2/repositories/shop/_manifests/tags/{tag}/current/link"
        ));
        let hex = digest.trim_start_matches("sha256:");
        serde_json::from_str(&self.storage.read(format!(
            "docker/registry/v2/blobs/sha256/{hex:.2}/{hex}/data"
        )))
        .unwrap()
    }
}

impl Drop for Distribution {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn contracts_use_the_tag_fallback_in_a_real_registry() {
    let Some(registry) = Distribution::start() else {
        return;
    };
    registry.store(CONFIG, None);
    registry.store(&manifest(), Some("1"));
    let fallback = format!("sha256-{}", Digest::of(manifest().as_bytes()).hex());
    let mut signature = descriptor(MANIFEST, &manifest());
    signature["artifactType"] = json!("application/example");
    let image = format!("{}/shop:1", registry.host);
    let client = Client::new(
        "contracts: {images: [127.0.0.1*]}",
        &deployment("shop", &image),
    );
    client.round_trip(&image);

    registry.store(&index(std::slice::from_ref(&signature)), Some(&fallback));
    client.round_trip(&image);
    let listed = registry.manifest(&fallback);
    assert_eq!(listed["manifests"].as_array().unwrap().len(), 2);
    assert_eq!(listed["manifests"][0], signature);
}

#[test]
fn images_are_verified_in_a_real_registry() {
    let Some(registry) = Distribution::start() else {
        return;
    };
    registry.store(CONFIG, None);
    registry.store(&manifest(), Some("1"));

    let entries = [("amd64", ""), ("arm64", "v8")].map(|(architecture, variant)| {
        let mut entry = descriptor(MANIFEST, &manifest());
        entry["platform"] =
            json!({"os": "linux", "architecture": architecture, "variant": variant});
        entry
    });
    registry.store(&index(&entries), Some("multi"));

    let workload = |name, image| deployment(name, &format!("{}/{image}", registry.host));
    let workloads = [
        workload("single", "shop:1"),
        workload("typo", "shop:2"),
        workload("idle", "shop:2").replace("replicas: 1", "replicas: 0"),
        workload("multi", "shop:multi"),
        workload("pinned", "shop:1").replace(
            "containers",
            "nodeSelector: {kubernetes.io/arch: amd64}, containers",
        ),
        workload("unselected", "other:1"),
    ];

    let client = Client::new(
        "images: {verify: [127.0.0.1*/shop], platforms: [linux/amd64, linux/arm64]}",
        &workloads.concat(),
    );
    for flag in ["--refresh", "--offline"] {
        let text = client.run(&["check", flag], 1).replace(&registry.host, "");
        let mut findings: Vec<_> = text
            .lines()
            .filter(|line| line.contains("[FL-X004]"))
            .collect();
        findings.sort_unstable();
        assert_eq!(
            findings,
            [
                "error[FL-X004] image-not-found: image `/shop:1` of Deployment `default/single` is not available for `linux/arm64`",
                "error[FL-X004] image-not-found: image `/shop:2` of Deployment `default/typo` does not exist",
                "warning[FL-X004] image-not-found: image `/shop:2` of Deployment `default/idle` does not exist",
            ]
        );
    }
}

/// A registry with a paged referrers API, in which pushing requires a login.
#[derive(Default)]
struct Registry {
    content: BTreeMap<String, String>,
    referrers: Vec<Value>,
}

impl Registry {
    fn start() -> Server {
        let mut registry = Registry::default();
        registry.content.insert("1".into(), manifest());
        let registry = Mutex::new(registry);
        serve(move |request| {
            authenticate(request).unwrap_or_else(|| registry.lock().unwrap().respond(request))
        })
    }

    fn respond(&mut self, request: &Request) -> Response {
        let (collection, name) = request
            .path()
            .trim_start_matches("/v2/shop/")
            .split_once('/')
            .unwrap();

        let body = String::from_utf8(request.body.clone()).unwrap();
        match (request.method.as_str(), collection) {
            ("POST", "blobs") => status(202, "").with("location", "/v2/shop/blobs/uploads/1"),
            ("PUT", "blobs") => {
                self.content
                    .insert(request.query().replace("digest=", ""), body);
                status(201, "")
            }
            ("PUT", "manifests") => {
                let pushed: Value = serde_json::from_str(&body).unwrap();
                assert_eq!(pushed["subject"], descriptor(MANIFEST, &manifest()));
                let mut entry = descriptor(MANIFEST, &body);
                for field in ["artifactType", "annotations"] {
                    entry[field] = pushed[field].clone();
                }
                self.referrers.insert(0, entry);
                self.content.insert(name.into(), body);
                status(201, "").with("oci-subject", pushed["subject"]["digest"].as_str().unwrap())
            }
            (_, "referrers") if request.query().is_empty() => {
                ok(index(&[])).with("link", "<?page=2>; rel=\"next\"")
            }
            (_, "referrers") => ok(index(&self.referrers)),
            _ => match self.content.get(name) {
                Some(content) => ok(content.clone()).with(
                    "docker-content-digest",
                    Digest::of(content.as_bytes()).to_string(),
                ),
                None if collection == "tags" => ok(r#"{"tags": ["1"]}"#),
                None => status(404, ""),
            },
        }
    }
}

fn authenticate(request: &Request) -> Option<Response> {
    match (request.path(), request.header("authorization")) {
        ("/token", Some("Basic dTpw")) if request.query().ends_with("push") => {
            Some(ok(r#"{"token": "push"}"#))
        }
        (_, Some("Bearer push")) => None,
        (path, _) if path != "/token" && matches!(request.method.as_str(), "GET" | "HEAD") => None,
        _ => Some(status(401, "").with("www-authenticate", "Bearer realm=\"/token\"")),
    }
}

#[test]
fn contracts_use_the_referrers_api() {
    let server = Registry::start();
    let host = format!("127.0.0.1:{}", server.port());
    let image = format!("{host}/shop:1");
    let client = Client::new(
        "contracts: {images: [127.0.0.1*]}",
        &deployment("shop", &image),
    );

    client.repository.write("fluxlint-contract.yaml", CONTRACT);
    client.expect(&["contract", "push", &image], 2, "docker login");
    client.home.write(
        "config.json",
        json!({"auths": {host: {"auth": "dTpw"}}}).to_string(),
    );
    client.round_trip(&image);
    assert_eq!(server.count("sha256-"), 0);
}

#[test]
fn an_image_costs_one_head_request_and_only_if_selected() {
    let server = Registry::start();
    let image = format!("127.0.0.1:{}/shop:1", server.port());
    let client = Client::new("", &(deployment("a", &image) + &deployment("b", &image)));
    client.run(&["check"], 0);
    assert_eq!(server.count("/shop/"), 0);
    client
        .repository
        .write(".fluxlint.yaml", "images: {verify: [127.0.0.1*]}");
    client.expect(&["check", "--offline"], 0, "cannot verify image");
    client.run(&["check"], 0);
    client.run(&["check"], 0);
    assert_eq!(server.count("/shop/"), 1);
    assert_eq!(server.requests().last().unwrap().method, "HEAD");
}

#[test]
fn an_exhausted_rate_limit_ends_the_lookups() {
    let server = serve(|_| status(429, "").with("retry-after", "3600"));
    let home = TempRepo::new();
    let mut options = source::Options::new(home.join("cache"));
    options.environment = std::sync::Arc::new(|_| None);

    let fetcher = source::Fetcher::new(options);
    for tag in ["1", "2", "3"] {
        assert_eq!(
            fetcher
                .image_digest(&server.oci("/shop"), tag)
                .unwrap_err()
                .class(),
            "rate-limited"
        );
    }
    assert_eq!(server.count("/shop/"), 1);
}

#[test]
fn references_have_the_defaults_of_container_runtimes() {
    let parse = |text: &str| {
        ImageRef::parse(text).map(|image| format!("{} {}", image.url, image.reference))
    };
    assert_eq!(
        parse("nginx").unwrap(),
        "oci://docker.io/library/nginx latest"
    );
    assert_eq!(
        parse("localhost:5000/a/b").unwrap(),
        "oci://localhost:5000/a/b latest"
    );

    let digest = Digest::of(b"");
    assert_eq!(
        parse(&format!("a/b:1@{digest}")).unwrap(),
        format!("oci://docker.io/a/b {digest}")
    );

    for invalid in [
        "",
        "nginx:",
        "a.org/Shop",
        "a.org/../b",
        "a@sha256:12",
        "u:p@a.org/b",
    ] {
        assert_eq!(parse(invalid), None, "{invalid}");
    }
}
