//! Go's `strconv`, for implementing template functions. Forwards to [`gostd::strconv`].

/// A format of `strconv.FormatFloat`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FloatForm {
    /// `d.dde±dd`
    Exponent,
    /// `dd.dd`
    Fixed,
    /// `Exponent` for very large and very small numbers, otherwise `Fixed`.
    General,
    /// `dp±dd`, a decimal mantissa and a binary exponent.
    Binary,
    /// `0xd.dp±dd`
    Hex,
}

/// Formats a number like `strconv.FormatFloat`.
///
/// Without `precision`, uses the fewest digits that round-trip. `single` selects `float32`.
#[inline]
pub fn format_float(
    number: f64,
    form: FloatForm,
    precision: Option<usize>,
    single: bool,
) -> String {
    let form = match form {
        FloatForm::Exponent => gostd::strconv::FloatForm::Exponent,
        FloatForm::Fixed => gostd::strconv::FloatForm::Fixed,
        FloatForm::General => gostd::strconv::FloatForm::General,
        FloatForm::Binary => gostd::strconv::FloatForm::Binary,
        FloatForm::Hex => gostd::strconv::FloatForm::Hex,
    };
    gostd::strconv::format_float(number, form, precision, single)
}

/// Parses a signed integer like `strconv.ParseInt`. Base 0 accepts Go's prefixes and
/// underscores. Returns `None` on invalid syntax or overflow.
#[inline]
pub fn parse_int(text: &[u8], base: u32) -> Option<i64> {
    gostd::strconv::parse_int(text, base)
}

/// Like [`parse_int`], but for unsigned integers. Rejects a sign.
#[inline]
pub fn parse_uint(text: &[u8], base: u32) -> Option<u64> {
    gostd::strconv::parse_uint(text, base)
}

/// Parses a float like `strconv.ParseFloat`: decimal or hexadecimal, with optional underscores,
/// or `inf` or `nan`. Returns `None` on invalid syntax or overflow.
#[inline]
pub fn parse_float(text: &[u8]) -> Option<f64> {
    gostd::strconv::parse_float(text)
}

/// Returns a double-quoted literal with non-printable characters escaped, like `strconv.Quote`.
#[inline]
pub fn quote(bytes: &[u8]) -> String {
    gostd::strconv::quote(bytes)
}

/// Like [`quote`], but also escapes non-ASCII characters.
#[inline]
pub fn quote_ascii(bytes: &[u8]) -> String {
    gostd::strconv::quote_ascii(bytes)
}

/// Returns the value of a double-quoted, backquoted or rune literal, or `None` if it is
/// invalid.
#[inline]
pub fn unquote(literal: &[u8]) -> Option<Vec<u8>> {
    gostd::strconv::unquote(literal)
}
