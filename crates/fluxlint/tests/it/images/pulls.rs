//! The requests that a review spends on images, and how it reads refusals.

use super::*;

const REVIEW: [&str; 3] = ["review", "--base", "HEAD"];

/// Returns an index with one platform, which differs for each tag.
fn index_of(tag: &str) -> String {
    let mut entry = descriptor(MANIFEST, &manifest());
    entry["platform"] = json!({"os": "linux", "architecture": "amd64"});
    entry["annotations"] = json!({"tag": tag});
    index(&[entry])
}

fn digest(content: &str) -> String {
    Digest::of(content.as_bytes()).to_string()
}

/// Returns what a registry has in each repository. `1.0.2` is a nested index, and `1.0.3` is another
/// tag of `1.0.0`.
fn content(request: &Request) -> Option<String> {
    let reference = request.path().rsplit('/').next()?;
    let all = [
        ("1.0.0", index_of("1.0.0")),
        ("1.0.1", index_of("1.0.1")),
        ("1.0.2", index(&[descriptor(INDEX, &index_of("1.0.1"))])),
        ("1.0.3", index_of("1.0.0")),
        ("manifest", manifest()),
        ("config", CONFIG.into()),
    ];
    let mut all = all.into_iter();
    let (_, content) =
        all.find(|(tag, content)| *tag == reference || digest(content) == reference)?;
    Some(content)
}

fn respond(request: &Request) -> Response {
    match content(request) {
        Some(content) => ok(content.clone()).with("docker-content-digest", digest(&content)),
        None => status(404, ""),
    }
}

/// Returns a repository with an uncommitted edit. `HOST` stands for the server.
fn change(server: &Server, old: &str, new: &str) -> Client {
    let host = format!("127.0.0.1:{}", server.port());
    let client = Client::new("", &old.replace("HOST", &host));
    client.repository.commit();
    client
        .repository
        .write("cluster/apps.yaml", new.replace("HOST", &host));
    client
}

fn shop(tag: &str) -> String {
    deployment("shop", &format!("HOST/shop:{tag}"))
}

fn apps(count: usize, tag: &str) -> String {
    let names = (0..count).map(|index| format!("app{index:02}"));
    names
        .map(|name| deployment(&name, &format!("HOST/{name}:{tag}")))
        .collect()
}

fn is_pull(request: &Request) -> bool {
    request.method == "GET" && request.path().contains("/manifests/")
}

fn pulls(server: &Server) -> usize {
    server.requests().iter().filter(|it| is_pull(it)).count()
}

#[test]
fn no_manifest_is_fetched_twice() {
    let without_digests = serve(|request| content(request).map_or(status(404, ""), ok));

    for server in [serve(respond), without_digests] {
        let client = change(&server, &shop("1.0.0"), &shop("1.0.1"));
        for _ in 0..2 {
            assert!(!client.run(&REVIEW, 0).contains("not checked"));
            // The two indexes share the manifest of their platform.
            assert_eq!(pulls(&server), 3);
        }
    }
}

#[test]
fn a_nested_index_is_read() {
    let server = serve(respond);
    let client = change(&server, &shop("1.0.0"), &shop("1.0.2"));
    let args = [&REVIEW[..], &["--automerge", "--format=json"]].concat();
    client.expect(&args, 0, "exists for linux/amd64");
}

#[test]
fn an_exhausted_quota_is_not_retried() {
    let refusals: [fn() -> Response; 2] = [
        || status(429, "").with("ratelimit-remaining", "0;w=21600"),
        || {
            status(
                429,
                "You have reached your unauthenticated pull rate limit.",
            )
        },
    ];

    for refuse in refusals {
        let server = serve(move |request| {
            if is_pull(request) {
                refuse()
            } else {
                respond(request)
            }
        });
        let home = TempRepo::new();
        let mut options = source::Options::new(home.join("cache"));
        options.environment = std::sync::Arc::new(|_| None);

        let fetcher = source::Fetcher::new(options);
        for tag in ["1.0.0", "1.0.1"] {
            let result = fetcher.image_platforms(&server.oci("/shop"), tag);
            assert_eq!(result.unwrap_err().class(), "rate-limited");
        }
        assert_eq!(pulls(&server), 1);
    }
}

