//! Finds the earlier version of the objects and components that findings name, even after a rename.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use ecow::{EcoString, eco_format};
use link::Linked;
use lint::Finding;
use model::internal::without_hash;
use model::{Component, ComponentKey, Identity, Object};
use transition::internal::Sides;
use yaml::{Node, Value};

use super::Earlier;
use crate::DependencyGraph;

/// The number of removed objects with which an added one is compared. Both are sorted by name, so
/// this also suffices if a prefix renames thousands.
const MAX_CANDIDATES: usize = 256;

/// The group, kind, namespace and name of an object.
pub(super) type Name<'a> = [&'a str; 4];

pub(super) fn name(identity: &Identity) -> Name<'_> {
    [
        &identity.group,
        &identity.kind,
        &identity.namespace,
        &identity.name,
    ]
}

/// The manifests of objects, each with its owner.
type Index<'a> = HashMap<Name<'a>, Vec<(&'a Component, &'a Object)>>;

/// The objects that the findings of two revisions name.
pub(super) struct Objects<'a> {
    graphs: Sides<&'a Linked<'a>>,
    manifests: Sides<Index<'a>>,
    /// The identity in the head of each renamed object.
    renamed: BTreeMap<&'a Identity, &'a Identity>,
    /// The key in the head of each renamed component.
    renamed_components: BTreeMap<&'a ComponentKey, &'a ComponentKey>,
}

impl<'a> Objects<'a> {
    pub fn new(earlier: Earlier<'a>, head: &'a DependencyGraph, findings: &[Finding]) -> Self {
        let mut wanted = HashSet::new();
        for finding in earlier.findings.iter().chain(findings) {
            let of_members = finding.members.iter().filter_map(|it| it.object.as_ref());
            let affected = lint::internal::affected(finding)
                .iter()
                .map(|it| &it.object);
            wanted.extend(of_members.chain(affected).chain(&finding.object).map(name));
        }

        let graphs = Sides {
            base: earlier.graph.linked(),
            head: head.linked(),
        };
        let mut manifests = graphs.map(|linked| index(linked, &wanted));

        // From here on, both versions of an object have the name that it has in the head.
        let renamed = renamed_objects(&manifests);
        for (old, new) in &renamed {
            let versions = manifests.base.remove(&name(old)).unwrap_or_default();
            manifests.base.insert(name(new), versions);
        }

        Objects {
            graphs,
            manifests,
            renamed,
            renamed_components: renamed_components(graphs),
        }
    }

    /// Returns both versions of an object of the head.
    pub fn versions(&self, owner: &ComponentKey, object: &Identity) -> Option<Sides<&Object>> {
        let find = |index: &Index<'a>| {
            let all = index.get(&name(object))?;
            let own = all.iter().find(|(component, _)| component.key == *owner);
            own.or(all.first()).map(|(_, object)| *object)
        };
        self.manifests.as_ref().map(find).both()
    }

    /// Returns both versions of the merged values of a release.
    pub fn values(&self, release: &ComponentKey) -> Option<Sides<&'a Node>> {
        self.graphs
            .map(|linked| link::internal::values(linked, linked.with_key(release).min()?))
            .both()
    }

    /// Returns the identity in the head of an object of the earlier revision.
    pub fn current<'s>(&'s self, old: &'s Identity) -> &'s Identity {
        self.renamed.get(old).copied().unwrap_or(old)
    }

    /// Returns earlier findings whose members have the names of the head.
    pub fn with_new_names<'f>(&self, findings: &'f [Finding]) -> Cow<'f, [Finding]> {
        if self.renamed.is_empty() && self.renamed_components.is_empty() {
            return Cow::Borrowed(findings);
        }

        let mut findings = findings.to_vec();
        for member in findings.iter_mut().flat_map(|it| &mut it.members) {
            if let Some(old) = &mut member.object
                && let Some(&new) = self.renamed.get(&*old)
            {
                let qualified = |it: &Identity| eco_format!("{}/{}", it.namespace, it.name);
                replace_name(&mut member.key, &old.to_string(), &new.to_string());
                replace_name(&mut member.key, &qualified(old), &qualified(new));
                if old.namespace.is_empty() {
                    replace_name(&mut member.key, &old.name, &new.name);
                }
                *old = new.clone();
            }

            if let Some(old) = &mut member.component
                && let Some(&new) = self.renamed_components.get(&*old)
            {
                replace_name(&mut member.key, &old.to_string(), &new.to_string());
                *old = new.clone();
            }
        }
        Cow::Owned(findings)
    }
}

