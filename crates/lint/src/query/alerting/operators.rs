//! Parses unary and binary operators.

use ecow::eco_format;

use super::lexer::Token;
use super::parser::{Parser, Type};
use super::{Parsed, invalid};

const COMPARISONS: &[&str] = &["==", "!=", "<", "<=", ">", ">="];
const SET_OPERATORS: &[&str] = &["and", "or", "unless"];

/// The precedence of `^`, which alone binds more tightly than a sign.
const POWER: u8 = 6;

/// The modifiers between an operator and its right operand.
#[derive(Default)]
struct Modifiers {
    returns_bool: bool,
    /// Whether they match labels or fill in series.
    needs_vectors: bool,
    /// Whether they group or fill in series.
    changes_cardinality: bool,
}

impl Parser<'_, '_> {
    pub fn expression(&mut self) -> Parsed<Type> {
        self.nested(|parser| parser.binary(0))
    }

    /// Parses the operators that have at least some precedence.
    fn binary(&mut self, lowest: u8) -> Parsed<Type> {
        let mut left = self.unary()?;
        while let Some(precedence) = self.precedence().filter(|own| *own >= lowest) {
            let operator = self.advance();
            self.require(operator.text, operator)?;
            let modifiers = self.operator_modifiers(operator)?;
            let right = self.nested(|parser| parser.binary(precedence + 1))?;
            left = self.combine(operator, &modifiers, left, right)?;
        }
        Ok(left)
    }

    fn unary(&mut self) -> Parsed<Type> {
        let sign = self.peek();
        if !self.eat_any(&["+", "-"]) {
            return self.operand();
        }

        let result = self.nested(|parser| parser.binary(POWER))?;
        self.combine(sign, &Modifiers::default(), Type::Scalar, result)
    }

    fn precedence(&self) -> Option<u8> {
        Some(match self.peek().text.to_ascii_lowercase().as_str() {
            "default" | "if" | "ifnot" if self.is_metricsql() => 0,
            "or" => 1,
            "and" | "unless" => 2,
            "</" | ">/" if self.is_promql() => 3,
            operator if COMPARISONS.contains(&operator) => 3,
            "+" | "-" => 4,
            "*" | "/" | "%" | "atan2" => 5,
            "^" => POWER,
            _ => return None,
        })
    }

    fn operator_modifiers(&mut self, operator: Token<'_>) -> Parsed<Modifiers> {
        let mut modifiers = Modifiers {
            returns_bool: self.eat("bool"),
            ..Modifiers::default()
        };

        let is_on = self.peek().is("on");
        if self.eat_any(&["on", "ignoring"]) {
            let matching = self.list(Self::label)?;
            modifiers.needs_vectors = !matching.is_empty();
            if self.eat_any(&["group_left", "group_right"]) {
                modifiers.changes_cardinality = true;
                let copied = self.copied_labels()?;
                if is_on && self.is_promql() && copied.iter().any(|it| matching.contains(it)) {
                    return invalid(
                        operator.offset,
                        "a label must not occur in ON and GROUP clause at once",
                    );
                }
            }
        }

        while self.peek().is_any(&["fill", "fill_left", "fill_right"]) && self.ahead(1).is("(") {
            self.require("fill", operator)?;
            self.advance();
            self.list(Self::signed_number)?;
            modifiers.needs_vectors = true;
            modifiers.changes_cardinality = true;
        }
        Ok(modifiers)
    }

    /// Parses what follows `group_left` or `group_right`.
    fn copied_labels(&mut self) -> Parsed<Vec<String>> {
        let mut labels = Vec::new();
        if self.peek().is("(") {
            labels = self.list(|parser| {
                if parser.is_metricsql() && parser.eat("*") {
                    Ok(String::new())
                } else {
                    parser.label()
                }
            })?;
        }
        if self.is_metricsql() && self.eat("prefix") {
            self.label_value()?;
        }
        Ok(labels)
    }

    /// Returns the type of an operation.
    fn combine(
        &self,
        operator: Token<'_>,
        modifiers: &Modifiers,
        left: Type,
        right: Type,
    ) -> Parsed<Type> {
        let (is_set, is_comparison) =
            (operator.is_any(SET_OPERATORS), operator.is_any(COMPARISONS));
        let scalars = [left, right]
            .iter()
            .filter(|it| **it == Type::Scalar)
            .count();
        let is_numeric = |side| matches!(side, Type::Scalar | Type::Vector | Type::Any);

        let problem = if modifiers.returns_bool && !is_comparison {
            "is not a comparison, so it cannot have `bool`"
        } else if is_set && modifiers.changes_cardinality {
            "allows no grouping or filling"
        } else if self.is_metricsql() {
            return Ok(Type::Any);
        } else if !is_numeric(left) || !is_numeric(right) {
            "needs scalars or instant vectors"
        } else if scalars > 0 && is_set {
            "is not allowed with a scalar"
        } else if self.is_promql() && scalars > 0 && modifiers.needs_vectors {
            "can match labels only between instant vectors"
        } else if self.is_promql() && scalars == 2 && is_comparison && !modifiers.returns_bool {
            "needs `bool` between scalars"
        } else if scalars == 2 {
            return Ok(Type::Scalar);
        } else {
            return Ok(Type::Vector);
        };
        invalid(
            operator.offset,
            eco_format!("the operator `{}` {problem}", operator.text),
        )
    }
}
