//! Parsing: [`lexer`] produces tokens, [`parser`] builds the nodes and [`show`] formats them
//! for messages.

pub(crate) mod ast;
mod expr;
mod lexer;
pub(crate) mod number;
mod parser;
mod show;
mod token;

pub(crate) use parser::{Settings, parse};
pub(crate) use show::{show, show_list};
