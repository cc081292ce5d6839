//! The CEL expressions of catalog files.

use std::sync::{Arc, OnceLock};

use cel::{Decl, Env, EvalError, Program, Type};
use config::{Error, Spanned};
use ecow::EcoString;
use rustc_hash::FxHashSet;
use serde::Deserialize;
use yaml::Node;

use crate::budget::{Budget, STEP};

/// An expression, compiled on first use.
#[derive(Debug, Deserialize)]
#[serde(from = "Spanned<String>")]
pub(crate) struct Expression {
    source: Spanned<String>,
    program: OnceLock<Option<Program>>,
    /// Set by the check, which the built-in expressions skip.
    budget: OnceLock<Arc<Budget>>,
}

/// The variables of an expression.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub object: &'a Node,
    pub current: &'a Node,
    pub key: &'a str,
    pub kind: &'a str,
    pub namespace: &'a str,
    /// `target` or `oldObject`. No expression has both.
    pub target: Option<&'a Node>,
}

impl From<Spanned<String>> for Expression {
    fn from(source: Spanned<String>) -> Self {
        Expression {
            source,
            program: OnceLock::new(),
            budget: OnceLock::new(),
        }
    }
}

/// The place of an expression in the format, which determines its variables and its type.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Use {
    Condition,
    Failure,
    Update,
    Keys,
}

/// The reason why a condition has no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Undecided {
    /// It reads a value that is not in Git.
    UnknownValue,
    /// Only some of the operator's possible versions have it.
    UnknownVersion,
    /// It compares with an old object that the operator has refused.
    RefusedBase,
    /// It exceeds a limit on work.
    TooExpensive,
    /// It fails, for example on a value of the wrong type.
    Failed,
}

impl Expression {
    /// Compiles with the variables of one use, or of all.
    fn compile(&self, usage: Option<Use>) -> Result<Program, cel::CompileError> {
        let mut env = Env::kubernetes(34)
            .variable("object", Decl::dynamic())
            .variable("self", Decl::dynamic())
            .variable("ns", Decl::string())
            .variable("key", Decl::string())
            .variable("kind", Decl::string());
        for (name, own) in [("target", Use::Failure), ("oldObject", Use::Update)] {
            if usage.is_none_or(|it| it == own) {
                env = env.variable(name, Decl::dynamic());
            }
        }
        env.compile(&self.source)
    }

    /// Rejects an expression that does not compile, or a condition that is not boolean.
    pub fn check(&self, usage: Use, budget: &Arc<Budget>) -> Result<(), Error> {
        self.budget.get_or_init(|| budget.clone());
        let problem = match self.compile(Some(usage)) {
            Err(error) => format!(
                "invalid CEL expression: {}; fields start with `object.` or `self.`",
                error.message()
            ),
            Ok(program) => match (usage, program.result_type()) {
                (_, Type::Dyn) | (Use::Keys, Type::List(_)) => return Ok(()),
                (Use::Condition | Use::Failure | Use::Update, Type::Bool) => return Ok(()),
                (Use::Keys, _) => "the expression must give a list of strings".into(),
                _ => "a condition must give true or false".into(),
            },
        };

        Err(Error {
            span: Some(self.source.span),
            ..Error::new(problem)
        })
    }

    fn eval(&self, scope: Scope<'_>) -> Result<cel::Value, EvalError> {
        let program = self.program.get_or_init(|| self.compile(None).ok());
        let spend = |steps| self.budget.get().is_none_or(|it| it.spend(steps * STEP));
        let Some(program) = program.as_ref().filter(|_| spend(STEP)) else {
            return Err(EvalError::Undecided);
        };

        let target = scope
            .target
            .map_or(cel::Value::Unknown, cel::Value::from_node);
        let namespace = if yaml::unknown::contains(scope.namespace) {
            cel::Value::Unknown
        } else {
            cel::Value::String(scope.namespace.into())
        };

        let evaluation = program.eval(&[
            ("object", cel::Value::from_node(scope.object)),
            ("self", cel::Value::from_node(scope.current)),
            ("ns", namespace),
            ("key", cel::Value::String(scope.key.into())),
            ("kind", cel::Value::String(scope.kind.into())),
            ("oldObject", target.clone()),
            ("target", target),
        ]);
        if !spend(evaluation.steps) {
            return Err(EvalError::Undecided);
        }

        evaluation.result
    }

