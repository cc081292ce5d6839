//! The steps of the Action that download or compile fluxlint.

use std::collections::HashMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Output;

use loopback::Server;
use loopback::testing::{ok, serve, status};
use testkit::TempRepo;

use crate::common::tree;
use crate::packaging::{read, script};

/// Replaces Cargo: records its directory, and writes a program to the `--target-dir`.
const CARGO: &str = r#"#!/usr/bin/env bash
pwd >>"$RUNNER_TEMP/builds"
mkdir -p "${!#}/release"
printf '#!/bin/sh\necho compiled\n' >"${!#}/release/fluxlint"
chmod +x "${!#}/release/fluxlint"
"#;

/// A runner with the source of version 1.2.3 of the Action.
struct Runner(TempRepo);

impl Runner {
    fn new() -> Self {
        let manifest = "[workspace.package]\nversion = \"0.9.0\"\nrust-version = \"1.95\"\n";
        let files = tree(&[
            ("action/Cargo.toml", manifest),
            (
                "action/crates/fluxlint/Cargo.toml",
                "[package]\nversion = \"1.2.3\"\n",
            ),
            ("action/Cargo.lock", ""),
            ("action/crates/main.rs", ""),
            ("action/docs/rule.md", ""),
            // The output `bin` of the last download.
            ("bin", ""),
            ("tools/cargo", CARGO),
            ("tools/rustup", "#!/bin/sh\n"),
        ]);

        for tool in ["tools/cargo", "tools/rustup"] {
            fs::set_permissions(files.join(tool), Permissions::from_mode(0o755)).unwrap();
        }

        Runner(files)
    }

    /// Runs a step, and returns its result and its outputs.
    fn step(&self, name: &str, env: &[(&str, &str)]) -> Option<(Output, HashMap<String, String>)> {
        let path = |name: &str| self.0.join(name).display().to_string();
        let tools = format!("{}:{}", path("tools"), std::env::var("PATH").unwrap());
        let variables = [
            ("PATH", tools),
            ("RUNNER_TEMP", path("")),
            ("GITHUB_OUTPUT", path("outputs")),
            ("GITHUB_PATH", path("path")),
            ("GITHUB_TOKEN", "job-token".into()),
            ("FLUXLINT_SOURCE", path("action")),
            ("HOME", path("home")),
            ("FLUXLINT_BIN_DIR", self.0.read("bin")),
            ("FLUXLINT_REPOSITORY", "o/fluxlint".into()),
        ];
        let variables = variables.iter().map(|(name, value)| (*name, &**value));
        let env: Vec<_> = variables.chain(env.iter().copied()).collect();
        self.0.write("outputs", "");

        let step = format!("packaging/github/{name}.sh");
        let output = script(&step, self.0.path(), &env, &[])?;
        let outputs = self.0.read("outputs");
        let outputs = outputs.lines().filter_map(|line| line.split_once('='));
        let outputs = outputs.map(|(name, value)| (name.into(), value.into()));
        Some((output, outputs.collect()))
    }

    /// Runs the download on a GitHub server, and returns the key of the binary to compile.
    fn download(&self, server: &Server, env: &[(&str, &str)]) -> Option<String> {
        let url = server.http("");
        let env = [&[("GITHUB_SERVER_URL", url.as_str())], env].concat();
        let (output, mut outputs) = self.step("download", &env).unwrap();
        assert!(output.status.success(), "{output:?}");
        self.0.write("bin", &outputs["bin"]);
        outputs.remove("source-key")
    }

    /// Runs the installation, and returns the last line of its log: the program's version.
    fn install(&self) -> String {
        let (output, _) = self.step("install", &[]).unwrap();
        assert!(output.status.success(), "{output:?}");
        assert!(self.0.read("path").ends_with(&(self.0.read("bin") + "\n")));
        let log = String::from_utf8(output.stdout).unwrap();
        log.lines().last().unwrap().into()
    }
}

/// Serves the release `v1.2.3` of `o/fluxlint`, as the release workflow packages it.
fn releases(is_checksum_right: bool) -> Option<Server> {
    testkit::program("curl")?;
    let files = tree(&[("program", "#!/bin/sh\necho released\n")]);
    let target = format!("{}-unknown-linux-musl", std::env::consts::ARCH);
    let args = ["program", &target, "."];
    let output = script("packaging/github/archive.sh", files.path(), &[], &args)?;
    assert!(output.status.success(), "{output:?}");

    if !is_checksum_right {
        let archive = format!("fluxlint-{target}.tar.gz");
        let checksum = format!("{}  {archive}\n", "0".repeat(64));
        files.write(format!("{archive}.sha256"), checksum);
    }

    Some(serve(move |request| {
        let release = "/o/fluxlint/releases/download/v1.2.3/";
        match request.path().strip_prefix(release) {
            Some(name) => ok(fs::read(files.join(name)).unwrap()),
            None => status(404, ""),
        }
    }))
}

