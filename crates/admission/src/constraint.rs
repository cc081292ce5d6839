//! The `match` field of Gatekeeper's constraints.

use yaml::Node;

use crate::fields::{items, known};
use crate::kyverno::wildcard;
use crate::{Match, Request};

impl Request<'_> {
    /// Whether the kinds, namespaces and namespace selector of a constraint may match.
    #[doc(hidden)]
    pub fn may_match_constraint(&self, criteria: &Node) -> bool {
        let allows = |node, field, value| listed(node, field, value) != Some(Match::No);
        let kinds = items(criteria, "kinds");
        let has_kind = kinds.is_empty()
            || kinds.iter().any(|entry| {
                allows(entry, "apiGroups", self.group_version().0)
                    && allows(entry, "kinds", self.kind())
            });
        let namespace = self.namespace_name();
        let has_namespace = self.namespace.is_none()
            || (allows(criteria, "namespaces", namespace)
                && listed(criteria, "excludedNamespaces", namespace) != Some(Match::Yes));
        has_kind && has_namespace && self.match_selectors(criteria) != Match::No
    }
}

/// Matches a value against a list of wildcard patterns. Returns `None` if the list is empty.
pub(crate) fn listed(node: &Node, field: &str, value: &str) -> Option<Match> {
    let results = items(node, field).iter().map(|item| match known(item) {
        Some(pattern) if !yaml::unknown::contains(value) => {
            wildcard::matches(pattern, value).into()
        }
        _ => Match::Undecided,
    });
    results.max()
}
