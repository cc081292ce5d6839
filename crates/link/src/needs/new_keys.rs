//! Finds the keys that a change starts to need from Secrets and ConfigMaps outside Git.
//!
//! A running cluster shows that such an object has the keys which the base reads, and no others.

use std::collections::BTreeSet;

use catalog::Keys;
use ecow::EcoString;
use model::ComponentId;
use rustc_hash::FxHashMap;

use crate::collect::recorded::InRecord;
use crate::lookup::linked::Linked;
use crate::needs::suspects::is_one_edit;
use crate::types::{
    Cause, ClusterResourceRef, Import, KeyUse, NewKey, ProviderEvidence, is_literal, values_keys,
};

impl Linked<'_> {
    /// Returns the keys that only a guess provides, among those that the selected imports read.
    pub(crate) fn new_keys(
        &self,
        base: &Linked<'_>,
        is_selected: fn(&Import) -> bool,
    ) -> Vec<NewKey<'_>> {
        let mut read_in_base: FxHashMap<_, BTreeSet<EcoString>> = FxHashMap::default();
        for used in base.imports.iter().flat_map(|it| base.key_uses(it)) {
            let keys = read_in_base.entry(&used.import.place).or_default();
            keys.insert(used.key);
        }

        let mut found = Vec::new();
        let imports = self.imports.iter().filter(|import| is_selected(import));
        for used in imports.flat_map(|import| self.key_uses(import)) {
            let known = read_in_base.get(&used.import.place);
            if self.leaves_git(&used, base) {
                found.push(NewKey {
                    used,
                    intended: None,
                    leaves_git: true,
                });
                continue;
            }
            if known.is_some_and(|keys| keys.contains(&used.key)) || !self.is_unproven(&used, base)
            {
                continue;
            }

            let mut known = known.into_iter().flatten();
            let intended = known.find(|key| is_one_edit(&used.key, key)).cloned();
            // FL-S007 reports a misspelt variable.
            let is_typo = intended.is_some() && used.import.cause != Cause::Substitute;
            if is_typo || !self.is_trusted(used.import, base) {
                found.push(NewKey {
                    used,
                    intended,
                    leaves_git: false,
                });
            }
        }
        found
    }

    /// Returns the keys that an import reads. For variables, those are the ones without a definition
    /// in Git.
    fn key_uses<'s>(&self, import: &'s Import) -> Vec<KeyUse<'s>> {
        let (kind, (_, name)) = (
            import.place.item.kind(),
            import.place.item.namespaced_name(),
        );
        if !matches!(kind, "Secret" | "ConfigMap") || import.place.item.is_undecided() {
            return Vec::new();
        }

        let mut keys = Vec::new();
        match import.cause {
            Cause::Reference(_) if !import.optional => {
                keys.extend(import.part.iter().map(|it| (it.name.clone(), it.span)));
            }
            Cause::Values => {
                let entries = values_keys(&self.world.components[import.component]);
                let own = entries.filter(|entry| entry.kind == kind && entry.name == name);
                keys.extend(own.map(|entry| (entry.key.into(), entry.span)));
            }
            Cause::Substitute => {
                let id = ComponentId::new(import.component);
                if let Some(scope) = self.world.variables.get(&id) {
                    let open = scope.undefined.iter().filter(|_| scope.is_open);
                    keys.extend(open.map(|it| (it.name.clone(), it.span)));

                    let declared = self.declared_variables(&import.place);
                    let used = declared.filter(|name| scope.resolved.contains(name));
                    keys.extend(used.map(|name| (name, import.span)));
                }
            }
            _ => {}
        }

        let literal = keys.into_iter().filter(|(key, _)| is_literal(key));
        literal
            .map(|(key, span)| KeyUse { import, key, span })
            .collect()
    }

    /// Whether the change removes a key from a manifest, and only an earlier declaration still has
    /// it. That may be meant for another cluster.
    fn leaves_git(&self, used: &KeyUse<'_>, base: &Linked<'_>) -> bool {
        let source = &used.import.place;
        let is_declared = |linked: &Linked<'_>| {
            linked
                .declared_variables(source)
                .any(|name| name == used.key)
        };
        let is_in_git = |linked: &Linked<'_>| {
            let producers = linked.exports.producers(source);
            producers
                .iter()
                .any(|it| linked.keys(it).may_hold(&used.key))
        };

        is_declared(base)
            && is_declared(self)
            && is_in_git(base)
            && !is_in_git(self)
            && !self.missing.contains_key(source)
    }

    /// Whether nothing shows that an object has a key, and no other new finding is about the object.
    fn is_unproven(&self, used: &KeyUse<'_>, base: &Linked<'_>) -> bool {
        let source = &used.import.place;
        let is_reported = self.missing.get(source).is_some_and(|it| !it.is_existing);
        if used.import.optional || is_reported || self.keys_of(source) != Keys::Open {
            return false;
        }

        let was_known =
            matches!(base.keys_of(source), Keys::Known(keys) if keys.contains(&used.key));
        if was_known || self.declared_variables(source).any(|name| name == used.key) {
            return false;
        }

        // A component whose objects are unknown in the base may have read it already.
        let consumer = &self.world.components[used.import.component];
        let before = base.find(&consumer.home, &consumer.key);
        used.import.cause == Cause::Values
            || !before.is_some_and(|at| {
                base.is_incomplete[at] && base.world.components[at].objects().is_empty()
            })
    }

    /// Whether any key of an import is taken to exist, unless it is a typo.
    fn is_trusted(&self, import: &Import, base: &Linked<'_>) -> bool {
        // Any source of a build may define a variable.
        if import.cause == Cause::Substitute {
            let own = &self.imports[self.ranges[import.component].clone()];
            let mut sources = own.iter().filter(|it| it.cause == Cause::Substitute);
            return sources.any(|source| {
                !self.is_undeclared_outside(&source.place)
                    && self.keys_of(&source.place) == Keys::Open
                    && self.declared_variables(&source.place).next().is_none()
            }) || !self.is_undeclared_outside(&import.place);
        }

        // The catalog implies keys that nobody wrote, and a new object is created for that purpose.
        let is_implied =
            import.is_declared() && !base.search_index().imported.contains(&import.place);
        is_implied || !self.is_undeclared_outside(&import.place)
    }

    fn is_undeclared_outside(&self, source: &ClusterResourceRef) -> bool {
        self.exports.producers(source).is_empty()
            && !source.item.is_undecided()
            && !self.given.has_without_record(source)
            && !matches!(self.given.recorded.lookup(source), InRecord::Derived(..))
            && !self
                .assumed
                .get(source)
                .is_some_and(ProviderEvidence::is_in_git)
    }
}
