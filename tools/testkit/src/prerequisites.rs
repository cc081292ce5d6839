//! Data and programs that a test requires and a machine may lack.

use std::env;
use std::io::Write;
use std::path::{Path, PathBuf};

/// Returns the root directory of the checkout.
pub fn workspace_root() -> PathBuf {
    // The run-time value is correct even if checkouts share a build directory.
    let package = env::var_os("CARGO_MANIFEST_DIR")
        .map_or_else(|| env!("CARGO_MANIFEST_DIR").into(), PathBuf::from);
    package.ancestors().nth(2).unwrap_or(&package).to_owned()
}

/// Returns `$FLUXLINT_SHARED`, or else `../shared` next to the checkout. It may not exist.
pub fn shared_root() -> PathBuf {
    env::var_os("FLUXLINT_SHARED").map_or_else(|| workspace_root().join("../shared"), PathBuf::from)
}

/// Returns a file or directory below [`shared_root`], or calls [`skip`] if it is missing.
#[track_caller]
pub fn shared_data(relative: impl AsRef<Path>) -> Option<PathBuf> {
    let path = shared_root().join(relative);
    if !path.exists() {
        skip(&format!(
            "{} is missing (set FLUXLINT_SHARED)",
            path.display()
        ));
        return None;
    }
    Some(path)
}

/// Finds a program in `PATH` or `/usr/sbin`, or calls [`skip`] if it is missing.
#[track_caller]
pub fn program(name: &str) -> Option<PathBuf> {
    let found = env::split_paths(&env::var_os("PATH").unwrap_or_default())
        .chain([PathBuf::from("/usr/sbin")])
        .map(|directory| directory.join(format!("{name}{}", env::consts::EXE_SUFFIX)))
        .find(|path| path.is_file());
    if found.is_none() {
        skip(&format!("`{name}` is not installed"));
    }
    found
}

/// Reports that the current test is skipped. The caller then returns.
///
/// # Panics
///
/// If `FLUXLINT_REQUIRE_TEST_DATA` is `1`.
#[track_caller]
pub fn skip(reason: &str) {
    if env::var_os("FLUXLINT_REQUIRE_TEST_DATA").is_some_and(|value| value == "1") {
        panic!("cannot skip with FLUXLINT_REQUIRE_TEST_DATA=1: {reason}");
    }
    let thread = std::thread::current();
    let line = format!("skipped {}: {reason}\n", thread.name().unwrap_or("test"));
    // libtest captures `eprintln!`, but not writes to the handle.
    let _ = std::io::stderr().write_all(line.as_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_data_is_reported_or_fails_the_test() {
        if env::var_os("TESTKIT_CHILD").is_some() {
            assert_eq!(shared_data("no-such-file"), None);
            return;
        }
        let run = |required| {
            std::process::Command::new(env::current_exe().unwrap())
                .arg("missing_data_is_reported")
                .env("TESTKIT_CHILD", "1")
                .env("FLUXLINT_REQUIRE_TEST_DATA", required)
                .output()
                .unwrap()
        };
        let optional = run("0");
        assert!(optional.status.success());
        assert!(optional.stderr.starts_with(b"skipped "));
        assert!(!run("1").status.success());
    }
}
