//! Environments and compiled programs.

use std::sync::Arc;

use ecow::EcoString;

use crate::library::{Dialect, Patterns};
use crate::syntax::{self, Expr};
use crate::{CompileError, Decl, EvalError, Host, Type, Value, check, estimate, eval};

/// The libraries and variables that an expression may use.
#[derive(Clone, Debug)]
pub struct Env {
    pub(crate) dialect: Dialect,
    variables: Vec<(EcoString, Decl)>,
}

impl Env {
    /// The environment for new expressions in Kubernetes 1.`minor`. To allow a rollback, the API
    /// server accepts only the libraries of the previous release.
    pub fn kubernetes(minor: u32) -> Env {
        Env::new(Dialect::Kubernetes {
            server: minor,
            compatibility: minor.saturating_sub(1),
        })
    }

    /// The environment for stored expressions in Kubernetes 1.`minor`, with all its libraries.
    pub fn kubernetes_stored(minor: u32) -> Env {
        Env::new(Dialect::Kubernetes {
            server: minor,
            compatibility: minor,
        })
    }

    /// The environment of Flux's controllers. It has no cost limit.
    pub fn flux() -> Env {
        Env::new(Dialect::Flux)
    }

    /// Every library of this crate, with mixed-type literals, backquoted fields and no cost limit.
    pub fn unrestricted() -> Env {
        Env::new(Dialect::Unrestricted)
    }

    fn new(dialect: Dialect) -> Env {
        Env {
            dialect,
            variables: Vec::new(),
        }
    }

    /// Declares a variable, replacing one of the same name. The name may contain dots.
    pub fn variable(mut self, name: &str, decl: Decl) -> Env {
        self.variables.retain(|(other, _)| other != name);
        self.variables.push((name.into(), decl));
        self
    }

    pub(crate) fn decl(&self, name: &str) -> Option<&Decl> {
        let name = name.trim_start_matches('.');
        self.variables
            .iter()
            .find(|(other, _)| other == name)
            .map(|(_, decl)| decl)
    }

    /// Parses and type-checks an expression.
    pub fn compile(&self, source: &str) -> Result<Program, CompileError> {
        self.build(source, true)
    }

    /// Parses an expression without checking names or types.
    pub fn parse(&self, source: &str) -> Result<Program, CompileError> {
        self.build(source, false)
    }

    fn build(&self, source: &str, checked: bool) -> Result<Program, CompileError> {
        let error = |issues| CompileError::new(source, issues);
        let mut root = syntax::parse(source, self.dialect).map_err(|issue| error(vec![issue]))?;
        let patterns = Patterns::default();
        if checked {
            check::check(&mut root, self, &patterns).map_err(error)?;
        }
        Ok(Program(Arc::new(Compiled {
            root,
            env: self.clone(),
            patterns,
        })))
    }
}

/// A compiled expression. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct Program(Arc<Compiled>);

#[derive(Debug)]
struct Compiled {
    root: Expr,
    env: Env,
    patterns: Patterns,
}

/// The outcome of an evaluation.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Evaluation {
    /// The value of the expression.
    pub result: Result<Value, EvalError>,
    /// The runtime cost in the API server's units.
    pub cost: u64,
    /// The work done, at most 4,000,000. Unlike the cost, it bounds time and memory.
    pub steps: usize,
}

impl Program {
    /// Returns the static type of the result; `dyn` if the expression was only parsed.
    pub fn result_type(&self) -> &Type {
        &self.0.root.ty
    }

    /// Whether the expression uses the identifier.
    pub fn references(&self, name: &str) -> bool {
        self.0.root.references(name)
    }

    /// Returns a function that a parsed expression calls and its environment does not have.
    pub fn undeclared_function(&self) -> Option<&str> {
        self.0.root.undeclared_function(self.0.env.dialect)
    }

    /// Returns a lower bound of the worst-case cost that the API server estimates.
    pub fn estimated_cost(&self) -> u64 {
        estimate::estimate(&self.0.root, &self.0.env)
    }

    /// Evaluates the expression with the given variables.
    pub fn eval(&self, variables: &[(&str, Value)]) -> Evaluation {
        eval::evaluate(
            &self.0.root,
            variables,
            self.0.env.dialect,
            &self.0.patterns,
            None,
        )
    }

    /// Like [`Program::eval`], with the objects and functions of `host`.
    pub fn eval_with(&self, variables: &[(&str, Value)], host: &mut dyn Host) -> Evaluation {
        let Compiled {
            root,
            env,
            patterns,
        } = &*self.0;
        eval::evaluate(root, variables, env.dialect, patterns, Some(host))
    }
}
