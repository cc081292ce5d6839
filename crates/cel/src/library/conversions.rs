//! Type conversions such as `int(x)`.

use gostd::strconv::{FloatForm, format_float, parse_float, parse_int, parse_uint};
use gostd::time::{Time, Zone, parse_duration};

use super::time::{self, RFC3339, SECOND};
use crate::Value;
use crate::compare::number;
use crate::error::{Result, failed, no_overload};

pub(crate) fn is_conversion(function: &str) -> bool {
    [
        "bool",
        "bytes",
        "double",
        "duration",
        "dyn",
        "int",
        "string",
        "timestamp",
        "type",
        "uint",
    ]
    .contains(&function)
}

pub(crate) fn convert(function: &str, value: &Value) -> Result<Value> {
    let target = match function {
        "duration" => "google.protobuf.Duration",
        "timestamp" => "google.protobuf.Timestamp",
        other => other,
    };
    let invalid = || failed(format!("type conversion error from 'string' to '{target}'"));
    Ok(match (function, value) {
        ("type", _) => Value::Type(value.type_name().into()),
        _ if function == "dyn" || target == value.type_name() => value.clone(),
        ("string", _) => to_string(value)?.into(),
        ("bytes", Value::String(text)) => Value::Bytes(text.as_bytes().into()),
        ("bool", Value::String(text)) => match text.as_str() {
            "1" | "t" | "T" | "true" | "True" | "TRUE" => true.into(),
            "0" | "f" | "F" | "false" | "False" | "FALSE" => false.into(),
            _ => return Err(invalid()),
        },
        ("double", Value::String(text)) => parse_float(text.as_bytes()).ok_or_else(invalid)?.into(),
        ("double", _) => number(value).ok_or_else(no_overload)?.into(),
        ("int", Value::String(text)) => parse_int(text.as_bytes(), 10).ok_or_else(invalid)?.into(),
        ("int", Value::Uint(n)) if *n <= i64::MAX as u64 => Value::Int(*n as i64),
        ("int", Value::Double(n)) if n.abs() < i64::MAX as f64 => Value::Int(*n as i64),
        ("int", Value::Uint(_) | Value::Double(_)) => return Err(failed("integer overflow")),
        ("int", Value::Timestamp(time)) => Value::Int(time.seconds),
        ("int", Value::Duration(nanos)) => Value::Int(*nanos),
        ("uint", Value::String(text)) => {
            Value::Uint(parse_uint(text.as_bytes(), 10).ok_or_else(invalid)?)
        }
        ("uint", Value::Int(n @ 0..)) => Value::Uint(*n as u64),
        ("uint", Value::Double(n)) if (0.0..u64::MAX as f64).contains(n) => Value::Uint(*n as u64),
        ("uint", Value::Int(_) | Value::Double(_)) => {
            return Err(failed("unsigned integer overflow"));
        }
        ("duration", Value::String(text)) => {
            Value::Duration(parse_duration(text).map_err(|_| invalid())?)
        }
        ("timestamp", Value::Int(seconds)) => {
            time::timestamp(i128::from(*seconds) * SECOND, Zone::utc())?
        }
        ("timestamp", Value::String(text)) => {
            let parsed = Time::parse(RFC3339, text.as_bytes()).map_err(|_| invalid())?;
            time::timestamp(time::nanos(&parsed), parsed.zone)?
        }
        _ => return Err(no_overload()),
    })
}

pub(super) fn to_string(value: &Value) -> Result<String> {
    Ok(match value {
        Value::String(text) => text.to_string(),
        Value::Bool(value) => value.to_string(),
        Value::Int(value) => value.to_string(),
        Value::Uint(value) => value.to_string(),
        Value::Double(value) => format_float(*value, FloatForm::General, None, false),
        Value::Bytes(bytes) => String::from_utf8(bytes.to_vec())
            .map_err(|_| failed("invalid UTF-8 in bytes, cannot convert to string"))?,
        Value::Duration(nanos) => format!("{}s", *nanos as f64 / 1e9),
        Value::Timestamp(time) => String::from_utf8_lossy(&time.format(RFC3339)).into_owned(),
        Value::Opaque(value) => value.address().ok_or_else(no_overload)?,
        _ => return Err(no_overload()),
    })
}

/// Formats a key or index for an error message.
pub(crate) fn describe(value: &Value) -> String {
    to_string(value).unwrap_or_else(|_| value.type_name().into())
}
