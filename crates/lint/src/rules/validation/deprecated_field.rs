//! FL-V015: a kustomization file uses a deprecated field.

use ecow::eco_format;
use link::Linked;
use model::{IgnoredReason, State};
use yaml::internal::{Edit, Hop, Operation};
use yaml::{Node, Span};

use crate::finding::Proposal;
use crate::framework::grouping::Grouping;
use crate::message::message;
use crate::{Evidence, FindingKey, FindingSource, Rule, Severity, Sink};

pub(crate) const RULE: Rule = Rule {
    id: "FL-V015",
    name: "deprecated-field",
    severity: Severity::Info,
    evidence: Evidence::Authoritative,
    question: FindingSource::Render,
    summary: "a kustomization file uses a field that kustomize has deprecated",
    check,
};

/// Groups the files that use the same field.
pub(crate) const GROUPING: Grouping = Grouping {
    group_by: |finding| finding.help.clone(),
    key: |first| FindingKey::new(first.key_names().last()),
    message: |number, first| {
        let field = first.key_names().pop().unwrap_or_default();
        eco_format!("{number} kustomization files use the deprecated field `{field}`")
    },
    help: None,
    keeps_member_help: false,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    for input in &linked.world.ignored_inputs {
        let IgnoredReason::Deprecated(successor, document) = &input.reason else {
            continue;
        };
        let (name, first) = (&input.name, input.components.first().map(|id| id.index()));
        let help = eco_format!("replace `{name}` with `{successor}`");

        // Only a complete build shows whether the objects stay the same.
        let mut components = input
            .components
            .iter()
            .filter_map(|id| linked.world.component(*id));
        let is_built = components.all(|it| matches!(it.state, State::Rendered(_)));
        let edits = conversion(document, name, successor).filter(|_| is_built);
        let message = message!("`{}` uses the deprecated field `{name}`", input.file);
        sink.report(first, message)
            .key(FindingKey::new([&input.file, name]))
            .at(input.span)
            .propose(edits.map(|edits| Proposal::safe(help.clone(), edits)))
            .help(help)
            .done();
    }
}

/// Returns the edits that convert a field, in the order in which kustomize applies its entries.
fn conversion(document: &Node, name: &str, successor: &str) -> Option<Vec<Edit>> {
    let (old, new) = (document.entry(name)?, document.entry(successor));
    let at_key = |operation| Edit::new(old.key.span, operation);
    let rename = at_key(Operation::Rename(name.into(), successor.into()));
    let move_items = |list: &Node, to: &str| {
        let to = Operation::Move(vec![Hop::Root, to.into()]);
        Vec::from_iter(
            list.items()
                .iter()
                .map(|item| Edit::new(item.span, to.clone())),
        )
    };

    let remove = |key: Span| Edit::new(key, Operation::Remove);
    if old.value.items().is_empty() && old.value.entries().is_empty() {
        return Some(vec![remove(old.key.span)]);
    }

    let existing = new.map_or(&[][..], |new| new.value.items());
    let mut edits = Vec::new();
    match name {
        "vars" => return None,
        "commonLabels" => {
            let entry = Node::map([("includeSelectors", Node::bool(true))]);
            let to = [
                Hop::Root,
                successor.into(),
                Hop::Index(existing.len()),
                "pairs".into(),
            ];
            let append = at_key(Operation::Append(entry)).to(Hop::Root).to(successor);
            return Some(vec![append, at_key(Operation::Move(to.into()))]);
        }
        "patchesStrategicMerge" => {
            for item in old.value.items() {
                let text = item.as_str()?;
                let key = if text.contains(['\n', '{']) {
                    "patch"
                } else {
                    "path"
                };
                edits.push(Edit::new(
                    item.span,
                    Operation::Set(Node::map([(key, item.clone())])),
                ));
            }

            // These run before `patches`, whereas the other old fields follow their successors.
            edits.extend(new.into_iter().flat_map(|new| move_items(&new.value, name)));
        }
        _ if !existing.is_empty() => return Some(move_items(&old.value, successor)),
        _ => {}
    }

    edits.extend(
        new.filter(|_| existing.is_empty())
            .map(|new| remove(new.key.span)),
    );
    edits.push(rename);
    Some(edits)
}
