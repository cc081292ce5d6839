//! An ordered collection of resources with unique IDs.

mod changes;

use ecow::eco_format;
use rustc_hash::FxHashSet;

use crate::error::Error;
use crate::id::ResId;
use crate::resource::Resource;
use crate::selector::Selector;
use changes::Changes;
pub(crate) use changes::Pass;

/// Resources in insertion order. IDs are checked for uniqueness when resources are added.
#[derive(Clone, Debug, Default)]
pub struct ResMap {
    resources: Vec<Resource>,
    /// The keys of `resources` while nothing but `extend` has changed them, so that a kustomization
    /// with many entries does not hash all earlier resources for each.
    keys: Option<FxHashSet<ResId>>,
    changes: Option<Box<Changes>>,
}

impl ResMap {
    /// Creates an empty map.
    pub fn new() -> Self {
        Self::default()
    }

    fn resources_mut(&mut self) -> &mut Vec<Resource> {
        (self.keys, self.changes) = (None, None);
        &mut self.resources
    }

    /// Returns the number of resources.
    pub fn len(&self) -> usize {
        self.resources.len()
    }

    /// Whether the map is empty.
    pub fn is_empty(&self) -> bool {
        self.resources.is_empty()
    }

    /// Iterates over the resources in order.
    pub fn iter(&self) -> std::slice::Iter<'_, Resource> {
        self.resources.iter()
    }

    /// Iterates mutably over the resources in order.
    pub fn iter_mut(&mut self) -> std::slice::IterMut<'_, Resource> {
        self.resources_mut().iter_mut()
    }

    /// Returns the resources as a slice.
    pub fn as_slice(&self) -> &[Resource] {
        &self.resources
    }

    /// Returns the resource at an index.
    pub fn get(&self, index: usize) -> Option<&Resource> {
        self.resources.get(index)
    }

    /// Returns the resource at an index mutably.
    pub fn get_mut(&mut self, index: usize) -> Option<&mut Resource> {
        let resource = self.resources.get_mut(index)?;
        self.keys = None;
        if let Some(changes) = &mut self.changes {
            changes.log.push(index);
        }
        Some(resource)
    }

    /// Appends a resource. Fails on a duplicate ID.
    pub fn push(&mut self, resource: Resource) -> Result<(), Error> {
        if self.resources.iter().any(|r| r.id().same(resource.id())) {
            return Err(already_registered(&resource));
        }
        self.resources_mut().push(resource);
        Ok(())
    }

    /// Appends resources. Fails on a duplicate ID, but still adds the others.
    pub fn extend(&mut self, resources: impl IntoIterator<Item = Resource>) -> Result<(), Error> {
        self.forget_changes();
        let taken = self
            .keys
            .get_or_insert_with(|| self.resources.iter().map(|r| key(r.id())).collect());
        let mut result = Ok(());
        for resource in resources {
            if taken.insert(key(resource.id())) {
                self.resources.push(resource);
            } else if result.is_ok() {
                result = Err(already_registered(&resource));
            }
        }
        result
    }

    /// Replaces all resources. Fails on a duplicate ID.
    pub fn replace_all(
        &mut self,
        resources: impl IntoIterator<Item = Resource>,
    ) -> Result<(), Error> {
        self.resources_mut().clear();
        self.extend(resources)
    }

    /// Removes and returns all resources.
    pub fn take(&mut self) -> Vec<Resource> {
        std::mem::take(self.resources_mut())
    }

    /// Fails if any resource has inconsistent previous IDs.
    pub fn check_pasts(&self) -> Result<(), Error> {
        let mut resources = self.resources.iter();
        resources.try_for_each(|resource| resource.record.check_previous_ids())
    }

    /// Removes the resources that a transformer emptied. Does not check IDs.
    pub fn drop_empty(&mut self) {
        if self.changed(Pass::Empty).any(Resource::is_empty) {
            self.retain(|resource| !resource.is_empty());
        }
    }

    /// Keeps only the resources that match the predicate.
    pub fn retain(&mut self, keep: impl FnMut(&Resource) -> bool) {
        self.resources_mut().retain(keep);
    }

    /// Returns the indices of resources whose current or previous ID matches.
    pub fn with_any_id(&self, mut matches: impl FnMut(&ResId) -> bool) -> Vec<usize> {
        let found = |(index, resource): (usize, &Resource)| {
            (!resource.is_empty() && resource.any_id(&mut matches)).then_some(index)
        };
        self.resources
            .iter()
            .enumerate()
            .filter_map(found)
            .collect()
    }

    /// Finds the target of a patch without a selector: the only resource with this current or
    /// previous ID.
    pub fn patch_target(&self, id: &ResId) -> Result<usize, Error> {
        let problem = match self.with_any_id(|candidate| id.same(candidate)).as_slice() {
            [index] => return Ok(*index),
            [] => "no matches",
            _ => "multiple matches",
        };
        Err(Error::new(eco_format!(
            "{problem} for Id {id}; failed to find unique target for patch {id}"
        )))
    }

    /// Returns the indices of the selected resources. Fails on an invalid regular expression or
    /// label selector.
    pub fn select(&self, selector: &Selector) -> Result<Vec<usize>, Error> {
        let compiled = selector.compile()?;
        let mut selected = Vec::new();
        for (index, resource) in self.resources.iter().enumerate() {
            if compiled.matches(resource)? {
                selected.push(index);
            }
        }
        Ok(selected)
    }
}

/// Normalizes an ID for use as a hash key.
pub(crate) fn key(id: &ResId) -> ResId {
    ResId {
        namespace: id.effective_namespace().into(),
        ..id.clone()
    }
}

fn already_registered(resource: &Resource) -> Error {
    let error = Error::new(eco_format!(
        "may not add resource with an already registered id: {}",
        resource.id()
    ));
    error.at(resource.node().span)
}

impl<'a> IntoIterator for &'a ResMap {
    type Item = &'a Resource;
    type IntoIter = std::slice::Iter<'a, Resource>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'a> IntoIterator for &'a mut ResMap {
    type Item = &'a mut Resource;
    type IntoIter = std::slice::IterMut<'a, Resource>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}
