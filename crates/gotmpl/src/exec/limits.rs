//! Resource limits.

/// Limits of one execution, functions and templates that it calls included.
///
/// In addition, one value or output is limited to 32 MiB, and all live values to 192 MiB.
#[derive(Clone, Debug)]
pub struct Limits {
    /// Maximum number of actions and calls.
    pub steps: u64,
    /// Maximum bytes of strings produced, whether printed or not.
    pub bytes: u64,
    /// Maximum depth of `{{template}}` calls. Go's limit is 100000.
    pub depth: usize,
    /// Maximum nesting of pipelines, through parentheses and functions that execute templates.
    pub nesting: usize,
    /// Maximum stack bytes for nested pipelines; the thread needs some headroom. Each takes
    /// about 10 KiB unoptimized and 2 KiB optimized. Errors are tagged [`Limits::STACK`].
    pub stack: usize,
    /// Whether to record the source of each output segment.
    pub trace: bool,
}

impl Limits {
    /// The tag of an error that a larger stack might avoid.
    pub const STACK: &'static str = "stack";
}

impl Default for Limits {
    /// Returns limits that suit any realistic template on a 2 MiB stack.
    fn default() -> Self {
        Limits {
            steps: 100_000_000,
            bytes: 1 << 30,
            depth: 100_000,
            nesting: 4000,
            stack: 1 << 20,
            trace: false,
        }
    }
}
