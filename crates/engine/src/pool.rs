//! The worker threads of the engine.

use std::cell::Cell;
use std::sync::LazyLock;

use rayon::{ThreadPool, ThreadPoolBuilder};

/// The stack size, in bytes, that the recursion limits of the parsers and renderers assume.
pub const STACK_SIZE: usize = 64 << 20;

/// A separate pool, because the global one belongs to the caller and has small stacks.
static POOL: LazyLock<Option<ThreadPool>> =
    LazyLock::new(|| ThreadPoolBuilder::new().stack_size(STACK_SIZE).build().ok());

thread_local! {
    /// Whether this thread was started by [`on_own_threads`].
    static IS_SEPARATE: Cell<bool> = const { Cell::new(false) };
}

/// Runs `work` on new threads, so that other calls of the engine do not wait while it blocks.
pub fn on_own_threads<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let builder = ThreadPoolBuilder::new().stack_size(STACK_SIZE);
    match builder.start_handler(|_| IS_SEPARATE.set(true)).build() {
        Ok(pool) => pool.install(work),
        Err(_) => work(),
    }
}

/// Runs `work` and its parallel iterators on the engine's threads, or on the caller's if the
/// system cannot start them.
pub fn install<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    match &*POOL {
        Some(pool) if !IS_SEPARATE.get() => pool.install(work),
        _ => work(),
    }
}