#[test]
fn a_missing_tag_is_found_beyond_the_limit_of_pulls() {
    let server = serve(respond);
    let new = apps(60, "1.0.1").replace("app59:1.0.1", "app59:1.0.9");

    let report = change(&server, &apps(60, "1.0.0"), &new).run(&REVIEW, 0);
    assert!(
        report.contains("`default/app59` does not exist"),
        "{report}"
    );
    assert!(report.contains("pulls at most 100 images"), "{report}");
    assert_eq!(pulls(&server), 50 * 3 + 1);
}

#[test]
fn a_denied_path_is_a_warning_unless_the_pod_may_have_credentials() {
    let typo = deployment("shop", "HOST/shpo:1.0.0");
    let with = |field: &str| typo.replace("{containers:", &format!("{{{field}, containers:"));
    let account = |name: &str, secrets: &str| {
        format!(
            "---\napiVersion: v1\nkind: ServiceAccount\nmetadata: {{name: {name}, namespace: default}}\nimagePullSecrets: [{secrets}]\n"
        )
    };
    let secret =
        "---\n{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: default}}\n";

    for (code, old, new, is_reported) in [
        (403, "shop", typo.clone(), true),
        (401, "shop", typo.clone(), true),
        (
            403,
            "shop",
            with("serviceAccountName: shop") + &account("shop", ""),
            true,
        ),
        (
            403,
            "shop",
            with("imagePullSecrets: [{name: login}]"),
            false,
        ),
        (
            403,
            "shop",
            typo.clone() + &account("default", "{name: login}"),
            false,
        ),
        (403, "private", typo.clone(), false),
    ] {
        let server = serve(move |request| {
            if request.path().contains("/shop/") {
                respond(request)
            } else {
                status(code, "")
            }
        });
        let old = deployment("shop", &format!("HOST/{old}:1.0.0"));

        let report = change(&server, &(old + secret), &(new + secret)).run(&REVIEW, 0);
        assert_eq!(
            report.contains("does not exist or is private"),
            is_reported,
            "{report}"
        );
        assert!(report.contains("requires a login"), "{report}");
    }
}

#[test]
fn a_new_version_with_the_old_digest_is_a_warning() {
    let server = serve(respond);
    let pinned = |tag: &str| shop(&format!("{tag}@{}", digest(&index_of("1.0.0"))));

    for (tag, flag, is_reported) in [
        ("1.0.1", "--refresh", true),
        ("1.0.1", "--offline", true),
        ("1.0.3", "--refresh", false),
        ("1.0", "--offline", false),
        ("latest", "--offline", false),
    ] {
        let client = change(&server, &pinned("1.0.0"), &pinned(tag));
        let report = client.run(&[&REVIEW[..], &[flag]].concat(), 0);
        assert_eq!(
            report.contains("keeps the digest of `1.0.0`"),
            is_reported,
            "{report}"
        );
    }
}

#[test]
fn images_are_verified_for_the_recorded_platforms() {
    let server = serve(respond);
    let client = change(&server, &shop("1.0.0"), &shop("1.0.0"));
    let repository = &client.repository;
    repository.write(".fluxlint.yaml", "images: {verify: ['*']}");

    for (platforms, code, expected) in [
        ("linux/amd64, windows/amd64", 0, "no warnings"),
        ("linux/amd64, linux/arm64", 0, "warning[FL-X004]"),
        ("linux/arm64", 1, "run `fluxlint externals cluster`"),
    ] {
        let record =
            format!("version: 1\nentrypoint: cluster\nplatforms: [{platforms}]\ncrds: 0\n");
        repository.write(".fluxlint/externals/cluster.lock", record);
        client.expect(&["check"], code, expected);
    }
}
