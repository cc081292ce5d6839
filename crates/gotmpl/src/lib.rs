//! An implementation of Go 1.26's `text/template` with identical output.
//!
//! ```
//! use gotmpl::{Functions, Limits, Templates, Value};
//! use gotmpl::value::{Map, Str};
//!
//! let mut templates = Templates::new(Functions::new());
//! templates.parse("greeting", "Hello {{.name | printf \"%q\"}}!")?;
//! let dot = Map::from_iter([(Str::from("name"), Value::from("world"))]);
//! let output = templates.execute("greeting", Value::Map(dot), &Limits::default())?;
//! assert_eq!(output.text, b"Hello \"world\"!");
//! # Ok::<(), gotmpl::Error>(())
//! ```
//!
//! # How it works
//!
//! * `parse` turns source into an arena of nodes. Threads share parsed sources;
//!   a [`Templates`] is cheap to copy and to add to.
//! * [`value`] holds Go's values. Maps are shared and mutable, so values
//!   belong to one execution.
//! * `exec` walks the nodes. Statements use a list of frames, not the stack;
//!   expressions use the stack, within [`Limits`].
//! * [`time`] has layouts and durations, [`regexp`] Go's regular expressions.
//! * [`fmt`] prints values with all verbs and flags, [`strconv`] reads and
//!   writes numbers and quoted strings.
//!
//! Errors have Go's messages, with template name, line, column and node. No input causes a
//! panic, and [`Limits`] stop templates that do not terminate.
//!
//! # Differences from Go
//!
//! Maps have string keys. There are no channels. Parentheses nest 200 deep,
//! and values print 200 deep.

#![forbid(unsafe_code)]

mod builtin;
mod error;
mod exec;
pub mod fmt;
mod inputs;
#[doc(hidden)]
pub mod internal;
mod parse;
mod record;
pub mod regexp;
pub mod strconv;
mod template;
pub mod time;
pub mod value;

pub use error::{Error, ErrorKind, Failure, Place};
pub use exec::{Args, Context, Limits, Output, Segment, Site};
pub use template::{Functions, MissingKey, Templates, is_function_name};
pub use value::Value;
