//! Reviews a tenant's change from the revision that the fleet pins.
//!
//! Such a cluster goes from the pinned revision to the head, and may never run the base. The change
//! answers for what that promotion causes, unless promoting the base would cause it too.

use std::collections::BTreeSet;

use engine::internal::{Pin, at_commit, has_tenant, pins, reviewed_repository};
use engine::{Error, Project, RenderOptions};
use lint::internal::properties;
use report::internal::review::{Entry, Item, Record};
use transition::internal::Weight;

use crate::approval::Approvals;
use crate::evaluate::cluster_name;
use crate::request::Request;
use crate::scenario::{Scenarios, evaluate_all};

/// The maximum number of pinned revisions that are compared. Each takes up to two more reviews.
const MAX_PINS: usize = 8;

/// Corrects the records for each pinned revision, and adds a notice about what was compared.
pub(crate) fn add(request: &Request, options: &RenderOptions<'_>, scenarios: &mut Scenarios) {
    if !has_tenant(&request.head) {
        return;
    }

    let views = scenarios.committed.views();
    let snapshots =
        Vec::from_iter(views.flat_map(|it| [it.comparison.base(), it.comparison.head()]));
    let pins = pins(&request.base, &request.head, &snapshots);
    let base = reviewed_repository(&request.base).revision();

    for (index, pin) in pins.iter().enumerate() {
        let skipped =
            |reason: &str| format!("starting from the base of the change, because {reason}");
        let outcome = match pin.commit.as_deref() {
            None => skipped("no tag or branch of this clone is known to be that revision"),
            commit if commit == base => "starting from that revision".into(),
            Some(_) if index >= MAX_PINS => skipped("too many revisions are pinned"),
            Some(commit) => compare(pin, commit, request, options, scenarios)
                .unwrap_or_else(|_| skipped("that revision cannot be read")),
        };

        let first = pin.sources.first().map_or("", String::as_str);
        let subject = match pin.sources.len() {
            0 | 1 => format!("{first} is"),
            all => format!("{first} and {} more are", all - 1),
        };
        let notice = format!(
            "{subject} at `{}`: the review shows what happens when this is promoted, {outcome}",
            pin.revision
        );
        scenarios
            .records
            .push(Record::new(None, Entry::Notice(notice)));
    }
}

/// Reviews the promotion from one commit, and describes the outcome.
fn compare(
    pin: &Pin,
    commit: &str,
    request: &Request,
    options: &RenderOptions<'_>,
    scenarios: &mut Scenarios,
) -> Result<String, Error> {
    let pinned = at_commit(&request.base, commit)?;
    let mut promote = |head: &Project| -> Result<Vec<Record>, Error> {
        let mut step = evaluate_all(
            &request.between(&pinned, head),
            &Approvals::default(),
            options,
        )?;
        // Their redactors know the secrets of the pinned revision.
        scenarios.others.push(step.committed);
        scenarios.others.append(&mut step.others);
        step.records.retain(|record| concerns(pin, record));
        Ok(step.records)
    };

    let promoted = promote(&request.head)?;
    let mut earlier = Vec::new();
    if promoted.iter().any(|it| finding_of_change(it).is_some()) {
        earlier = promote(&request.base)?;
    }

    // An object that the cluster has never had can be neither lost nor immutable. After a failed
    // build or a gap, the absence of a finding proves nothing.
    let is_complete = !promoted.iter().any(is_unchecked);
    for (entrypoint, _) in pin
        .clusters
        .iter()
        .filter(|(_, it)| is_complete && it.is_exact)
    {
        let cluster = Some(cluster_name(entrypoint));
        scenarios.records.retain(|record| {
            let is_irreversible = finding_of_change(record)
                .is_some_and(|it| properties(&it.rule).needs_fresh_approval);
            record.entrypoint != cluster || !is_irreversible || contains(&promoted, record)
        });
    }

    let (mut added, mut inherited) = (Vec::new(), BTreeSet::new());
    for record in promoted
        .iter()
        .filter(|it| !contains(&scenarios.records, it))
    {
        match finding_of_change(record) {
            Some(item) if contains(&earlier, record) => {
                inherited.insert(item.rule.as_str());
            }
            Some(_) => added.push(record.clone()),
            None => {}
        }
    }
    scenarios.records.append(&mut added);

    let mut outcome = format!("starting from its commit {commit:.7}");
    if !is_complete {
        outcome += ", which could be compared only in part";
    }
    if !inherited.is_empty() {
        let rules = Vec::from_iter(inherited).join(", ");
        outcome += &format!(
            "; earlier commits that are promoted with it cause {rules} (`--base {commit:.7}` includes them)"
        );
    }
    Ok(outcome)
}

/// Whether a record is about a part of the fleet that runs the pinned revision.
fn concerns(pin: &Pin, record: &Record) -> bool {
    let subject = match &record.entry {
        Entry::Finding(item) => item.components.first(),
        Entry::Gap(gap) => Some(&gap.subject),
        _ => None,
    };
    pin.clusters.iter().any(|(entrypoint, cluster)| {
        record.entrypoint == Some(cluster_name(entrypoint))
            && subject.is_none_or(|it| !cluster.others.contains(it))
    })
}

fn is_unchecked(record: &Record) -> bool {
    !record.unbuilt.is_empty()
        || matches!(&record.entry, Entry::Gap(gap) if gap.weight != Weight::Notice)
}

/// Returns the finding of a record, if it depends on the revision that the cluster comes from.
fn finding_of_change(record: &Record) -> Option<&Item> {
    match &record.entry {
        Entry::Finding(item) if properties(&item.rule).needs_base => Some(item),
        _ => None,
    }
}

/// Whether a list has such a finding of the same rule about the same objects.
fn contains(records: &[Record], record: &Record) -> bool {
    let Some(item) = finding_of_change(record) else {
        return false;
    };
    let in_cluster = records
        .iter()
        .filter(|it| it.entrypoint == record.entrypoint);
    in_cluster.filter_map(finding_of_change).any(|other| {
        other.rule == item.rule
            && other.objects == item.objects
            && (!item.objects.is_empty() || other.components == item.components)
    })
}
