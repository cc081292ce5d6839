//! Upstream's limits, and this crate's own bounds on time, memory and stack.

use crate::error::{EvalError, Result};

/// The API server's limit on the runtime cost of one expression.
pub const PER_CALL_LIMIT: u64 = 1_000_000;
/// The API server's limit on the runtime cost of all expressions for one object or policy binding.
pub const RUNTIME_BUDGET: u64 = 10_000_000;
/// cel-go's limit on the length of an expression.
pub(crate) const MAX_CODE_POINTS: usize = 100_000;
/// cel-go's limit on the height of a syntax tree.
pub(crate) const MAX_HEIGHT: usize = 250;

/// The nesting of expressions, types and values.
pub(crate) const MAX_DEPTH: usize = 100;
/// The steps that type inference may take for one expression.
pub(crate) const MAX_INFERENCE_STEPS: usize = 2_000_000;
/// The steps of one evaluation. A step visits or creates one value or 16 bytes.
const MAX_STEPS: usize = 4_000_000;

/// Counts the work of an evaluation, because upstream's cost does not bound it: concatenating or
/// comparing huge lists costs almost nothing there.
#[derive(Default)]
pub(crate) struct Meter {
    steps: usize,
    patterns: rustc_hash::FxHashSet<String>,
}

/// Approximates the work of compiling a regular expression. Counted repetitions copy their operand,
/// at most 1,000 times in all, and Unicode classes are large.
fn compilation_steps(pattern: &str) -> usize {
    let count = |rest: &str| {
        rest.split_once('}')?
            .0
            .rsplit(',')
            .find_map(|n| n.parse::<usize>().ok())
    };
    let counts = pattern.split('{').skip(1).filter_map(count);
    let copies = counts.fold(1, |product, count| {
        (product * count.clamp(1, 1000)).min(1000)
    });
    let classes = pattern.matches(r"\p").count() + pattern.matches(r"\P").count();
    (pattern.len() + 1500 * classes)
        .saturating_mul(copies + 20)
        .saturating_add(2000)
}

impl Meter {
    pub(crate) fn used(&self) -> usize {
        self.steps.min(MAX_STEPS)
    }

    pub(crate) fn steps(&mut self, count: usize) -> Result<()> {
        self.steps = self.steps.saturating_add(count);
        if self.steps > MAX_STEPS {
            Err(EvalError::Undecided)
        } else {
            Ok(())
        }
    }

    pub(crate) fn bytes(&mut self, count: usize) -> Result<()> {
        self.steps(count / 16)
    }

    /// Counts the compilation of a regular expression once, whether or not it is cached, so that
    /// results do not depend on earlier evaluations.
    pub(crate) fn pattern(&mut self, pattern: &str) -> Result<()> {
        if !self.patterns.contains(pattern) {
            self.steps(compilation_steps(pattern))?;
            self.patterns.insert(pattern.to_owned());
        }
        self.steps(1)
    }

    /// Counts one step of a recursion into a value.
    pub(crate) fn descend(&mut self, depth: usize) -> Result<()> {
        if depth > MAX_DEPTH {
            Err(EvalError::Undecided)
        } else {
            self.steps(1)
        }
    }
}
