//! Runs the `kyverno` program without credentials, and with time and size limits.

use std::collections::HashMap;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use config::Spanned;
use model::internal::Lease;
use source::Cancellation;
use validation::KyvernoInvocation;
use yaml::Span;

use crate::analysis::Control;

const TIMEOUT: Duration = Duration::from_secs(60);
const MAX_OUTPUT_BYTES: u64 = 256 << 20;

const DEFAULT: &str = "kyverno";

/// The reason why a program was not run. It omits the name, which an untrusted change can choose.
pub(crate) const REFUSED: &str = "`kyverno.command` is not run, so Kyverno policies are not \
    evaluated; if you trust the program, pass its name to --allow-program";

/// The program that evaluates the policies.
#[derive(Clone)]
pub(crate) enum Program {
    /// The default, or one that the user has named.
    Allowed(String),
    /// One that only the configuration names, at this location.
    Refused(Span),
}

impl Program {
    pub fn new(configured: Option<&Spanned<String>>, allowed: &[String]) -> Self {
        match configured {
            None => Program::Allowed(DEFAULT.into()),
            Some(command) if command.value == DEFAULT || allowed.contains(&command.value) => {
                Program::Allowed(command.value.clone())
            }
            Some(command) => Program::Refused(command.span),
        }
    }

    /// Returns the name or path, or the reason why the program must not run.
    pub fn command(&self) -> Result<&str, String> {
        match self {
            Program::Allowed(command) => Ok(command),
            Program::Refused(_) => Err(REFUSED.into()),
        }
    }
}

/// The standard output of earlier runs, by their command, files and standard input.
#[derive(Default)]
pub(crate) struct Reports {
    reports: Mutex<HashMap<Input, (String, Lease)>>,
    has_failed: AtomicBool,
}

type Input = (String, Vec<(&'static str, String)>, String);

impl Reports {
    /// Returns the program's standard output, or the reason why there is no report.
    pub fn get(
        &self,
        program: &Program,
        invocation: &KyvernoInvocation,
        control: &Control,
    ) -> Result<String, String> {
        let command = program.command()?;
        let input = (
            command.to_owned(),
            invocation.files.clone(),
            invocation.stdin.clone(),
        );
        if let Some((report, lease)) = self.lock().get_mut(&input) {
            lease.renew();
            return Ok(report.clone());
        }

        let program = find(command)?;
        if control.skips_programs {
            return Err("the `kyverno` program was not run for this edit".into());
        }

        let report = execute(&program, invocation, TIMEOUT, &control.cancellation)
            .inspect_err(|_| self.has_failed.store(true, Ordering::Relaxed))
            .map_err(|error| format!("`kyverno apply` failed: {error}"))?;
        self.lock()
            .insert(input, (report.clone(), Lease::default()));
        Ok(report)
    }

    /// Whether a run of the program has failed, which the next may not.
    pub fn has_failed(&self) -> bool {
        self.has_failed.load(Ordering::Relaxed)
    }

    pub fn evict(&self, extension: u8) {
        self.lock()
            .retain(|_, (_, lease)| lease.survives(extension));
    }

    pub fn retained(&self) -> usize {
        self.lock().len()
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Input, (String, Lease)>> {
        self.reports.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the absolute path of a program, or the reason why there is none.
pub(crate) fn find(command: &str) -> Result<PathBuf, String> {
    if command.contains(std::path::is_separator) {
        // Like any path in a flag, it is relative to the current directory.
        let file = std::path::absolute(command).ok();
        return file
            .filter(|file| file.is_file())
            .ok_or_else(|| format!("the program `{command}` does not exist"));
    }
    env::split_paths(&env::var_os("PATH").unwrap_or_default())
        // A relative directory could be inside the untrusted repository.
        .filter(|directory| directory.is_absolute())
        .map(|directory| directory.join(command))
        .find(|file| file.is_file())
        .ok_or_else(|| format!("the `{command}` program is not on PATH"))
}

fn execute(
    program: &Path,
    invocation: &KyvernoInvocation,
    timeout: Duration,
    cancellation: &Cancellation,
) -> io::Result<String> {
    let directory = tempfile::tempdir()?;
    for (name, contents) in &invocation.files {
        fs::write(directory.path().join(name), contents)?;
    }
    // An empty home and environment hide the kubeconfig and registry credentials. Errors are
    // discarded because they can quote whole objects.
    let mut child = Command::new(program)
        .args(&invocation.arguments)
        .current_dir(directory.path())
        .env_clear()
        .env("HOME", directory.path())
        .envs(env::var_os("PATH").map(|path| ("PATH", path)))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    let (mut stdin, stdout) = child
        .stdin
        .take()
        .zip(child.stdout.take())
        .ok_or(io::ErrorKind::BrokenPipe)?;
    let input = invocation.stdin.clone();
    thread::spawn(move || stdin.write_all(input.as_bytes()));
    let reader = thread::spawn(move || io::read_to_string(stdout.take(MAX_OUTPUT_BYTES)));

    let deadline = Instant::now() + timeout;
    while child.try_wait()?.is_none() || !reader.is_finished() {
        // The error of a cancelled run is discarded.
        if Instant::now() >= deadline || cancellation.is_stopped() {
            child.kill()?;
            child.wait()?;
            return Err(io::Error::other(format!(
                "timed out after {} s",
                timeout.as_secs()
            )));
        }
        thread::sleep(Duration::from_millis(5));
    }
    let (status, output) = (
        child.wait()?,
        reader.join().map_err(|_| io::ErrorKind::BrokenPipe)??,
    );
    // Both violations and errors exit with 1.
    match status.code() {
        Some(0) => Ok(output),
        Some(1) if output.contains(r#""results":"#) => Ok(output),
        _ => Err(io::Error::other(format!(
            "no report ({status}); check that its version supports the policies"
        ))),
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn shell(script: &'static str, timeout: Duration) -> io::Result<String> {
        let mut invocation = KyvernoInvocation::new(&[], &[], &[]);
        invocation.arguments = vec!["-c", script];
        invocation.stdin = "objects".to_owned();
        execute(
            Path::new("/bin/sh"),
            &invocation,
            timeout,
            &Cancellation::default(),
        )
    }

    #[test]
    fn objects_are_piped_and_the_environment_is_hidden() {
        let output = shell("ls -A ~; cat; echo $CARGO_MANIFEST_DIR", TIMEOUT);
        assert_eq!(output.unwrap(), "policies.yaml\nobjects\n");
    }

    #[test]
    fn a_failure_needs_a_report() {
        assert!(shell(r#"echo 'Mutated.{"results":[]}'; exit 1"#, TIMEOUT).is_ok());
        assert!(shell("echo usage; exit 1", TIMEOUT).is_err());
    }

    #[test]
    fn a_hanging_program_is_stopped() {
        let error = shell("exec sleep 600", Duration::ZERO).unwrap_err();
        assert!(error.to_string().starts_with("timed out"));
    }
}
