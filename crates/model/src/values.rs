//! Problems with the values of a HelmRelease.

use std::borrow::Cow;

use ecow::EcoString;
use yaml::Span;

/// A placeholder for an unknown digest or commit prefix in a chart version. It has the same length (12)
/// and is valid in the same contexts.
pub const UNKNOWN_HASH: &str = "unknown-hash";

/// The keys that lead to a value, with `[0]`, `[1]` and so on for list items.
pub type ValuePath = Vec<EcoString>;

/// A problem with one key.
#[derive(Clone, Debug)]
pub struct ValueProblem {
    /// The key.
    pub path: ValuePath,
    /// The problem.
    pub fault: ValueFault,
    /// The key that was probably meant.
    pub intended: Option<ValuePath>,
    /// Whether another key is as likely as the intended one.
    pub is_ambiguous: bool,
}

/// The kind of a [`ValueProblem`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ValueFault {
    /// The chart renders the same without it.
    Unread,
    /// The chart's schema rejects it with this message.
    Rejected(EcoString),
    /// It is a number, and the chart prints other digits than the file has.
    Renumbered,
    /// It is a string that means "off", and the chart treats it as true.
    Truthy,
}

/// A key that had an effect with the old chart, and has none with the new one.
#[derive(Clone, Debug)]
pub struct Lost {
    /// The key.
    pub path: ValuePath,
    /// Its location in the head.
    pub span: Span,
    /// The key under which its value has an effect again.
    pub successor: Option<ValuePath>,
    /// The names and versions of the old and the new chart.
    pub charts: [EcoString; 2],
}

/// The effect of a change on the values of a release in the head.
#[derive(Clone, Debug)]
pub enum ValueChange {
    /// It adds this key, which has no effect.
    Added(ValuePath),
    /// It replaces the chart by one that ignores a setting.
    Lost(Lost),
    /// It edits the chart in Git, and Flux keeps the package of this version.
    Stale(EcoString),
}

/// Formats a path as `ingress.hosts[0].name`.
pub fn display_path(path: &[EcoString]) -> EcoString {
    let mut text = EcoString::new();
    for key in path {
        if !text.is_empty() && !key.starts_with('[') {
            text.push('.');
        }
        text.push_str(key);
    }
    text
}

/// Removes the placeholder for a revision from a chart's name and version.
pub fn display_chart(chart: &str) -> &str {
    match chart.split_once('+') {
        Some((known, metadata)) if metadata.contains(UNKNOWN_HASH) => known,
        _ => chart,
    }
}

/// Replaces the stand-ins for unknown values and revisions in a message.
pub fn without_placeholders(text: &str) -> Cow<'_, str> {
    if !text.contains("unknown-") {
        return Cow::Borrowed(text);
    }
    let text = yaml::unknown::replace(text, "<unknown>");
    Cow::Owned(text.replace(UNKNOWN_HASH, "<revision>"))
}
