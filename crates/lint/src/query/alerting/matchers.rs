//! Parses the selectors of series and log streams.

use catalog::internal::Syntax;
use gostd::regexp::Regexp;
use kubeapi::internal::selector::is_known;

use super::lexer::{Kind, Token};
use super::parser::{Parser, Type};
use super::{Parsed, invalid};

pub(super) const MATCH_OPERATORS: &[&str] = &["=", "!=", "=~", "!~"];

impl Parser<'_, '_> {
    pub fn selector(&mut self) -> Parsed<Type> {
        let (start, is_logql) = (self.peek(), self.syntax == Syntax::LogQl);
        let has_name = start.kind == Kind::Word && !is_logql;
        if has_name {
            self.check_name(start)?;
            self.advance();
            if !self.peek().is("{") {
                return Ok(Type::Vector);
            }
        }

        let is_narrow = self.matchers(has_name)?;
        if !is_narrow && !has_name && !self.is_metricsql() {
            return invalid(
                start.offset,
                "a selector must contain at least one non-empty matcher",
            );
        }
        Ok(if is_logql { Type::Logs } else { Type::Vector })
    }

    /// Parses matchers in braces. Returns whether any may require that its label exists.
    pub fn matchers(&mut self, has_name: bool) -> Parsed<bool> {
        self.symbol("{")?;
        let mut is_narrow = false;
        while !self.eat("}") {
            is_narrow |= self.matcher(has_name)?;
            let continues = self.eat(",") || self.is_metricsql() && self.eat("or");
            if !continues && !self.peek().is("}") {
                return self.unexpected("`,` or `}`");
            }
        }
        Ok(is_narrow)
    }

    fn matcher(&mut self, has_name: bool) -> Parsed<bool> {
        let start = self.peek();
        let label = self.label()?;
        let operator = self.peek();
        let has_operator = self.eat_any(MATCH_OPERATORS);

        // A string on its own is the name of the metric.
        if !has_operator && start.kind != Kind::String && !self.is_bound(start) {
            return self.unexpected("`=`, `!=`, `=~` or `!~`");
        }
        if self.is_promql() && has_name && (label == "__name__" || !has_operator) {
            return invalid(start.offset, "metric name must not be set twice");
        }
        if !has_operator {
            return Ok(true);
        }

        let Some(value) = self.label_value()? else {
            return Ok(true);
        };
        let matches_empty = if operator.text.ends_with('~') {
            compile(&value, operator)?.is_match(b"")
        } else {
            value.is_empty()
        };
        Ok(matches_empty == operator.text.starts_with('!'))
    }

    pub fn label(&mut self) -> Parsed<String> {
        if self.peek().kind == Kind::String {
            return self.string();
        }
        if self.peek().text.contains(':') && !self.is_metricsql() {
            return self.unexpected("a label");
        }

        let name = self.take(Kind::Word, "a label")?;
        self.check_name(name)?;
        Ok(name.text.to_owned())
    }

    fn check_name(&self, name: Token<'_>) -> Parsed {
        if name.text.contains('.') || !name.text.is_ascii() {
            self.require("unquoted dots in names", name)?;
        }
        Ok(())
    }

    /// Parses a string, which MetricsQL can join from parts. Returns its value if that is known.
    pub fn label_value(&mut self) -> Parsed<Option<String>> {
        let (mut value, mut is_literal) = (String::new(), true);
        loop {
            if self.eat_bound() {
                is_literal = false;
            } else {
                value += &self.string()?;
            }
            if !(self.is_metricsql() && self.eat("+")) {
                return Ok((is_literal && is_known(&value)).then_some(value));
            }
        }
    }
}

pub(super) fn compile(pattern: &str, at: Token<'_>) -> Parsed<Regexp> {
    Regexp::new(pattern).or_else(|cause| invalid(at.offset, cause))
}
