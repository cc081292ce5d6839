//! The Services in front of workloads.

use link::{Deployed, Linked};
use model::ObjectId;
use rustc_hash::FxHashMap;

/// The Services of each workload.
pub(crate) type Services<'a> = FxHashMap<ObjectId, Vec<Deployed<'a>>>;

pub(crate) fn by_workload<'a>(
    linked: &Linked<'a>,
    is_wanted: impl Fn(Deployed<'a>) -> bool,
) -> Services<'a> {
    let mut found = Services::default();
    for service in linked
        .objects_of_kind("", "Service")
        .filter(|service| is_wanted(*service))
    {
        for workload in linked.backends(service).unwrap_or_default() {
            found.entry(workload.id).or_default().push(service);
        }
    }
    found
}
