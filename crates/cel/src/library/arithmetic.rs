//! The operators `+`, `-`, `*`, `/` and `%`.

use super::{lists, time};
use crate::Value;
use crate::error::{Result, failed, no_overload};
use crate::limits::Meter;

pub(super) fn apply(
    operator: &str,
    left: &Value,
    right: &Value,
    meter: &mut Meter,
) -> Result<Value> {
    let signed = |a: i128, b: i128| {
        i64::try_from(wide(operator, a, b)?).map_err(|_| failed("integer overflow"))
    };
    Ok(match (operator, left, right) {
        ("_%_", Value::Int(i64::MIN), Value::Int(-1)) => return Err(failed("integer overflow")),
        (_, Value::Int(a), Value::Int(b)) => Value::Int(signed((*a).into(), (*b).into())?),
        (_, Value::Uint(a), Value::Uint(b)) => {
            let result = u64::try_from(wide(operator, (*a).into(), (*b).into())?);
            Value::Uint(result.map_err(|_| failed("unsigned integer overflow"))?)
        }
        ("_+_", Value::Double(a), Value::Double(b)) => Value::Double(a + b),
        ("_-_", Value::Double(a), Value::Double(b)) => Value::Double(a - b),
        ("_*_", Value::Double(a), Value::Double(b)) => Value::Double(a * b),
        ("_/_", Value::Double(a), Value::Double(b)) => Value::Double(a / b),
        ("_+_", Value::String(a), Value::String(b)) => Value::String(a.clone() + b.as_str()),
        ("_+_", Value::Bytes(a), Value::Bytes(b)) => Value::Bytes([&a[..], &b[..]].concat().into()),
        ("_+_", Value::List(a), Value::List(b)) => Value::List(lists::concat(a, b, meter)?),
        ("_+_" | "_-_", Value::Duration(a), Value::Duration(b)) => {
            Value::Duration(signed((*a).into(), (*b).into())?)
        }
        ("_-_", Value::Timestamp(a), Value::Timestamp(b)) => {
            Value::Duration(signed(time::nanos(a), time::nanos(b))?)
        }
        ("_+_" | "_-_", Value::Timestamp(start), Value::Duration(span))
        | ("_+_", Value::Duration(span), Value::Timestamp(start)) => time::timestamp(
            wide(operator, time::nanos(start), (*span).into())?,
            start.zone.clone(),
        )?,
        _ => return Err(no_overload()),
    })
}

/// Computes with enough width for the caller to detect an overflow.
fn wide(operator: &str, a: i128, b: i128) -> Result<i128> {
    match operator {
        "_+_" => Ok(a + b),
        "_-_" => Ok(a - b),
        "_*_" => Ok(a.saturating_mul(b)),
        "_/_" => a.checked_div(b).ok_or_else(|| failed("division by zero")),
        _ => a.checked_rem(b).ok_or_else(|| failed("modulus by zero")),
    }
}
