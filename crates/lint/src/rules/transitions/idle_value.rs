//! FL-D028: a change sets a Helm value on which no object depends.

use std::collections::BTreeMap;

use ecow::eco_format;
use model::internal::{EditEffect, Idleness, ValueFault};

use crate::checks::values::{self, Edited};
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D028",
    name: "idle-value",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a change sets a Helm value on which no object depends",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let edits = values::edits(change);
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for edited in &edits {
        if let EditEffect::Idle(cause) = &edited.value.effect
            && !is_superseded(edited, sink)
        {
            let file = values::edited_file(edited.value, sink);
            groups
                .entry((edited.component, cause, file))
                .or_default()
                .push(edited);
        }
    }

    let unread = values::problems(change.head, |fault| *fault == ValueFault::Unread);
    for ((release, cause, _), group) in groups {
        let mut unread = unread.get(&release).into_iter().flatten();
        let unread = unread.find(|(key, _)| is_at_or_below(&group[0].value.path, &key.name));

        let keys: Vec<_> = group.iter().map(|edited| &edited.value.path).collect();
        let message = message!(
            "{} sets {} without any effect on its objects",
            group[0].name,
            phrases::list(&keys)
        );
        let help = match cause {
            Some(Idleness::Switch(key)) => {
                eco_format!("the feature is off; set `{key}: true`, or remove the setting")
            }
            Some(Idleness::Global(key)) => {
                eco_format!("`{key}` probably takes precedence; change that instead")
            }
            None => match unread {
                Some((_, key)) => values::suggestion(key).unwrap_or(values::UNREAD_HELP.into()),
                None => "look up in the chart's values.yaml which other value it depends on".into(),
            },
        };
        sink.report_edit(group[0], message).help(help).done();
    }
}

/// Whether an edit is below a key that is already reported as unknown to the chart.
fn is_superseded(edited: &Edited<'_>, sink: &Sink<'_>) -> bool {
    sink.superseding.topics().any(|topic| match topic {
        Topic::UnreadValue { release, key } => {
            *release == edited.component && is_at_or_below(&edited.value.path, key)
        }
        _ => false,
    })
}

fn is_at_or_below(path: &str, key: &str) -> bool {
    path.strip_prefix(key)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}
