//! Checks the queries and templates of alerting rules, as the programs that read them do.
//!
//! PromQL, MetricsQL and LogQL share their operators, calls and selectors, so one parser reads all
//! three. The catalog has the functions of each program, and what its releases lack.

mod alloy;
mod durations;
mod lexer;
mod logs;
mod matchers;
mod operators;
mod parser;
pub(crate) mod readers;

use catalog::internal::{Catalog, Dialect};
use ecow::{EcoString, eco_format};
use gotmpl::{Functions, Templates, Value};
use link::Deployed;
use yaml::Node;

use crate::query::syntax::{MAX_EXPRESSION, Malformed};

/// The reason why parsing ends early.
enum Stop {
    Invalid(Malformed),
    /// The query has a placeholder, or is nested too deeply.
    Undecided,
}

type Parsed<T = ()> = Result<T, Stop>;

fn invalid<T>(offset: usize, cause: impl Into<EcoString>) -> Parsed<T> {
    Err(Stop::Invalid(Malformed {
        cause: cause.into(),
        offset: Some(offset),
    }))
}

/// A program that reads rules.
#[derive(Clone, Copy)]
pub(crate) struct Reader<'a> {
    pub dialect: &'a Dialect,
    /// The custom resource with its version and feature flags.
    pub owner: Option<Deployed<'a>>,
    /// Whether its selector is known to match the object.
    pub is_certain: bool,
}

impl<'a> Reader<'a> {
    /// Returns a reader of an unknown version.
    pub fn assumed(dialect: &'a Dialect) -> Self {
        Reader {
            dialect,
            owner: None,
            is_certain: false,
        }
    }

    pub fn check_query(self, text: &str) -> Result<(), Malformed> {
        let Some(syntax) = self.dialect.syntax else {
            return Ok(());
        };
        if text.len() > MAX_EXPRESSION {
            return Ok(());
        }

        match parser::parse(self, syntax, text) {
            Err(Stop::Invalid(error)) => Err(error),
            Ok(()) | Err(Stop::Undecided) => Ok(()),
        }
    }

    /// Checks that a template uses only the variables and functions of this reader.
    pub fn check_template(self, text: &str) -> Result<(), Malformed> {
        if self.dialect.template_functions.is_empty() {
            return Ok(());
        }

        let mut functions = Functions::new();
        for name in self.dialect.template_functions.split_whitespace() {
            if text.contains(name) && self.dialect.lack(name, self.manifest()).is_none() {
                functions.add(name, &[], |_, _| Ok(Value::Nil));
            }
        }

        let variables = self.dialect.variables.split_whitespace();
        let declarations: String = variables
            .map(|name| format!("{{{{${name} := 0}}}}"))
            .collect();
        let parsed = Templates::new(functions).parse("", declarations + text);
        parsed.map_err(|error| error.message().into())
    }

    fn manifest(self) -> Option<&'a Node> {
        self.owner.map(|owner| &*owner.object.node)
    }

    /// Explains why it lacks a function or a part of the syntax that other releases have.
    fn lacks(self, name: &str) -> Option<EcoString> {
        let lack = self.dialect.lack(name, self.manifest())?;
        let program = match self.manifest().and_then(|it| self.dialect.release(it)) {
            Some(release) => eco_format!("{} {release}", self.dialect.name),
            None => self.dialect.name.as_str().into(),
        };

        let quote = if name.contains(' ') { "" } else { "`" };
        let problem = eco_format!("{program} does not support {quote}{name}{quote}");
        Some(match (&lack.without, &lack.successor) {
            (Some(feature), _) => eco_format!("{problem} without the feature `{feature}`"),
            (_, Some(successor)) => eco_format!("{problem}; it is now `{successor}`"),
            _ => problem,
        })
    }
}

/// Returns the names of the built-in dialects that accept a query, for tests and fuzzing.
pub fn accepting_dialects(text: &str) -> Vec<&'static str> {
    let mut names = Vec::new();
    for dialect in Catalog::built_in().dialects() {
        if Reader::assumed(dialect).check_query(text).is_ok() {
            names.push(dialect.name.as_str());
        }
    }
    names
}
