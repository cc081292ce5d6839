//! Extension points for the program that embeds the evaluator.

use crate::{EvalError, Value};

/// Provides lazily computed objects ([`Value::Handle`]) and additional functions. The host bounds
/// its own work.
pub trait Host {
    /// Returns a field of a handle, or `None` if it is absent. `required` is false for `has(a.b)`
    /// and `a.?b`. The result also gets the facts of the handle.
    fn select(
        &mut self,
        handle: usize,
        field: &str,
        required: bool,
    ) -> Result<Option<Value>, EvalError>;

    /// Whether [`Host::call`] implements the function. It then overrides the libraries.
    fn implements(&self, function: &str) -> bool;

    /// Calls a function. The receiver of a method is the first argument. The result has only the
    /// facts that the host attaches to it.
    fn call(&mut self, function: &str, arguments: &[Value]) -> Result<Value, EvalError>;

    /// Replaces a handle that is passed to a library function or a macro with its content.
    fn expand(&mut self, handle: usize) -> Result<Value, EvalError>;
}
