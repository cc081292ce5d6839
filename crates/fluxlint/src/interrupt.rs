//! Handles SIGINT and SIGTERM.

use std::sync::atomic::{AtomicBool, Ordering};

use source::Cancellation;

static IS_DEFERRED: AtomicBool = AtomicBool::new(false);

/// Sets whether the first signal is left to a command that shuts down by itself.
#[cfg(feature = "cluster")]
pub fn defer(is_deferred: bool) {
    IS_DEFERRED.store(is_deferred, Ordering::Relaxed);
}

/// Installs a signal handler that exits without leaving partial cache entries.
#[cfg(unix)]
pub fn watch(stop: Cancellation) {
    use signal_hook::consts::{SIGINT, SIGTERM};
    use signal_hook::iterator::Signals;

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
pub fn watch(_stop: Stop) {}

/// Waits up to five seconds for pending writes, then exits.
#[cfg(unix)]
fn end(stop: &Cancellation, signal: i32) {
    use std::io::{IsTerminal, Write};
    use std::time::Duration;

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