    /// Evaluates a condition. Returns `None` if it depends on an unknown value.
    pub fn holds(&self, scope: Scope<'_>) -> Option<bool> {
        match self.decide(scope) {
            Err(Undecided::Failed) => Some(false),
            result => result.ok(),
        }
    }

    /// Whether it fails for another reason than a missing field, such as a value of the wrong type.
    pub fn is_broken(&self, scope: Scope<'_>) -> bool {
        self.decide(scope) == Err(Undecided::Failed)
    }

    /// Evaluates a condition, or returns why it has no result. A missing field makes it false.
    pub fn decide(&self, scope: Scope<'_>) -> Result<bool, Undecided> {
        match self.eval(scope) {
            Ok(cel::Value::Unknown) | Err(EvalError::Undecided) => Err(Undecided::UnknownValue),
            Ok(value) => Ok(value.as_bool() == Some(true)),
            Err(EvalError::CostLimit) => Err(Undecided::TooExpensive),
            // The errors of cel-go have only their text.
            Err(EvalError::Failed(message))
                if message.starts_with("no such key")
                    || message.starts_with("index out of bounds") =>
            {
                Ok(false)
            }
            Err(EvalError::Failed(_)) => Err(Undecided::Failed),
        }
    }

    /// Evaluates a list of strings. Returns `None` for any other result.
    pub fn unchecked_strings(&self, scope: Scope<'_>) -> Option<Vec<EcoString>> {
        let cel::Value::List(list) = self.eval(scope).ok()? else {
            return None;
        };
        let items = list.items().iter();
        items.map(|item| item.as_str().map(Into::into)).collect()
    }

    /// Like [`Self::unchecked_strings`], for strings that may be printed.
    pub fn strings(&self, scope: Scope<'_>) -> Option<Vec<EcoString>> {
        let strings = self.unchecked_strings(scope)?;
        // Findings print the strings, and a secret that an expression has changed is not redacted.
        let mut written = FxHashSet::default();
        if self.budget.get().is_some() {
            collect_strings(scope.object, &mut written);
        }
        let is_safe =
            |text: &str| written.is_empty() || written.contains(text) || self.source.contains(text);
        strings.iter().all(|it| is_safe(it)).then_some(strings)
    }
}

fn collect_strings<'a>(node: &'a Node, found: &mut FxHashSet<&'a str>) {
    found.extend(node.as_str());
    let entries = node.entries().iter().flat_map(|it| [&it.key, &it.value]);
    entries
        .chain(node.items())
        .for_each(|child| collect_strings(child, found));
}

/// Evaluates a pair of `when` and `unless`. Returns `None` if that depends on an unknown value.
pub(crate) fn applies(
    when: &Option<Expression>,
    unless: &Option<Expression>,
    scope: Scope<'_>,
) -> Option<bool> {
    let holds =
        |it: &Option<Expression>, default| it.as_ref().map_or(Some(default), |it| it.holds(scope));
    let is_wanted = holds(when, true);
    if is_wanted == Some(false) || holds(unless, false)? {
        return Some(false);
    }
    is_wanted
}

impl<'a> Scope<'a> {
    /// Returns the variables for an object as a whole.
    pub fn of(object: crate::Resource<'a>) -> Self {
        Scope {
            object: object.node,
            current: object.node,
            key: "",
            kind: object.kind,
            namespace: object.namespace,
            target: None,
        }
    }
}
