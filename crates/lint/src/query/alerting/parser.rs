//! Parses operands and calls. No tree is built: each step returns only the type of what it has read.

use catalog::internal::Syntax;
use ecow::eco_format;

use super::lexer::{Kind, Token, tokenize};
use super::{Parsed, Reader, Stop, invalid};

/// The depth up to which the parser recurses.
const MAX_DEPTH: usize = 100;

/// The keywords of PromQL that cannot be the name of a metric.
const RESERVED: [&str; 6] = [
    "atan2",
    "bool",
    "group_left",
    "group_right",
    "ignoring",
    "on",
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Type {
    Scalar,
    Vector,
    Matrix,
    String,
    Logs,
    /// MetricsQL converts between all types.
    Any,
}

impl Type {
    /// Reads a word of a signature in the catalog.
    fn named(word: &str) -> Type {
        match word.trim().trim_end_matches(['?', '*']) {
            "scalar" => Type::Scalar,
            "vector" => Type::Vector,
            "matrix" => Type::Matrix,
            "string" => Type::String,
            _ => Type::Any,
        }
    }

    pub fn describe(self) -> &'static str {
        match self {
            Type::Scalar => "scalar",
            Type::Vector | Type::Any => "instant vector",
            Type::Matrix => "range vector",
            Type::String => "string",
            Type::Logs => "log stream",
        }
    }
}

pub(super) struct Parser<'a, 't> {
    pub syntax: Syntax,
    /// Whether the current pipeline of LogQL has an `unwrap` stage.
    pub has_unwrap: bool,
    reader: Reader<'a>,
    tokens: Vec<Token<'t>>,
    position: usize,
    depth: usize,
    /// The names that the enclosing `WITH` expressions of MetricsQL define.
    bound: Vec<&'t str>,
}

pub(super) fn parse(reader: Reader<'_>, syntax: Syntax, text: &str) -> Parsed {
    let tokens = tokenize(syntax, text)?;
    let mut parser = Parser {
        syntax,
        has_unwrap: false,
        reader,
        tokens,
        position: 0,
        depth: 0,
        bound: Vec::new(),
    };

    let result = parser.expression()?;
    parser.take(Kind::End, "an operator")?;
    if result == Type::Logs {
        return invalid(
            0,
            "a rule needs a metric query, such as `count_over_time(… [5m])`",
        );
    }
    Ok(())
}

