//! Label selectors, in three-valued logic.

use yaml::Node;

use crate::fields::{get, is_unknown, items, known, string};

/// The result of matching. `min` is the conjunction of two results and `max` their disjunction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Match {
    /// It does not match.
    No,
    /// The result depends on an unknown value.
    Undecided,
    /// It matches.
    Yes,
}

impl Match {
    pub(crate) fn any(results: impl Iterator<Item = Match>) -> Match {
        results.max().unwrap_or(Match::No)
    }

    pub(crate) fn equal(left: &Node, right: &Node) -> Match {
        known(left)
            .zip(known(right))
            .map_or(Match::Undecided, |(left, right)| (left == right).into())
    }
}

impl From<bool> for Match {
    fn from(matches: bool) -> Self {
        if matches { Match::Yes } else { Match::No }
    }
}

impl std::ops::Not for Match {
    type Output = Match;

    fn not(self) -> Match {
        match self {
            Match::No => Match::Yes,
            Match::Undecided => Match::Undecided,
            Match::Yes => Match::No,
        }
    }
}

/// Matches a `LabelSelector` against `metadata.labels` of an object or pod template. An empty
/// selector matches everything.
pub fn match_labels(selector: &Node, object: &Node) -> Match {
    let labels = get(object, "metadata.labels");
    let (pairs, expressions) = (
        get(selector, "matchLabels"),
        get(selector, "matchExpressions"),
    );
    if pairs.into_iter().chain(expressions).any(Node::is_scalar) {
        return Match::Undecided;
    }
    let pairs = pairs.into_iter().flat_map(Node::entries);
    let pairs =
        pairs.map(|pair| has_label(labels, &pair.key, Some(std::slice::from_ref(&pair.value))));
    let expressions = expressions
        .into_iter()
        .flat_map(Node::items)
        .map(|expression| {
            let values = Some(items(expression, "values")).filter(|values| !values.is_empty());
            match (
                expression.get("key"),
                string(expression, "operator"),
                values,
            ) {
                (Some(key), "In", Some(_)) | (Some(key), "Exists", None) => {
                    has_label(labels, key, values)
                }
                (Some(key), "NotIn", Some(_)) | (Some(key), "DoesNotExist", None) => {
                    !has_label(labels, key, values)
                }
                _ => Match::Undecided,
            }
        });
    pairs.chain(expressions).min().unwrap_or(Match::Yes)
}

fn has_label(labels: Option<&Node>, key: &Node, values: Option<&[Node]>) -> Match {
    let Some(labels) = labels else {
        return Match::No;
    };
    let Some(key) = known(key).filter(|_| labels.is_map()) else {
        return Match::Undecided;
    };
    match (labels.get(key), values) {
        (Some(label), Some(values)) => {
            Match::any(values.iter().map(|value| Match::equal(label, value)))
        }
        (Some(_), None) => Match::Yes,
        (None, _) if labels.entries().iter().any(|label| is_unknown(&label.key)) => {
            Match::Undecided
        }
        (None, _) => Match::No,
    }
}
