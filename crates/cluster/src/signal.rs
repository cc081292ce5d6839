//! Requests to stop the process.

/// Waits for SIGINT or SIGTERM. The first poll installs the handlers.
pub(crate) async fn termination() {
    termination_signal().await;
}

/// Like [`termination`], and returns the number of the signal.
pub(crate) async fn termination_signal() -> u8 {
    #[cfg(unix)]
    let terminate = async {
        use tokio::signal::unix::{SignalKind, signal};
        signal(SignalKind::terminate()).ok()?.recv().await
    };
    #[cfg(not(unix))]
    let terminate = async { None };
    tokio::select! {
        Ok(()) = tokio::signal::ctrl_c() => 2,
        Some(()) = terminate => 15,
        else => std::future::pending().await,
    }
}
