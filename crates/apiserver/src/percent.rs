//! Fields that hold a count or a percentage.

use crate::field::Field;

const SYNTAX: &str = "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')";

/// Checks the field and returns its number.
pub(crate) fn check(field: Field) -> Option<i64> {
    let Some(text) = field.if_set().text() else {
        field.non_negative();
        return field.int();
    };
    let digits = text
        .strip_suffix('%')
        .filter(|digits| !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()));
    if digits.is_none() {
        field.invalid(SYNTAX);
    }
    digits?.parse().ok()
}

/// Like [`check`], but a percentage may not exceed 100.
pub(crate) fn check_share(field: Field) -> Option<i64> {
    let value = check(field)?;
    if value > 100 && field.text().is_some() {
        field.invalid("must not be greater than 100%");
    }
    Some(value)
}
