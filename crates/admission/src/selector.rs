//! Label selectors, in three-valued logic.

use yaml::Node;

use crate::fields::known;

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
    kubeapi::internal::selector::matches(selector, object).map_or(Match::Undecided, Match::from)
}
