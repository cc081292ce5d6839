//! Parses the pipelines of LogQL.

use ecow::eco_format;

use super::lexer::{Kind, Token};
use super::matchers::{MATCH_OPERATORS, compile};
use super::parser::{Parser, Type};
use super::{Parsed, invalid};

const LINE_FILTERS: &[&str] = &["|=", "!=", "|~", "!~", "|>", "!>"];
const LABEL_FILTERS: &[&str] = &["=", "==", "!=", "=~", "!~", "<", "<=", ">", ">="];

/// The range aggregations that measure lines, and so allow no `unwrap`.
const OF_LINES: &[&str] = &["bytes_over_time", "bytes_rate", "count_over_time"];
/// The range aggregations for which `unwrap` is optional. All others need it.
const OF_LINES_OR_VALUES: &[&str] = &["absent_over_time", "rate"];
/// The range aggregations that need `unwrap`, but like those above allow no grouping.
const SUMS: &[&str] = &["rate_counter", "sum_over_time"];

impl Parser<'_, '_> {
    /// Checks a call whose arguments have been read, as Loki's `RangeAggregationExpr.validate` does.
    pub fn check_range_aggregation(&mut self, function: Token<'_>) -> Parsed {
        let name = function.text;
        let has_unwrap = std::mem::take(&mut self.has_unwrap);
        let takes_lines = function.is_any(OF_LINES) || function.is_any(OF_LINES_OR_VALUES);
        let is_grouped = self.peek().is_any(&["by", "without"]);

        let cause = if is_grouped && (takes_lines || function.is_any(SUMS)) {
            eco_format!("grouping not allowed for {name} aggregation")
        } else if has_unwrap && function.is_any(OF_LINES) {
            eco_format!("invalid aggregation {name} with unwrap")
        } else if !has_unwrap && !takes_lines {
            eco_format!("invalid aggregation {name} without unwrap")
        } else {
            return Ok(());
        };
        invalid(self.peek().offset, cause)
    }

    /// Parses a call whose arguments are a label and a range.
    pub fn label_aggregation(&mut self) -> Parsed<Type> {
        let function = self.advance();
        self.symbol("(")?;
        self.label()?;
        self.symbol(",")?;
        self.argument(function, "matrix")?;
        self.symbol(")")?;

        self.has_unwrap = false;
        self.grouping()?;
        Ok(Type::Vector)
    }

    /// Parses the pipeline and the range of a log stream, which can be in either order.
    pub fn log_modifiers(&mut self, mut result: Type) -> Parsed<Type> {
        while matches!(result, Type::Logs | Type::Matrix) {
            let token = self.peek();
            if self.eat_any(LINE_FILTERS) {
                self.filter_value(token)?;
                while self.eat("or") {
                    self.filter_value(token)?;
                }
            } else if self.eat("|") {
                self.stage()?;
            } else if result == Type::Logs && self.eat("[") {
                self.duration()?;
                self.symbol("]")?;
                result = Type::Matrix;
            } else if result == Type::Matrix && self.eat("offset") {
                self.duration()?;
            } else {
                break;
            }
        }
        Ok(result)
    }

    fn filter_value(&mut self, operator: Token<'_>) -> Parsed {
        if self.eat("ip") {
            self.list(Self::string)?;
        } else if let Some(value) = self.label_value()?
            && operator.is_any(&["|~", "=~", "!~", "regexp"])
        {
            compile(&value, operator)?;
        }
        Ok(())
    }

    fn stage(&mut self) -> Parsed {
        let name = self.peek();
        if self.eat_any(&["json", "logfmt", "drop", "keep", "label_format"]) {
            // Flags such as `--keep-empty`.
            while name.is("logfmt") && self.eat("-") {
                self.eat("-");
                self.take(Kind::Word, "a flag")?;
            }
            self.stage_labels(name)
        } else if self.eat_any(&["regexp", "pattern"]) {
            self.filter_value(name)
        } else if self.eat("line_format") {
            self.template()
        } else if self.eat("unwrap") {
            self.has_unwrap = true;

            // The word is a conversion if a label follows in parentheses.
            self.label()?;
            if self.peek().is("(") {
                self.list(Self::label)?;
            }
            Ok(())
        } else if self.eat_any(&["unpack", "decolorize"]) {
            Ok(())
        } else {
            self.label_filters()
        }
    }

    /// Parses a list such as `level, path="request.path"`.
    fn stage_labels(&mut self, stage: Token<'_>) -> Parsed {
        while self.peek().kind == Kind::Word {
            self.advance();
            let operator = self.peek();
            if stage.is("label_format") {
                self.symbol("=")?;
                if self.peek().kind == Kind::Word {
                    self.advance();
                } else {
                    self.template()?;
                }
            } else if self.eat_any(MATCH_OPERATORS) {
                self.filter_value(operator)?;
            }

            if !self.eat(",") {
                break;
            }
        }
        Ok(())
    }

    fn template(&mut self) -> Parsed {
        let offset = self.peek().offset;
        match gotmpl::internal::inputs(&self.label_value()?.unwrap_or_default()) {
            Ok(_) => Ok(()),
            Err(error) => invalid(offset, error.message()),
        }
    }

    /// Parses conditions on labels. A space between two means `and`.
    fn label_filters(&mut self) -> Parsed {
        loop {
            if self.eat("(") {
                self.nested(Self::label_filters)?;
                self.symbol(")")?;
            } else {
                self.label_filter()?;
            }

            let continues = self.eat_any(&["and", "or", ","])
                || self.peek().kind == Kind::Word
                || self.peek().is("(");
            if !continues {
                return Ok(());
            }
        }
    }

    fn label_filter(&mut self) -> Parsed {
        if self.peek().kind != Kind::Word || !self.ahead(1).is_any(LABEL_FILTERS) {
            return self.unexpected("a parser, a formatter or a label filter");
        }
        self.advance();
        let operator = self.advance();

        // A number can have the unit of a duration or of a size.
        if self.eat_any(&["+", "-"]) || self.peek().kind == Kind::Number {
            return self.take(Kind::Number, "a number").map(drop);
        }
        self.filter_value(operator)
    }
}
