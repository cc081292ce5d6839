//! The scanner, the parser, the two tree builders, and a faster reader for simple documents.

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
pub(crate) mod simple;
pub(crate) mod tag;
mod token;
pub(crate) mod tree;

pub(crate) use grammar::{Grammar, Properties, Sink};
pub(crate) use token::{Dialect, ScanError};
