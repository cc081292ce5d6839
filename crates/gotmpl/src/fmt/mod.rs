//! Go's `fmt`: how values print, with every verb and flag.
//!
//! Output is truncated above 32 MiB, a size that an execution rejects.

mod flags;
mod format;
mod print;

pub use format::sprintf;
pub(crate) use print::Printer;

use crate::value::Value;
use crate::value::memory::MAX_VALUE_BYTES;

/// Formats a value with `%v`.
pub fn sprint_one(value: &Value) -> Vec<u8> {
    let mut out = Vec::new();
    print_value(&mut out, value);
    out
}

/// Appends a value formatted with `%v`.
pub(crate) fn print_value(out: &mut Vec<u8>, value: &Value) {
    match value {
        // Fast path: templates mostly print strings.
        Value::String(text) if out.len() <= MAX_VALUE_BYTES => out.extend_from_slice(text),
        _ => Printer::new(out).argument(value, 'v'),
    }
}

/// Formats like `fmt.Sprint`, with a space between adjacent non-string arguments.
pub fn sprint(values: &[Value]) -> Vec<u8> {
    let mut out = Vec::new();
    let mut string_before = true;
    for value in values {
        let string = matches!(value, Value::String(_));
        if !string && !string_before {
            out.push(b' ');
        }
        print_value(&mut out, value);
        string_before = string;
    }
    out
}

/// Formats like `fmt.Sprintln`, with spaces between arguments and a final newline.
pub fn sprintln(values: &[Value]) -> Vec<u8> {
    let mut out = Vec::new();
    for (at, value) in values.iter().enumerate() {
        if at > 0 {
            out.push(b' ');
        }
        print_value(&mut out, value);
    }
    out.push(b'\n');
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spaces_separate_non_strings() {
        let values = [
            Value::int(1),
            Value::int(2),
            Value::from("a"),
            Value::int(3),
        ];
        assert_eq!(sprint(&values), b"1 2a3");
        assert_eq!(sprintln(&values), b"1 2 a 3\n");
    }
}
