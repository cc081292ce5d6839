//! FL-D021: nothing selects an object that works only if it is selected.

use std::collections::BTreeMap;

use catalog::internal::Selector;
use ecow::eco_format;
use link::internal::{self, resource};
use link::{Deployed, Linked};

use crate::facts::{self, Basis, Violation};
use crate::phrases;
use crate::{Evidence, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D021",
    name: "unselected-object",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "nothing selects an object that works only if it is selected",
    check,
};

/// The selectors of one revision.
struct Selectors<'a> {
    linked: &'a Linked<'a>,
    /// Each with its object, by the group and kind that it selects.
    by_kind: BTreeMap<(&'a str, &'a str), Vec<usize>>,
    all: Vec<(Deployed<'a>, Selector<'a>)>,
}

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    if change.connections.is_empty() {
        return;
    }
    let (counterparts, head) = (&change.counterparts, Selectors::new(linked));
    let base = std::cell::LazyCell::new(|| Selectors::new(change.base));
    let touched = counterparts.edited.iter().chain(&counterparts.removed);
    let kinds = rustc_hash::FxHashSet::from_iter(touched.map(|it| it.identity().kind.as_str()));
    for ((group, kind), selectors) in &head.by_kind {
        let affects_all = kinds.contains("Namespace")
            || selectors
                .iter()
                .any(|at| kinds.contains(head.all[*at].0.identity().kind.as_str()));
        for object in linked
            .objects_of_kind(group, kind)
            .filter(|it| affects_all || counterparts.is_edited(*it))
        {
            if let Some((owner, selector)) = head.rejecting(object)
                && counterparts.of(object).map_or_else(
                    || selector.is_named() || !may_have_another(linked, *owner),
                    |old| base.rejecting(old).is_none(),
                )
            {
                let message = eco_format!(
                    "no {} selects {}",
                    owner.identity().kind,
                    phrases::object(object.identity())
                );
                let own = object
                    .field(&["spec", "hostnames"])
                    .or(object.field(&["metadata", "labels"]))
                    .unwrap_or(&object.object.node);
                let value = if counterparts.is_edited(object) {
                    own
                } else {
                    selector.node()
                };
                let mut note =
                    eco_format!("it does not match {}", phrases::object(owner.identity()));
                if let Some(wanted) = ["matchLabels", "hostname"]
                    .iter()
                    .find_map(|it| selector.node().get(it))
                {
                    note = eco_format!("{note}, which requires `{}`", yaml::to_json(wanted));
                }
                let violation =
                    explained(Violation::new(Basis::Inferred, value, message), selector)
                        .note_at(note, selector.node().span);
                facts::report(
                    sink,
                    object,
                    "selected",
                    violation.help("make it match, also in its namespace, or widen the selector"),
                );
            }
        }
    }
    for (owner, selector) in head.all.iter().filter(|(_, it)| it.is_required()) {
        if (counterparts.is_edited(*owner) || selector.kinds().any(|it| kinds.contains(it.kind)))
            && let Some(candidate) = head.missed(*owner, selector)
            && !counterparts.of(*owner).is_some_and(|old| {
                base.all.iter().any(|(it, own)| {
                    it.id == old.id
                        && own.node().same_value(selector.node())
                        && base.missed(old, own).is_some()
                })
            })
        {
            let kind = &candidate.identity().kind;
            let message = eco_format!("{} selects no {kind}", phrases::object(owner.identity()));
            let violation = explained(
                Violation::new(Basis::Inferred, selector.node(), message),
                selector,
            );
            facts::report(
                sink,
                *owner,
                kind,
                violation.help("correct the labels or the namespace"),
            );
        }
    }
}

/// Whether a release that is not rendered is named like the kind of an object, and may have one too.
fn may_have_another(linked: &Linked<'_>, object: Deployed<'_>) -> bool {
    let kind = object.identity().kind.to_lowercase();
    linked.world.components.iter().any(|it| {
        !it.is_rendered()
            && it.key.name.contains(kind.as_str())
            && !it.key.name.contains("exporter")
    })
}

fn explained(violation: Violation, selector: &Selector<'_>) -> Violation {
    selector
        .effect()
        .into_iter()
        .fold(violation, Violation::note)
}

impl<'a> Selectors<'a> {
    fn new(linked: &'a Linked<'a>) -> Self {
        let (catalog, mut all) = (internal::catalog(linked), Vec::new());
        for (group, kind) in
            internal::kinds(linked).filter(|(group, kind)| catalog.has_selectors(group, kind))
        {
            for object in linked.objects_of_kind(group, kind) {
                all.extend(
                    catalog
                        .selectors(resource(object.object))
                        .into_iter()
                        .map(|it| (object, it)),
                );
            }
        }
        let mut by_kind: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (at, (_, selector)) in all.iter().enumerate().filter(|(_, it)| !it.1.is_required()) {
            selector
                .kinds()
                .for_each(|it| by_kind.entry((it.group, it.kind)).or_default().push(at));
        }
        Selectors {
            linked,
            by_kind,
            all,
        }
    }

    /// Whether a selector may select an object, or `None` if it is not responsible for it.
    fn test(
        &self,
        owner: Deployed<'_>,
        selector: &Selector<'_>,
        target: Deployed<'_>,
    ) -> Option<bool> {
        (owner.cluster() == target.cluster() && selector.concerns(resource(target.object))).then(
            || {
                let namespaces = self.linked.exports.producers(&link::ClusterResourceRef {
                    cluster: target.cluster().into(),
                    item: link::ResourceRef::Namespace(target.namespace().into()),
                });
                let manifest = namespaces.iter().find_map(|it| {
                    self.linked
                        .component(it.component)?
                        .objects()
                        .get(it.object?)
                });
                let manifest = manifest.filter(|it| transition::is_namespace(&it.identity));
                selector.may_select(resource(target.object), manifest.map(|it| &*it.node))
            },
        )
    }

    /// Returns a selector that is responsible for an object, if none of those selects it.
    fn rejecting(&self, object: Deployed<'a>) -> Option<&(Deployed<'a>, Selector<'a>)> {
        let identity = object.identity();
        let selectors = self
            .by_kind
            .get(&(identity.group.as_str(), identity.kind.as_str()))?
            .iter()
            .map(|at| &self.all[*at]);
        first_if_none(selectors.filter_map(|it| Some((it, self.test(it.0, &it.1, object)?))))
    }

    /// Returns an object that a selector is responsible for, if it selects none of those.
    fn missed(&self, owner: Deployed<'_>, selector: &Selector<'_>) -> Option<Deployed<'a>> {
        let objects = selector
            .kinds()
            .flat_map(|it| self.linked.objects_of_kind(it.group, it.kind));
        first_if_none(objects.filter_map(|it| Some((it, self.test(owner, selector, it)?))))
    }
}

/// Returns the first candidate, unless any matches. Without candidates, the match may be outside Git.
fn first_if_none<T>(mut candidates: impl Iterator<Item = (T, bool)>) -> Option<T> {
    let (first, matches) = candidates.next()?;
    (!matches && !candidates.any(|(_, matches)| matches)).then_some(first)
}
