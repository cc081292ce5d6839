//! The presentation of new and existing findings in a comparison with a base revision.

use lint::{Finding, Severity, Status};

use crate::Run;
use crate::entry::entries;

/// Returns the rule's name, followed by the finding's status if it has one.
pub(crate) fn labelled_name(finding: &Finding) -> String {
    match finding.status {
        Some(Status::New) => format!("{} (new)", finding.name),
        Some(Status::Existing) => format!("{} (existing)", finding.name),
        _ => finding.name.to_owned(),
    }
}

/// Whether a finding is shown only with `-v`. The effects of a change are always shown.
pub(crate) fn is_hidden(finding: &Finding) -> bool {
    finding.severity == Severity::Info && finding.status != Some(Status::Transition)
}

/// Returns the suffix that splits the total of errors and warnings into new and existing ones.
pub(crate) fn breakdown(run: &Run<'_>) -> String {
    let is_counted =
        |finding: &Finding| finding.status.is_some() && finding.severity > Severity::Info;
    if !run
        .judged
        .iter()
        .flat_map(|result| &result.findings)
        .any(is_counted)
    {
        return String::new();
    }
    let counted = entries(run)
        .into_iter()
        .filter(|entry| is_counted(entry.finding()));
    let (existing, new): (Vec<_>, Vec<_>) =
        counted.partition(|entry| entry.finding().is_existing());
    format!(" ({} new, {} existing)", new.len(), existing.len())
}
