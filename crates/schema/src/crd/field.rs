//! Access to the fields of a CRD with the semantics of Go's zero values.

use std::fmt::Display;

use yaml::{Node, Span};

use crate::Violation;
use crate::context::{Context, contains_unknown, is_unknown};
use crate::path::Path;

/// A possibly missing field with its path. Violations of unknown values are not reported.
#[derive(Clone, Copy)]
pub(super) struct Field<'a> {
    /// `None` if the field is missing or null.
    pub node: Option<&'a Node>,
    pub path: Path<'a>,
    /// The nearest value that exists: the field itself or an ancestor.
    nearest: &'a Node,
}

impl<'a> Field<'a> {
    pub fn new(node: &'a Node, path: Path<'a>) -> Self {
        Field {
            node: Some(node).filter(|node| !node.is_null()),
            path,
            nearest: node,
        }
    }

    fn child(&self, name: &str, path: Path<'a>) -> Self {
        match self.node.and_then(|node| node.get(name)) {
            Some(node) => Field::new(node, path),
            None => Field {
                node: None,
                path,
                ..*self
            },
        }
    }

    pub fn get(&'a self, name: &'a str) -> Self {
        self.child(name, self.path.field(name))
    }

    pub fn key(&'a self, name: &'a str) -> Self {
        self.child(name, self.path.key(name))
    }

    pub fn items(&'a self) -> impl Iterator<Item = Field<'a>> {
        let items = self.node.map_or(&[][..], Node::items).iter().enumerate();
        items.map(|(index, item)| Field::new(item, self.path.index(index)))
    }

    /// Iterates over the entries, with paths built by [`Path::field`] or [`Path::key`].
    pub fn entries(
        &'a self,
        step: fn(&'a Path<'a>, &'a str) -> Path<'a>,
    ) -> impl Iterator<Item = (&'a str, Field<'a>)> {
        self.node
            .map_or(&[][..], Node::entries)
            .iter()
            .map(move |entry| {
                let name = crate::context::key_of(entry);
                (name, Field::new(&entry.value, step(&self.path, name)))
            })
    }

    pub fn text(&self) -> &'a str {
        self.node.and_then(Node::text).map_or("", |text| text)
    }

    pub fn span(&self) -> Span {
        self.nearest.span
    }

    pub fn exists(&self) -> bool {
        self.node.is_some()
    }

    pub fn is_true(&self) -> bool {
        self.node.and_then(Node::as_bool) == Some(true)
    }

    /// Whether the field is neither missing, empty nor false.
    pub fn is_set(&self) -> bool {
        self.node.is_some_and(|node| {
            node.as_bool()
                .unwrap_or(self.text().len() + node.items().len() + node.entries().len() > 0)
        })
    }

    pub fn is_unknown(&self) -> bool {
        is_unknown(self.nearest)
    }

    pub fn report(&self, violation: Violation, context: &mut Context) {
        if !self.is_unknown() {
            context.report(violation);
        }
    }

    pub fn required(&self, detail: &str, context: &mut Context) {
        self.report(Violation::required(self.path, self.span(), detail), context);
    }

    pub fn forbidden(&self, detail: impl Display, context: &mut Context) {
        self.report(
            Violation::forbidden(self.path, self.span(), detail),
            context,
        );
    }

    /// Reports an invalid value, or a required one if the field is missing.
    pub fn invalid(&self, detail: &str, context: &mut Context) {
        match self.node {
            Some(node) if context.is_stopped() || contains_unknown(node) => {}
            Some(node) => context.report(Violation::invalid(self.path, node, detail)),
            None => self.required(detail, context),
        }
    }

    /// Reports an empty field. Returns whether the field is set.
    pub fn require(&self, context: &mut Context) -> bool {
        if !self.is_set() {
            self.required("", context);
        }
        self.is_set()
    }

    /// Checks the value, if there is one, against an enumeration.
    pub fn one_of(&self, supported: &[&str], context: &mut Context) {
        if let Some(node) = self.node
            && !supported.contains(&self.text())
        {
            self.report(
                Violation::not_supported(self.path, node, supported),
                context,
            );
        }
    }
}