impl<'t> Parser<'_, 't> {
    pub fn is_promql(&self) -> bool {
        self.syntax == Syntax::PromQl
    }

    pub fn is_metricsql(&self) -> bool {
        self.syntax == Syntax::MetricsQl
    }

    pub fn peek(&self) -> Token<'t> {
        self.ahead(0)
    }

    pub fn ahead(&self, distance: usize) -> Token<'t> {
        self.tokens[(self.position + distance).min(self.tokens.len() - 1)]
    }

    pub fn advance(&mut self) -> Token<'t> {
        let token = self.peek();
        self.position += 1;
        token
    }

    pub fn eat(&mut self, text: &str) -> bool {
        self.eat_any(&[text])
    }

    pub fn eat_any(&mut self, texts: &[&str]) -> bool {
        let is_next = self.peek().is_any(texts);
        self.position += usize::from(is_next);
        is_next
    }

    /// Skips a name that `WITH` defines.
    pub fn eat_bound(&mut self) -> bool {
        let is_next = self.is_bound(self.peek());
        self.position += usize::from(is_next);
        is_next
    }

    pub fn is_bound(&self, name: Token<'_>) -> bool {
        self.bound.contains(&name.text)
    }

    pub fn symbol(&mut self, text: &str) -> Parsed {
        if self.eat(text) {
            Ok(())
        } else {
            self.unexpected(&format!("`{text}`"))
        }
    }

    pub fn take(&mut self, kind: Kind, expected: &str) -> Parsed<Token<'t>> {
        if self.peek().kind == kind {
            Ok(self.advance())
        } else {
            self.unexpected(expected)
        }
    }

    pub fn string(&mut self) -> Parsed<String> {
        self.take(Kind::String, "a quoted string")?.unquote()
    }

    pub fn unexpected<T>(&self, expected: &str) -> Parsed<T> {
        let token = self.peek();
        let found = match token.kind {
            Kind::End => "end of input".into(),
            Kind::String => "string".into(),
            _ => eco_format!("`{}`", token.text),
        };
        invalid(
            token.offset,
            eco_format!("unexpected {found}, expected {expected}"),
        )
    }

    /// Fails if the reader's release lacks a function or a part of the syntax.
    pub fn require(&self, name: &str, at: Token<'_>) -> Parsed {
        self.reader
            .lacks(name)
            .map_or(Ok(()), |cause| invalid(at.offset, cause))
    }

    /// Runs a step that may recurse.
    pub fn nested<T>(&mut self, step: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        if self.depth == MAX_DEPTH {
            return Err(Stop::Undecided);
        }
        self.depth += 1;
        let result = step(self);
        self.depth -= 1;
        result
    }

    /// Parses items in parentheses. The last may be followed by a comma.
    pub fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Parsed<T>) -> Parsed<Vec<T>> {
        self.symbol("(")?;
        let mut items = Vec::new();
        while !self.eat(")") {
            items.push(item(self)?);
            if !self.eat(",") && !self.peek().is(")") {
                return self.unexpected("`,` or `)`");
            }
        }
        Ok(items)
    }

    /// Parses an operand with its range and modifiers.
    pub fn operand(&mut self) -> Parsed<Type> {
        let (token, next) = (self.peek(), self.ahead(1));
        let is_call = next.is_any(&["(", "by", "without"]);
        let is_number = token.kind == Kind::Number || token.is_any(&["inf", "nan"]);
        let is_selector = token.is("{") || token.kind == Kind::Word && !is_call && !is_number;

        let result = match token.kind {
            _ if self.is_promql() && token.is_any(&RESERVED) => self.unexpected("an expression"),
            _ if is_selector => self.selector(),
            _ if is_number => self.number().map(|_| Type::Scalar),
            Kind::String => self.string().map(|_| Type::String),
            Kind::Word if self.is_metricsql() && token.is("with") => self.with(),
            Kind::Word if self.syntax == Syntax::LogQl && token.is("approx_count_distinct") => {
                self.label_aggregation()
            }
            Kind::Word => self.call(),
            _ if token.is("(") => self.parentheses(),
            _ => self.unexpected("an expression"),
        }?;

        match self.syntax {
            Syntax::MetricsQl => self.rollup_modifiers(),
            Syntax::LogQl => self.log_modifiers(result),
            _ => self.time_modifiers(result, is_selector),
        }
    }

    fn parentheses(&mut self) -> Parsed<Type> {
        if self.is_metricsql() {
            // A list is short for `union`.
            return self.list(Self::expression).map(|_| Type::Any);
        }

        self.advance();
        let result = self.expression()?;
        self.symbol(")")?;
        Ok(result)
    }

    /// Parses `WITH (name = …, function(parameter) = …) expression`.
    fn with(&mut self) -> Parsed<Type> {
        self.advance();
        let outer = self.bound.len();
        self.list(|parser| {
            let name = parser.take(Kind::Word, "a name")?;
            let defined = parser.bound.len();
            if parser.peek().is("(") {
                let parameters = parser.list(|parser| parser.take(Kind::Word, "a parameter"))?;
                parser.bound.extend(parameters.iter().map(|it| it.text));
            }

            parser.symbol("=")?;
            parser.expression()?;
            parser.bound.truncate(defined);
            parser.bound.push(name.text);
            Ok(())
        })?;

        let result = self.expression();
        self.bound.truncate(outer);
        result
    }

    fn call(&mut self) -> Parsed<Type> {
        let token = self.advance();
        let dialect = self.reader.dialect;
        let folded = token.text.to_ascii_lowercase().replace('\\', "");

        // In PromQL, only aggregations are keywords, and so only they ignore case.
        let aggregation = dialect.aggregation(&folded);
        let name = if self.is_promql() {
            token.text
        } else {
            &folded
        };
        let own = self.is_bound(token).then_some("any* -> any");
        let Some(signature) = own.or(aggregation).or_else(|| dialect.function(name)) else {
            return invalid(
                token.offset,
                eco_format!("unknown function with name \"{}\"", token.text),
            );
        };
        self.require(&folded, token)?;

        let (parameters, result) = signature.split_once("->").unwrap_or((signature, ""));
        let is_log_range = self.syntax == Syntax::LogQl && parameters.contains("matrix");
        let is_grouped = aggregation.is_some() && !is_log_range && self.grouping()?;
        self.arguments(token, &Vec::from_iter(parameters.split_whitespace()))?;
        if is_log_range {
            self.check_range_aggregation(token)?;
        }
        if aggregation.is_some() && !is_grouped {
            self.grouping()?;
        }
        if aggregation.is_some() && self.is_metricsql() && self.eat("limit") {
            self.number()?;
        }
        Ok(Type::named(result))
    }

    pub fn grouping(&mut self) -> Parsed<bool> {
        let is_next = self.eat_any(&["by", "without"]);
        if is_next {
            self.list(Self::label)?;
        }
        Ok(is_next)
    }

    fn arguments(&mut self, function: Token<'_>, parameters: &[&str]) -> Parsed {
        let repeated = parameters.last().filter(|last| last.ends_with('*'));
        let mut remaining = parameters.iter();
        let arguments = self.list(|parser| {
            let parameter = remaining.next().or(repeated).copied();
            parser.argument(function, parameter.unwrap_or("any"))
        })?;

        let count = arguments.len();
        let required = parameters
            .iter()
            .filter(|it| !it.ends_with(['?', '*']))
            .count();
        let expected = count.clamp(required, repeated.map_or(parameters.len(), |_| usize::MAX));
        if count != expected {
            let cause = eco_format!(
                "expected {expected} argument(s) in call to \"{}\", got {count}",
                function.text
            );
            return invalid(function.offset, cause);
        }
        Ok(())
    }

    pub fn argument(&mut self, function: Token<'_>, parameter: &str) -> Parsed {
        if parameter.starts_with("labels") {
            return self.matchers(false).map(drop);
        }

        let offset = self.peek().offset;
        let (expected, found) = (Type::named(parameter), self.expression()?);
        if expected != found && ![expected, found].contains(&Type::Any) {
            let (expected, found) = (expected.describe(), found.describe());
            let name = function.text;
            return invalid(
                offset,
                eco_format!("expected type {expected} in call to \"{name}\", got {found}"),
            );
        }

        if !self.is_metricsql() && self.peek().is(",") && self.ahead(1).is(")") {
            return invalid(
                self.peek().offset,
                "trailing commas not allowed in function call args",
            );
        }
        Ok(())
    }
}
