//! Finds the programs that read the rules of an object, and decides whose verdict counts.

use std::cell::OnceCell;

use catalog::internal::{Dialect, Syntax, applied_label};
use kubeapi::internal::selector::matches_with;
use link::internal::{self, resource};
use link::{Deployed, Linked};
use yaml::Node;

use super::{Reader, alloy};
use crate::ChangeSet;
use crate::query::selectors::{self, Owned};
use crate::query::syntax::Malformed;

/// A reader without a custom resource: a component of Alloy, or a release that is not rendered.
struct Indirect<'a> {
    dialect: &'a Dialect,
    cluster: &'a str,
    /// The label selector of Alloy.
    selector: Option<Node>,
}

/// The readers of one revision, which are searched on first use.
pub(crate) struct Readers<'a> {
    linked: &'a Linked<'a>,
    selectors: OnceCell<Vec<Owned<'a>>>,
    indirect: OnceCell<Vec<Indirect<'a>>>,
}

impl<'a> Readers<'a> {
    pub fn new(linked: &'a Linked<'a>) -> Self {
        Readers {
            linked,
            selectors: OnceCell::new(),
            indirect: OnceCell::new(),
        }
    }

    /// Returns the readers of an object. The default dialects stand for one that is installed outside Git.
    fn of(&self, object: Deployed<'_>, is_default: impl Fn(&Dialect) -> bool) -> Vec<Reader<'a>> {
        let (catalog, identity) = (internal::catalog(self.linked), object.identity());
        let mut found = Vec::new();
        for owned in self.selectors.get_or_init(|| selectors::all(self.linked)) {
            let Owned { owner, selector } = owned;
            if let Some(dialect) = selector.dialect().and_then(|name| catalog.dialect(name))
                && selector
                    .kinds()
                    .any(|it| identity.group == it.group && identity.kind == it.kind)
                && owned.test(self.linked, object) == Some(true)
            {
                found.push(Reader {
                    dialect,
                    owner: Some(*owner),
                    is_certain: selector.tests_labels(),
                });
            }
        }
        // A finding names the first, whatever the order of the manifests.
        found.sort_by_key(|reader| reader.owner.map(|owner| &owner.object.identity));

        for indirect in self.indirect(object) {
            let labels = indirect
                .selector
                .as_ref()
                .and_then(|it| it.get("matchLabels"));
            let is_certain = labels.is_some_and(|labels| !labels.entries().is_empty());
            found.push(Reader {
                is_certain,
                ..Reader::assumed(indirect.dialect)
            });
        }

        // A Loki that is offered all rules does not show who reads those for metrics.
        if found
            .iter()
            .all(|reader| reads_logs(reader) && !reader.is_certain)
        {
            found.extend(
                catalog
                    .dialects()
                    .filter(|it| is_default(it))
                    .map(Reader::assumed),
            );
        }
        found
    }

    /// Whether Alloy may send the rules of an object to a program that accepts their queries.
    pub fn is_forwarded(&self, object: Deployed<'_>) -> bool {
        let queries =
            internal::catalog(self.linked).typed_strings(resource(object.object), Syntax::is_query);
        if queries.is_empty() {
            return false;
        }

        self.indirect(object).iter().any(|indirect| {
            let Some(labels) = indirect
                .selector
                .as_ref()
                .and_then(|it| it.get("matchLabels"))
            else {
                return false;
            };

            // Without a selector, only the language shows for which program a rule is meant.
            let reader = Reader::assumed(indirect.dialect);
            let mut texts = queries.iter().filter_map(|(_, _, node)| node.as_str());
            !labels.entries().is_empty()
                || !reads_logs(&reader)
                || texts.any(|text| reader.check_query(text).is_ok())
        })
    }

    fn indirect(&self, object: Deployed<'_>) -> Vec<&Indirect<'a>> {
        let (identity, labels) = (object.identity(), object.field(&["metadata", "labels"]));
        let may_select = |selector: &Node| {
            matches_with(selector, |key| applied_label(labels, key)) != Some(false)
        };

        let all = self.indirect.get_or_init(|| find_indirect(self.linked));
        all.iter()
            .filter(|it| {
                it.cluster == object.cluster() && it.dialect.reads(&identity.group, &identity.kind)
            })
            .filter(|it| it.selector.iter().all(may_select))
            .collect()
    }
}

fn find_indirect<'a>(linked: &'a Linked<'a>) -> Vec<Indirect<'a>> {
    let mut found = Vec::new();
    let mut configs = Vec::new();
    let catalog = internal::catalog(linked);
    for (at, component) in linked.world.components.iter().enumerate() {
        let cluster = component.cluster.as_str();
        for object in component.objects() {
            if matches!(object.identity.kind.as_str(), "ConfigMap" | "Alloy") {
                configs.push((cluster, &*object.node));
            }
        }
        if component.is_rendered() {
            continue;
        }

        configs.extend(internal::values(linked, at).map(|values| (cluster, values)));
        let source = component.source.as_ref().map(|source| &source.name);
        let names = [component.chart(), source, Some(&component.key.name)];
        for dialect in catalog.dialects() {
            if names
                .iter()
                .flatten()
                .any(|name| dialect.charts.iter().any(|chart| chart == name.as_str()))
            {
                found.push(Indirect {
                    dialect,
                    cluster,
                    selector: None,
                });
            }
        }
    }

    for dialect in catalog.dialects() {
        let Some(component) = dialect.alloy_component.as_deref() else {
            continue;
        };
        for &(cluster, config) in &configs {
            config.each_scalar(&mut |_, value| {
                if let Some(text) = value.as_str().filter(|text| text.contains(component)) {
                    let selectors = alloy::rule_selectors(text, component).into_iter().map(Some);
                    found.extend(selectors.map(|selector| Indirect {
                        dialect,
                        cluster,
                        selector,
                    }));
                }
            });
        }
    }
    found
}

/// The readers of both revisions.
pub(crate) struct ComparedReaders<'a> {
    base: Readers<'a>,
    head: Readers<'a>,
}

impl<'a> ComparedReaders<'a> {
    pub fn new(change: &ChangeSet<'a>) -> Self {
        ComparedReaders {
            base: Readers::new(change.base),
            head: Readers::new(change.head),
        }
    }

