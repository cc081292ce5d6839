//! The objects that deployments have applied, and which of them to delete.

use std::collections::{BTreeSet, HashMap, HashSet};

use sealed::{Action, Graph, ObjectRef};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Limits, Run, Task};

const FORMAT_VERSION: u64 = 1;

/// The objects that may have been applied and have not been pruned, each after its dependencies.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Inventory {
    entries: Vec<Entry>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Entry {
    object: ObjectRef,
    stateful: bool,
    /// For a CRD: the group and kind of its resources.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    defines: Option<[String; 2]>,
    depends_on: BTreeSet<usize>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Document<T> {
    format_version: u64,
    entries: T,
}

/// The objects of an inventory that have left the graph.
#[derive(Debug, Clone, Default)]
pub struct PrunePlan {
    /// The objects to delete, each before its dependencies.
    pub delete: Vec<ObjectRef>,
    /// The objects that must not be deleted, with the reason.
    pub retained: Vec<(ObjectRef, String)>,
    tasks: Vec<Task>,
}

impl PrunePlan {
    /// Creates a run with one task per object to delete. A task is ready once its object is absent.
    pub fn run(&self, limits: Limits) -> Run {
        Run::new(self.tasks.clone(), limits)
    }
}

impl Inventory {
    /// Reads the output of [`to_json`](Self::to_json).
    ///
    /// # Errors
    ///
    /// Fails if it is corrupt or has another format version.
    pub fn from_json(json: &[u8]) -> Result<Self, String> {
        let corrupt = |_| "the inventory is corrupt";
        let header: Document<serde::de::IgnoredAny> =
            serde_json::from_slice(json).map_err(corrupt)?;
        if header.format_version != FORMAT_VERSION {
            return Err(format!(
                "the inventory has the unsupported format version {}",
                header.format_version
            ));
        }
        let Document::<Vec<Entry>> { entries, .. } =
            serde_json::from_slice(json).map_err(corrupt)?;
        let mut keys = HashSet::new();
        for (index, entry) in entries.iter().enumerate() {
            // A DELETE without a name would address the whole collection.
            if entry.object.name.is_empty()
                || !keys.insert(entry.object.key())
                || entry.depends_on.last() >= Some(&index)
            {
                return Err(format!("entry {index} of the inventory is invalid"));
            }
        }
        Ok(Inventory { entries })
    }

    /// Serialises the inventory. Equal inventories give equal bytes.
    pub fn to_json(&self) -> Vec<u8> {
        let document = Document {
            format_version: FORMAT_VERSION,
            entries: &self.entries,
        };
        // Structs of strings and numbers always serialise.
        serde_json::to_vec(&document).unwrap_or_default()
    }

    /// Adds the objects that `graph` applies. Objects that it now imports are released, so that
    /// they are never pruned.
    #[must_use]
    pub fn merge(&self, graph: &Graph) -> Self {
        let mut builder = Builder::default();
        for (index, node) in graph.nodes().iter().enumerate() {
            let depends_on = builder.translate(graph.dependencies(index));
            match &node.action {
                Action::Apply { manifest, stateful } => builder.push(Entry {
                    object: node.object.clone(),
                    stateful: *stateful,
                    defines: defined_kind(&node.object, manifest),
                    depends_on,
                }),
                _ => builder.bypass(depends_on),
            }
        }
        builder.append(&self.entries, &keys(graph))
    }

    /// Forgets objects that have been pruned.
    pub fn remove(&mut self, objects: &[ObjectRef]) {
        *self =
            Builder::default().append(&self.entries, &objects.iter().map(ObjectRef::key).collect());
    }

    /// Decides what to delete after `graph` has become ready. An object is retained if it may hold
    /// data and `prune_data` is not set, if a retained object depends on it, or if deleting it would
    /// cascade to an object that remains.
    pub fn plan_prune(&self, graph: &Graph, prune_data: bool) -> PrunePlan {
        let stale = Builder::default()
            .append(&self.entries, &keys(graph))
            .entries;
        let reasons = retention_reasons(&stale, graph, prune_data);
        let mut plan = PrunePlan::default();
        let mut deleted_first = vec![Vec::new(); stale.len()];
        for (index, (entry, reason)) in stale.into_iter().zip(reasons).enumerate().rev() {
            if let Some(reason) = reason {
                plan.retained.push((entry.object, reason));
                continue;
            }
            for dependency in entry.depends_on {
                deleted_first[dependency].push(plan.tasks.len());
            }
            plan.tasks.push(Task {
                name: entry.object.to_string(),
                depends_on: std::mem::take(&mut deleted_first[index]),
            });
            plan.delete.push(entry.object);
        }
        plan
    }
}

fn retention_reasons(stale: &[Entry], graph: &Graph, prune_data: bool) -> Vec<Option<String>> {
    let mut namespaces = HashMap::new();
    let mut crds = HashMap::new();
    for (index, entry) in stale.iter().enumerate() {
        if let ["", "Namespace", _, name] = entry.object.key() {
            namespaces.insert(name, index);
        } else if let Some([group, kind]) = &entry.defines {
            crds.insert([group.as_str(), kind.as_str()], index);
        }
    }
    let mut reasons = vec![None; stale.len()];
    let no_edges = BTreeSet::new();
    let mut remaining: Vec<_> = graph
        .nodes()
        .iter()
        .map(|node| (&node.object, &no_edges))
        .collect();
    for (entry, reason) in stale.iter().zip(&mut reasons) {
        if entry.stateful && !prune_data {
            *reason = Some("it may hold data".to_owned());
            remaining.push((&entry.object, &entry.depends_on));
        }
    }
    while let Some((object, edges)) = remaining.pop() {
        let [group, kind, namespace, _] = object.key();
        for &index in edges
            .iter()
            .chain(namespaces.get(namespace))
            .chain(crds.get(&[group, kind]))
        {
            if reasons[index].is_none() {
                reasons[index] = Some(format!("{object} requires it"));
                remaining.push((&stale[index].object, &stale[index].depends_on));
            }
        }
    }
    reasons
}

fn keys(graph: &Graph) -> HashSet<[&str; 4]> {
    graph.nodes().iter().map(|node| node.object.key()).collect()
}

fn defined_kind(object: &ObjectRef, manifest: &str) -> Option<[String; 2]> {
    let ["apiextensions.k8s.io", "CustomResourceDefinition", ..] = object.key() else {
        return None;
    };
    let crd: Value = serde_json::from_str(manifest).ok()?;
    let spec = &crd["spec"];
    Some([
        spec["group"].as_str()?.into(),
        spec["names"]["kind"].as_str()?.into(),
    ])
}

/// Copies part of a graph, and preserves the order through the nodes that are left out.
#[derive(Default)]
struct Builder {
    entries: Vec<Entry>,
    /// For each source node so far: the entries that replace it as a dependency.
    replacements: Vec<BTreeSet<usize>>,
}

impl Builder {
    fn translate<'a>(&self, dependencies: impl IntoIterator<Item = &'a usize>) -> BTreeSet<usize> {
        dependencies
            .into_iter()
            .flat_map(|index| &self.replacements[*index])
            .copied()
            .collect()
    }

    fn push(&mut self, entry: Entry) {
        self.replacements.push([self.entries.len()].into());
        self.entries.push(entry);
    }

    fn bypass(&mut self, dependencies: BTreeSet<usize>) {
        self.replacements.push(dependencies);
    }

    /// Appends the entries that are not `excluded`. Edges to existing entries are preserved.
    fn append(mut self, source: &[Entry], excluded: &HashSet<[&str; 4]>) -> Inventory {
        let positions: HashMap<_, _> = self
            .entries
            .iter()
            .map(|entry| entry.object.key())
            .zip(0..)
            .collect();
        let existing: Vec<Option<usize>> = source
            .iter()
            .map(|entry| positions.get(&entry.object.key()).copied())
            .collect();
        self.replacements.clear();
        for (entry, existing) in source.iter().zip(existing) {
            let depends_on = self.translate(&entry.depends_on);
            match existing {
                Some(index) => self.bypass([index].into()),
                None if excluded.contains(&entry.object.key()) => self.bypass(depends_on),
                None => self.push(Entry {
                    depends_on,
                    ..entry.clone()
                }),
            }
        }
        Inventory {
            entries: self.entries,
        }
    }
}
