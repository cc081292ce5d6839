//! `fromYaml` for the files in a chart's `crds/`.
//!
//! Charts such as kube-prometheus-stack parse megabytes of CRDs only to list their names. So each
//! file is parsed once for all renders, and its `spec` again only if a template reads that.

use std::sync::{Arc, OnceLock};

use gotmpl::Value;
use gotmpl::value::types::ANY_MAP;
use gotmpl::value::{Map, Str};
use rustc_hash::FxHashMap;
use yaml::{FileId, Node};

use crate::chart::{Chart, File};
use crate::data::Data;
use crate::tree;

/// The size in memory above which the rest of a file is too large to keep.
const MAX_HEADER_BYTES: usize = 64 << 10;

/// The CRD files of a chart and its subcharts, one for each length.
#[derive(Debug, Default)]
pub(crate) struct CrdFiles(FxHashMap<usize, CrdFile>);

#[derive(Debug)]
struct CrdFile {
    files: Arc<Vec<File>>,
    index: usize,
    /// The fields other than `spec`, or `None` if the file needs the ordinary `fromYaml`.
    header: OnceLock<Option<Data>>,
}

impl CrdFiles {
    pub(crate) fn new(chart: &Chart) -> Self {
        let mut by_length = FxHashMap::default();
        let mut pending = vec![chart];
        while let Some(chart) = pending.pop() {
            pending.extend(&chart.dependencies);
            for (index, file) in chart.files.iter().enumerate() {
                if file.name.starts_with("crds/") {
                    let (files, header) = (chart.files.clone(), OnceLock::new());
                    by_length.insert(
                        file.data.len(),
                        CrdFile {
                            files,
                            index,
                            header,
                        },
                    );
                }
            }
        }
        CrdFiles(by_length)
    }

    /// Returns the result of `fromYaml`, if `text` is one of the files.
    pub(crate) fn parse(&self, text: &[u8]) -> Option<Map> {
        let file = self.0.get(&text.len())?;
        if file.files[file.index].data != text {
            return None;
        }
        let map = file.header.get_or_init(|| header(text)).as_ref()?.to_map();

        let (files, index) = (file.files.clone(), file.index);
        let lazy = gotmpl::internal::lazy_map(&ANY_MAP, move || spec(&files[index].data));
        map.insert(Str::from_static("spec"), lazy.into());
        Some(map)
    }
}

fn document(text: &[u8]) -> Option<Node> {
    let node = yaml::manifest_to_json(str::from_utf8(text).ok()?, FileId::NONE, false).ok()?;
    tree::is_within(&node, tree::MAX_DEPTH).then_some(node)
}

fn header(text: &[u8]) -> Option<Data> {
    let mut node = document(text)?;
    node.remove("spec").filter(Node::is_map)?;
    (node.size() <= MAX_HEADER_BYTES).then(|| tree::data(&node))
}

/// Returns the `spec` of a file that has a [`header`].
fn spec(text: &[u8]) -> Map {
    match document(text).and_then(|node| node.get("spec").map(tree::value)) {
        Some(Value::Map(spec)) => spec,
        _ => Map::new(&ANY_MAP),
    }
}