    /// Returns the readers of an object of either revision.
    pub fn of(
        &self,
        linked: &Linked<'_>,
        object: Deployed<'_>,
        is_default: impl Fn(&Dialect) -> bool,
    ) -> Vec<Reader<'a>> {
        let side = if std::ptr::addr_eq(linked, self.head.linked) {
            &self.head
        } else {
            &self.base
        };
        side.of(object, is_default)
    }
}

/// Returns the unedited objects that may get another reader, or another release of one.
pub(crate) fn with_changed_readers<'a>(change: &ChangeSet<'a>) -> Vec<Deployed<'a>> {
    let mut kinds = Vec::new();
    for object in change.edited().chain(change.removed()) {
        for selector in change.catalog.selectors(resource(object.object)) {
            if selector.dialect().is_some() {
                kinds.extend(selector.kinds().map(|it| (it.group, it.kind)));
            }
        }
    }
    kinds.sort_unstable();
    kinds.dedup();

    let objects = kinds
        .into_iter()
        .flat_map(|(group, kind)| change.head.objects_of_kind(group, kind));
    objects
        .filter(|object| !change.is_edited(*object))
        .collect()
}

pub(crate) fn reads_logs(reader: &Reader<'_>) -> bool {
    reader.dialect.syntax == Some(Syntax::LogQl)
}

/// Returns the reader whose rejection of a string counts. Each certain reader must accept it, or
/// else one of the possible ones.
pub(crate) fn rejection<'a>(
    readers: &[Reader<'a>],
    check: impl Fn(Reader<'a>) -> Result<(), Malformed>,
) -> Option<(Reader<'a>, Malformed)> {
    let has_certain = readers.iter().any(|it| it.is_certain && !reads_logs(it));
    let (mut rejections, mut is_refused) = (Vec::new(), !has_certain);
    for reader in readers {
        if has_certain && !reader.is_certain && !reads_logs(reader) {
            continue;
        }

        // A rule is for either logs or metrics, so the other side's rejection loses nothing.
        match check(*reader) {
            Ok(()) if !has_certain || reads_logs(reader) => return None,
            Ok(()) => {}
            Err(error) => {
                is_refused |= !reads_logs(reader);
                rejections.push((*reader, error));
            }
        }
    }
    if !is_refused {
        return None;
    }

    // The string is probably meant for the reader that gets furthest.
    rejections
        .into_iter()
        .rev()
        .max_by_key(|(_, error)| error.offset)
}
