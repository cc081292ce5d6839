//! Evaluates each scenario that a change needs, and relates their records.
//!
//! Every scenario takes the same path through `evaluate`. A finding that only the base's settings
//! produce is silenced by the change, and a scenario that fails is a gap. An edit of a cluster's
//! record silences no loss of data.

use std::collections::BTreeSet;

use engine::{Error, RenderOptions};
use report::internal::review::{Entry, Level, Record, Scenario, Silencer};
use transition::internal::{Gap, Weight};

use crate::approval::{self, Approvals};
use crate::evaluate::{Draft, Evaluation, FindingId, Revisions};
use crate::request::{Automerge, Request};
use crate::settings::EditedSettings;
use crate::shard::DeferredRecord;

const SETTINGS_FIRST: &str = "merge the edits to the settings first";

/// The results of all scenarios.
pub(crate) struct Scenarios {
    pub records: Vec<Record>,
    /// The records that hold unless another shard contradicts them.
    pub deferred: Vec<DeferredRecord>,
    pub committed: Evaluation,
    pub others: Vec<Evaluation>,
}

pub(crate) fn evaluate_all(
    request: &Request,
    approvals: &Approvals,
    options: &RenderOptions<'_>,
) -> Result<Scenarios, Error> {
    let revisions = Revisions {
        base: request.base.clone(),
        head: request.configure(request.head.clone())?,
        baseline: request.details.baseline.clone(),
    };
    let (committed, mut drafts) = crate::reuse::evaluate(revisions, request, approvals, options)?;

    // Further renders reuse nearly all builds.
    let mut options = options.clone();
    options.progress = None;

    let mut others = Vec::new();
    let edits = EditedSettings::find(&committed)?;
    if !edits.is_empty() {
        others.extend(add_base_settings(
            &edits,
            request,
            &committed,
            &options,
            &mut drafts,
        ));
    }

    crate::fleet::use_own_paths(&mut drafts, request);
    crate::positions::relocate(
        &mut drafts,
        engine::internal::reviewed_repository(&request.head),
    );

    let (mut records, mut deferred) = (Vec::new(), Vec::new());
    for draft in drafts {
        match draft.condition {
            Some(condition) => deferred.push(DeferredRecord::new(draft.record, condition)),
            None => records.push(draft.record),
        }
    }
    approval::mark_outdated(&mut records, approvals, request, &options);

    Ok(Scenarios {
        records,
        deferred,
        committed,
        others,
    })
}

/// Evaluates the change without its edits to the settings, and records what they hide.
fn add_base_settings(
    edits: &EditedSettings,
    request: &Request,
    committed: &Evaluation,
    options: &RenderOptions<'_>,
    drafts: &mut Vec<Draft>,
) -> Vec<Evaluation> {
    for edit in edits.list() {
        drafts.push(Draft::general(Entry::SettingsEdit(edit)));
    }

    // For a change that merges by itself, a new override could stand in for any unavailable source.
    let keeps_new_sources = request.automerge() == Automerge::Never;
    let undone = edits.undo(&committed.revisions, keeps_new_sources);
    let evaluation = request
        .configure(undone.revisions.head.clone())
        .and_then(|head| {
            let revisions = Revisions {
                head,
                ..undone.revisions
            };
            Evaluation::new(revisions, request, options)
        });

    // A change that only repairs invalid settings has nothing to hide, and must stay easy to merge.
    let has_failed = undone.is_approximate || evaluation.is_err();
    if drafts.iter().any(reaches_a_cluster) {
        if has_failed {
            let reason = "the change could not be reviewed under the settings of the base, so its own may hide findings";
            drafts.push(unverified(config::FILE_NAME, reason, committed));
        }

        // Schemas are read from the disk, so the base's cannot be restored.
        for directory in edits.schema_directories() {
            let reason = "the change edits the schemas with which it is validated";
            let mut draft = unverified(directory, reason, committed);
            draft.record.scenario = Scenario::BaseSettings;
            drafts.push(draft);
        }
    }

    let Ok(evaluation) = evaluation else {
        return Vec::new();
    };
    let unedited = evaluation.records(request);
    let mut evaluations = vec![evaluation];

    if edits.has_record() {
        let known = Known::new(drafts);
        if unedited.iter().any(|draft| known.lacks_loss(draft)) {
            evaluations.extend(add_hidden_losses(request, committed, options, drafts));
        }
    }

    let knows_existing = undone.has_same_baseline && !undone.is_approximate;
    relate(unedited, knows_existing, drafts);
    evaluations
}

/// Reports the losses of data that only an edit of a cluster's record hides. Refreshing a record is
/// routine, whereas a suppression is deliberate, so the other settings stay as committed.
fn add_hidden_losses(
    request: &Request,
    committed: &Evaluation,
    options: &RenderOptions<'_>,
    drafts: &mut Vec<Draft>,
) -> Option<Evaluation> {
    let mut revisions = committed.revisions.clone();
    engine::internal::use_records_of(&mut revisions.head, &revisions.base);
    let Ok(evaluation) = Evaluation::new(revisions, request, options) else {
        let reason = "the change could not be reviewed with the records of the base, so its own may hide a loss of data";
        drafts.push(unverified(
            config::internal::record::DIRECTORY,
            reason,
            committed,
        ));
        return None;
    };

    let known = Known::new(drafts);
    let mut losses = evaluation.records(request);
    losses.retain(|draft| known.lacks_loss(draft));
    if !losses.is_empty() {
        let notice = "data is lost according to the base's record of the cluster; if that is out of date, merge the new record first";
        drafts.push(Draft::general(Entry::Notice(notice.into())));
    }

    drafts.append(&mut losses);
    Some(evaluation)
}

