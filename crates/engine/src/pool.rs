//! The worker threads of the engine.

use std::sync::LazyLock;

use rayon::{ThreadPool, ThreadPoolBuilder};

/// The stack size, in bytes, that the recursion limits of the parsers and renderers assume.
pub const STACK_SIZE: usize = 64 << 20;

/// A separate pool, because the global one belongs to the caller and has small stacks.
static POOL: LazyLock<Option<ThreadPool>> =
    LazyLock::new(|| ThreadPoolBuilder::new().stack_size(STACK_SIZE).build().ok());

/// Runs `work` and its parallel iterators on the engine's threads, or on the caller's if the
/// system cannot start them.
pub(crate) fn install<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    match &*POOL {
        Some(pool) => pool.install(work),
        None => work(),
    }
}
