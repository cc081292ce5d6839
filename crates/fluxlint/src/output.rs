//! Writes results to files and the standard streams, without secrets or commands to a CI runner.

use std::borrow::Cow;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use engine::{Error, Snapshot};
use lint::Redactor;

use crate::interrupt;
use crate::job_log::{self, Syntax};

/// The redactors of the snapshots that this process has rendered.
static REDACTORS: RwLock<Vec<Arc<Redactor>>> = RwLock::new(Vec::new());

/// Whether a write has found that nothing reads standard output any more.
static IS_STDOUT_CLOSED: AtomicBool = AtomicBool::new(false);

/// Whether the project combines a fleet with a tenant.
static HAS_TENANT: AtomicBool = AtomicBool::new(false);

/// Makes all further errors and notes name the files of a tenant by their paths in its own repository.
pub fn use_tenant_paths() {
    HAS_TENANT.store(true, Ordering::Relaxed);
}

/// Keeps the secrets of a snapshot out of all further output.
pub fn protect(snapshot: &Snapshot) {
    add_redactor(snapshot.redactor());
}

/// Applies a redactor to all further output.
pub fn add_redactor(redactor: &Arc<Redactor>) {
    let mut redactors = REDACTORS.write().unwrap_or_else(PoisonError::into_inner);
    if !redactors.iter().any(|known| Arc::ptr_eq(known, redactor)) {
        redactors.push(redactor.clone());
    }
}

/// Drops all redactors. Nothing about earlier snapshots may be printed afterwards.
pub fn forget_redactors() {
    let mut redactors = REDACTORS.write().unwrap_or_else(PoisonError::into_inner);
    redactors.clear();
}

/// Whether nothing reads standard output any more.
pub fn is_stdout_closed() -> bool {
    IS_STDOUT_CLOSED.load(Ordering::Relaxed)
}

fn redact(text: &str, method: for<'a> fn(&Redactor, &'a str) -> Cow<'a, str>) -> String {
    let redactors = REDACTORS.read().unwrap_or_else(PoisonError::into_inner);
    // The default redactor removes the credentials of URLs before anything is rendered.
    let text = method(&Redactor::default(), text).into_owned();
    redactors
        .iter()
        .fold(text, |text, redactor| method(redactor, &text).into_owned())
}

/// Redacts free text.
pub fn redacted(text: &str) -> String {
    // An error can come from any layer, and has no fields for its paths.
    if HAS_TENANT.load(Ordering::Relaxed) {
        return redact(&engine::internal::with_own_paths(text), Redactor::message);
    }
    redact(text, Redactor::message)
}

/// Keeps text from a cluster or a repository from controlling the terminal or the CI log.
pub fn single_line(text: &str) -> String {
    text.trim_end().replace(char::is_control, " ")
}

/// Prints a redacted line to standard error.
pub fn eprint(line: &str) {
    anstream::eprintln!("{}", job_log::escape(&redacted(line), Syntax::Styled));
}

/// Writes a redacted report to a file or to standard output.
pub fn write(text: &str, to: Option<&Path>) -> Result<(), Error> {
    write_as(Syntax::Plain, text, to)
}

/// Like [`write`], for a report with a syntax of its own.
pub fn write_as(syntax: Syntax, text: &str, to: Option<&Path>) -> Result<(), Error> {
    write_verbatim(
        &job_log::escape(&redact(text, Redactor::document), syntax),
        to,
    )
}

/// Writes redacted input for another program, which escaping would change.
pub fn write_data(text: &str, to: Option<&Path>) -> Result<(), Error> {
    write_verbatim(&redact(text, Redactor::document), to)
}

/// Writes manifests, or data that is already redacted. A closed pipe is not an error.
pub fn write_verbatim(text: &str, to: Option<&Path>) -> Result<(), Error> {
    let Some(path) = to else {
        return check(std::io::stdout().lock().write_all(text.as_bytes()));
    };
    refuse_definition(path)?;
    replace(path, text.as_bytes())
}

/// Writes several files of redacted input for another program, or none.
pub fn write_all_data(mut files: Vec<(PathBuf, String)>) -> Result<(), Error> {
    for (path, text) in &mut files {
        refuse_definition(path)?;
        *text = redact(text, Redactor::document);
    }
    replace_all(&files)
}

fn refuse_definition(path: &Path) -> Result<(), Error> {
    if crate::definition_file::exists_at(path) {
        return Err(cannot_write(path)
            .because("it defines a cluster or a package")
            .help("pass another file with --output"));
    }
    Ok(())
}

/// Replaces a file. A failure or an interruption leaves no partial one.
pub fn replace(path: &Path, content: &[u8]) -> Result<(), Error> {
    // Writing to a pipe can block until the user interrupts it.
    let _delay = (!vfs::internal::is_stream(path)).then(interrupt::delay);
    vfs::internal::replace(path, content).map_err(|error| cannot_write(path).because(error))
}

/// Replaces all files or none, and creates their directories.
pub fn replace_all(files: &[(PathBuf, impl AsRef<[u8]>)]) -> Result<(), Error> {
    let has_stream = files.iter().any(|(path, _)| vfs::internal::is_stream(path));
    let _delay = (!has_stream).then(interrupt::delay);
    let changes = files
        .iter()
        .map(|(path, new)| (path.clone(), Some(new.as_ref())));
    vfs::internal::replace_all(&Vec::from_iter(changes))
        .map_err(|(path, error)| cannot_write(&path).because(error))
}

fn cannot_write(path: &Path) -> Error {
    Error::new(format!("cannot write {}", path.display()))
}

/// Like [`write`], but strips colours unless the output is a terminal.
pub fn write_styled(text: &str, to: Option<&Path>) -> Result<(), Error> {
    match to {
        Some(_) => write(&anstream::adapter::strip_str(text).to_string(), to),
        None => check(anstream::stdout().lock().write_all(
            job_log::escape(&redact(text, Redactor::document), Syntax::Styled).as_bytes(),
        )),
    }
}

/// Like [`write_styled`], and breaks lines between words if there is a width.
pub fn write_wrapped(text: &str, width: Option<usize>, to: Option<&Path>) -> Result<(), Error> {
    match width {
        // Secrets are recognised only in whole lines.
        Some(width) => {
            let wrapped = report::internal::wrap(&redact(text, Redactor::document), width);
            write_styled(&wrapped, to)
        }
        None => write_styled(text, to),
    }
}

/// Returns the number of columns, if standard output is a terminal that reports it.
pub fn terminal_width() -> Option<usize> {
    #[cfg(unix)]
    if let Ok(size) = rustix::termios::tcgetwinsize(std::io::stdout()) {
        return (size.ws_col > 0).then_some(size.ws_col.into());
    }
    None
}

fn check(result: std::io::Result<()>) -> Result<(), Error> {
    match result {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(Error::new("cannot write to standard output").because(error))
        }
        Err(_) => {
            IS_STDOUT_CLOSED.store(true, Ordering::Relaxed);
            Ok(())
        }
        Ok(()) => Ok(()),
    }
}

/// Formats a number with the matching form of a noun.
pub fn count(number: impl ToString, singular: &str, plural: &str) -> String {
    match number.to_string().as_str() {
        "1" => format!("1 {singular}"),
        number => format!("{number} {plural}"),
    }
}
