//! The facts about one entrypoint that decide findings in the others.

use std::collections::{BTreeMap, BTreeSet};

use kustomize::Documents;
use serde::{Deserialize, Serialize};
use yaml::{FileId, Node, SourceMap, Span, Value};

/// A file, and a line in it.
pub(crate) type Line = (String, u32);

/// What an entrypoint contributes to the searches of the whole repository.
#[derive(Default, Serialize, Deserialize)]
pub struct Share {
    /// The files of the repository that it adds to the source map.
    pub parsed: BTreeSet<String>,
    /// The files that its kustomizations list.
    pub(crate) reached: BTreeSet<String>,
    /// For each file that no entrypoint reaches, whether one of its artifacts has it.
    pub(crate) visible: BTreeMap<String, bool>,
    /// The patches and images that match, or may match, in one of its builds.
    pub(crate) matched: BTreeSet<Line>,
    /// Those that match nothing in one of its builds.
    pub(crate) unmatched: BTreeSet<Line>,
    pub(crate) automation: Automation<StoredNode>,
}

/// The image automation of an entrypoint.
#[derive(Hash, Serialize, Deserialize)]
pub(crate) struct Automation<T> {
    /// The objects of image automation and the GitRepositories, each after its cluster.
    pub objects: Vec<(String, T)>,
    /// The kind, namespace and name of each source that is not this repository.
    pub other_sources: Vec<[String; 3]>,
    /// Whether all Kustomizations are rendered.
    pub is_complete: bool,
    /// Whether all components are rendered. Charts create policies too, but rarely automations.
    pub has_all_policies: bool,
}

impl<T> Default for Automation<T> {
    fn default() -> Self {
        Automation {
            objects: Vec::new(),
            other_sources: Vec::new(),
            is_complete: true,
            has_all_policies: true,
        }
    }
}

impl<T> Automation<T> {
    pub fn filter_map<U>(&self, convert: impl Fn(&T) -> Option<U>) -> Automation<U> {
        let objects = self.objects.iter();
        Automation {
            objects: objects
                .filter_map(|(cluster, it)| Some((cluster.clone(), convert(it)?)))
                .collect(),
            other_sources: self.other_sources.clone(),
            is_complete: self.is_complete,
            has_all_policies: self.has_all_policies,
        }
    }
}

/// A node whose span names its file.
#[derive(Hash, Serialize, Deserialize)]
pub(crate) struct StoredNode {
    value: StoredValue,
    unknown: bool,
    span: Option<(String, u32, u32)>,
}

#[derive(Hash, Serialize, Deserialize)]
enum StoredValue {
    Text(String),
    /// Any other scalar.
    Json(String),
    Items(Vec<StoredNode>),
    Entries(Vec<(String, StoredNode)>),
}

impl StoredNode {
    pub fn new(node: &Node, source_map: &SourceMap) -> Self {
        let child = |node| StoredNode::new(node, source_map);
        let value = match &node.value {
            Value::Scalar(text) if node.as_str().is_some() => StoredValue::Text(text.to_string()),
            Value::Scalar(_) => StoredValue::Json(yaml::to_json(node)),
            Value::Sequence(items) => StoredValue::Items(items.iter().map(child).collect()),
            Value::Mapping(entries) => {
                let entries = entries
                    .iter()
                    .filter_map(|it| Some((it.key.text()?.to_string(), child(&it.value))));
                StoredValue::Entries(entries.collect())
            }
        };

        let span = source_map.resolve(node.span).and_then(|span| {
            Some((
                source_map.get(span.file)?.name.to_string(),
                span.start,
                span.end,
            ))
        });
        StoredNode {
            value,
            unknown: node.unknown,
            span,
        }
    }

    /// Returns the file in which the node starts.
    pub fn file(&self) -> Option<&str> {
        self.span.as_ref().map(|(file, ..)| file.as_str())
    }

    pub fn restore(&self, files: &Documents) -> Node {
        let mut node = match &self.value {
            StoredValue::Text(text) => Node::string(text.as_str()),
            StoredValue::Json(text) => {
                yaml::from_json(text, FileId::NONE).unwrap_or_else(|_| Node::null())
            }
            StoredValue::Items(items) => Node::seq(items.iter().map(|it| it.restore(files))),
            StoredValue::Entries(entries) => Node::map(
                entries
                    .iter()
                    .map(|(key, it)| (key.as_str(), it.restore(files))),
            ),
        };
        node.unknown = self.unknown;

        let span = self.span.as_ref().and_then(|(file, start, end)| {
            Some(Span::new(
                files.text(file).ok()?.0,
                *start as usize,
                *end as usize,
            ))
        });
        node.at(span.unwrap_or(Span::NONE))
    }
}
