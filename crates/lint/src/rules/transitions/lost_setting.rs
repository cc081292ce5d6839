//! FL-D010: a new version of a chart no longer reads a setting.

use ecow::eco_format;
use link::Linked;
use model::internal::{ValueChange, display_path};

use crate::fix::Proposal;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D010",
    name: "lost-setting",
    severity: Severity::Warning,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a value had an effect with the old version of a chart, and has none with the new one",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let Some(change) = sink.change() else { return };
    for (id, change) in &change.transition.values {
        let ValueChange::Lost(lost) = change else {
            continue;
        };
        let (release, key, [old, new]) = (
            linked.name(id.index()),
            display_path(&lost.path),
            &lost.charts,
        );
        let report = sink
            .report(
                [id.index()],
                eco_format!("`{release}` loses its setting `{key}`"),
            )
            .key(FindingKey::new([&release, &key]))
            .at(lost.span)
            .detail(match old == new {
                true => eco_format!("it has no effect with the edited chart {new}"),
                false => eco_format!("it has an effect with {old}, and none with {new}"),
            });
        let successor = lost.successor.as_ref();
        report
            .propose(successor.and_then(|to| Proposal::moved(lost.span, &lost.path, to)))
            .help(match &lost.successor {
                Some(path) => eco_format!("it is probably `{}` now", display_path(path)),
                None => "look up its replacement in the chart's release notes, or remove it".into(),
            })
            .done();
    }
}
