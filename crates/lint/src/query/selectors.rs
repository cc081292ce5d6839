//! The selectors that the catalog describes, among the objects of one revision.

use catalog::internal::Selector;
use link::internal::{self, resource};
use link::{Deployed, Linked};
use model::Object;

/// A selector, with the object that has it.
pub(crate) struct Owned<'a> {
    pub owner: Deployed<'a>,
    pub selector: Selector<'a>,
}

pub(crate) fn all<'a>(linked: &'a Linked<'a>) -> Vec<Owned<'a>> {
    let catalog = internal::catalog(linked);
    let kinds = internal::kinds(linked).filter(|(group, kind)| catalog.has_selectors(group, kind));

    let mut all = Vec::new();
    for owner in kinds.flat_map(|(group, kind)| linked.objects_of_kind(group, kind)) {
        for selector in catalog.selectors(resource(owner.object)) {
            all.push(Owned { owner, selector });
        }
    }
    all
}

impl Owned<'_> {
    /// Whether it may select an object of one of its kinds, or `None` if it is not responsible for it.
    pub fn test(&self, linked: &Linked<'_>, target: Deployed<'_>) -> Option<bool> {
        if self.owner.cluster() != target.cluster() {
            return None;
        }

        let namespace = namespace_of(linked, target).map(|manifest| &*manifest.node);
        let target = resource(target.object);
        self.selector
            .concerns(target, namespace)
            .then(|| self.selector.may_select(target, namespace))
    }
}

/// Returns the manifest of an object's namespace, if the repository has one.
fn namespace_of<'a>(linked: &'a Linked<'_>, object: Deployed<'_>) -> Option<&'a Object> {
    let producers = linked.exports.producers(&link::ClusterResourceRef {
        cluster: object.cluster().into(),
        item: link::ResourceRef::Namespace(object.namespace().into()),
    });
    let manifest = producers.iter().find_map(|export| {
        linked
            .component(export.component)?
            .objects()
            .get(export.object?)
    })?;

    // Another object, such as a HelmRelease, can create a namespace too.
    transition::is_namespace(&manifest.identity).then_some(manifest)
}
