//! FL-D010: a new version of a chart no longer reads a setting.

use ecow::eco_format;
use model::internal::{ValueChange, display_path};

use crate::finding::Proposal;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{ChangeSet, Evidence, FindingKey, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D010",
    name: "lost-setting",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a value had an effect with the old version of a chart, and has none with the new one",
    check: |_, sink| sink.check_change(check),
};

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    for (id, value_change) in change.effects.value_changes() {
        let ValueChange::Lost(lost) = value_change else {
            continue;
        };

        // A chart in Git can be edited without a new version.
        let [old, new] = &lost.charts;
        let note = if old == new {
            eco_format!("it has no effect with the edited chart {new}")
        } else {
            eco_format!("it has an effect with {old}, and none with {new}")
        };
        let successor = lost.successor.as_ref();
        let help = match successor {
            Some(path) => eco_format!("it is probably `{}` now", display_path(path)),
            None => "look up its replacement in the chart's release notes, or remove it".into(),
        };

        let (release, key) = (id.index(), display_path(&lost.path));
        let name = change.head.name(release);
        sink.report([release], message!("`{name}` loses its setting `{key}`"))
            .key(FindingKey::new([&name, &key]))
            .covers([Topic::UnreadValue { release, key }])
            .at(lost.span)
            .detail(note)
            .propose(successor.and_then(|to| Proposal::moved(lost.span, &lost.path, to)))
            .help(help)
            .done();
    }
}
