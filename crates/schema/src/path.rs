//! Field paths that live on the stack and are formatted only for a violation.

use std::fmt;

use yaml::Node;

use crate::lists;
use crate::shape::Shape;

#[derive(Clone, Copy)]
pub(crate) enum Path<'a> {
    Root,
    Field(&'a Path<'a>, &'a str),
    /// A map key, printed in brackets.
    Key(&'a Path<'a>, &'a str),
    Index(&'a Path<'a>, usize),
    /// An item of an associative list, with the schema of the list.
    Item(&'a Path<'a>, usize, &'a Node, &'a Shape),
}

impl<'a> Path<'a> {
    pub fn field(&'a self, name: &'a str) -> Self {
        Path::Field(self, name)
    }

    pub fn key(&'a self, name: &'a str) -> Self {
        Path::Key(self, name)
    }

    pub fn index(&'a self, index: usize) -> Self {
        Path::Index(self, index)
    }

    pub fn is_root(&self) -> bool {
        matches!(self, Path::Root)
    }

    /// Formats the path as server-side apply does: `.spec.containers[name="web"].image`.
    pub fn for_apply(&self) -> String {
        match *self {
            Path::Root => String::new(),
            Path::Field(parent, name) | Path::Key(parent, name) => {
                format!("{}.{name}", parent.for_apply())
            }
            Path::Index(parent, index) => format!("{}[{index}]", parent.for_apply()),
            Path::Item(parent, _, item, list) => {
                parent.for_apply() + &lists::display_key(item, list)
            }
        }
    }
}

impl fmt::Display for Path<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Path::Root => Ok(()),
            Path::Field(Path::Root, name) => f.write_str(name),
            Path::Field(parent, name) => write!(f, "{parent}.{name}"),
            Path::Key(parent, name) => write!(f, "{parent}[{name}]"),
            Path::Index(parent, index) | Path::Item(parent, index, ..) => {
                write!(f, "{parent}[{index}]")
            }
        }
    }
}

/// Whether a formatted path is `parent` or below it.
pub(crate) fn is_within(path: &str, parent: &str) -> bool {
    path.strip_prefix(parent)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}
