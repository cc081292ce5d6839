//! The function `lookup`, which reads objects from the cluster.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::Arc;

use gotmpl::Functions;

use super::{Rendering, TEXT, unstable};
use crate::Data;

/// The arguments of `lookup`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Query {
    /// The group and version.
    pub api_version: String,
    /// The kind.
    pub kind: String,
    /// The namespace, or empty for all.
    pub namespace: String,
    /// The name, or empty for a list.
    pub name: String,
}

/// The objects that `lookup` can find.
pub trait Cluster: Debug + Send + Sync {
    /// Returns the objects that match a query.
    fn find(&self, query: &Query) -> Vec<Data>;
}

/// The calls of `lookup`, and the cluster that answers them.
#[derive(Debug, Default)]
pub struct Lookups {
    /// The cluster. Without one, `lookup` finds nothing, as in `helm template`.
    pub cluster: Option<Arc<dyn Cluster>>,
    /// The arguments of all calls.
    pub queries: BTreeSet<Query>,
}

// A render only reads the cluster, and the released `Rendering` is unwind safe.
impl std::panic::UnwindSafe for Lookups {}

/// The bytes that each call counts towards the limit of a render, which bounds their number.
const CALL_COST: usize = 16 << 10;

pub(super) fn add(all: &mut Functions) {
    all.add("lookup", &[TEXT, TEXT, TEXT, TEXT], |cx, args| {
        unstable::record(cx, "lookup");
        let query = Query {
            api_version: args.text(0).into_owned(),
            kind: args.text(1).into_owned(),
            namespace: args.text(2).into_owned(),
            name: args.text(3).into_owned(),
        };

        let result = match cx.host::<Rendering>() {
            Some(host) => {
                host.looked_up.set(true);
                host.lookups.borrow_mut().answer(query)
            }
            None => Data::map(),
        };

        let recorded: usize = (0..4).map(|index| args.bytes(index).len()).sum();
        cx.charge(CALL_COST + recorded + size(&result))?;
        Ok(result.to_value())
    });
}

impl Lookups {
    fn answer(&mut self, query: Query) -> Data {
        let found = self.cluster.as_ref().map(|cluster| cluster.find(&query));
        let found = found.unwrap_or_default();
        let is_list = query.name.is_empty();
        self.queries.insert(query);

        if is_list && !found.is_empty() {
            let mut list = Data::map();
            list.set("items", Data::List(found));
            return list;
        }
        found.into_iter().next().unwrap_or_else(Data::map)
    }
}

/// Estimates the memory that a value uses.
fn size(data: &Data) -> usize {
    let contents = match data {
        Data::String(text) => text.len(),
        Data::List(items) => items.iter().map(size).sum(),
        Data::Map(entries) => entries.iter().map(|(key, it)| key.len() + size(it)).sum(),
        _ => 0,
    };
    size_of::<Data>() + contents
}
