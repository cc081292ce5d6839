//! Methods of strings. Indices count code points.

use crate::Value;
use crate::error::{Result, failed, no_overload};
use crate::limits::Meter;

pub(super) fn call(
    function: &str,
    text: &str,
    arguments: &[Value],
    meter: &mut Meter,
) -> Result<Value> {
    Ok(match (function, arguments) {
        ("contains", [Value::String(part)]) => text.contains(part.as_str()).into(),
        ("startsWith", [Value::String(part)]) => text.starts_with(part.as_str()).into(),
        ("endsWith", [Value::String(part)]) => text.ends_with(part.as_str()).into(),
        ("lowerAscii", []) => text.to_ascii_lowercase().into(),
        ("upperAscii", []) => text.to_ascii_uppercase().into(),
        ("trim", []) => text.trim().into(),
        ("reverse", []) => text.chars().rev().collect::<String>().into(),
        ("charAt", [Value::Int(index)]) => text[offset(text, *index)?..]
            .chars()
            .take(1)
            .collect::<String>()
            .into(),
        ("substring", [Value::Int(start)]) => text[offset(text, *start)?..].into(),
        ("substring", [Value::Int(start), Value::Int(end)]) => {
            if start > end {
                return Err(failed(format!(
                    "invalid substring range. start: {start}, end: {end}"
                )));
            }
            text[offset(text, *start)?..offset(text, *end)?].into()
        }
        ("indexOf", [Value::String(part)]) => index(text, text.find(part.as_str())),
        ("lastIndexOf", [Value::String(part)]) => index(text, text.rfind(part.as_str())),
        // The specification requires an error here, but cel-go returns a value.
        ("indexOf" | "lastIndexOf", [Value::String(part), Value::Int(start)])
            if *start > text.chars().count() as i64 =>
        {
            Value::Int(if part.is_empty() { *start } else { -1 })
        }
        ("indexOf", [Value::String(part), Value::Int(start)]) => {
            let start = offset(text, *start)?;
            index(
                text,
                text[start..].find(part.as_str()).map(|found| start + found),
            )
        }
        ("lastIndexOf", [Value::String(part), Value::Int(last)]) => {
            let end = text.floor_char_boundary(offset(text, *last)? + part.len());
            index(text, text[..end].rfind(part.as_str()))
        }
        ("replace", [Value::String(old), Value::String(new), rest @ ..]) => {
            let count = text.matches(old.as_str()).take(limit(rest)?).count();
            meter.bytes(count.saturating_mul(new.len() + 4))?;
            text.replacen(old.as_str(), new, count).into()
        }
        ("split", [Value::String(separator), rest @ ..]) => {
            let limit = limit(rest)?;
            meter.steps(text.matches(separator.as_str()).take(limit).count())?;
            if separator.is_empty() {
                // Unlike Go, Rust yields an empty part at each end.
                let parts = text.splitn(limit.saturating_add(1), "").skip(1);
                Value::list(parts.filter(|part| !part.is_empty()).map(Value::from))
            } else {
                Value::list(text.splitn(limit, separator.as_str()).map(Value::from))
            }
        }
        _ => return Err(no_overload()),
    })
}

/// Converts an index to a byte offset.
fn offset(text: &str, index: i64) -> Result<usize> {
    let mut offsets = text
        .char_indices()
        .map(|(offset, _)| offset)
        .chain([text.len()]);
    let found = usize::try_from(index)
        .ok()
        .and_then(|index| offsets.nth(index));
    found.ok_or_else(|| failed(format!("index out of range: {index}")))
}

fn index(text: &str, offset: Option<usize>) -> Value {
    Value::Int(offset.map_or(-1, |offset| text[..offset].chars().count() as i64))
}

/// Reads an optional count; a negative one is unlimited.
fn limit(arguments: &[Value]) -> Result<usize> {
    match arguments {
        [] => Ok(usize::MAX),
        [Value::Int(limit)] => Ok(usize::try_from(*limit).unwrap_or(usize::MAX)),
        _ => Err(no_overload()),
    }
}

pub(super) fn quote(text: &str) -> String {
    let mut out = String::from('"');
    for c in text.chars() {
        match "\x07\x08\x0c\n\r\t\x0b\\\"".find(c) {
            Some(index) => out.extend(['\\', char::from(b"abfnrtv\\\""[index])]),
            None => out.push(c),
        }
    }
    out + "\""
}
