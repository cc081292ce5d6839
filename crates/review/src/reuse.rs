//! Evaluates a change without the clusters that it does not reach, if their records are stored.

use engine::internal::{Reuse, all_entrypoints};
use engine::{Error, RenderOptions};
use report::internal::review::{Entry, Record};
use serde::Deserialize;
use transition::internal::Weight;

use crate::approval::Approvals;
use crate::evaluate::{Draft, Evaluation, Revisions, cluster_name};
use crate::request::Request;
use crate::settings::EditedSettings;

/// Returns the evaluation of the change as it is committed, and the records of all clusters.
pub(crate) fn evaluate(
    mut revisions: Revisions,
    request: &Request,
    approvals: &Approvals,
    options: &RenderOptions<'_>,
) -> Result<(Evaluation, Vec<Draft>), Error> {
    // An upgrade touches every cluster, and any may have an object that `--accept` names.
    let mut options = options.clone();
    options.reuses_results &=
        !request.details.upgrade.is_requested() && approvals.named_objects().is_empty();

    let Revisions {
        base,
        head,
        baseline,
    } = &mut revisions;
    let command = format!("review {:?}", baseline.read(head)?);
    let Some(mut reuse) = Reuse::open(head, Some(base), &mut options, &command) else {
        let evaluation = Evaluation::new(revisions, request, &options)?;
        let drafts = evaluation.records(request);
        return Ok((evaluation, drafts));
    };

    // Each further round skips fewer clusters, and reuses the builds of the others.
    loop {
        let evaluation = Evaluation::new(revisions.clone(), request, &reuse.options(&options))?;
        let (comparison, analysis) = (
            &evaluation.ordinary.comparison,
            &evaluation.ordinary.analysis,
        );
        let is_plain = evaluation.views().count() == 1
            && !evaluation.arrival.has_looked_back
            && EditedSettings::find(&evaluation)?.is_empty();
        if !reuse.confirm_review(comparison, analysis, &evaluation.account, is_plain) {
            continue;
        }

        let fresh = evaluation.records(request);
        if is_plain {
            reuse.save_review(comparison, &evaluation.arrival, |path| {
                serde_json::to_value(lasting_records(&fresh, path)?).ok()
            });
        }

        let mut drafts = Vec::new();
        for result in all_entrypoints(comparison.head())
            .iter()
            .filter_map(|it| reuse.result(it))
        {
            let records = Vec::<Record>::deserialize(result).map_err(|cause| {
                Error::new("cannot read a result in the cache")
                    .because(cause)
                    .help("pass --no-cache")
            })?;
            drafts.extend(records.into_iter().map(|record| Draft {
                record,
                finding: None,
                condition: None,
            }));
        }
        drafts.extend(fresh);
        return Ok((evaluation, drafts));
    }
}

/// Returns the records of a cluster, if they say nothing about this change in particular.
fn lasting_records<'a>(drafts: &'a [Draft], entrypoint: &str) -> Option<Vec<&'a Record>> {
    let cluster = Some(cluster_name(entrypoint));
    let records = drafts.iter().map(|it| &it.record);

    let mut lasting = Vec::new();
    for record in records.filter(|it| it.entrypoint == cluster) {
        match &record.entry {
            Entry::Existing(_) => lasting.push(record),
            Entry::Gap(gap) if gap.weight == Weight::Notice && gap.files.is_empty() => {
                lasting.push(record)
            }
            _ => return None,
        }
    }
    Some(lasting)
}
