//! The syntax of names and versions.

use helm::semver::Version;
use yaml::{Span, Text};

use crate::decode::{Errors, invalid};
use crate::{Diagnostic, Map, Str};

/// The built-in variables of expressions. No need, instance or import may have these names.
pub const RESERVED_NAMES: [&str; 4] = ["self", "config", "instance", "cluster"];

/// Returns the CEL variable of a need. Providers match a need if their names give the same variable.
pub fn variable_name(name: &str) -> Text {
    name.replace('-', "_").into()
}

pub(crate) fn check_label(name: &str, span: Span, errors: &mut Errors) {
    let is_valid = (1..=63).contains(&name.len())
        && name.trim_matches('-') == name
        && name
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
    if !is_valid {
        errors.push(invalid(
            span,
            format!("`{name}` is not an RFC 1123 label"),
            "use at most 63 lowercase letters, digits and inner hyphens",
        ));
    }
}

pub(crate) fn check_identifier(name: &str, span: Span, errors: &mut Errors) {
    let is_valid = name.len() <= 63
        && name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'));
    if !is_valid {
        errors.push(invalid(
            span,
            format!("invalid name `{name}`"),
            "use at most 63 letters, digits, `-` and `_`, starting with a letter",
        ));
    }
}

pub(crate) fn check_not_reserved(name: &str, span: Span, errors: &mut Errors) {
    if RESERVED_NAMES.contains(&name) {
        errors.push(invalid(
            span,
            format!("`{name}` is reserved for a built-in variable"),
            "choose another name",
        ));
    }
}

/// Checks the keys of a table that is keyed by namespace, then name.
pub(crate) fn check_table<T>(
    table: &Map<Map<T>>,
    check_name: fn(&str, Span, &mut Errors),
    errors: &mut Errors,
) {
    for (namespace, entries) in table {
        check_label(namespace, entries.span, errors);
        for (name, entry) in entries.iter() {
            check_name(name, entry.span, errors);
            check_not_reserved(name, entry.span, errors);
        }
    }
}

pub(crate) fn check_version(version: Option<&Str>, errors: &mut Errors) {
    if let Some(version) = version.filter(|version| Version::parse(version).is_err()) {
        errors.push(invalid(
            version.span,
            format!("invalid version `{}`", version.value),
            "write a semantic version such as `1.2.0`",
        ));
    }
}

pub(crate) fn duplicate(name: &dyn std::fmt::Display, span: Span, first: Span) -> Diagnostic {
    invalid(
        span,
        format!("`{name}` is defined twice"),
        "rename, merge or remove one definition",
    )
    .with_related(first, "the other definition")
}