#[test]
fn downloads_the_version_of_its_source_without_a_token() {
    let Some(server) = releases(true) else {
        return;
    };
    let runner = Runner::new();
    assert_eq!(runner.download(&server, &[]), None);
    assert_eq!(runner.install(), "released");
    let requests = server.requests();
    assert_eq!(requests.len(), 2);
    for request in requests {
        assert_eq!(request.header("authorization"), None);
    }
}

#[test]
fn rejects_an_archive_with_the_wrong_checksum() {
    let Some(server) = releases(false) else {
        return;
    };
    let runner = Runner::new();
    let env = [("GITHUB_SERVER_URL", &*server.http(""))];
    let (output, _) = runner.step("download", &env).unwrap();
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(!runner.0.join("fluxlint-bin/fluxlint").exists());
}

#[test]
fn does_not_guess_the_server_on_gitea() {
    let Some(server) = releases(true) else {
        return;
    };
    let runner = Runner::new();
    let api = ("GITHUB_API_URL", &*server.http("/api/v1"));
    assert!(runner.download(&server, &[api]).is_some());
    assert!(server.requests().is_empty());
    let from = ("INPUT_DOWNLOAD_FROM", &*server.http("/o/fluxlint/"));
    assert_eq!(runner.download(&server, &[api, from]), None);
}

#[test]
fn compiles_without_a_release_unless_the_binary_is_restored() {
    let Some(server) = releases(true) else {
        return;
    };
    let runner = Runner::new();
    assert_eq!(runner.download(&server, &[]), None);
    let key = runner.download(&server, &[("INPUT_VERSION", "v9.9.9")]);
    assert!(key.is_some());
    assert_eq!(runner.install(), "compiled");
    assert_eq!(runner.install(), "compiled");
    let source = runner.0.join("action");
    assert_eq!(runner.0.read("builds"), format!("{}\n", source.display()));

    let login_page = serve(|_| ok("<html>Sign in</html>"));
    assert_eq!(runner.download(&login_page, &[]), key);
    runner.0.write("action/docs/rule.md", "changed");
    assert_ne!(runner.download(&login_page, &[]), key);
}

#[test]
fn saves_no_cache_for_events_that_mix_trust() {
    let Some(server) = releases(true) else {
        return;
    };
    let runner = Runner::new();
    runner.download(&server, &[]);
    for (event, may_save) in [("push", "true"), ("pull_request_target", "false")] {
        let env = [("GITHUB_EVENT_NAME", event)];
        let (_, outputs) = runner.step("install", &env).unwrap();
        assert_eq!(outputs["may-save"], may_save);
        assert!(outputs["cache-key"].starts_with(&outputs["cache-prefix"]));
    }
}

#[test]
fn kyverno_is_installed_only_with_its_pinned_checksum() {
    let runner = Runner::new();
    let install = |path: &str, text: &str| {
        runner.0.write(path, text);
        fs::set_permissions(runner.0.join(path), Permissions::from_mode(0o755)).unwrap();
    };
    install("kyverno", "the program");
    install("tools/curl", "#!/bin/sh\ntar czf - kyverno\n");
    install(
        "tools/uname",
        "#!/bin/sh\n[ $1 = -s ] && echo Linux || echo x86_64\n",
    );

    let Some((output, _)) = runner.step("kyverno", &[]) else {
        return;
    };
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stderr).contains("pinned checksum"));
    assert!(!runner.0.join("fluxlint-kyverno").exists());

    let installer = read("packaging/install-kyverno.sh");
    let value = |name| {
        installer
            .split_once(name)
            .unwrap()
            .1
            .split_whitespace()
            .next()
            .unwrap()
    };
    install(
        "tools/sha256sum",
        &format!("#!/bin/sh\necho '{}  -'\n", value("checksum=")),
    );
    let (output, _) = runner.step("kyverno", &[]).unwrap();
    assert!(output.status.success(), "{output:?}");
    let program = format!("{}/kyverno", runner.0.read("path").trim());
    assert_eq!(fs::read_to_string(program).unwrap(), "the program");

    assert!(read(".ci/run").contains(&format!("kyverno-cli {}\n", value("version="))));
}
