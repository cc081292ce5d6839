//! Applies the `producers` section of the configuration.

use catalog::{Created, Keys, expand_name};
use config::{ProducedObject, Producer};
use model::{Component, Object};

use crate::build::exports::Exports;
use crate::build::namespaces::NamespaceLabels;
use crate::types::{Export, Phase, ProducedBy, ResourceRef, apply_policy, resource};

impl Exports {
    /// Adds the objects that operators are declared to create for a component's resources.
    pub(crate) fn add_declared(
        &mut self,
        at: usize,
        component: &Component,
        producers: &[Producer],
        namespaces: &NamespaceLabels,
    ) {
        for (position, object) in component.objects().iter().enumerate() {
            for (created, _) in declared(producers, object) {
                let export = Export {
                    component: at,
                    phase: Phase::Applied,
                    how: ProducedBy::Derived(object.identity.kind.clone()),
                    object: Some(position),
                    span: created.span,
                };
                self.add_created(&component.cluster, created, namespaces, export);
            }
        }
    }
}

/// Returns the keys of `item`, if an object is declared to create it.
pub(crate) fn declared_keys(
    producers: &[Producer],
    object: &Object,
    item: &ResourceRef,
) -> Option<Keys> {
    let (_, entry) = declared(producers, object).find(|(created, _)| {
        created.kind.kind == item.kind() && created.name == item.namespaced_name().1
    })?;
    Some(
        entry
            .keys
            .as_ref()
            .map_or(Keys::Open, |keys| Keys::known(keys.iter().map(Into::into))),
    )
}

/// Returns the declarations for an object's kind.
pub(crate) fn matching<'a>(
    producers: &'a [Producer],
    object: &Object,
) -> impl Iterator<Item = &'a Producer> {
    producers.iter().filter(|producer| {
        producer.kind.eq_ignore_ascii_case(&object.identity.kind)
            && object.identity.group == producer.group.value
    })
}

fn declared<'a>(
    producers: &'a [Producer],
    object: &Object,
) -> impl Iterator<Item = (Created, &'a ProducedObject)> {
    matching(producers, object)
        .filter(|_| apply_policy(object).applied)
        .flat_map(|producer| &producer.creates)
        .filter_map(|entry| {
            let creator = resource(object);
            let name = expand_name(&entry.name, creator)?;
            let namespace = entry
                .namespace
                .as_ref()
                .and_then(|template| expand_name(template, creator));
            let namespace = namespace.as_deref().unwrap_or(creator.namespace);
            Some((
                Created::core(entry.kind.as_str(), namespace, name, object.node.span),
                entry,
            ))
        })
}
