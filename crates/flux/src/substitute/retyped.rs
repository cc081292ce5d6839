//! Detects strings that change type during substitution.

use std::cell::Cell;

use ecow::{EcoString, eco_format};
use model::{Identity, Problem};
use yaml::{Node, Sources, Tag, Value};

use super::variables::Variables;
use crate::envsubst;

/// Maximum length of a value that is included in a problem.
const MAX_SHOWN: usize = 60;

/// Compares an object before and after substitution. Both must have sorted keys. Strings that
/// become collections are assumed to be intentional.
pub(super) struct Search<'a> {
    pub(super) variables: &'a Variables,
    pub(super) sources: &'a Sources,
    pub(super) object: &'a Identity,
    found: Vec<Problem>,
    path: Vec<EcoString>,
}

impl<'a> Search<'a> {
    pub(super) fn new(
        variables: &'a Variables,
        sources: &'a Sources,
        object: &'a Identity,
    ) -> Self {
        Search {
            variables,
            sources,
            object,
            found: Vec::new(),
            path: Vec::new(),
        }
    }

    pub(super) fn run(mut self, old: &Node, new: &Node) -> Vec<Problem> {
        self.compare(old, new);
        self.found
    }

    fn compare(&mut self, old: &Node, new: &Node) {
        match (&old.value, &new.value) {
            (Value::Mapping(olds), Value::Mapping(news)) => {
                let mut news = news.iter().peekable();
                for old in olds {
                    let Some(key) = old.key.text() else { continue };
                    while news.next_if(|new| new.key.text() < Some(key)).is_some() {}
                    if let Some(new) = news.next_if(|new| new.key.text() == Some(key)) {
                        self.below(key.clone(), &old.value, &new.value);
                    }
                }
            }
            (Value::Sequence(olds), Value::Sequence(news)) => {
                for (at, (old, new)) in olds.iter().zip(news).enumerate() {
                    self.below(eco_format!("[{at}]"), old, new);
                }
            }
            (Value::Scalar(text), Value::Scalar(_)) => {
                let typed = matches!(new.tag, Tag::Null | Tag::Bool | Tag::Int | Tag::Float);
                if typed && old.tag == Tag::Str && !envsubst::is_plain(text) {
                    self.note(old, text, new);
                }
            }
            _ => {}
        }
    }

    fn below(&mut self, step: EcoString, old: &Node, new: &Node) {
        // Most scalars have no expression and cannot have changed.
        if let Value::Scalar(text) = &old.value
            && envsubst::is_plain(text)
        {
            return;
        }
        self.path.push(step);
        self.compare(old, new);
        self.path.pop();
    }

    fn note(&mut self, old: &Node, written: &EcoString, new: &Node) {
        let Some(text) = self.text(written) else {
            return;
        };
        self.found.push(Problem::Retyped {
            object: self.object.clone(),
            field: self.path.clone(),
            written: written.clone(),
            text,
            value: new.clone(),
            quoted: self.is_quoted(old),
            span: old.span,
        });
    }

    /// Returns the expanded string, or `Some(None)` if it is too long or comes from a Secret.
    /// Returns `None` for an undefined variable, which is reported separately.
    fn text(&self, written: &str) -> Option<Option<EcoString>> {
        let is_secret = Cell::new(false);
        let lookup = |name: &str, has_default: bool| {
            is_secret.set(is_secret.get() || self.variables.is_secret(name));
            self.variables.look_up(name, has_default)
        };
        let expansion = envsubst::expand(written, &lookup).ok()?;
        if !expansion.undefined.is_empty() {
            return None;
        }
        let shown = !is_secret.get() && expansion.text.len() <= MAX_SHOWN;
        Some(shown.then(|| expansion.text.as_str().into()))
    }

    fn is_quoted(&self, node: &Node) -> bool {
        let place = self.sources.resolve(node.span);
        place
            .and_then(|span| Some((self.sources.get(span.file)?, span)))
            .and_then(|(file, span)| file.text.get(span.start as usize..)?.chars().next())
            .is_some_and(|first| matches!(first, '"' | '\''))
    }
}
