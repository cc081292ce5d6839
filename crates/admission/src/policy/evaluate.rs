//! Evaluates a policy for one request and one parameter object.

use cel::{EvalError, Value};
use yaml::Span;

use super::compile::{Expression, Policy, Validation};
use super::environment;
use crate::Request;
use crate::defaults::Defaulted;
use crate::fields::{string, words};

/// The server ignores a longer result of `messageExpression`.
const MAX_MESSAGE_BYTES: usize = 5 * 1024;

/// A validation that a request fails.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Denial {
    /// The server's message after `denied request: `.
    pub message: String,
    /// The expression that is false or cannot be evaluated.
    pub expression: String,
    /// The location of the expression.
    pub span: Span,
}

/// The state of a binding across evaluations.
pub(super) struct Progress {
    /// The remaining cost. Once it is exhausted, all further expressions are undecided.
    pub budget: u64,
    /// Whether a condition or validation was undecided.
    pub is_undecided: bool,
}

impl Policy<'_> {
    /// Evaluates the policy, and records the cost and undecided results in `progress`.
    pub(super) fn evaluate(
        &self,
        request: &Request<'_>,
        params: Option<&Defaulted>,
        progress: &mut Progress,
    ) -> Vec<Denial> {
        let Progress {
            budget,
            is_undecided,
        } = progress;
        let value = params.map_or(Value::Null, |params| Value::from_node(&params.object));
        let mut scope = Scope {
            values: environment::bind(request, value),
            inputs: std::iter::once(request.defaulted())
                .chain(request.old.as_ref().map(|old| old.defaulted()))
                .chain(params)
                .collect(),
            budget,
        };

        // A false condition takes precedence over errors in the others.
        let mut failure = None;
        for condition in &self.conditions {
            match scope.evaluate(condition) {
                // The server does not resolve the namespace for match conditions.
                _ if words(condition.source).any(|word| word == "namespaceObject") => {
                    *is_undecided = true;
                    return Vec::new();
                }
                Ok(value) if value.as_bool() == Some(true) => {}
                Err(EvalError::Failed(error)) => failure = failure.or(Some((condition, error))),
                result => {
                    *is_undecided |= result.ok().and_then(|value| value.as_bool()).is_none();
                    return Vec::new();
                }
            }
        }
        if let Some((condition, error)) = failure {
            return Vec::from_iter(self.apply_failure_policy(condition, &error));
        }

        let mut variables = Vec::new();
        for (name, expression) in &self.variables {
            let value = match scope.evaluate(expression) {
                Ok(value) => value,
                Err(EvalError::Failed(error)) => Value::Error(
                    format!("composited variable {name:?} fails to evaluate: {error}").into(),
                ),
                Err(_) => Value::Unknown,
            };
            variables.push((*name, value));
            scope.values.retain(|(name, _)| *name != "variables");
            scope
                .values
                .push(("variables", Value::object(variables.iter().cloned())));
        }

        self.validations
            .iter()
            .filter_map(|validation| match scope.evaluate(&validation.expression) {
                Ok(value) if value.as_bool() == Some(false) => {
                    Some(denial(&validation.expression, scope.message(validation)))
                }
                Err(EvalError::Failed(error)) => {
                    self.apply_failure_policy(&validation.expression, &error)
                }
                result => {
                    *is_undecided |= result.ok().and_then(|value| value.as_bool()).is_none();
                    None
                }
            })
            .collect()
    }

    fn apply_failure_policy(&self, expression: &Expression<'_>, error: &str) -> Option<Denial> {
        let message = format!(
            "expression '{}' resulted in error: {error}",
            expression.source
        );
        matches!(string(self.object, "spec.failurePolicy"), "" | "Fail")
            .then(|| denial(expression, message))
    }
}

fn denial(expression: &Expression<'_>, message: String) -> Denial {
    Denial {
        message,
        expression: expression.source.to_owned(),
        span: expression.span,
    }
}

struct Scope<'a> {
    values: Vec<(&'static str, Value)>,
    /// The object and the parameters.
    inputs: Vec<&'a Defaulted>,
    budget: &'a mut u64,
}

impl Scope<'_> {
    fn evaluate(&mut self, expression: &Expression<'_>) -> Result<Value, EvalError> {
        let program = expression.program.as_ref().ok_or(EvalError::Undecided)?;
        if *self.budget == 0
            || self
                .inputs
                .iter()
                .any(|input| input.affects(expression.source))
        {
            return Err(EvalError::Undecided);
        }
        let evaluation = program.eval(&self.values);
        *self.budget = self.budget.saturating_sub(evaluation.cost.max(1));
        evaluation.result
    }

    fn message(&mut self, validation: &Validation<'_>) -> String {
        let computed = self.evaluate(&validation.message_expression).ok();
        let computed = computed
            .as_ref()
            .and_then(Value::as_str)
            .unwrap_or_default()
            .trim();
        if (1..=MAX_MESSAGE_BYTES).contains(&computed.len()) && !computed.contains('\n') {
            return computed.to_owned();
        }
        match validation.message.trim() {
            "" => format!("failed expression: {}", validation.expression.source.trim()),
            message => message.to_owned(),
        }
    }
}
