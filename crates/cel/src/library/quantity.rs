//! Resource quantities. Magnitudes above 10^29 are undecided.

use super::opaque::Content;
use crate::Value;
use crate::error::{EvalError, Result, failed, no_overload};

const UNIT: i128 = 1_000_000_000;
const MALFORMED: &str = "quantities must match the regular expression \
                         '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";

#[derive(Clone, Copy, Debug)]
pub(super) struct Quantity {
    pub(super) nanos: i128,
    /// Whether Kubernetes stores it as an integer. It does not for `1000m` or `1.5Gi`.
    integral: bool,
}

impl PartialEq for Quantity {
    fn eq(&self, other: &Self) -> bool {
        self.nanos == other.nanos
    }
}

fn split_digits(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().take_while(u8::is_ascii_digit).count())
}

fn unsigned(text: &str) -> &str {
    text.strip_prefix(['+', '-']).unwrap_or(text)
}

/// Returns the powers of ten and of two that a suffix stands for.
fn exponents(suffix: &str) -> Option<(i64, i64)> {
    let position = |table: &[&str]| Some(table.iter().position(|known| *known == suffix)? as i64);
    if let Some(index) = position(&["n", "u", "m", "", "k", "M", "G", "T", "P", "E"]) {
        Some((index * 3 - 9, 0))
    } else if let Some(index) = position(&["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]) {
        Some((0, index * 10 + 10))
    } else {
        Some((
            suffix.strip_prefix(['e', 'E'])?.parse::<i32>().ok()?.into(),
            0,
        ))
    }
}

/// Returns `digits * 10^ten * 2^two`, rounded up.
fn scale(digits: &str, ten: i64, two: i64) -> Option<i128> {
    let mantissa = digits.parse::<u128>().ok()?.checked_mul(1 << two)?;
    let power = 10_u128.checked_pow(ten.unsigned_abs().try_into().ok()?)?;
    let scaled = if ten < 0 {
        mantissa.div_ceil(power)
    } else {
        mantissa.checked_mul(power)?
    };
    scaled.try_into().ok()
}

impl Quantity {
    pub(super) fn parse(text: &str) -> Result<Quantity> {
        let (whole, rest) = split_digits(unsigned(text).trim_start_matches('0'));
        let (fraction, suffix) = rest.strip_prefix('.').map_or(("", rest), split_digits);
        let exponent = unsigned(suffix.trim_start_matches(|c| "eEinumkKMGTP".contains(c)));
        if text.is_empty() || !split_digits(exponent).1.is_empty() {
            return Err(failed(MALFORMED));
        }
        let (ten, two) =
            exponents(suffix).ok_or_else(|| failed("unable to parse quantity's suffix"))?;
        let ten = ten - fraction.len() as i64;
        let mut nanos =
            scale(&format!("0{whole}{fraction}"), ten + 9, two).ok_or(EvalError::Undecided)?;
        let mut precision = 18;
        if two > 0 {
            nanos = nanos.min(i128::from(i64::MAX) * UNIT);
            precision = 14 - two * 3 / 10;
        }
        Ok(Quantity {
            nanos: if text.starts_with('-') { -nanos } else { nanos },
            integral: ten >= 0 && (whole.len().max(1) + fraction.len()) as i64 <= precision,
        })
    }

    pub(super) fn call(&self, function: &str, arguments: &[Value]) -> Result<Value> {
        let integer = i64::try_from(self.nanos / UNIT)
            .ok()
            .filter(|_| self.integral);
        Ok(match (function, arguments) {
            ("sign", []) => Value::Int(self.nanos.signum() as i64),
            ("isInteger", []) => integer.is_some().into(),
            ("asInteger", []) => integer
                .ok_or_else(|| failed("cannot convert value to integer"))?
                .into(),
            ("asApproximateFloat", []) => {
                integer.map_or(self.nanos as f64 / 1e9, |n| n as f64).into()
            }
            ("add" | "sub", [other]) => {
                let (other, integral) = match (other, Content::of(other)) {
                    (Value::Int(n), _) => (i128::from(*n) * UNIT, true),
                    (_, Some(Content::Quantity(other))) => (other.nanos, other.integral),
                    _ => return Err(no_overload()),
                };
                let nanos = if function == "add" {
                    self.nanos.checked_add(other)
                } else {
                    self.nanos.checked_sub(other)
                };
                let integral = match (self.nanos, other) {
                    (_, 0) => self.integral,
                    (0, _) => integral,
                    _ => self.integral && integral,
                };
                Content::Quantity(Quantity {
                    nanos: nanos.ok_or(EvalError::Undecided)?,
                    integral,
                })
                .into_value()
            }
            _ => return Err(no_overload()),
        })
    }
}