fn index<'a>(linked: &Linked<'a>, wanted: &HashSet<Name<'_>>) -> Index<'a> {
    let mut index = Index::new();
    for component in &linked.world.components {
        for object in component.objects() {
            let key = name(&object.identity);
            if wanted.contains(&key) {
                index.entry(key).or_default().push((component, object));
            }
        }
    }
    index
}

/// Replaces a name in the key of a member, which has one name per line.
fn replace_name(key: &mut EcoString, old: &str, new: &str) {
    let names = key.split('\n').map(|it| if it == old { new } else { it });
    *key = names.collect::<Vec<_>>().join("\n").into();
}

/// Pairs objects that only one revision has. A copy is no rename, because its original remains.
fn renamed_objects<'a>(manifests: &Sides<Index<'a>>) -> BTreeMap<&'a Identity, &'a Identity> {
    let mut removed: HashMap<_, Vec<_>> = HashMap::new();
    for old in only_in(&manifests.base, &manifests.head) {
        let kind = (&old.identity.group, &old.identity.kind);
        removed.entry(kind).or_default().push(old);
    }

    let mut renamed = BTreeMap::new();
    for new in only_in(&manifests.head, &manifests.base) {
        let Some(candidates) = removed.get_mut(&(&new.identity.group, &new.identity.kind)) else {
            continue;
        };

        let mut nearest = candidates.iter().take(MAX_CANDIDATES);
        if let Some(position) = nearest.position(|old| is_renamed(old, new)) {
            renamed.insert(&candidates.remove(position).identity, &new.identity);
        }
    }
    renamed
}

fn only_in<'a>(own: &Index<'a>, other: &Index<'a>) -> Vec<&'a Object> {
    let mut objects: Vec<_> = own
        .iter()
        .filter(|(name, _)| !other.contains_key(*name))
        .filter_map(|(_, versions)| versions.first().map(|(_, object)| *object))
        .collect();
    objects.sort_by_key(|object| &object.identity);
    objects
}

fn is_renamed(old: &Object, new: &Object) -> bool {
    let names = Sides {
        base: old.identity.name.as_str(),
        head: new.identity.name.as_str(),
    };

    // A generator renames its object after each edit.
    let stem = without_hash(names.base);
    if stem.is_some() && stem == without_hash(names.head) {
        return old.identity.namespace == new.identity.namespace;
    }

    let [old, new] = [old, new].map(|object| {
        let mut content = Node::clone(&object.node);
        content.remove("metadata");
        content
    });
    differs_only_in_name(&old, &new, names)
}

/// Whether two nodes are equal, apart from an object's name in labels, selectors and other strings.
fn differs_only_in_name(old: &Node, new: &Node, names: Sides<&str>) -> bool {
    match (&old.value, &new.value) {
        (Value::Scalar(old), Value::Scalar(new)) => {
            old == new || old.split(names.base).eq(new.split(names.head))
        }
        (Value::Sequence(old), Value::Sequence(new)) => {
            let mut pairs = old.iter().zip(new);
            old.len() == new.len() && pairs.all(|(old, new)| differs_only_in_name(old, new, names))
        }
        (Value::Mapping(old), Value::Mapping(new)) => {
            old.len() == new.len()
                && old.iter().zip(new).all(|(old, new)| {
                    old.key == new.key && differs_only_in_name(&old.value, &new.value, names)
                })
        }
        _ => false,
    }
}

/// Pairs the components that only one revision has, and that have the same `spec`.
fn renamed_components<'a>(
    Sides { base, head }: Sides<&'a Linked<'a>>,
) -> BTreeMap<&'a ComponentKey, &'a ComponentKey> {
    let spec_if_absent = |component: &Component, other: &Linked<'_>| {
        if other.find(&component.home, &component.key).is_some() {
            return None;
        }

        // References without a namespace mean other objects after a move.
        let spec = yaml::to_json(component.field(&["spec"])?);
        Some((component.key.namespace.clone(), spec))
    };

    let mut removed: HashMap<_, BTreeSet<_>> = HashMap::new();
    for old in &base.world.components {
        if let Some(spec) = spec_if_absent(old, head) {
            removed.entry(spec).or_default().insert(&old.key);
        }
    }

    let mut renamed = BTreeMap::new();
    for new in &head.world.components {
        if let Some(spec) = spec_if_absent(new, base)
            && let Some(old) = removed.get_mut(&spec).and_then(BTreeSet::pop_first)
        {
            renamed.insert(old, &new.key);
        }
    }
    renamed
}
