//! FL-R003: a JSON patch addresses a list element by index.

use std::collections::BTreeMap;

use ecow::eco_format;
use link::Linked;
use model::Component;
use yaml::Node;

use crate::framework::grouping::Grouping;
use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R003",
    name: "positional-patch",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Render,
    summary: "a JSON patch addresses a list element by index",
    check,
};

/// Groups the findings of each severity.
pub(crate) const GROUPING: Grouping = Grouping {
    group_by: |finding| Some(eco_format!("{:?}", finding.severity)),
    key: |finding| FindingKey::new([eco_format!("{:?}", finding.severity)]),
    message: |number, _| eco_format!("{number} JSON patch paths address list elements by index"),
    help: None,
    keeps_member_help: false,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut found = BTreeMap::new();
    for patch in &linked.world.json_patches {
        let Some(component) = linked.world.component(patch.component) else {
            continue;
        };

        let mut tested = Vec::new();
        for operation in patch.operations.items() {
            let op = operation.str_at(&["op"]);
            for value in ["path", "from"]
                .iter()
                .filter_map(|field| operation.get(field))
            {
                let pointer = value.as_str().unwrap_or_default();
                let segments: Vec<&str> = pointer.split('/').skip(1).collect();
                if op == Some("test") {
                    tested.push(segments);
                } else if let Some(severity) = severity(component, op, &segments, &tested) {
                    let (.., users) = found.entry((&patch.file, pointer)).or_insert((
                        value.span,
                        severity,
                        Vec::new(),
                    ));
                    users.push(patch.component.index());
                }
            }
        }
    }

    for ((file, pointer), (span, severity, users)) in found {
        // Appending is harmless, so the message names the index before it.
        let message = match pointer.strip_suffix("/-").and_then(last_element) {
            Some(element) => message!(
                "JSON patch path `{pointer}` appends inside `{element}`, which is another element if that list changes"
            ),
            None => {
                message!("JSON patch path `{pointer}` selects another element if the list changes")
            }
        };

        sink.report(users, message)
            .key(file)
            .key(pointer)
            .severity(severity)
            .at(span)
            .help("precede it with an `op: test` on that element, or use a strategic merge patch")
            .done();
    }
}

/// Returns the last index of a pointer with the name of its list, such as `containers/0`.
fn last_element(pointer: &str) -> Option<String> {
    let segments: Vec<&str> = pointer.split('/').collect();
    let mut pairs = segments.windows(2);
    let pair = pairs.rfind(|pair| pair[1].parse::<i64>().is_ok())?;
    Some(pair.join("/"))
}

/// Rates the indices of a pointer that no earlier `test` operation guards.
fn severity(
    component: &Component,
    op: Option<&str>,
    segments: &[&str],
    tested: &[Vec<&str>],
) -> Option<Severity> {
    // An insertion changes no existing element.
    let addressed = segments
        .len()
        .saturating_sub(usize::from(op == Some("add")));
    let severities = (1..=addressed).filter_map(|length| {
        let element = segments.get(..length)?;
        let (index, list) = element.split_last()?;
        let index: i64 = index.parse().ok()?;
        let is_list = |node: &Node| resolve(node, list).is_some_and(Node::is_seq);
        if tested.iter().any(|guard| guard.starts_with(element))
            || !component
                .objects()
                .iter()
                .any(|object| is_list(&object.node))
        {
            return None;
        }

        Some(
            if index == 0 && !words::UNORDERED_LISTS.matches(list.last()?) {
                Severity::Info
            } else {
                Severity::Warning
            },
        )
    });
    severities.max()
}

fn resolve<'a>(node: &'a Node, segments: &[&str]) -> Option<&'a Node> {
    segments.iter().try_fold(node, |node, segment| {
        if node.is_seq() {
            node.items().get(segment.parse::<usize>().ok()?)
        } else {
            node.get(&segment.replace("~1", "/").replace("~0", "~"))
        }
    })
}
