//! Parses the pipelines of LogQL.

use super::lexer::{Kind, Token};
use super::matchers::{MATCH_OPERATORS, compile};
use super::parser::{Parser, Type};
use super::{Parsed, invalid};

const LINE_FILTERS: &[&str] = &["|=", "!=", "|~", "!~", "|>", "!>"];
const LABEL_FILTERS: &[&str] = &["=", "==", "!=", "=~", "!~", "<", "<=", ">", ">="];

impl Parser<'_, '_> {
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
