//! Parses numbers, durations, ranges and offsets.

use catalog::internal::Syntax;
use ecow::eco_format;
use gostd::strconv::{parse_float, parse_int};

use super::lexer::Kind;
use super::parser::{Parser, Type};
use super::{Parsed, invalid};

/// The units in the order that Prometheus requires, in seconds.
const UNITS: [(&str, f64); 7] = [
    ("y", 31_536_000.0),
    ("w", 604_800.0),
    ("d", 86_400.0),
    ("h", 3600.0),
    ("m", 60.0),
    ("s", 1.0),
    ("ms", 0.001),
];

/// The seconds that fit into a duration of Go.
const MAX_SECONDS: f64 = i64::MAX as f64 / 1e9;

/// The names under which the catalog has these parts of the syntax.
const ARITHMETIC: &str = "duration expressions";
const UNITLESS: &str = "numbers as durations";

fn plain_number(text: &str) -> Option<f64> {
    parse_float(text.as_bytes()).or_else(|| Some(parse_int(text.as_bytes(), 0)? as f64))
}

/// Returns the seconds of a duration such as `1h30m`.
fn prometheus_duration(mut text: &str) -> Option<f64> {
    let (mut units, mut seconds) = (UNITS.iter(), 0.0);
    while !text.is_empty() {
        let (digits, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
        let (unit, rest) = rest.split_at(
            rest.find(|c: char| c.is_ascii_digit())
                .unwrap_or(rest.len()),
        );
        seconds += digits.parse::<f64>().ok()? * units.find(|(name, _)| *name == unit)?.1;
        text = rest;
    }
    (seconds <= MAX_SECONDS).then_some(seconds)
}

/// Whether MetricsQL knows all units of a number. It has fractions, steps (`i`) and sizes (`KiB`).
fn has_metricsql_units(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let mut units = text.split(|c: char| !c.is_alphabetic());
    matches!(text.as_str(), "$__interval" | "$__rate_interval")
        || units.all(|unit| {
            let size = unit.strip_prefix(['k', 'm', 'g', 't']);
            matches!(unit, "" | "i" | "e")
                || matches!(size, Some("" | "b" | "i" | "ib"))
                || UNITS.iter().any(|(name, _)| *name == unit)
        })
}

impl Parser<'_, '_> {
    /// Parses a number or a duration. Returns its value if it is in a form that Prometheus has.
    fn literal(&mut self) -> Parsed<Option<f64>> {
        if self.peek().kind != Kind::Number && !self.peek().is_any(&["inf", "nan"]) {
            return self.unexpected("a number or duration");
        }

        let token = self.advance();
        let value = plain_number(token.text).or_else(|| prometheus_duration(token.text));
        let is_extension = match self.syntax {
            Syntax::MetricsQl => has_metricsql_units(token.text),
            Syntax::LogQl => gostd::time::parse_duration(token.text).is_ok(),
            _ => false,
        };
        if value.is_none() && !is_extension {
            return invalid(
                token.offset,
                eco_format!("bad number or duration syntax: \"{}\"", token.text),
            );
        }
        Ok(value)
    }

    pub fn number(&mut self) -> Parsed<Option<f64>> {
        let token = self.peek();
        let value = self.literal()?;
        if plain_number(token.text).is_none() {
            self.require(UNITLESS, token)?;
        }
        Ok(value)
    }

    pub fn signed_number(&mut self) -> Parsed<Option<f64>> {
        self.eat_any(&["+", "-"]);
        self.number()
    }

    /// Parses one term of a duration. Returns its seconds if it is a literal.
    pub fn duration(&mut self) -> Parsed<Option<f64>> {
        let token = self.peek();
        if self.eat_any(&["+", "-"]) {
            let sign = if token.is("-") { -1.0 } else { 1.0 };
            return Ok(self.nested(Self::duration)?.map(|seconds| sign * seconds));
        }
        if self.eat_bound() {
            return Ok(None);
        }

        if self.is_promql()
            && (token.is("(") || self.eat_any(&["step", "range", "min", "max", "min_of", "max_of"]))
        {
            self.require(ARITHMETIC, token)?;
            self.list(|parser| parser.nested(Self::duration_expression))?;
            return Ok(None);
        }

        let seconds = self.literal()?;
        if plain_number(token.text).is_some() {
            self.require(UNITLESS, token)?;
        }
        if self.is_promql() && seconds.is_some_and(|it| it > MAX_SECONDS || it.is_nan()) {
            return invalid(token.offset, "duration out of range");
        }
        Ok(seconds)
    }

    fn duration_expression(&mut self) -> Parsed<Option<f64>> {
        let mut seconds = self.duration()?;

        // MetricsQL has negative parts, as in `1h-5m`.
        let operators: &[&str] = if self.is_promql() {
            &["+", "-", "*", "/", "%", "^"]
        } else {
            &["-"]
        };
        while self.peek().is_any(operators) {
            let operator = self.advance();
            self.require(ARITHMETIC, operator)?;
            if self.duration()? == Some(0.0) && operator.is_any(&["/", "%"]) {
                return invalid(operator.offset, "division by zero");
            }
            seconds = None;
        }
        Ok(seconds)
    }

    fn positive_duration(&mut self) -> Parsed {
        let offset = self.peek().offset;
        match self.duration_expression()? {
            Some(seconds) if seconds < 0.0 || seconds == 0.0 && self.is_promql() => {
                invalid(offset, "duration must be greater than 0")
            }
            _ => Ok(()),
        }
    }

    /// Parses what follows `[`. Returns whether it is a subquery.
    fn range(&mut self) -> Parsed<bool> {
        if !(self.is_metricsql() && self.peek().is(":")) {
            self.positive_duration()?;
        }
        let is_subquery = self.eat(":");
        if is_subquery && !self.peek().is("]") {
            self.positive_duration()?;
        }
        self.symbol("]")?;
        Ok(is_subquery)
    }

    /// Parses the range, `offset` and `@` of PromQL.
    pub fn time_modifiers(&mut self, mut result: Type, is_selector: bool) -> Parsed<Type> {
        let mut is_modifiable = is_selector;
        let mut seen = Vec::new();
        while self
            .peek()
            .is_any(&["[", "offset", "@", "anchored", "smoothed"])
        {
            let token = self.advance();
            if token.is("[") {
                let is_subquery = self.range()?;
                if result != Type::Vector || !is_subquery && (!is_selector || !seen.is_empty()) {
                    return invalid(
                        token.offset,
                        "a range must follow a selector, and a subquery (`[5m:]`) an instant vector",
                    );
                }
                (result, is_modifiable) = (Type::Matrix, true);
                seen.clear();
                continue;
            }

            if !is_modifiable || token.is_any(&seen) {
                return invalid(
                    token.offset,
                    eco_format!(
                        "`{}` is allowed only once, after a selector or subquery",
                        token.text
                    ),
                );
            }
            seen.push(token.text);

            if token.is("offset") {
                self.duration()?;
            } else if token.is("@") {
                self.timestamp()?;
            } else {
                self.require(token.text, token)?;
            }
        }
        Ok(result)
    }

    fn timestamp(&mut self) -> Parsed {
        if self.eat_any(&["start", "end"]) {
            self.symbol("(")?;
            return self.symbol(")");
        }

        let offset = self.peek().offset;
        match self.signed_number()? {
            Some(seconds) if seconds < i64::MAX as f64 => Ok(()),
            _ => invalid(offset, "timestamp out of bounds for @ modifier"),
        }
    }

    /// Parses the modifiers of MetricsQL, which any expression can have.
    pub fn rollup_modifiers(&mut self) -> Parsed<Type> {
        loop {
            if self.eat("[") {
                self.range()?;
            } else if self.eat("offset") {
                self.duration()?;
            } else if self.eat("@") {
                self.expression()?;
            } else if !self.eat("keep_metric_names") {
                return Ok(Type::Any);
            }
        }
    }
}
