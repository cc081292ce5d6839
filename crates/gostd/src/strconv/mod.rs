//! Go's `strconv`: parsing and formatting of numbers and quoted strings.

mod float;
mod number;
mod quote;

pub use float::{FloatForm, format_float, format_json_float};
pub use number::{parse_float, parse_int, parse_uint};
pub use quote::{Quote, can_backquote, quote, quote_ascii, unquote, unquote_char};
