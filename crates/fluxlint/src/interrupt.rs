//! Handles SIGINT and SIGTERM.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use source::Cancellation;

static IS_DEFERRED: AtomicBool = AtomicBool::new(false);

/// Whether a handler is installed.
static IS_WATCHED: AtomicBool = AtomicBool::new(false);

/// Locked while files are replaced, and while the process exits.
static WRITING: Mutex<()> = Mutex::new(());

/// Delays the exit after a signal until the guard is dropped, so that files which belong together
/// are all written or not at all.
pub fn delay() -> MutexGuard<'static, ()> {
    if !IS_WATCHED.load(Ordering::Relaxed) {
        watch(Cancellation::default());
    }
    WRITING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Sets whether the first signal is left to a command that shuts down by itself.
#[cfg(feature = "cluster")]
pub fn defer(is_deferred: bool) {
    IS_DEFERRED.store(is_deferred, Ordering::Relaxed);
}

/// Installs a signal handler that exits without leaving partial cache entries.
#[cfg(unix)]
pub fn watch(stop: Cancellation) {
    use signal_hook::consts::{SIGINT, SIGTERM, SIGXFSZ};
    use signal_hook::iterator::Signals;

    if !IS_WATCHED.swap(true, Ordering::Relaxed) {
        // With a handler, exceeding the limit on file sizes is an error like a full disk.
        let _ = signal_hook::flag::register(SIGXFSZ, Default::default());
    }
    // Without a handler, the default action still terminates the process.
    let Ok(mut signals) = Signals::new([SIGINT, SIGTERM]) else {
        return;
    };
    std::thread::spawn(move || {
        for (count, signal) in signals.forever().enumerate() {
            if count > 0 || !IS_DEFERRED.load(Ordering::Relaxed) {
                return end(&stop, signal);
            }
        }
    });
}

/// Keeps the system's default handling.
#[cfg(not(unix))]
pub fn watch(_stop: Cancellation) {}

/// Waits for the files that are being replaced, and up to five seconds for the cache, then exits.
#[cfg(unix)]
fn end(stop: &Cancellation, signal: i32) {
    use std::io::{IsTerminal, Write};
    use std::time::Duration;

    let _writing = delay();
    stop.stop(Duration::from_secs(5), || {
        let mut terminal = std::io::stderr();
        if terminal.is_terminal() {
            // Erase the progress line.
            let _ = write!(terminal, "\r\x1b[2K");
        }
        // Shells use this status for a process that a signal terminated.
        std::process::exit(128 + signal)
    })
}
