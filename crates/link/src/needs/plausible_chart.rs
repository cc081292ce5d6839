//! Decides whether an unavailable chart plausibly creates a resource that a change starts to need.
//!
//! For what already runs, a shared namespace is reason enough for doubt, because the cluster shows
//! that something meets the need. A new need has no such evidence, so the chart must point at it.

use catalog::internal::contains_words;
use yaml::Node;

use crate::lookup::component_index::words;
use crate::lookup::linked::Linked;
use crate::lookup::unrendered::may_contain_flux_objects;
use crate::needs::close_provider::{is_reference_key, shares_word};
use crate::types::{Cause, Need, has_value};

/// The length from which a shared prefix relates two names.
const MIN_PREFIX_LEN: usize = 4;

impl Linked<'_> {
    /// Returns a component that cannot be read, and that plausibly creates a newly needed resource.
    pub(crate) fn plausible_provider(&self, need: Need<'_>) -> Option<usize> {
        self.unavailable_providers(need)
            .find(|at| !self.is_chart(*at) || self.chart_suggests(*at, need))
    }

    /// Whether the only reason to expect a pod's ServiceAccount from the chart `at` is their
    /// namespace. Charts offer Services and Secrets to their neighbours, also under fixed names, but
    /// create ServiceAccounts for their own pods.
    pub(crate) fn is_unrelated_service_account(&self, at: usize, need: Need<'_>) -> bool {
        let mut checked = self.checked_imports(need);
        let mut candidates = self.component_index().incomplete(need.cluster).iter();

        need.item.kind() == "ServiceAccount"
            && self.is_chart(at)
            && checked.all(|import| matches!(import.cause, Cause::Reference(_)))
            && !candidates.any(|other| self.is_chart(*other) && self.chart_suggests(*other, need))
    }

    /// Whether unavailable charts may create a resource, but nothing except a namespace suggests it.
    pub(crate) fn has_only_unrelated_charts(&self, need: Need<'_>) -> bool {
        // A word for the kind does not relate `cluster-secrets` to the chart `sealed-secrets`.
        let kind = need.item.kind().to_lowercase();
        let distinctive = words(need.name).filter(|word| word.trim_end_matches('s') != kind);
        let name = Vec::from_iter(distinctive).join("-");

        let is_unrelated = |at: usize| {
            self.is_chart(at)
                && !self.chart_suggests(
                    at,
                    Need {
                        name: &name,
                        ..need
                    },
                )
                && !self.values(at).is_some_and(|it| gives_name(it, need.name))
        };
        let mut providers = self.unavailable_providers(need).peekable();
        providers.peek().is_some() && providers.all(is_unrelated)
    }

    fn is_chart(&self, at: usize) -> bool {
        self.world.components[at].key.kind.installs_chart()
    }

    /// Whether the names or the values of a release suggest that its chart creates a resource.
    pub(crate) fn chart_suggests(&self, at: usize, need: Need<'_>) -> bool {
        let release = &self.world.components[at];
        if need.item.defined_group().is_some() {
            return self.is_related(release, need.item);
        }

        let values = self.values(at);
        let is_in_values = values.is_some_and(|values| gives_name(values, need.name));
        let target = release.default_namespace();
        if target.is_none_or(|target| target != need.namespace) {
            let has_namespace = need.namespace.is_empty()
                || values.is_some_and(|values| has_value(values, need.namespace));
            return is_in_values && has_namespace;
        }

        // The values of a subchart or of an optional part are under its name, as for `hubble-ui`.
        let first_word = words(need.name).next().unwrap_or_default();
        if is_in_values || values.is_some_and(|values| values.get(first_word).is_some()) {
            return true;
        }

        if need.item.is_flux() {
            return may_contain_flux_objects(release);
        }

        // Charts name their objects after the release or themselves, unless the values override that.
        let overrides = [
            release.field(&["spec", "releaseName"]),
            values.and_then(|values| values.get("fullnameOverride")),
            values.and_then(|values| values.get("nameOverride")),
        ];
        let overrides = overrides.into_iter().flatten().filter_map(Node::as_str);
        self.names(release)
            .chain(overrides)
            .any(|own| derives_from(need.name, own))
    }
}

/// Whether the name of an object derives from that of a release or chart, as `argocd-server` does
/// from `argo-cd`, and `istio-reader` from `istiod`.
fn derives_from(name: &str, own: &str) -> bool {
    if own.is_empty() {
        return false;
    }

    let first_word = words(name).next().unwrap_or_default();
    let has_prefix =
        first_word.len() >= MIN_PREFIX_LEN && own.replace('-', "").starts_with(first_word);
    has_prefix
        || contains_words(name, own)
        || shares_word(name, own)
        || yaml::unknown::contains(own)
}

/// Whether values have a name as a value or a key, other than to refer to an existing object.
fn gives_name(values: &Node, name: &str) -> bool {
    let is_in_entry = values.entries().iter().any(|entry| {
        let key = entry.key.as_str().unwrap_or_default();
        !is_reference_key(key) && (key == name || gives_name(&entry.value, name))
    });

    is_in_entry
        || values.as_str() == Some(name)
        || values.items().iter().any(|item| gives_name(item, name))
}
