//! The scanner, the parser and the two tree builders.

mod blank;
mod block;
pub(crate) mod chars;
mod comments;
mod grammar;
pub(crate) mod input;
pub(crate) mod line_numbers;
mod property;
pub(crate) mod raw;
mod scalar;
mod scanner;
pub(crate) mod tag;
mod token;
pub(crate) mod tree;

pub(crate) use grammar::{Grammar, Properties, Sink};
pub(crate) use token::{Dialect, ScanError};
