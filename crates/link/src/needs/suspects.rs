//! Finds likely slips in names that do not have to resolve, or that are assumed to.
//!
//! The repository is the dictionary: its objects, the names that its other references use, and
//! those that the base revision uses.

use std::collections::BTreeMap;

use ecow::EcoString;

use crate::collect::links::Mention;
use crate::lookup::linked::Linked;
use crate::needs::base::{Base, InBase};
use crate::types::{
    Cause, ClusterResourceRef, ImportState, Need, ResourceRef, Slip, Spellings, Suspect, Suspicion,
    is_typo,
};

/// The number of references from which a name counts as established.
const MIN_COMMON: usize = 2;

/// The number of names of one kind that a name is compared with.
const MAX_CANDIDATES: usize = 512;

fn family(resource: &ClusterResourceRef) -> (EcoString, EcoString) {
    (resource.cluster.clone(), resource.item.kind().into())
}

/// Nothing proves that these names are wrong, so two edits are too many: `radarr`, `sonarr`.
pub(crate) fn is_one_edit(a: &str, b: &str) -> bool {
    is_typo(a, b) && spelling::internal::edits(&a.to_lowercase(), &b.to_lowercase()) < 2
}

impl Linked<'_> {
    pub(crate) fn find_suspects(
        &self,
        mentions: Vec<Mention>,
        base: Option<&Base<'_>>,
    ) -> (Vec<Suspect>, Spellings) {
        // The source of a claim may be gone, so a slip in its name is only suspicious.
        let read_once = self.declared.iter().filter(|(_, it)| it.is_read_once);
        let read_once =
            rustc_hash::FxHashSet::from_iter(read_once.map(|(at, _)| &self.imports[*at].place));

        // The other imports repeat a reference, or do not come from a name.
        let written = self.imports.iter().filter(|import| {
            (self.is_checked(import) || matches!(import.cause, Cause::Substitute | Cause::Values))
                && import.cause != Cause::CustomResource
                && matches!(import.place.item, ResourceRef::Object { .. })
        });
        let written = written.map(|import| {
            let is_assumed = match self.state(import) {
                ImportState::Assumed(_) => Some(true),
                ImportState::Missing if import.optional || read_once.contains(&import.place) => {
                    Some(false)
                }
                _ => None,
            };

            let mention = Mention {
                component: import.component,
                object: import.objects.first().copied(),
                resource: import.place.clone(),
                span: import.span,
            };
            (mention, is_assumed)
        });

        let all: Vec<_> = written
            .chain(mentions.into_iter().map(|it| (it, Some(false))))
            .collect();
        let mut users: Vec<_> = all
            .iter()
            .map(|(it, _)| (&it.resource, it.component, it.object))
            .collect();
        users.sort_unstable();
        users.dedup();

        let mut spellings = Spellings::default();
        for (resource, ..) in users {
            let names = spellings.entry(family(resource)).or_default();
            *names
                .entry(resource.item.namespaced_name().1.into())
                .or_default() += 1;
        }

        let mut known = BTreeMap::new();
        let mut suspects = Vec::new();
        for (mention, is_assumed) in &all {
            let (resource, Some(is_assumed)) = (&mention.resource, *is_assumed) else {
                continue;
            };

            // The table of needs has decided on these.
            if !is_assumed && self.missing.contains_key(resource) && !read_once.contains(resource) {
                continue;
            }

            let suspicion = known
                .entry((resource, is_assumed))
                .or_insert_with(|| self.suspect(resource, is_assumed, &spellings, base));
            suspects.extend(suspicion.clone().map(|suspicion| Suspect {
                component: mention.component,
                object: mention.object,
                resource: resource.clone(),
                span: mention.span,
                suspicion,
            }));
        }

        (suspects, spellings)
    }

    fn suspect(
        &self,
        resource: &ClusterResourceRef,
        is_assumed: bool,
        spellings: &Spellings,
        base: Option<&Base<'_>>,
    ) -> Option<Suspicion> {
        let (kind, (_, name)) = (resource.item.kind(), resource.item.namespaced_name());
        let is_preexisting = || self.exports.catalog.is_preexisting(kind, name);
        let in_git = || {
            if let Some(InBase::Deleted(owner, None)) = base.map(|it| it.lookup(resource, self)) {
                return Some(Suspicion::Removed(owner));
            }
            if self.exports.is_expected(resource) {
                return Some(Suspicion::Withheld);
            }

            // The field may refer to another namespace.
            if is_preexisting() || !self.search_index().namespaces(resource).is_empty() {
                return None;
            }

            let defined = self.search_index().siblings(resource).iter();
            let mut known = defined
                .map(EcoString::as_str)
                .chain(self.given.names_beside(&resource.item))
                .chain(self.recorded_typo(resource))
                .chain(
                    self.exports
                        .catalog
                        .preexisting(kind)
                        .filter(|it| !it.contains('*')),
                );

            known
                .find(|it| is_one_edit(name, it))
                .map(|it| Slip::Typo(it.into()))
                .or_else(|| Some(Slip::Omitted(self.omitted_manifest(resource)?.file.clone())))
                .map(Suspicion::Slip)
        };

        let in_references = || {
            let names = spellings.get(&family(resource))?;
            let count = |name: &str| names.get(name).copied().unwrap_or_default();
            let common = names
                .iter()
                .filter(|(_, count)| **count >= MIN_COMMON)
                .take(if count(name) == 1 { MAX_CANDIDATES } else { 0 })
                .find(|(other, _)| is_one_edit(name, other));

            let replaced = || {
                let old = base?.linked.spellings.get(&family(resource));
                old.filter(|old| !old.contains_key(name))?
                    .iter()
                    .take(MAX_CANDIDATES)
                    .find(|(other, was)| count(other) < **was && is_one_edit(name, other))
            };

            common
                .map(|(other, count)| Suspicion::Rare(other.clone(), *count))
                .or_else(|| Some(Suspicion::Replaces(replaced()?.0.clone())))
                .filter(|_| {
                    !is_preexisting() && self.search_index().namespaces(resource).is_empty()
                })
        };

        let is_recorded =
            self.given.recorded.has(resource) && !base.is_some_and(|it| it.belies(resource, self));
        if resource.item.is_undecided() || self.given.has_without_record(resource) || is_recorded {
            return None;
        }

        (!is_assumed)
            .then(in_git)
            .flatten()
            .or_else(in_references)
            .filter(|_| self.exact_provider(Need::new(resource, &[])).is_none())
    }
}