fn reaches_a_cluster(draft: &Draft) -> bool {
    matches!(
        draft.record.entry,
        Entry::Compared(_) | Entry::Gap(_) | Entry::Upgrade(_)
    )
}

fn unverified(subject: &str, reason: &str, committed: &Evaluation) -> Draft {
    let gap = Gap::new(Weight::NotVerified, subject, reason).with_help(SETTINGS_FIRST);

    let mut draft = Draft::general(Entry::Gap(gap));
    draft.record.transition = Some(committed.digest_of_changed_files());
    draft
}

/// The findings and gaps of the change as committed.
#[derive(Default)]
struct Known {
    /// The findings that are listed or counted, with their severity.
    reported: BTreeSet<(FindingId, Level)>,
    /// The findings that a suppression hides which is not permanent.
    suppressed: BTreeSet<FindingId>,
    /// The gaps, by their cluster, weight and subject.
    gaps: BTreeSet<(Option<String>, Weight, String)>,
}

impl Known {
    fn new(drafts: &[Draft]) -> Self {
        let mut known = Known::default();
        for draft in drafts {
            match (&draft.record.entry, &draft.finding) {
                (Entry::Gap(gap), _) => {
                    let entrypoint = draft.record.entrypoint.clone();
                    known
                        .gaps
                        .insert((entrypoint, gap.weight, gap.subject.clone()));
                }
                (Entry::Silenced(_, silencer), Some(finding)) => {
                    if !is_permanent(silencer) {
                        known.suppressed.insert(finding.id.clone());
                    }
                }
                (_, Some(finding)) => {
                    known.reported.insert((finding.id.clone(), finding.level));
                }
                (_, None) => {}
            }
        }

        known
    }

    /// Whether a record of another scenario is a loss of data that is not reported.
    fn lacks_loss(&self, draft: &Draft) -> bool {
        let (Entry::Finding(item), Some(finding)) = (&draft.record.entry, &draft.finding) else {
            return false;
        };
        item.loses_data() && !self.reports(&finding.id, finding.level)
    }

    /// Whether a finding is reported with at least the given severity.
    fn reports(&self, id: &FindingId, level: Level) -> bool {
        let levels = [Level::Error, Level::Warning, Level::Info].into_iter();
        levels
            .filter(|other| *other <= level)
            .any(|other| self.reported.contains(&(id.clone(), other)))
    }
}

fn is_permanent(silencer: &Silencer) -> bool {
    matches!(
        silencer,
        Silencer::Suppression {
            is_permanent: true,
            ..
        }
    )
}

/// Adds the records of the base's settings that the change as committed lacks.
fn relate(unedited: Vec<Draft>, knows_existing: bool, drafts: &mut Vec<Draft>) {
    let known = Known::new(drafts);
    let has_updates = drafts
        .iter()
        .any(|it| matches!(it.record.entry, Entry::Update(_)));

    let mut hidden = Vec::new();
    for mut draft in unedited {
        let unreported = draft.finding.as_ref();
        let unreported = unreported.filter(|it| !known.reports(&it.id, it.level));

        draft.record.entry = match (draft.record.entry, unreported) {
            (Entry::Finding(item), Some(_)) => Entry::Silenced(item, Silencer::Change),
            (Entry::Note(note), Some(_)) => Entry::Silenced(note.into_item(), Silencer::Change),
            // An update makes `updates.automerge` apply, even in a cluster that the change leaves out.
            (Entry::Update(update), _) if !has_updates => Entry::Update(update),
            // The change has made the old suppression permanent, or switched the rule off.
            (Entry::Silenced(item, silencer), Some(finding))
                if !is_permanent(&silencer) && !known.suppressed.contains(&finding.id) =>
            {
                Entry::Silenced(item, Silencer::Change)
            }
            (Entry::Existing(_), Some(finding)) if knows_existing => {
                Entry::SilencedExisting(finding.id.digest_in_any_cluster())
            }
            (Entry::Gap(mut gap), _) if gap.weight != Weight::Notice => {
                let key = (
                    draft.record.entrypoint.clone(),
                    gap.weight,
                    gap.subject.clone(),
                );
                if known.gaps.contains(&key) {
                    continue;
                }
                gap.reason = format!("under the settings of the base, {}", gap.reason);
                gap.help = Some(SETTINGS_FIRST.into());
                Entry::Gap(gap)
            }
            _ => continue,
        };
        draft.record.scenario = Scenario::BaseSettings;
        hidden.push(draft);
    }

    // The change's own comments and entries would otherwise be listed as earlier ones too.
    let own: BTreeSet<&FindingId> = hidden.iter().filter_map(Draft::silenced_id).collect();
    drafts.retain(|draft| !draft.silenced_id().is_some_and(|id| own.contains(id)));
    drafts.append(&mut hidden);
}
